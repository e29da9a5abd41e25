//! The command with the scenarios of only two machines, which builds much faster than the whole one.

use std::process::ExitCode;

use stormglass_campaign::Registry;

fn main() -> ExitCode {
    let registry = Registry::new()
        .with_list(stormglass_faction_scenarios::list())
        .with_list(stormglass_replica_scenarios::list());
    stormglass_cli::main(&registry)
}
