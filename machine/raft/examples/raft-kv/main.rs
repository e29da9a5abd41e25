//! A replicated key-value store: the same machine that the simulator tests, as real processes with
//! TCP connections and files.
//!
//! ```text
//! cargo run -p stormglass-raft --example raft-kv -- --help
//! ```
//!
//! `docs/machines/raft-kv.md` is a tutorial with three terminals: it starts a cluster, kills the leader and
//! restarts it.
//!
//! A client opens a session and numbers its commands. So a command is applied only once, even if
//! the client repeats it because a leader died with the response.

mod arguments;
mod client;
mod cluster;
mod commands;
mod protocol;
mod server;
mod store;

use std::process::ExitCode;

use clap::Parser;
use stormglass_raft::Planted;

use crate::arguments::Arguments;

/// The result of a command. The error is printed for the user.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> ExitCode {
    commands::run(Arguments::parse(), Planted::default())
}
