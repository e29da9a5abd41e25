//! Machines that are not deterministic within one process.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use stormglass_campaign::{NOT_DETERMINISTIC, Options, Part, Reporter};
use stormglass_machine::{Env, Input};
use stormglass_simulator::{NO_INTERNAL_PANIC, Plain, ensure};

use crate::support::rumours::{once, repeats, ring, rumours};
use crate::support::{Node, folder, nodes, only_failure, options, run, run_with};

/// Adds state that all runs share to each number that it hears.
fn reads_shared_state(node: &mut Node, mut input: Input<Node>, env: &mut Env<'_, Node>) {
    static SHARED: AtomicU64 = AtomicU64::new(0);
    if let Input::Message { message: news, .. } | Input::Request { request: news, .. } = &mut input
        && *news > node.value
    {
        *news += SHARED.fetch_add(1, Ordering::Relaxed);
    }
    once(node, input, env);
}

#[test]
fn a_machine_that_is_not_deterministic_is_reported_with_the_first_step_that_differs() {
    let scenario = rumours(reads_shared_state);
    let (report, _out) = run_with(&scenario, options(0..200, 1));
    let found = &report.failures[0];
    assert_eq!((&*found.property, &*found.signature), (NOT_DETERMINISTIC, NOT_DETERMINISTIC));
    assert!(found.log.is_none() && found.trouble.is_some());
    let difference = found.difference.as_ref().expect("its steps differ");
    let (one, other) = (difference.one.as_ref(), difference.other.as_ref());
    let (one, other) = (one.expect("a step"), other.expect("a step"));
    assert_eq!((&one.time, one.node, &one.input), (&other.time, other.node, &other.input));
    assert_ne!(one.effects, other.effects);
    assert!(report.to_string().contains(&one.effects[0]), "{report}");
}

#[test]
fn a_failure_of_a_part_that_gets_no_log_is_tried_once() {
    let scenario = rumours(reads_shared_state);
    static STEPS: AtomicU64 = AtomicU64::new(0);
    let scenario = scenario.always("steps are counted", |_, _| {
        STEPS.fetch_add(1, Ordering::Relaxed);
        Ok(())
    });
    let out = folder();
    let options = Options { out: out.path().to_owned(), ..options(0..200, 1) };
    let (part, reporter) = (Part::search(&scenario, &options), Reporter::new(&scenario, &options));
    let makes_runs = || {
        STEPS.store(0, Ordering::Relaxed);
        reporter.write_logs(&part);
        STEPS.load(Ordering::Relaxed) > 0
    };
    assert_eq!([makes_runs(), makes_runs()], [true, false]);
    assert_eq!(out.path().read_dir().expect("it is a folder").count(), 0);
}

#[test]
#[ignore = "slow"]
fn seeds_that_are_run_twice_show_state_that_runs_share() {
    let scenario = ring(reads_shared_state);
    assert!(run(&scenario, 0..200).0.passed, "nothing is violated");
    let twice = |jobs| Options { twice: true, ..options(0..200, jobs) };
    let (report, _out) = run_with(&scenario, twice(2));
    let found = only_failure(&report);
    assert_eq!(found.signature, NOT_DETERMINISTIC);
    assert!(found.count > 100 && found.difference.is_some(), "{report}");
    let [once, again] =
        [options(0..200, 1), twice(1)].map(|options| run_with(&rumours(repeats), options).0);
    assert!(again.passed, "{again}");
    assert_eq!((once.chains, once.events), (again.chains, again.events));
    assert_eq!(once.coverage.pairs, again.coverage.pairs, "the second run is not counted");
}

#[test]
fn a_run_that_fails_alike_but_is_not_the_same_is_not_deterministic() {
    /// True until it is read.
    static FIRST: AtomicBool = AtomicBool::new(true);
    let node =
        |_| Node { value: FIRST.swap(false, Ordering::Relaxed).into(), ..Node::new(repeats) };
    let scenario = Plain::new("first", 3, node).finally("never", |_| Err("as ever".into()));
    let (report, _out) = run(&scenario, 0..1);
    assert_eq!(report.failures[0].property, NOT_DETERMINISTIC, "{report}");
}

#[test]
fn a_panic_of_the_search_alone_is_not_blamed_on_the_system() {
    /// Only a search draws requests.
    static SEARCHES: AtomicBool = AtomicBool::new(false);
    let scenario = nodes("search", 3, repeats)
        .ask(1, |_| SEARCHES.swap(true, Ordering::Relaxed).into())
        .finally(NO_INTERNAL_PANIC, |_| {
            ensure(!SEARCHES.swap(false, Ordering::Relaxed), || "out of range".to_owned())
        });
    let (report, _out) = run(&scenario, 0..1);
    let found = only_failure(&report);
    assert_eq!((&*found.property, &*found.detail), (NO_INTERNAL_PANIC, "out of range"));
    assert!(report.to_string().contains("only the search panics; --seeds 0..1"), "{report}");
}
