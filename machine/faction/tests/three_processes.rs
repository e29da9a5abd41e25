//! Runs the example, which shows that the machine works outside of a simulation.

mod example;

use example::Example;

const EXAMPLE: Example = Example("three_processes");

#[test]
#[ignore = "slow"]
fn three_processes_bootstrap_and_a_killed_one_recovers() {
    let lines = EXAMPLE.lines(&["--restart"]);
    assert_eq!(lines.len(), 6, "{lines:#?}");
    for (id, line) in lines[..3].iter().enumerate() {
        assert!(line.starts_with(&format!("node {id} at 127.0.0.1:")), "{line}");
        let end = "bootstrapped, counting [0, 1, 2] as ready, 0 records found in its file";
        assert!(line.ends_with(end), "{line}");
    }
    assert_eq!(lines[3], "node 1: killed");
    assert_eq!(
        lines[4],
        "node 1: started again without peers: bootstrapped, counting [0, 1, 2] as ready, \
         1 records found in its file"
    );
    assert_eq!(lines[5], "all 3 nodes have bootstrapped and ended cleanly");
}

#[test]
#[ignore = "slow"]
fn without_a_restart_only_the_summary_is_printed() {
    assert_eq!(EXAMPLE.lines(&[]).len(), 4);
}

#[test]
fn a_wrong_argument_prints_the_usage() {
    assert_eq!(EXAMPLE.error(&["--reboot"]), "error: usage: three_processes [--restart]");
}
