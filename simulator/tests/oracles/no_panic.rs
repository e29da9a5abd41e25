//! An assertion of the machine's own.

use stormglass_machine::{Env, Input};
use stormglass_simulator::{Deviation, Faults, NO_PANIC, World};

use super::case::{Case, Tiny};

/// Counts requests up to three, and does not count any more; with the bug, it goes on, and knows
/// that it must not.
fn step(node: &mut Tiny, input: Input<Tiny>, _: &mut Env<'_, Tiny>) {
    if let Input::Request { .. } = input {
        node.number += u64::from(node.planted || node.number < 3);
        assert!(node.number <= 3, "counted to {}", node.number);
    }
}

#[test]
fn a_panic_is_a_violation_with_its_place() {
    let violated = |planted, asked| Case { asked, ..Case::of(step, planted) }.failure();
    let failure = violated(true, 20).expect("it is found");
    assert_eq!((&*failure.property, &*failure.violation.detail), (NO_PANIC, "counted to 4"));
    assert!(failure.violation.cause.starts_with("oracles/no_panic.rs:"), "{failure:?}");
    assert_eq!(violated(true, 3), None, "nobody asks often enough");
    assert_eq!(violated(false, 20), None);
}

/// Sends something, and panics before it can leave.
fn half_a_step(node: &mut Tiny, input: Input<Tiny>, env: &mut Env<'_, Tiny>) {
    match input {
        Input::Request { request, .. } => {
            node.number += 1;
            env.send(env.node(), request);
            assert!(node.number <= 3, "counted to {}", node.number);
        }
        Input::Message { message, .. } => node.other += message,
        _ => {}
    }
}

#[test]
fn what_a_panic_leaves_behind_is_not_in_the_next_run() {
    let case = Case { asked: 7, ..Case::of(half_a_step, true) };
    let mut used = World::new(&case);
    let alone = |seed| World::new(&case).search(seed);
    let failures = (0..20).filter(|seed| {
        let outcome = used.search(*seed);
        assert_eq!(outcome, alone(*seed), "seed {seed}");
        outcome.failure.is_some()
    });
    assert!(failures.count() > 2);
}

/// Panics in the step in which the second of its buggify points fires.
fn rare_path(_: &mut Tiny, _: Input<Tiny>, env: &mut Env<'_, Tiny>) {
    env.sometimes_here("a harmless path");
    assert!(!env.sometimes_here("a rare path"), "the rare path has a bug");
}

#[test]
fn the_buggify_points_of_a_step_that_panics_are_recorded() {
    let faults = Faults { sites: true, ..Faults::NONE };
    let case = Case { asked: 9, ..Case::of(rare_path, true) }.under(faults);
    let mut world = World::new(&case);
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
