//! The death of one process, against `weekly.c`.

use std::process::Command;
use std::sync::LazyLock;

use stormglass_campaign::Runnable as _;
use stormglass_replay::Simulate as _;
use stormglass_simulator::{Faults, Scenario as _};
use tempfile::TempDir;

use crate::Project;

const KILLS: &str = r#"only = ["killed worker"]"#;
const KILL: &str = "a worker gets SIGKILL";

/// A project with that program, and with these keys after its name.
pub fn weekly(keys: &str) -> Project {
    static BUILT: LazyLock<TempDir> = LazyLock::new(|| {
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
        let mut cc = Command::new("cc");
        let built = cc.args(["tests/weekly.c", "-o"]).arg(folder.path().join("weekly")).status();
        assert!(built.expect("there is a C compiler").success());
        folder
    });
    let project = Project::new(&format!("name = 'test'\n{keys}"));
    std::fs::copy(BUILT.path().join("weekly"), project.0.path().join("weekly"))
        .expect("it is writable");
    project
}

fn server(faults: &str, command: &str) -> Project {
    weekly(&format!(
        r#"faults = {{ {faults}, lasts = "2s", recovery = "1s" }}
        nodes.web = {{ run = "{command}", ready.port = 80, fail_on_error_exit = true }}
        clients = {{ count = 1, operations = 4, url = "http://web", http.hello = "GET /" }}"#
    ))
}

/// The first seeds that kill a worker.
fn killing_seeds(project: &Project) -> Vec<u64> {
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let kills = |seed: &u64| format!("{:?}", world.record(*seed, None).deviations).contains(KILL);
    (0..12).filter(kills).collect()
}

#[test]
#[ignore = "slow"]
fn the_sweep_finds_a_worker_that_is_not_replaced() {
    server(KILLS, "./weekly prefork forgets").assert_swept(&[KILL]);
}

#[test]
#[ignore = "slow"]
fn only_a_crash_of_the_parent_is_a_failure_by_itself() {
    for (reaction, passes) in [("replaces", true), ("exits", true), ("crashes", false)] {
        let project = server(KILLS, &format!("./weekly prefork {reaction}"));
        let scenario = project.open().unwrap().scenario().unwrap();
        let run = scenario.run(killing_seeds(&project)[0], false);
        assert_eq!(run.passed, passes, "{reaction}: {:?}", run.detail);
    }
}

#[test]
#[ignore = "slow"]
fn it_needs_crashes_and_spares_the_commands_of_scripts() {
    let prefork = "./weekly prefork replaces";
    assert!(!killing_seeds(&server(r#"off = ["pause"]"#, prefork)).is_empty());
    assert!(killing_seeds(&server(r#"off = ["crash"]"#, prefork)).is_empty());
    assert!(
        killing_seeds(&server(KILLS, "sh -c '(sleep 99; true) & ./weekly uptime; true'"))
            .is_empty()
    );
}

#[test]
fn without_kills_no_node_crashes_in_any_way() {
    let families = |name: &str| {
        let project = weekly(&format!("faults.off = ['{name}']\nnodes.a.run = './weekly echo'"));
        let scenario = project.open().unwrap().scenario().unwrap();
        let Faults { crash, crash_loop, blackout, domain, .. } = scenario.settings().faults;
        [crash, crash_loop, blackout, domain]
    };
    assert_eq!(families("kill"), [false; 4]);
    assert_eq!(families("Crash"), [false, true, true, true]);
}
