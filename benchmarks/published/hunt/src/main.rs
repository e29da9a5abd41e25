//! The stormglass command with the scenarios of all published crates.

use std::process::ExitCode;

use stormglass_campaign::Registry;

fn main() -> ExitCode {
    let crates = [
        programs::scenarios,
        published_automerge::scenarios,
        published_chitchat::scenarios,
        published_foca::scenarios,
        published_omnipaxos::scenarios,
        published_openraft::scenarios,
        published_quinn_proto::scenarios,
        published_raft::scenarios,
        published_smoltcp::scenarios,
        published_yrs::scenarios,
    ];
    stormglass_cli::main(&crates.iter().fold(Registry::new(), |all, scenarios| scenarios(all)))
}
