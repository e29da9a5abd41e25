//! Command for the scenarios of this project: `cargo run --example simulate -- --help`

mod scenarios;

use std::process::ExitCode;

use stormglass::campaigns::Registry;

fn main() -> ExitCode {
    let registry =
        Registry::new().with("gossip", "nodes agree on the largest number", scenarios::gossip);
    stormglass::cli::main(&registry)
}
