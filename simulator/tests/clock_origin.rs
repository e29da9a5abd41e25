//! The monotonic clock of each process counts from a moment of its own: what a machine must not do
//! with `Env::now` fails here, as it would in production.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{Deviation, Faults, World, ensure};

use crate::toy::{Behaviour, Input, SECOND, Toys, from_fn, toys, under};

/// Node 0 allows node 1 to work for a second, again and again. With the bug, it sends the moment at
/// which the second ends by its own clock, and not the span.
fn permit(planted: bool) -> impl Behaviour {
    from_fn(move |until, input, env| match input {
        Input::Message { message, .. } => {
            let origin = if planted { Time::ZERO } else { env.now() };
            *until = (origin + Duration::from_nanos(message)).as_nanos();
        }
        _ if env.node() == NodeId(0) => {
            let origin = if planted { env.now() } else { Time::ZERO };
            env.send(NodeId(1), (origin + SECOND).as_nanos());
            env.set_timer("tick", SECOND / 2);
        }
        _ => {}
    })
}

fn permits(faults: Faults, planted: bool) -> Toys {
    let permits = toys(2, under(faults), move || permit(planted));
    permits.always("no node may work for long", |world, node| {
        let left = Time::from_nanos(world.machine(node).number()).since(world.clock(node));
        // Clocks drift apart by a few milliseconds.
        ensure(left <= SECOND + SECOND / 10, || format!("node {node} may work for {left:?}"))
    })
}

#[test]
fn a_reading_that_is_sent_to_another_node_fails_without_any_fault() {
    let wrong = permits(Faults::NONE, true);
    let mut world = World::new(&wrong);
    let found = (0..20).filter(|seed| world.search(*seed).failure.is_some());
    assert!(found.count() > 3);
    let seed = (0..20).find(|seed| world.search(*seed).failure.is_some()).expect("one fails");
    assert!(world.replay(seed, &[], u64::MAX).outcome.failure.is_some(), "the clocks are a fault");

    let right = permits(Faults::ALL, false);
    let mut world = World::new(&right);
    assert!((0..200).all(|seed| world.search(seed).failure.is_none()));
}

/// Works once in a second, and writes down when it did. With the bug, it goes by that after a restart.
fn worker(planted: bool) -> impl Behaviour {
    from_fn(move |worked, input, env| {
        let is_due = env.now() >= Time::from_nanos(*worked) + SECOND;
        if is_due || matches!(input, Input::Start) && !planted {
            *worked = env.now().as_nanos();
            env.persist(*worked);
        }
        env.set_timer("tick", SECOND / 4);
    })
}

fn workers(planted: bool) -> Toys {
    toys(1, under(Faults::ALL), move || worker(planted)).finally("the work goes on", |world| {
        let worked = Time::from_nanos(world.machine(NodeId(0)).number());
        let now = world.clock(NodeId(0));
        let idle = now.since(worked).max(worked.since(now));
        ensure(idle <= 2 * SECOND, || format!("worked at {worked}, and now it is {now}"))
    })
}

#[test]
fn a_reading_that_is_persisted_fails_after_a_restart() {
    let wrong = workers(true);
    let mut world = World::new(&wrong);
    let seed = (0..50).find(|seed| world.search(*seed).failure.is_some());
    let recorded = world.record(seed.expect("a restart shows it"));
    let restarts = |deviation: &Deviation<u64>| !matches!(deviation, Deviation::Clock(_));
    assert!(recorded.deviations.iter().any(restarts), "{:?}", recorded.deviations);

    let right = workers(false);
    let mut world = World::new(&right);
    assert!((0..200).all(|seed| world.search(seed).failure.is_none()));
}
