//! Failures whose runs are slow: early reports, progress, budgets, time limits and threads.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_campaign::{Options, check, shrink};
use stormglass_machine::{Env, Input, NodeId};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Faults, Plain, Settings, ensure};

use crate::support::{
    NO_WORKERS, Node, QUICK, SHOWN, Subject, TICK, adds, asked, assert_has, check_one_seed,
    is_subject, nodes, only, options, run_with,
};

/// Adds up its requests, and counts its timers down.
fn ticks(node: &mut Node, input: Input<Node>, env: &mut Env<'_, Node>) {
    match input {
        Input::Request { request, .. } => node.value += request,
        _ if node.count > 0 => {
            node.count -= 1;
            env.set_timer(TICK, Duration::from_millis(1));
        }
        _ => {}
    }
}

/// Makes requests of 5 to 9, which must sum to less than a limit. Each run calls `begin`.
fn sums(requests: u32, limit: u64, timers: u64, begin: fn()) -> Plain<Node> {
    let machine = move |_| {
        begin();
        Node { count: timers, ..Node::new(ticks) }
    };
    Plain::from_fn("sums", 1, machine)
        .settings(only(Faults::NONE))
        .ask(requests, |rng| 5 + rng.below(5))
        .finally_fn("the sum is small", move |world| {
            let sum = world.machine(NodeId(0)).value;
            ensure(sum < limit, || format!("it is {sum}\u{1b}[2J"))
        })
}

/// Waits for the milliseconds of the variable `SLOW`.
fn wait() {
    let millis = std::env::var("SLOW").map_or(0, |text| text.parse().expect("it is a number"));
    #[expect(clippy::disallowed_methods, reason = "a slow run is the point")]
    std::thread::sleep(Duration::from_millis(millis));
}

fn deviations(log: &str) -> usize {
    let log = std::fs::read(log).expect("it can be read");
    let log: serde_json::Value = serde_json::from_slice(&log).expect("it is whole");
    log["deviations"].as_array().expect("they are a list").len()
}

