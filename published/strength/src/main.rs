//! The stormglass command with the bugs of the benchmark of search strength. `run` prints its table.

use std::process::ExitCode;

use stormglass_campaign::Registry;

#[path = "../../../programs/tests/bugs.rs"]
mod bugs;
mod guided;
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
    let registry = sources.iter().fold(Registry::new(), |all, scenarios| scenarios(all));
    match Vec::from_iter(std::env::args().skip(1)).split_first() {
        Some((command, arguments)) if command == "guided" => guided::main(&registry, arguments),
        _ => stormglass_cli::main(&registry),
    }
}
