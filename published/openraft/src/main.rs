//! The stormglass command with these scenarios.

use std::process::ExitCode;

use stormglass_campaign::Registry;

fn main() -> ExitCode {
    stormglass_cli::main(&published_openraft::scenarios(Registry::new()))
}
