//! The lines of Python code as places of preemption.
//!
//! `STORMGLASS_PYTHON` names another interpreter than the system's.

use std::fs;

use stormglass_campaign::{Options, Runnable as _};
use stormglass_replay::RawLog;
use stormglass_simulator::GapKind;
use tempfile::TempDir;

use crate::Project;

const JOB: &str = "must_end = true";
/// Several of so many seeds find the race of the tickets.
const SEEDS: u64 = 80;

/// Two threads take a ticket. The argument is the context of the critical section.
const TICKETS: &str = "import contextlib, threading
issued, tickets = [0], []
def take(guard):
    with guard:
        ticket = issued[0]
        tickets.append(ticket)
        tickets.sort()
        text = str(ticket)
        text = text.zfill(8)
        text = text.center(20)
        text = text.strip()
        for digit in text:
            assert digit.isdigit()
        issued[0] = int(text) + 1
def race(guard=contextlib.nullcontext()):
    threads = [threading.Thread(target=take, args=(guard,)) for _ in range(2)]
    for thread in threads: thread.start()
    for thread in threads: thread.join()
    assert tickets == [0, 1], 'one ticket twice'
";

/// A project whose node runs a script, in which threads can only give way in code.
fn project(script: &str, keys: &str) -> Project {
    let python = std::env::var("STORMGLASS_PYTHON").unwrap_or("/usr/bin/python3".to_owned());
    let manifest = format!(
        "name = 'test'
        faults.only = ['give way in code']
        nodes.test = {{ run = '{python} -S main.py', {keys} }}"
    );
    Project::new(&manifest).with("tickets.py", TICKETS).with("main.py", script)
}

/// True if a seed fails after a thread has given way at a line of this file.
fn fails_at_line(project: &Project, file: &str) -> bool {
    let Some(run) = project.failure(SEEDS) else { return false };
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    scenario.run(run.seed, true).story.concat().contains(&format!("{file}:"))
}

#[test]
#[ignore = "needs Python"]
fn a_race_between_lines_shrinks_to_its_line() {
    let project = project("import tickets; tickets.race()", JOB);
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let logs = TempDir::new().expect("a folder");
    let out = logs.path().to_owned();
    let report = scenario.campaign(&Options { out, fail_fast: true, ..Options::new(0..SEEDS) });
    assert!(report.to_string().contains("one ticket twice"), "{report}");
    let path = report.failures[0].log.as_ref().expect("it has a log");
    let text = fs::read_to_string(path).expect("it exists");
    let log: serde_json::Value = serde_json::from_str(&text).expect("it is JSON");
    assert_eq!(log["deviations"].as_array().map(Vec::len), Some(1), "{text}");
    let is_named = |line| {
        text.contains(&format!("a thread gives way at line {line} of tickets.py"))
            && text.contains(&format!("tickets.py:{line}"))
    };
    assert!((6..=14).any(is_named), "{text}");
    let log = RawLog::open(path).expect("it opens");
    assert_eq!(scenario.replay(&log).expect("it is valid").verdict, "exact");

    // The run of an older log has no lines.
    fs::write(path, text.replace("\\nwork takes time = true", "")).expect("it is writable");
    let older = RawLog::open(path).expect("it opens");
    assert_eq!(scenario.replay(&older).expect("it is valid").verdict, "absent");
}

#[test]
#[ignore = "needs Python"]
fn a_lock_ends_the_race() {
    project("import threading, tickets; tickets.race(threading.Lock())", JOB).assert_passes(SEEDS);
}

#[test]
#[ignore = "needs Python"]
fn only_a_job_has_lines_unless_the_key_decides() {
    let script = "import tickets, time; tickets.race(); time.sleep(100)";
    for (keys, has_lines) in [
        ("allow_exit = [0]", true),
        ("must_end = true, python_lines = false", false),
        ("count = 1", false),
        ("python_lines = true", true),
    ] {
        assert_eq!(fails_at_line(&project(script, keys), "tickets.py"), has_lines, "{keys}");
    }
}

