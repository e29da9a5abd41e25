//! Ping-pong on MadSim: five nodes, each with an endpoint.
//!
//! Without `--cfg madsim` the crate uses the real network, and this program only prints an error.

use std::process::ExitCode;

#[cfg(madsim)]
mod service;
#[cfg(madsim)]
mod simulation;

#[cfg(madsim)]
fn main() -> ExitCode {
    use peers_harness::Way;
    use peers_service::Protocol;

    peers_harness::main(&[
        Way::ping_pong("endpoint", simulation::run),
        Way::echo("echo", |seeds| seeds.for_each(|seed| service::run(Protocol::Bytes, seed))),
    ])
}

#[cfg(not(madsim))]
fn main() -> ExitCode {
    eprintln!(
        "build this program with RUSTFLAGS='--cfg madsim'; without it there is no simulation"
    );
    ExitCode::from(2)
}
