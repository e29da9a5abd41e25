//! Nodes that must end, and the gap of a test that lacks the key.

use stormglass_campaign::Runnable as _;
use stormglass_replay::RawLog;

use crate::Project;

const KEY: &str = "must_end = true";
const IN_TIME: &str = "programs end in time [test]";
const NO_FAULTS: &str = "faults.only = []";
/// A server with a periodic timer, which is ready after 2 s.
const TICKER: &str = "nodes.db = { ready.output = 'up', run = \"sh -c 'sleep 2; echo up; while sleep 30; do :; done'\" }";

/// A project whose node `test` runs a script of bash.
fn project(script: &str, keys: &str, rest: &str) -> Project {
    Project::new(&format!("name = 'test'\n{rest}\n[nodes.test]\nrun = 'bash main'\n{keys}"))
        .with("main", script)
}

#[test]
fn the_run_waits_for_the_status_of_the_node() {
    let late = |end, keys| project(&format!("sleep 100; echo last words; {end}"), keys, NO_FAULTS);
    late("exit 0", KEY).assert_passes(1);
    late("exit 5", "must_end = true\nallow_exit = [5]").assert_passes(1);
    late("sh -c 'kill -SEGV $$'; exit 0", KEY).assert_passes(1);
    late("sh -c 'kill -SEGV $$'; exit 0", "must_end = true\nfail_on_error_exit = true")
        .assert_fails(1, "", "SIGSEGV");
    for (end, cause) in
        [("exit 5", "status 5"), ("kill -TERM $$", "SIGTERM"), ("kill -SEGV $$", "SIGSEGV")]
    {
        let run = late(end, KEY).failure(1).expect("it fails");
        assert_eq!(run.signature, Some(format!("programs end with success [test: {cause}]")));
        let detail = run.detail.unwrap_or_default();
        assert!(detail.contains("last words") && !detail.contains("restart"), "{detail}");
    }
}

#[test]
fn a_hang_fails_at_a_limit_that_the_key_raises() {
    let rest = format!("{NO_FAULTS}\n{TICKER}");
    let slow = |keys| project("echo test 7; sleep 2000", keys, &rest);
    slow(KEY).assert_fails(1, IN_TIME, "`must_end = \"1h\"` in [nodes.test]");
    slow(KEY).assert_fails(1, IN_TIME, "[log: test 7]");
    slow("must_end = '1h'").assert_passes(1);
}

#[test]
fn the_hint_of_a_hang_proposes_no_time_that_the_key_refuses() {
    let detail = |key: &str| {
        let failure = project("sleep 20000000", key, NO_FAULTS).failure(1);
        failure.and_then(|run| run.detail).expect("it hangs")
    };
    let first = detail("must_end = '50d'");
    let proposed = first.split('`').find(|part| part.starts_with("must_end")).expect(&first);
    let second = detail(proposed);
    assert!(second.contains("has not ended") && !second.contains("must_end"), "{second}");
}

