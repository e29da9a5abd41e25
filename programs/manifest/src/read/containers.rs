//! The keys with which a server behaves as a container: its names and addresses, hooks, and stop signal.

use std::path::Path;
use std::str::FromStr;

use stormglass_process::Executable;
use stormglass_process::internal::{check_host_name, signal_named};

use super::commands::Commands;
use super::reader::{Reader, set};
use super::values::Value;
use crate::Error;
use crate::change::Change;
use crate::manifest::FOLDER;

type Changed = Result<Change<Executable>, Error>;

pub(super) fn aliases(list: &Value, node: &Reader) -> Changed {
    list.items().iter().map(|it| set(host_name(node.text(it)?, it)?, Executable::alias)).collect()
}

pub(super) fn networks(list: &Value, node: &Reader) -> Changed {
    list.items().iter().map(|it| set(node.text(it)?, Executable::network)).collect()
}

pub(super) fn extra_hosts(table: &Value, node: &Reader) -> Changed {
    let host = |(name, value): (&str, Value)| {
        let host = (host_name(name.to_owned(), &value)?, address(&value, node)?);
        set(host, |node: Executable, (name, address)| node.extra_host(name, address))
    };
    table.entries()?.into_iter().map(host).collect()
}

fn host_name(name: String, value: &Value) -> Result<String, Error> {
    check_host_name(&name).map(|()| name).map_err(|problem| value.error(problem))
}

pub(super) fn address<A: FromStr>(value: &Value, node: &Reader) -> Result<A, Error> {
    node.text(value)?.parse().map_err(|_| value.error("write an address such as \"172.20.0.5\""))
}

pub(super) fn stop_signal(value: &Value, _: &Reader) -> Changed {
    let signal = signal_named(&value.scalar()?)
        .ok_or_else(|| value.error("write a signal such as \"SIGINT\""))?;
    set(signal, Executable::stop_signal)
}

pub(super) fn post_start(list: &Value, node: &Reader) -> Changed {
    let hook = |value: &Value| {
        let table = &value.table(&["run", "env", "user", "working_folder"])?;
        let run = table.require("run", "run = \"EXECUTABLE ARGUMENTS\"")?;
        let words = Commands { table, folder: node.folder }.read(run, node.place)?.words;
        let env = table.read("env", |it| node.env(it))?.unwrap_or_default();
        let user = table.read("user", |it| node.user(it))?;
        let folder =
            table.read("working_folder", |it| Ok(Path::new(FOLDER).join(node.text(it)?)))?;
        set((words, env, user, folder), |node: Executable, (words, env, user, folder)| {
            let hook = Executable::new(&words[0]).args(&words[1..]);
            let hook = env.into_iter().fold(hook, |hook, (name, value)| hook.env(name, value));
            let hook = user.into_iter().fold(hook, Executable::user);
            node.post_start(folder.into_iter().fold(hook, Executable::working_folder))
        })
    };
    list.items().iter().map(hook).collect()
}
