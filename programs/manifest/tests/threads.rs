//! Races and stalls of threads: their bound, their shrinking, and their summaries.

use std::collections::BTreeSet;
use std::process::Command;

use stormglass_campaign::{Options, Runnable as _, shrink};
use stormglass_machine::NodeId;
use stormglass_replay::{Form, Simulate as _};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, SiteFires};

use crate::Project;

/// A project whose node runs a test of `threads.c`, with further keys.
fn project(test: &str, keys: &str) -> Project {
    let node = format!("nodes.test = {{ run = './threads {test}', must_end = true }}");
    let project = Project::new(&format!("name = 'threads'\n{node}\n{keys}"))
        .with("threads.c", include_str!("threads.c"));
    let arguments = ["-g", "-pthread", "threads.c", "-o", "threads"];
    assert!(Command::new("cc").args(arguments).current_dir(&project.0).status().unwrap().success());
    project
}

fn site(name: &str, nth: u32) -> Deviation {
    Deviation::Site(SiteFires { node: NodeId(0), site: name.to_owned(), nth })
}

/// The summary of the run with these faults.
fn summary(project: &Project, plan: Vec<Deviation>) -> String {
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let summary = world.summary_of(&world.log_of(0, plan, None).expect("it fails")).unwrap();
    summary.lines(Form { width: 900, full: false }).join("\n")
}

/// The report of the first failing seed, with its shrunk run.
fn shrunk(project: &Project) -> String {
    let scenario = project.open().unwrap().scenario().unwrap();
    let options = Options { fail_fast: true, shrink_attempts: 300, ..project.options(0..400) };
    scenario.campaign(&options).to_string()
}

/// Asserts that a text has some parts in their order, and lacks others.
#[track_caller]
fn assert_tells(text: &str, parts: &[&str], absent: &[&str]) {
    parts.iter().fold(text, |rest, part| {
        rest.split_once(part).unwrap_or_else(|| panic!("{part} is missing:\n{text}")).1
    });
    absent.iter().for_each(|part| assert!(!text.contains(part), "{part} is there:\n{text}"));
}

/// The milliseconds of all stalls in the first seeds.
fn stalls(project: &Project, seeds: u64) -> BTreeSet<u128> {
    let scenario = project.open().unwrap().scenario().unwrap();
    let world = scenario.world(false);
    let length = |deviation: Deviation| match deviation {
        Deviation::Site(it) => it.site.split_once("} ms")?.0.rsplit_once('{')?.1.parse().ok(),
        Deviation::Pause(it) => Some(it.lasts.as_millis()),
        Deviation::Timer(it) => Some(it.late.as_millis()),
        Deviation::Flush(it) => Some(it.slow.as_millis()),
        Deviation::SlowDisk(it) => Some(it.slow.as_millis()),
        _ => None,
    };
    (0..seeds).flat_map(|seed| world.record(seed, None).deviations).filter_map(length).collect()
}

#[test]
#[ignore = "slow"]
fn no_stall_of_a_seed_exceeds_the_bound() {
    let script = "while sleep 0.2; do echo line > file; sync file & done";
    let manifest =
        "name = 'syncs'\nnodes.db.run = 'sh main'\nfaults = { lasts = '2s', recovery = '1ms' }";
    let project = Project::new(manifest).with("main", script);
    assert!(stalls(&project, 12).last() > Some(&100));
    let project = project.edited("lasts", "longest_stall = '5ms', lasts");
    let lengths = stalls(&project, 40);
    assert!(lengths.len() >= 5 && lengths.last() == Some(&5), "{lengths:?}");
    assert_eq!(stalls(&project.edited("'5ms'", "'0s'"), 40), BTreeSet::new());
}

#[test]
#[ignore = "slow"]
fn short_holds_do_not_add_up_to_a_timeout() {
    project("timeout", "").assert_fails(100, "programs end with success", "status 1");
    project("timeout", "faults.longest_stall = '9ms'").assert_passes(200);
}

#[test]
#[ignore = "slow"]
fn a_race_needs_no_stall() {
    project("tickets", "faults.longest_stall = '0s'").assert_fails(200, "programs end", "status 1");
}

#[test]
fn a_replay_keeps_its_long_hold() {
    let project = project("timeout", "faults.longest_stall = '0s'");
    let scenario = project.open().unwrap().scenario().unwrap();
    let plan = [site("a thread is held for {30} ms before getppid", 0)];
    assert!(scenario.world(false).replay(0, &plan, u64::MAX).outcome.failure.is_some());
}

