//! The subcommands `completions` and `schema`.

use clap::CommandFactory;
use serde_json::{Value, json};

use crate::NAME;
use crate::arguments::{Arguments, Completions};
use crate::exit::Exit;
use crate::session::Session;

/// `tests/command/schema.rs` generates it from the reader of manifests. So computers without that reader have it, too.
const SCHEMA: &str = include_str!("schema.json");

pub(crate) fn completions(session: &mut Session, arguments: &Completions) -> Exit {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Arguments::command(), NAME, &mut script);
    let script = String::from_utf8_lossy(&script);
    match session.json {
        true => {
            session.screen.json(&json!({ "shell": arguments.shell.to_string(), "script": script }))
        }
        false => session.screen.page(&script),
    }
    Exit::Fine
}

pub(crate) fn schema(session: &mut Session) -> Exit {
    session.screen.json(&serde_json::from_str::<Value>(SCHEMA).expect("a test has written it"));
    Exit::Fine
}
