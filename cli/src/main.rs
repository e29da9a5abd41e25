//! The command, with the scenarios of this project if the feature `scenarios` is on.

use std::process::ExitCode;

fn main() -> ExitCode {
    #[cfg(feature = "scenarios")]
    let registry = stormglass_scenarios::registry();
    #[cfg(not(feature = "scenarios"))]
    let registry = stormglass_campaign::Registry::new();
    stormglass_cli::main(&registry)
}