#[test]
#[ignore = "slow"]
fn a_test_that_is_killed_has_shown_its_failure_and_kept_its_best_log() {
    if is_subject() {
        return check_one_seed(&sums(40, 100, 0, wait));
    }
    for workers in [NO_WORKERS, ("WORKERS", "1")] {
        let test =
            Subject::new("slow::a_test_that_is_killed_has_shown_its_failure_and_kept_its_best_log");
        let mut command = test.command(&[("SLOW", "30"), workers]);
        let mut process = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let errors = BufReader::new(process.stderr.take().expect("it is a pipe"));
        let mut lines = errors.lines().map_while(Result::ok);
        let first = Vec::from_iter(lines.by_ref().take(2)).join("\n");
        let progress = lines.find(|line| line.contains(" left after ") && !line.contains(": 40 "));
        process.kill().and_then(|()| process.wait()).expect("it can be ended");
        let log = test.log();
        assert_has(&first, &["sums: VIOLATED in seed 0: the sum is small", &log, "\\u{1b}[2J"]);
        assert_has(&progress.expect("progress is shown"), &["sums: ", &log]);
        assert!(deviations(&log) < 40);
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_counts_after_a_killed_test_and_beyond_the_time_limit() {
    if is_subject() {
        return check_one_seed(&sums(40, 100, 0, wait));
    }
    let test = Subject::new("slow::a_failure_counts_after_a_killed_test_and_beyond_the_time_limit");
    let mut command = test.command(&[("SLOW", "30")]);
    let mut process = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let errors = BufReader::new(process.stderr.take().expect("it is a pipe"));
    assert!(errors.lines().map_while(Result::ok).any(|line| line.contains("VIOLATED")));
    process.kill().and_then(|()| process.wait()).expect("it can be ended");
    let text = test.fails(&[("SLOW", "30"), ("STORMGLASS_SHRINK_FOR", "1ms")]);
    assert_has(&text, &["VIOLATED: the sum is small"]);
}

#[test]
#[ignore = "slow"]
fn a_time_limit_is_said_with_the_way_to_go_on() {
    if is_subject() {
        return check(&sums(40, 10, 0, wait), 0..100_000);
    }
    let test = Subject::new("slow::a_time_limit_is_said_with_the_way_to_go_on");
    let text = test.fails(&[("SLOW", "100"), ("STORMGLASS_SHRINK_FOR", "500ms")]);
    let log = test.log();
    let go_on = format!("STORMGLASS_SHRINK_FOR=10min STORMGLASS_LOG={log} cargo test slow::");
    assert!(deviations(&log) > 2, "{text}");
    assert_has(&text, &["the time limit of 500ms", "ended the search", "In a browser:", &go_on]);

    let text = test.fails(&[("STORMGLASS_SHRINK_FOR", "10min"), ("STORMGLASS_LOG", &log)]);
    assert!(!text.contains("time limit") && !text.contains("SHRINK_FOR"), "{text}");
    assert_eq!(deviations(&test.log()), 2, "{text}");

    let text = test.fails(&[("STORMGLASS_SHRINK_FOR", "long")]);
    assert!(text.contains("STORMGLASS_SHRINK_FOR=\"long\" is no time"), "{text}");
}

#[test]
#[ignore = "slow"]
fn slow_runs_are_shrunk_on_all_threads_with_the_same_result() {
    static THREADS: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let sums = sums(12, 20, 0, || {
        THREADS.lock().unwrap().insert(format!("{:?}", std::thread::current().id()));
        std::thread::park_timeout(Duration::from_millis(1));
    });
    let shrunk = |jobs: usize, shrink_attempts| {
        THREADS.lock().unwrap().clear();
        let (mut report, _out) =
            run_with(&sums, Options { shrink_attempts, ..options(0..1, jobs) });
        let found = report.failures.remove(0);
        // One more has run the seed.
        assert_eq!(THREADS.lock().unwrap().len(), jobs + 1);
        let log = std::fs::read_to_string(found.log.expect("it has a log")).expect("it is there");
        (log, found.shrunk.map(|size| (size.attempts, size.minimal)))
    };
    for attempts in [30, 600] {
        let alone = shrunk(1, attempts);
        assert_eq!([shrunk(2, attempts), shrunk(5, attempts)], [alone.clone(), alone]);
    }
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn runs_in_processes_of_their_own_cost_more_of_the_budget() {
    if is_subject() {
        let isolated =
            sums(600, 3_500, 5_000, || {}).isolation(&crate::isolation::threads::Threads);
        return check(&isolated, 0..1);
    }
    let test = Subject::new("slow::runs_in_processes_of_their_own_cost_more_of_the_budget");
    let text = test.fails(&[]);
    let runs = text.split_once("its budget has ended after ").expect(&text).1;
    let runs: u64 = runs.split(' ').next().unwrap().parse().expect("it is a number");
    assert!((250..450).contains(&runs), "{text}");
    assert_has(&text, &["STORMGLASS_SHRINK_FOR=10min"]);
}

#[test]
#[ignore = "slow"]
fn a_long_minimal_list_takes_no_runs_beyond_its_attempts() {
    static RUNS: AtomicU64 = AtomicU64::new(0);
    let needs_all = sums(0, 50, 1_000, || {
        RUNS.fetch_add(1, Ordering::Relaxed);
    });
    let requests = (0..50).map(|nth| asked(nth, 0, 1)).collect();
    let shrunk = shrink(&needs_all, 0, requests, Budget::new(1_000));
    let size = shrunk.expect("it fails").size;
    assert!(
        size.minimal && RUNS.load(Ordering::Relaxed) < size.attempts + 200,
        "{size:?}, {RUNS:?}"
    );
}

#[test]
#[ignore = "slow"]
fn a_test_ends_soon_after_its_last_gain_unless_its_user_has_set_a_time() {
    static STARTS: AtomicU64 = AtomicU64::new(0);
    if is_subject() {
        let count = || _ = STARTS.fetch_add(1, Ordering::Relaxed);
        let sums = sums(8, 10, 200, count).settings(Settings::default());
        // This thread has no workers, so all runs count here.
        let failed = std::thread::scope(|scope| scope.spawn(|| check(&sums, 0..10)).join());
        return println!(
            "\nstarts: {}",
            failed.map_or_else(|_| STARTS.load(Ordering::Relaxed), |()| 0)
        );
    }
    let shrunk = |time| {
        let test = Subject::new(
            "slow::a_test_ends_soon_after_its_last_gain_unless_its_user_has_set_a_time",
        );
        let text = test.passes(&[SHOWN, ("STORMGLASS_SHRINK_FOR", time)]);
        assert!(!text.contains("To shrink it further"), "{text}");
        assert_eq!(deviations(&test.log()), 2, "{text}");
        let starts = text.lines().find_map(|line| line.strip_prefix("starts: ")).expect(&text);
        starts.parse::<u64>().expect("it is a number")
    };
    let (usual, patient) = (shrunk(""), shrunk("10min"));
    assert!(usual * 3 < patient, "{usual} and {patient}");
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn a_long_test_shows_its_seeds_in_a_pipe() {
    if is_subject() {
        let passes = sums(1, 100, 0, wait);
        return match std::env::var_os("ISOLATED") {
            Some(_) => check(&passes.isolation(&crate::isolation::threads::Threads), 0..100_000),
            None => check(&passes, 0..100_000),
        };
    }
    let shows_seeds = |variable: (&str, &str)| {
        let test = Subject::new("slow::a_long_test_shows_its_seeds_in_a_pipe");
        let mut command = test.command(&[("SLOW", "20"), variable]);
        let mut process = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        let errors = BufReader::new(process.stderr.take().expect("it is a pipe"));
        let lines = Vec::from_iter(errors.lines().map_while(Result::ok).take(2));
        process.kill().and_then(|()| process.wait()).expect("it can be ended");
        let last = lines.last().expect("progress is shown");
        assert_has(last, &["sums: searches: ", " seeds, ", " left for the seeds ("]);
        assert!(!last.contains("searches: 0 seeds"), "{last}");
        // Only with one thread has the harness left its line open.
        assert_eq!(lines[0].is_empty(), variable.0 == "RUST_TEST_THREADS", "{lines:?}");
    };
    std::thread::scope(|scope| {
        for variable in [("RUST_TEST_THREADS", "1"), ("ISOLATED", "1")] {
            scope.spawn(move || shows_seeds(variable));
        }
    });
}

#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn a_seed_that_takes_several_limits_of_a_step_keeps_its_counters() {
    if is_subject() {
        let slow = nodes("slow", 1, |node, input, env| {
            wait();
            adds(node, input, env);
        });
        let slow = slow.settings(only(Faults::NONE)).ask(25, |_| 1);
        let slow = slow.sometimes("a node runs", |_, _| true);
        return check(&slow.isolation(&crate::isolation::threads::Threads), 0..1);
    }
    let test = Subject::new("slow::a_seed_that_takes_several_limits_of_a_step_keeps_its_counters");
    let text = test.passes(&[SHOWN, QUICK, ("SLOW", "100")]);
    assert_has(&text, &["\n  1 seed, ", "reached 1 state, "]);
}

#[test]
fn progress_lines_escape_the_texts_of_users() {
    const HOSTILE: &str = "a\n::error::b\u{1b}[2J ##[error]";
    if is_subject() {
        let hostile = nodes(HOSTILE, 1, adds).finally(HOSTILE, |_| ensure(false, || HOSTILE));
        run_with(&hostile, Options { progress: true, ..Options::new(0..1) });
        return check(&hostile, 0..1);
    }
    let text = Subject::new("slow::progress_lines_escape_the_texts_of_users").fails(&[]);
    assert_has(&text, &["shrinking: a\\n::error::b\\u{1b}[2J"]);
    assert!(["\n::error::", "\u{1b}", "##["].iter().all(|bad| !text.contains(bad)), "{text}");
}

#[test]
fn progress_lines_do_not_break_the_lines_of_the_harness() {
    if is_subject() {
        return check(&sums(2, 5, 0, || {}), 0..1);
    }
    for option in ["--test-threads=1", "--quiet"] {
        let test = Subject::new("slow::progress_lines_do_not_break_the_lines_of_the_harness");
        let output = test.command(&[]).arg(option).output().expect("it can be started");
        assert_eq!(String::from_utf8_lossy(&output.stderr), "");
        assert_has(
            &String::from_utf8_lossy(&output.stdout),
            &["not yet shrunk", "sums: shrinking"],
        );
    }
}