#[test]
#[ignore = "needs Python"]
fn children_and_installed_packages_have_lines() {
    let forked = "import os, threading, tickets
threading.Thread().start()
if os.fork() == 0: tickets.race()
else: assert os.wait()[1] == 0";
    assert!(fails_at_line(&project(forked, JOB), "tickets.py"));
    let started = "import subprocess, sys
code = 'import sys; sys.path[0] = \"env/site-packages\"; import tickets; tickets.race()'
subprocess.run([sys.executable, '-S', '-c', code], check=True)";
    let installed = project(started, JOB);
    fs::create_dir_all(installed.0.path().join("env/site-packages")).expect("it is writable");
    assert!(fails_at_line(&installed.with("env/site-packages/tickets.py", TICKETS), " tickets.py"));
}

/// A search asks at more passes than its replay. The interpreter's memory must not show that.
#[test]
#[ignore = "needs Python"]
fn a_search_and_its_replay_make_the_same_run() {
    let script = "import gc, sys, threading
order, total, lock = [], 0, threading.Lock()
def work(name):
    global total
    for step in range(600):
        order.append(name)
        with lock: total += 1
        order.append(name)
threads = [threading.Thread(target=work, args=(name,)) for name in 'abc']
for thread in threads: thread.start()
for thread in threads: thread.join()
assert total == 1800
with open('/tmp/state', 'w') as file:
    print(order, id(object()), id([0] * 999), gc.get_count(), sys.getallocatedblocks(), file=file)
sys.exit(3 * (order != sorted(order)))";
    let project = project(script, JOB)
        .edited("'give way in code'", "'give way in code', 'hold in code', 'hold at call'");
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let failing = (0..SEEDS).map(|seed| scenario.run(seed, false)).filter(|run| !run.passed);
    // The interpreter would notice a new folder in the project.
    let (logs, mut with_lines) = (TempDir::new().expect("a folder"), 0);
    for run in failing.take(6) {
        assert_eq!(run.signature.as_deref(), Some("programs end with success [test: status 3]"));
        let (out, seeds) = (logs.path().to_owned(), run.seed..run.seed + 1);
        let report = scenario.campaign(&Options { out, shrink_attempts: 0, ..Options::new(seeds) });
        let path = report.failures[0].log.as_ref().unwrap_or_else(|| panic!("{report}"));
        let text = fs::read_to_string(path).expect("it exists");
        assert!(text.contains(&run.chain), "{text}");
        assert!(!text.contains("threading.py:"), "{text}");
        let log = RawLog::open(path).expect("it opens");
        assert_eq!(scenario.replay(&log).expect("it is valid").verdict, "exact");
        with_lines += u32::from(text.contains(" of main.py"));
    }
    assert!(with_lines >= 3, "{with_lines}");
}

#[test]
#[ignore = "needs Python"]
fn a_thread_that_counts_while_it_waits_loses_the_interpreter() {
    let script = "import threading
is_done = False
def wait(rounds=0):
    while not is_done:
        rounds += 1
threading.Thread(target=wait).start()
is_done = True";
    project(script, JOB).assert_passes(3);
}

#[test]
#[ignore = "needs Python"]
fn another_trace_function_keeps_working_and_is_a_gap_before_monitoring() {
    for set in ["sys.settrace(trace)", "threading.settrace(trace)"] {
        let script = format!(
            "import sys, threading
seen = set()
def trace(frame, event, _): seen.add(frame.f_code.co_name)
def work(): pass
{set}
thread = threading.Thread(target=work); thread.start(); work(); thread.join()
assert 'work' in seen
print('has monitoring' * hasattr(sys, 'monitoring'))"
        );
        let project = project(&script, JOB);
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        let (run, scope) = scenario.run_with_scope(0, true);
        assert!(run.passed, "{:?}", run.detail);
        let has_gap = scope.gaps.iter().any(|gap| {
            gap.kind == GapKind::Unfaulted && gap.text.contains("another trace function")
        });
        assert_ne!(has_gap, run.story.concat().contains("has monitoring"), "{set}");
    }
}
