//! The keys for crashes, exits and output.

use stormglass_campaign::{Options, campaign};

use crate::Project;
use crate::written::Event;

/// A project whose server runs the file `main`, which has this source, under one family of faults or none.
fn server(interpreter: &str, source: &str, fault: &str, keys: &str) -> Project {
    let faults = format!("[faults]\nonly = [{fault}]\nlasts = \"3s\"\nrecovery = \"3s\"");
    let node = format!("[nodes.db]\nrun = \"{interpreter} main\"\n{keys}");
    Project::new(&format!("name = \"test\"\n{faults}\n{node}")).with("main", source)
}

/// The report of the first seed that fails.
#[track_caller]
fn report(project: &Project) -> String {
    let seed = project.failure(20).expect("a seed fails").seed;
    let (scenario, out) = (project.open().unwrap().scenario().unwrap(), project.0.path().into());
    campaign(&scenario, &Options { out, shrink_attempts: 0, ..Options::new(seed..seed + 1) })
        .to_string()
}

const FULL: &str = "\"full disk\"";
const FILL: &str = "while echo line >/tmp/$((n=n+1)); do [ $n -lt 30 ] || exec sleep 99; done";
const THREAD: &str = "import threading, time\nthread = threading.Thread";

/// The events of a run under `FULL`, or under no faults.
fn events(fault: &str) -> &'static [Event] {
    if fault == FULL {
        &[Event::Fault { node: "db-0", name: "the disk fills up", nth: 5 }]
    } else {
        &[]
    }
}

