//! Runs one test of a test program, and measures all processes that it starts.

use std::path::Path;
use std::process::Command;

use nix::sys::prctl::set_child_subreaper;
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike as _;
use nix::sys::wait::wait;

/// The package with a test program for each system. A workload is a test in each of them.
pub const TESTS: &str = "peer-tests";

/// Runs a test with so many seeds in the folder of its package, as Cargo does. Returns its CPU time in nanoseconds.
pub fn run(program: &Path, test: &str, seeds: u64) -> Result<u64, String> {
    // The time of a process counts only if its parent waits for it.
    set_child_subreaper(true).map_err(|error| format!("orphans cannot be adopted: {error}"))?;
    let before = time_of_children();
    let output = Command::new(program)
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/systems/tests"))
        .args([test, "--exact"])
        .env("STORMGLASS_SEEDS", format!("0..{seeds}"))
        .env("PEERS_SEEDS", seeds.to_string())
        .output()
        .map_err(|error| format!("{} could not be started: {error}", program.display()))?;
    while wait().is_ok() {}
    let printed = String::from_utf8_lossy(&output.stdout);
    if !printed.contains("test result: ok. 1 passed") {
        return Err(format!("the test {test} has not passed:\n{printed}"));
    }
    Ok(time_of_children() - before)
}

/// CPU time of all child processes that have ended, in nanoseconds.
fn time_of_children() -> u64 {
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).expect("a process knows its children");
    (usage.user_time() + usage.system_time()).num_nanoseconds() as u64
}
