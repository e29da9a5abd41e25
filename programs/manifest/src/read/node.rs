//! The keys that servers, clients and checks share.

use std::path::{Component, Path};

use stormglass_process::Executable;

use super::commands::Commands;
use super::options;
use super::reader::Reader;
use super::values::{Table, Value};
use crate::Error;
use crate::change::Change;
use crate::manifest::{Content, Node, Secrets};

/// These keys of a table, and those of all nodes.
pub(super) fn keys(own: &[&'static str]) -> Vec<&'static str> {
    [
        own,
        &["env", "env_file", "files", "faults"],
        &options::names(options::NODE),
        super::image::KEYS,
        super::rules::KEYS,
    ]
    .concat()
}

impl Reader<'_> {
    /// Reads a node that runs this command.
    pub(super) fn node(self, table: &Table, run: &Value) -> Result<Node, Error> {
        let commands = Commands { table, folder: self.folder };
        let prepare =
            commands.of("prepare").into_iter().map(|item| commands.read(&item, self.place));
        let (env, secrets) = self.variables(table)?;
        let ready = table.get("ready").and_then(|ready| ready.entry("command"));
        let node = Node {
            run: match run.last_key() {
                "http" | "flows" | "flow" | "done" | "image" => run.command(Vec::new()),
                _ => commands.read(run, self.place)?,
            },
            ready: ready.map(|value| commands.read(&value, self.place)).transpose()?,
            image: None,
            upgrade: table.read("upgrade", |value| commands.read(value, self.place))?,
            prepare: prepare.collect::<Result<_, _>>()?,
            env,
            secrets,
            files: table.read("files", |value| self.files(value))?.unwrap_or_default(),
            options: options::read(Some(table), &[options::NODE, options::SERVER].concat(), &self)?,
            rules: super::rules::rules(table)?,
            time_to_end: super::rules::time_to_end(table)?,
            inner: Vec::new(),
            old: None,
            is_service: table.whole.is_literal(),
        };
        match run.last_key() {
            "http" | "flows" | "flow" | "done" => Ok(node),
            key => self.with_image(table, node, key != "image"),
        }
    }

    /// The variables of the manifest, and those of its files.
    fn variables(self, own: &Table) -> Result<(Vec<(String, String)>, Secrets), Error> {
        let (mut all, mut written, mut secrets) = (Vec::new(), Vec::new(), Vec::new());
        for table in [self.top, own] {
            let earlier = all.len();
            for file in table.items("env_file") {
                super::env_file::read(&self.path(&file, Path::is_file, "file")?, &mut all)?;
            }
            secrets.extend_from_slice(&all[earlier..]);
            for variable in table.read("env", |value| self.env(value))?.unwrap_or_default() {
                secrets.retain(|(name, _)| *name != variable.0);
                let is_secret = table
                    .get("env")
                    .and_then(|it| it.entry(&variable.0))
                    .is_some_and(|it| it.may_be_secret());
                if is_secret { &mut secrets } else { &mut written }.push(variable.clone());
                all.push(variable);
            }
        }
        Ok((written, Secrets(secrets)))
    }

    pub(super) fn env(self, table: &Value) -> Result<Vec<(String, String)>, Error> {
        let variable = |(name, value): (&str, Value)| {
            if name.is_empty() || name.contains(['=', '\0']) {
                return Err(value.error("this is no name of a variable; write one without `=`"));
            }
            Ok((name.to_owned(), self.fill_varying(&value.scalar()?, &value)?))
        };
        table.entries()?.into_iter().map(variable).collect()
    }

    fn files(self, table: &Value) -> Result<Vec<(String, Content)>, Error> {
        let file = |(path, value): (&str, Value)| {
            let is_folder = self.path(&value, Path::is_dir, "folder").is_ok();
            let path = if is_folder { path.trim_end_matches('/') } else { path };
            let goes_up = Path::new(path).components().any(|part| part == Component::ParentDir);
            if !path.starts_with('/') || path.ends_with('/') || path.contains('\0') || goes_up {
                let remedy = "write its whole path in the node, such as \"/etc/api.conf\"";
                return Err(value.error(format!("this is no path of a file; {remedy}")));
            }
            let content = match value.is_table() {
                true => {
                    let table = value.table(&["text"])?;
                    let text = table.require("text", "text = \"…\"")?;
                    Content::Text(self.fill_varying(text.string()?, text)?)
                }
                false => Content::Path(self.path(
                    &value,
                    |it| it.is_file() || it.is_dir(),
                    "file or folder",
                )?),
            };
            Ok((self.fill(path, &value)?, content))
        };
        table.entries()?.into_iter().map(file).collect()
    }
}

/// Adds an option after the others.
pub(super) fn change(node: &mut Node, change: Change<Executable>) {
    node.options = [node.options.clone(), change].into_iter().collect();
}