#[test]
#[ignore = "needs Python"]
fn a_hang_shows_the_place_of_each_thread() {
    let thread = "import threading\nthreading.Thread(target=threading.Event().wait).start()\n";
    for (waits, problem) in [
        ("import socket\nours, theirs = socket.socketpair()\nours.recv(1)", "has not ended"),
        ("import time\nwhile True: time.sleep(5)", "has not ended"),
        ("threading.Event().wait()", "no thread can continue"),
    ] {
        let source =
            format!("{thread}def test_it():\n  {}\ntest_it()", waits.replace('\n', "\n  "));
        let project = project(&source, KEY, NO_FAULTS).edited("bash main", "python3 -S main");
        let report = project.report(1).to_string();
        for part in [IN_TIME, problem, "test_it", "threading.py"] {
            assert!(report.contains(part), "{part}: {report}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_hang_that_needs_a_fault_shrinks_and_replays() {
    let script = "for n in {1..9}; do
        began=${EPOCHREALTIME/./}; sleep 1; ((${EPOCHREALTIME/./} - began < 1050000)) || sleep 1d
    done";
    let project = project(script, KEY, "faults.only = ['pause', 'late wake']");
    let report = project.report(12);
    let found = report.failures.first().unwrap_or_else(|| panic!("{report}"));
    assert!(!report.fails_without_faults(), "{report}");
    assert_eq!((&*found.signature, found.deviations), (IN_TIME, Some(1)), "{report}");
    let log = RawLog::open(found.log.as_ref().unwrap()).unwrap();
    assert_eq!(project.open().unwrap().scenario().unwrap().replay(&log).unwrap().verdict, "exact");
}

#[test]
#[ignore = "slow"]
fn no_seed_and_no_sweep_kills_or_restarts_it() {
    // A second start finds the file, and a worker that is killed fails the script.
    let script = "set -e; trap 'exit 7' TERM; mkdir /tmp/once; sync /tmp
        for n in {1..15}; do sleep 1 & a=$!; sleep 1 & wait $a; wait $!; echo $n >>/tmp/file; sync /tmp/file; done";
    let faults = "faults.on = ['graceful stop', 'killed worker']";
    assert!(project(script, "allow_exit = [0]", faults).failure(24).is_some());
    let spared = project(script, KEY, faults);
    spared.assert_passes(24);
    let report = spared.swept_at_most(60);
    assert!(report.passed && report.scope().sweep.is_some_and(|it| it.complete), "{report}");
}

#[test]
fn it_starts_with_the_faults_and_ends_before_the_final_checks() {
    let rest = format!(
        "{NO_FAULTS}\n{TICKER}\nchecks.finally = \"bash -c '(($(date +%s) > 1796083200 + 100))'\""
    );
    project("(($(date +%s) >= 1796083200 + 4)) && sleep 100", KEY, &rest).assert_passes(1);
}

#[test]
fn one_run_that_cuts_off_an_unjudged_program_is_a_gap() {
    let gaps = |script: &str, keys: &str, rest: &str| {
        let report = project(script, keys, &format!("{NO_FAULTS}\n{rest}")).report(8);
        assert!(report.passed, "{report}");
        let mut gaps = report.scope().reservations();
        gaps.retain(|it| it.contains("a run has ended before"));
        gaps.concat()
    };
    let (job, sometimes) = ("allow_exit = [0]", "((SRANDOM % 2)) || sleep 1d");
    let gap = gaps(sometimes, job, TICKER);
    assert!(gap.contains("before test did") && !gap.contains("db"), "{gap}");
    assert!(gaps("sleep 1d", "", "").contains("before test did"));
    assert_eq!(gaps("sleep 1", job, TICKER), "");
    assert_eq!(gaps("sleep 100", KEY, TICKER), "");
    assert_eq!(gaps("sleep 1d", job, "checks.finally = 'true'"), "");
    for key in [job, KEY] {
        let beside_job = gaps("sleep 1d", "", &format!("nodes.seed = {{ run = 'true', {key} }}"));
        assert!(beside_job.contains("before test did"), "{beside_job}");
    }
}

#[test]
fn an_end_before_the_faults_is_a_gap() {
    let report = project("echo up", "must_end = true\nready.output = 'up'", NO_FAULTS).report(1);
    assert_eq!(
        report.verdict().to_string(),
        "test: passed, but test has ended before the faults began\n"
    );
}

#[test]
#[ignore = "slow"]
fn a_service_of_compose_must_end_whatever_its_image_exposes_and_checks() {
    let suite = |status| {
        let command =
            format!("[sh, -c, 'tool reach=db && tool sleep=100; exit $$(($$? + {status}))']");
        let services = format!(
            "db: {{ image: ./server, command: [tool, serve] }}
  test: {{ image: ./server, command: {command}, depends_on: [db], restart: always }}"
        );
        crate::compose::running::services("", &services)
            .with("stormglass.toml", "compose = 'compose.yaml'\nnodes.test.must_end = true")
    };
    suite(0).assert_passes(1);
    suite(4).assert_fails(1, "programs end with success [test: status 4]", "");
}

#[test]
fn keys_that_contradict_it_are_refused() {
    for (keys, rest, problem) in [
        ("must_end = 1", "", "true or false"),
        ("must_end = 'soon'", "", "write a time from"),
        ("must_end = true\nrestart = true", "", "contradicts `restart`"),
        ("must_end = true\nonce = true", "", "contradicts `once`"),
        (KEY, "deploy.groups = ['test']", "no deploy restarts it"),
        (KEY, "operators.stop = { run = 'true', in = 'test' }", "`test` is unknown"),
        (KEY, "nodes.db = { run = 'sleep 99', depends_on = 'test' }", "which must end"),
    ] {
        crate::http::assert_refused(&project("", keys, rest), problem);
    }
}
