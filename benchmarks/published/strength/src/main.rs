//! The stormglass command with the bugs of the benchmark of search strength. `run` prints its table.

use std::process::ExitCode;

use stormglass_campaign::Registry;

#[path = "../../../../programs/tests/bugs.rs"]
mod bugs;
mod releases;
mod small;

fn main() -> ExitCode {
    let sources = [
        releases::scenarios,
        small::scenarios,
        programs::scenarios,
        published_chitchat::scenarios,
        published_openraft::scenarios,
    ];
    stormglass_cli::main(&sources.iter().fold(Registry::new(), |all, scenarios| scenarios(all)))
}