#[test]
fn a_race_at_a_call_has_the_lines_of_both_threads() {
    let parts = [
        "a race in claim at ",
        "thread 101 (claim)",
        "│ thread 102 (claim)",
        "after statx in claim at ",
        "threads.c:24",
        "│ calls statx in claim at ",
        "│ calls openat in claim at ",
        "threads.c:25",
        "│ ends",
        "continues",
        "then: ",
    ];
    // A hold that a switch could replace is a race, too.
    for name in ["a thread gives way after statx", "a thread is held for {700} ms after statx"] {
        let text = summary(&project("owners", ""), vec![site(name, 0)]);
        assert_tells(&text, &parts, &["stall", "set_robust_list"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_switch_within_a_runtime_has_the_line_of_its_user() {
    let in_cpp = "#include <filesystem>
        #include <thread>
        int count;
        void add() { int seen = count; std::filesystem::current_path(); count = seen + 1; }
        int main() { std::thread a(add), b(add); a.join(); b.join(); return count != 2; }";
    let in_python = "import os, threading
count = 0
def add():
    global count; seen = count; os.getcwd(); count = seen + 1
all = [threading.Thread(target=add) for _ in range(2)]
[it.start() for it in all], [it.join() for it in all], os._exit(count != 2)";
    let project = project("", "").with("add.cc", in_cpp).with("add.py", in_python);
    let arguments = ["-g", "-std=c++17", "-pthread", "add.cc", "-o", "threads"];
    assert!(
        Command::new("c++").args(arguments).current_dir(&project.0).status().unwrap().success()
    );
    let told =
        |project: &Project| summary(project, vec![site("a thread gives way after getcwd", 0)]);
    assert_tells(
        &told(&project),
        &["a race in add at ", "add.cc:4:", "calls getcwd in add"],
        &["std::"],
    );
    let text = told(&project.edited("./threads", "/usr/bin/python3 -S add.py"));
    assert_tells(
        &text,
        &["a race in add at add.py:4:", "calls getcwd in add"],
        &["Py", "threading.py"],
    );
}

#[test]
fn many_equal_preemptions_are_one_line() {
    let plan = (0..7).map(|nth| site("a thread gives way before getppid", nth)).collect();
    let text = summary(&project("crowd", ""), plan);
    assert_tells(&text, &["(7 times, 7 threads)", "it takes", "and at 6 other calls"], &[]);
    assert_eq!(text.matches("gives way").count(), 2, "{text}");
    assert_eq!(text.matches(" futex ").count(), 1, "{text}");
}

#[test]
fn a_stall_is_no_race() {
    let project = project("timeout", "");
    let held = |ms| vec![site(&format!("a thread is held for {{{ms}}} ms before getppid"), 0)];
    let parts = [
        "needs a stall of 20 ms in answer_after_calls at ",
        "reaches the timeout of futex in answers_within at ",
        "`longest_stall` in [faults]",
    ];
    assert_tells(&summary(&project, held(20)), &parts, &["race"]);
    assert_tells(&summary(&project, held(90)), &["needs a stall of up to 90 ms"], &["race"]);
}

#[test]
#[ignore = "slow"]
fn holds_shrink_to_a_switch_or_to_their_least_length() {
    // With an expensive start, a campaign only removes the other deviations.
    for start in ["", "warm_up = '1s'"] {
        let keys = format!("{start}\nfaults.only = ['hold at call', 'hold in code']");
        let late = |test: &str| project(&format!("{test} late"), &keys);
        let parts =
            ["a race in take_ticket at ", "│ passes that place", "it takes  a thread gives way"];
        assert_tells(&shrunk(&late("tickets")), &parts, &["is held"]);
        assert_tells(&shrunk(&late("timeout")), &["shrunk to 1 in", "needs a stall of 20 ms"], &[]);
    }
}

#[test]
#[ignore = "slow"]
fn the_race_of_a_job_comes_before_the_advice_on_exits() {
    let project = project("tickets", "faults.only = ['give way in code']");
    let text = shrunk(&project.edited("must_end = true", "allow_exit = [0]"));
    let parts = ["VIOLATED", ": a race in take_ticket at ", "│", "`restart = true`"];
    assert_tells(&text, &parts, &["programs keep running"]);
}

#[test]
#[ignore = "slow"]
fn a_hold_that_only_delays_an_answer_shrinks_to_that_delay() {
    let server = "nodes.server = { run = './threads serve', ready.port = 80 }";
    let hold = "the only thread is held for {900} ms before getppid";
    for (family, shrunk) in [("clog", "Clog"), ("pause", "Pause"), ("drop", "Site")] {
        let project =
            project("ask", &format!("{server}\nfaults.only = ['hold at call', '{family}']"));
        let scenario = project.open().unwrap().scenario().unwrap();
        let plan =
            vec![Deviation::Site(SiteFires { node: NodeId(1), site: hold.to_owned(), nth: 0 })];
        let log = shrink(&scenario, 0, plan, Budget::new(300)).expect("it fails").log;
        assert!(format!("{:?}", log.deviations).starts_with(&format!("[{shrunk}(")), "{log:?}");
    }
}
