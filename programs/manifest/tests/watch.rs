//! The automatic checkers of hangs, of errors without a cause and of leaks, against `watched.c`.

use std::process::Command;
use std::sync::LazyLock;

use stormglass_campaign::Runnable as _;
use tempfile::TempDir;

use crate::Project;

const RESETS: &str = "only = ['connection reset']";
const FAILS: &str = "[checks]\nautomatic = true";
const HANG: &str = "requests are answered or closed [hang: POST /orders/#]";

/// A project whose servers have these habits. `keys` continue the table of its clients.
fn watched(habits: &str, faults: &str, keys: &str) -> Project {
    static BUILT: LazyLock<TempDir> = LazyLock::new(|| {
        let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
        let program = folder.path().join("watched");
        let built =
            Command::new("cc").args(["tests/watched.c", "-pthread", "-o"]).arg(program).status();
        assert!(built.expect("there is a C compiler").success());
        folder
    });
    let project = Project::new(&format!(
        r#"name = "watched"
        faults = {{ {faults} }}
        nodes.db = {{ run = "./watched database {}", ready.port = 5432 }}
        nodes.web = {{ run = "./watched {habits}", depends_on = "db", ready.port = 80 }}
        [clients]
        url = "http://web"
        count = 1
        operations = 80
        http.order = "POST /orders/{{number}}"
        {keys}"#,
        if habits.contains("closes") { "closes" } else { "" }
    ));
    let copy = project.0.path().join("watched");
    std::fs::copy(BUILT.path().join("watched"), copy).expect("the folder is writable");
    project
}

/// The signatures of the failures of the first seeds that aim requests at timeouts.
fn idle_failures(project: &Project) -> Vec<String> {
    let scenario = project.open().unwrap().scenario().unwrap();
    (9..60).step_by(12).filter_map(|seed| scenario.run(seed, false).signature).collect()
}

#[test]
#[ignore = "slow"]
fn a_request_that_is_never_answered_fails_unless_it_is_accepted() {
    let line = r#"accept = ["hang: POST /orders/#"]"#;
    watched("forgets", RESETS, FAILS).assert_fails(1, HANG, line);
    watched("forgets", RESETS, &format!("{FAILS}\n{line}")).assert_passes(1);
    for (pattern, passes) in [("h*: POST *#", true), ("hang: POST", false), ("*GET*", false)] {
        let project = watched("forgets", RESETS, &format!("{FAILS}\naccept = ['{pattern}']"));
        assert_eq!(project.failure(1).is_none(), passes, "{pattern}");
    }
}

#[test]
#[ignore = "slow"]
fn late_answers_long_polls_and_lost_connections_are_no_hang() {
    watched("backs-off", RESETS, FAILS).assert_passes(1);
    watched("", RESETS, &format!("http.poll = 'GET /poll'\nmay_fail = ['poll']\n{FAILS}"))
        .assert_passes(1);
    watched("", "only = ['connection forgotten', 'crash', 'power failure']", FAILS)
        .assert_passes(6);
}

#[test]
#[ignore = "slow"]
fn a_request_meets_the_timeout_of_an_idle_connection() {
    let failures = idle_failures(&watched("closes validates", RESETS, FAILS));
    let signature = "errors have a cause [error: POST /orders/# gets 502]";
    assert!(!failures.is_empty() && failures.iter().all(|it| it == signature), "{failures:?}");
    assert_eq!(idle_failures(&watched("closes validates retries", RESETS, FAILS)), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn dead_pooled_connections_breakers_and_usual_errors_are_causes() {
    for habits in ["", "trips"] {
        watched(habits, "only = ['crash'], lasts = '30s', recovery = '1s'", FAILS).assert_passes(4);
    }
    watched("fails-sometimes", "only = []", FAILS).assert_passes(2);
}

#[test]
#[ignore = "slow"]
fn a_resource_that_grows_with_each_fault_is_a_leak() {
    for (habit, resource) in [
        ("keeps-connection", "connections of web to db"),
        ("keeps-descriptor", "descriptors of web"),
        ("keeps-thread", "threads of web"),
        ("keeps-child", "processes of web"),
    ] {
        let signature = format!("nothing leaks [leak: {resource}]");
        watched(habit, RESETS, FAILS).assert_fails(1, &signature, "each followed a fault");
    }
}

#[test]
#[ignore = "slow"]
fn an_abandoned_transaction_is_a_leak() {
    let signature = "nothing leaks [leak: transaction of web at db]";
    watched("keeps-transaction", "only = ['pause', 'slow link']", FAILS)
        .assert_fails(4, signature, "web-0");
    watched("leads", "only = ['pause', 'crash']", FAILS).assert_passes(3);
}

#[test]
#[ignore = "slow"]
fn cached_and_lazily_started_threads_are_no_leak() {
    for habit in ["caches-thread", "starts-workers"] {
        watched(habit, RESETS, FAILS).assert_passes(1);
    }
}

#[test]
#[ignore = "slow"]
fn without_the_key_a_finding_only_warns_and_changes_no_run() {
    let [warned, silent] = ["", "[checks]\nautomatic = false"]
        .map(|keys| watched("keeps-thread", &format!("{RESETS}, places = false"), keys).report(1));
    let warning = "WARNING: an automatic check finds `leak: threads of web`";
    assert!(warned.failures.is_empty() && warned.to_string().contains(warning), "{warned}");
    assert!(!silent.to_string().contains("WARNING"), "{silent}");
    assert_eq!(warned.chains, silent.chains);
}
