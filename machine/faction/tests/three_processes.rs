//! Runs the example, which shows that the machine works outside of a simulation.

use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::LazyLock;

/// Path of the example, which cargo builds with the tests.
static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
    let test = std::env::current_exe().expect("a test is a program");
    let build = test.ancestors().nth(2).expect("it is in target/debug/deps");
    let program = build.join("examples/three_processes");
    let program = program.with_extension(std::env::consts::EXE_EXTENSION);
    assert!(program.exists(), "first: cargo build -p stormglass-faction --example three_processes");
    program
});

fn run(arguments: &[&str]) -> Output {
    Command::new(&*PROGRAM).args(arguments).output().expect("the example runs")
}

fn lines(output: &Output) -> Vec<String> {
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}: {errors}", output.status);
    String::from_utf8_lossy(&output.stdout).lines().map(String::from).collect()
}

#[test]
#[ignore = "slow"]
fn three_processes_bootstrap_and_a_killed_one_recovers() {
    let lines = lines(&run(&["--restart"]));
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
    assert_eq!(lines(&run(&[])).len(), 4);
}

#[test]
fn a_wrong_argument_prints_the_usage() {
    let output = run(&["--reboot"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("usage: three_processes [--restart]"));
}
