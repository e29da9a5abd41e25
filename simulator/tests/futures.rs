//! Futures of a run, and runs that continue past a violation.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{
    BOUNDED_EVENTS, Deviation, Faults, KnownFailure, LONG_OUTAGES, Signature, Tuned, World, ensure,
};

use crate::toy::{Behaviour, Input, MS, Toys, from_fn, peer, toys, under};

/// Sends the sum of all numbers to the other node each time it changes.
fn sum() -> impl Behaviour {
    from_fn(|sum, input, env| match input {
        Input::Request { request: number, .. } => {
            // The order of requests and random numbers matters.
            *sum = *sum * 3 + number + env.rng().below(10);
            env.persist(*sum);
            env.send(peer(env.node()), *sum);
        }
        Input::Message { message, .. } => *sum = u64::max(*sum, message),
        Input::Start | Input::Timer(_) => {}
    })
}

/// Two nodes with eight requests. Faults that belong to the start of a run are switched off.
fn sums() -> Toys {
    let faults = Faults { clock_offset: Duration::ZERO, clock_drift_ppm: 0, ..Faults::ALL };
    toys(2, under(faults), sum)
        .ask(8, |rng| rng.below(100))
        .always("sums are below 10,000", |world, node| {
            let sum = world.machine(node).number();
            ensure(sum < 10_000, || format!("{sum}"))
        })
        .always("sums are below 20,000", |world, node| {
            ensure(world.machine(node).number() < 20_000, || "more")
        })
}

#[test]
fn a_future_from_the_start_is_the_run_of_the_other_seed() {
    // A future keeps the phases of its list.
    let scenario = sums().switch(LONG_OUTAGES.off());
    let mut world = World::new(&scenario);
    for other in 0..300 {
        let future = world.future_of(7, &[], 0, other, u64::MAX, None);
        assert_eq!(future, world.search(other), "seed {other}");
    }
}

#[test]
fn futures_share_their_beginning_only() {
    let scenario = sums();
    let mut world = World::new(&scenario);
    let failing = (0..300).find(|seed| world.search(*seed).failure.is_some());
    let seed = failing.expect("some sum is too large");
    let recorded = world.record_plan(seed);
    let events = recorded.outcome.events;
    let mut chains = |after| {
        let future =
            |other| world.future_of(seed, &recorded.deviations, after, other, u64::MAX, None);
        (0..20).map(future).collect::<Vec<_>>()
    };
    // After the violation there is no future.
    assert!(chains(events).iter().all(|future| *future == recorded.outcome));
    let before = chains(events - 1);
    assert!(before.iter().any(|future| future.chain != before[0].chain), "they are all alike");
    assert_eq!(chains(events - 1), before, "they depend on their seeds only");
}

#[test]
fn a_future_after_the_fault_phase_fires_no_buggify_point() {
    let ticker = || {
        from_fn(|_, _: Input, env| {
            assert!(!env.sometimes_here("it fails"));
            env.set_timer("tick", 10 * MS);
        })
    };
    let scenario = toys(1, under(Faults { sites: true, ..Faults::NONE }), ticker);
    let mut world = World::new(&scenario);
    let events = world.replay_plan(0, &[], u64::MAX).outcome.events;
    let mut fails_after = |events| {
        (0..100)
            .any(|other| world.future_of(0, &[], events, other, u64::MAX, None).failure.is_some())
    };
    assert!(fails_after(20) && !fails_after(events - 100));
}

#[test]
fn the_faulty_node_of_a_run_lies_in_its_futures() {
    let talker = || {
        from_fn(|_, input: Input, env| match input {
            Input::Start if env.node() == NodeId(0) => env.set_timer("talk", 10 * MS),
            Input::Timer(_) => (0..200).for_each(|_| env.send(NodeId(1), 0)),
            Input::Message { message, .. } => assert_eq!(message, 0),
            _ => {}
        })
    };
    let scenario = toys(4, under(Faults::NONE), talker).faulty(1).corrupt(|_, _| Some(1));
    let mut world = World::new(&scenario);
    let plan = world.plan_of(&[Deviation::Knob(Tuned { name: "faulty node".into(), value: 0 })]);
    for other in 0..50 {
        assert!(world.future_of(0, &plan, 1, other, u64::MAX, None).failure.is_some(), "{other}");
    }
}

/// The `nth` large request, each 100 ms after the last.
fn asked(nth: u32) -> Deviation<u64> {
    Deviation::Request { client: 0, nth, at: nth * 100 * MS, node: NodeId(0), request: 5_000 }
}

#[test]
fn a_run_continues_past_a_property_that_is_overlooked() {
    let scenario = sums();
    let mut world = World::new(&scenario);
    let plan = world.plan_of(&[asked(0), asked(1)]);
    let mut property = |overlooked: &[&str]| {
        world.overlook(&overlooked.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>());
        world.replay_plan(0, &plan, u64::MAX).outcome.failure.map(|failure| failure.property)
    };
    let [first, second] = ["sums are below 10,000", "sums are below 20,000"];
    assert_eq!(property(&[]).as_deref(), Some(first));
    assert_eq!(property(&[first]).as_deref(), Some(second));
    assert_eq!(property(&[first, second]), None);
}

#[test]
fn a_run_continues_after_a_known_failure_with_the_same_cause_only() {
    let scenario = sums();
    let mut world = World::new(&scenario);
    let mut end = |property: &str, cause: &str, most_events| {
        let known = KnownFailure(Signature { property: property.into(), cause: cause.into() });
        let plan = world.plan_of(&[Deviation::KnownFailure(known), asked(0), asked(1)]);
        let replayed = world.replay_plan(0, &plan, most_events);
        let failure = replayed.outcome.failure.map(|it| (it.property, it.violation.follows_known));
        (replayed.matched[0], failure)
    };
    let [first, second] = ["sums are below 10,000", "sums are below 20,000"];
    assert_eq!(end(first, "", u64::MAX), (true, Some((second.into(), true))));
    assert_eq!(end(first, "another", u64::MAX), (false, Some((first.into(), false))));
    assert_eq!(end(BOUNDED_EVENTS, "", 2), (false, None), "the bound still ends the run");
}
