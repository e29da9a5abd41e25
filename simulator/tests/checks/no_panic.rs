//! An assertion of the machine's own.

use stormglass_simulator::{Deviation, Faults, NO_PANIC, World};

use crate::same_run::first_failure;
use crate::toy::{Behaviour, Input, from_fn, toys, under};

/// Counts requests up to three, and does not count any more; with the bug, it goes on, and knows
/// that it must not.
fn counter(planted: bool) -> impl Behaviour {
    from_fn(move |count, input, _| {
        if let Input::Request { .. } = input {
            *count += u64::from(planted || *count < 3);
            assert!(*count <= 3, "counted to {count}");
        }
    })
}

#[test]
fn a_panic_is_a_violation_with_its_place() {
    let violated = |planted, asked| {
        first_failure(toys(2, under(Faults::NONE), move || counter(planted)).ask(asked, |_| 1))
    };
    let failure = violated(true, 20).expect("it is found");
    assert_eq!((&*failure.property, &*failure.violation.detail), (NO_PANIC, "counted to 4"));
    assert!(failure.violation.cause.starts_with("checks/no_panic.rs:"), "{failure:?}");
    assert_eq!(violated(true, 3), None, "nobody asks often enough");
    assert_eq!(violated(false, 20), None);
}

/// Sends something, and panics before it can leave.
fn half_a_step() -> impl Behaviour {
    from_fn(|count, input, env| {
        if let Input::Request { request, .. } = input {
            *count += 1;
            env.send(env.node(), request);
            assert!(*count <= 3, "counted to {count}");
        }
    })
}

#[test]
fn what_a_panic_leaves_behind_is_not_in_the_next_run() {
    let scenario = toys(2, under(Faults::NONE), half_a_step).ask_numbered(7, |nth, _| nth);
    let mut used = World::new(&scenario);
    let alone = |seed| World::new(&scenario).search(seed);
    let failures = (0..20).filter(|seed| {
        let outcome = used.search(*seed);
        assert_eq!(outcome, alone(*seed), "seed {seed}");
        outcome.failure.is_some()
    });
    assert!(failures.count() > 2);
}

/// Panics in the step in which the second of its buggify points fires.
fn rare_path() -> impl Behaviour {
    from_fn(|_, _, env| {
        env.sometimes_here("a harmless path");
        assert!(!env.sometimes_here("a rare path"), "the rare path has a bug");
    })
}

#[test]
fn the_buggify_points_of_a_step_that_panics_are_recorded() {
    let faults = Faults { sites: true, ..Faults::NONE };
    let scenario = toys(2, under(faults), rare_path).ask(9, |_| 1);
    let mut world = World::new(&scenario);
    let mut failures = 0;
    for seed in 0..100 {
        let recorded = world.record_plan(seed);
        let replayed = world.replay_plan(seed, &recorded.deviations, u64::MAX);
        assert_eq!(replayed.outcome, recorded.outcome, "seed {seed}");
        if recorded.outcome.failure.is_some() {
            failures += 1;
            let last = recorded.deviations.last();
            assert!(matches!(last, Some(Deviation::Site(fires)) if fires.site == "a rare path"));
            assert_eq!(replayed.matched.last(), Some(&true), "seed {seed}");
        }
    }
    assert!(failures > 5, "{failures}");
}
