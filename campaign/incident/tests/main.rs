//! Tests of recordings, with real processes on ports that the system has chosen.

#[path = "../../../machine/raft/examples/raft-kv/arguments.rs"]
mod arguments;
#[path = "../../../machine/raft/examples/raft-kv/client.rs"]
mod client;
#[path = "../../../machine/raft/examples/raft-kv/cluster.rs"]
mod cluster;
#[path = "../../../machine/raft/examples/raft-kv/commands.rs"]
mod commands;
mod damage;
mod pauses;
mod processes;
#[path = "../../../machine/raft/examples/raft-kv/protocol.rs"]
mod protocol;
#[path = "../examples/raft-kv/scenario.rs"]
mod scenario;
#[path = "../../../machine/raft/examples/raft-kv/server.rs"]
mod server;
#[path = "../../../machine/raft/examples/raft-kv/store.rs"]
mod store;

/// The result of a command of the store.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// Output of the command `stormglass`.
#[derive(Debug)]
struct Ran {
    code: u8,
    out: String,
    errors: String,
}

/// Runs `stormglass ARGUMENTS` with the scenario of the store.
fn stormglass(arguments: &[impl AsRef<str>]) -> Ran {
    static NEVER: stormglass_cli::Interrupt = stormglass_cli::Interrupt::new();
    let (mut out, mut errors) = (Vec::new(), Vec::new());
    let terminal = stormglass_cli::Terminal {
        out: &mut out,
        errors: &mut errors,
        colours: false,
        progress: false,
        interrupt: &NEVER,
    };
    let arguments = arguments.iter().map(|argument| argument.as_ref().into());
    let arguments = std::iter::once("stormglass".into()).chain(arguments);
    let code = stormglass_cli::run(&scenario::registry(), arguments, terminal);
    let text = |bytes| String::from_utf8(bytes).expect("the command writes text");
    Ran { code, out: text(out), errors: text(errors) }
}
