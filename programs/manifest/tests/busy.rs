//! Nodes that make so many calls that the simulator visits their processes.

use std::process::Command;

use stormglass_replay::Simulate as _;
use stormglass_simulator::Recorded;

use crate::Project;

const NAME: &str = "busy::seeds_from_a_snapshot_equal_those_of_new_processes";

/// Runs the test in a new process, and returns its lines about visits. With random addresses, Linux might prevent visits.
fn shown_visits() -> String {
    let mut command = Command::new("setarch");
    command.arg("--addr-no-randomize").arg(std::env::current_exe().unwrap());
    command.args(["--exact", NAME, "--include-ignored", "--test-threads=1"]);
    command.envs([("STORMGLASS_VISITS", "1"), ("STORMGLASS_SHOW_VISITS", "1"), ("AS_CHILD", "1")]);
    let result = command.output().unwrap();
    assert!(String::from_utf8_lossy(&result.stdout).contains("1 passed"), "{result:?}");
    String::from_utf8(result.stderr).unwrap()
}

#[test]
#[ignore = "slow"]
fn seeds_from_a_snapshot_equal_those_of_new_processes() {
    if std::env::var_os("AS_CHILD").is_none() {
        let shown = shown_visits();
        return assert!(
            shown.contains("visits a process") && !shown.contains("no visits"),
            "{shown}"
        );
    }
    let manifest = "name = \"test\"\nwarm_up = \"1s\"\nseeds_per_start = 3\n\
                    faults = { lasts = \"2s\", recovery = \"1s\", only = [\"crash\"] }\n\
                    nodes.db = { count = 2, run = \"sh db.sh\" }";
    // The shell reads each byte with a call.
    let script = "while sleep 1; do seq 300; done | while read line; do test $line != 7 || date +%N >>/tmp/log; done";
    let project = Project::new(manifest).with("db.sh", script);
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    for seed in 3..6 {
        let Recorded { outcome, .. } = scenario.world(false).record(seed, None);
        assert_eq!(outcome.failure, None);
        assert_eq!(world.search(seed), outcome);
    }
}
