//! The key-value store `raft-kv` with a planted bug, and the command `stormglass` that replays its
//! recordings. `docs/guide/incidents.md` shows how to use it.

#[path = "../../../../machine/raft/examples/raft-kv/arguments.rs"]
mod arguments;
#[path = "../../../../machine/raft/examples/raft-kv/client.rs"]
mod client;
#[path = "../../../../machine/raft/examples/raft-kv/cluster.rs"]
mod cluster;
#[path = "../../../../machine/raft/examples/raft-kv/commands.rs"]
mod commands;
#[path = "../../../../machine/raft/examples/raft-kv/protocol.rs"]
mod protocol;
mod scenario;
#[path = "../../../../machine/raft/examples/raft-kv/server.rs"]
mod server;
#[path = "../../../../machine/raft/examples/raft-kv/store.rs"]
mod store;

use std::process::ExitCode;

use clap::Parser;
use stormglass_raft::Planted;

/// The result of a command of the store.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> ExitCode {
    let command = std::env::args().nth(1).unwrap_or_default();
    match &*command {
        "serve" | "put" | "add" | "get" | "session" | "status" => {
            commands::run(arguments::Arguments::parse(), Planted::new(scenario::BUG))
        }
        _ => stormglass_cli::main(&scenario::registry()),
    }
}