#[test]
#[ignore = "needs Python"]
fn a_verdict_names_the_key_that_allows_it() {
    let stuck = format!("{THREAD}(target=threading.Event().wait)\nthread.start()\nthread.join()");
    let late = format!("{FILL}; sleep 1; kill -ABRT $$");
    for (interpreter, source, fault, key) in [
        ("sh", "sleep 3", "", "restart = true"),
        ("sh", "sh -c 'kill -SEGV $$'; sleep 99", "", r#"allow_signals = { "sh" = "SIGSEGV" }"#),
        ("sh", &late, FULL, "allow_late_disk_stops = true"),
        ("python3 -S", &stuck, "", "allow_deadlock = true"),
    ] {
        let report = report(&server(interpreter, source, fault, ""));
        assert!(report.contains(&format!("`{key}` in [nodes.db]")), "{report}");
        server(interpreter, source, fault, key).assert_run_passes(events(fault));
    }
}

#[test]
#[ignore = "needs Python"]
fn a_key_makes_a_counted_end_a_failure() {
    let dying = format!("{THREAD}(target=lambda: 1 / 0).start()\ntime.sleep(99)");
    let (looping, stopping) = ("echo oops; sleep 0.6; exit 3", format!("{FILL}; exit 1"));
    for (interpreter, source, fault, key, detail) in [
        ("sh", looping, "", "fail_on_error_exit = true", "status 3"),
        ("sh", looping, "", "fail_on_crash_loop = true", "5 times"),
        ("sh", looping, "", "fail_on_output = [\"other\", \"oops\"]", "db-0 has printed \"oops\""),
        ("sh", &stopping, FULL, "must_survive_disk_errors = true", "status 1"),
        (
            "sh",
            &format!("({stopping}); sleep 99"),
            FULL,
            "must_survive_disk_errors = true",
            "status 1",
        ),
        ("python3 -S", &dying, "", "fail_on_uncaught_exception = true", "ZeroDivisionError"),
    ] {
        let with = |key| {
            server(
                interpreter,
                source,
                fault,
                &format!("restart = true\nmust_recover = false\n{key}"),
            )
        };
        with("").assert_run_passes(events(fault));
        with(key).assert_run_fails(events(fault), "nothing panics", detail);
    }
}

#[test]
fn a_failure_has_the_report_that_went_to_a_pipe_or_a_file() {
    // Like a runtime, Bash writes its own errors to descriptor 2. Its `echo >&2` would write to descriptor 1.
    let trace = "cd /cause; for n in 1 2 3 4 5 6 7 8 9; do cd /frame; done";
    for target in [">(cat >&2)", "/tmp/log"] {
        let source = format!("exec 2> {target}; sleep 4; {trace}; exit 3");
        server("bash", &source, "", "").assert_run_fails(&[], "nothing panics", "cd: /cause");
        let job = server("bash", &source, "", "must_end = true");
        job.assert_run_fails(&[], "programs end with success", "cd: /cause");
    }
}

#[test]
fn a_server_that_keeps_ending_shows_its_redirected_error() {
    let redirect = "exec 2>>/tmp/log";
    for keys in ["restart = true", "restart = true\nready = { port = 80 }"] {
        let project = server("bash", &format!("{redirect}; cd /cause; exit 3"), "", keys);
        let error = project.open().unwrap().scenario().err().expect("it cannot start");
        assert!(error.to_string().contains("cd: /cause"), "{error}");
    }
    let once = format!("{redirect}; [ -e /tmp/ran ] && exec echo later; : >/tmp/ran; cd /cause");
    let project = server("bash", &once, "", "restart = true\nready = { port = 80 }");
    let error = project.open().unwrap().scenario().err().expect("it cannot start").to_string();
    assert!(error.contains("later") && !error.contains("/cause"), "{error}");
    let looping = format!("{redirect}; sleep 0.6; cd /cause; exit 3");
    let keys = "restart = true\nmust_recover = false\nfail_on_crash_loop = true";
    server("bash", &looping, "", keys).assert_run_fails(&[], "nothing panics", "cd: /cause");
}

#[test]
fn a_server_that_stays_down_shows_its_redirected_error() {
    let allowed = |keys| server("bash", "exec 2>>/tmp/log; cd /cause; exit 3", "", keys);
    let report = allowed("allow_exit = 3").report(1).to_string();
    assert!(report.contains("cd: /cause"), "{report}");
    let project = allowed("allow_exit = 3\nready = { port = 80 }");
    let error = project.open().unwrap().scenario().err().expect("it cannot start").to_string();
    assert!(error.contains("stays down") && error.contains("cd: /cause"), "{error}");
}

#[test]
fn an_uncaught_exception_keeps_its_long_redirected_trace() {
    let source = format!(
        "import os
os.dup2(os.open('/tmp/log', os.O_WRONLY | os.O_CREAT), 2)
def cause(): down(4)
def down(n): up(n - 1) if n else 1 / 0
def up(n): down(n)
{THREAD}(target=cause).start()
time.sleep(99)"
    );
    let project = server("python3 -S", &source, "", "fail_on_uncaught_exception = true");
    project.assert_run_fails(&[], "nothing panics", "in cause");
}

#[test]
fn an_old_line_of_a_file_hides_no_later_output() {
    let source = "exec 2>/tmp/log; cd /old; sleep 4; /bin/echo new; exit 3";
    server("bash", source, "", "").assert_run_fails(&[], "nothing panics", "[log: new]");
}

#[test]
fn a_story_tells_a_graceful_stop_from_a_crash() {
    let source =
        "[ -e /tmp/used ] && exit 3; : >/tmp/used; trap 'exit 0' TERM; while sleep 0.1; do :; done";
    let report = report(&server("sh", source, "\"graceful stop\"", ""));
    assert!(report.contains("db-0 STOPS") && !report.contains("CRASHES"), "{report}");
}

#[test]
fn last_words_name_a_seed() {
    let project =
        server("sh", "sleep 4; echo oops; exit 3", "", "restart = true\nmust_recover = false");
    let report = campaign(&project.open().unwrap().scenario().unwrap(), &Options::new(40..43));
    assert!(report.to_string().contains("in 3 seeds (last 42): status 3, oops"), "{report}");
}

#[test]
fn wrong_keys_name_their_fix() {
    for (keys, fix) in [
        ("allow_signals = [\"SIGSEGV\"]", "write { worker = \"SIGSEGV\" }"),
        ("allow_signals = { db = \"SEGV\" }", "did you mean `SIGSEGV`?"),
        ("allow_signals = { \"./db\" = \"SIGSEGV\" }", "without its folder"),
        ("fail_on_output = \"\"", "is empty"),
        ("allow_late_disk_stops = true\nmust_survive_disk_errors = true", "remove one"),
    ] {
        let error = server("sh", "", "", keys).open().unwrap_err();
        assert!(
            error.starts_with("stormglass.toml:8: nodes.db.") && error.contains(fix),
            "{error}"
        );
    }
}
