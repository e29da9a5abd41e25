//! A retry that takes too long, though it succeeds before the end.

use std::time::Duration;

use stormglass_simulator::{Deviation, Faults, Property, Verdict, World, ensure};

use super::CUTS;
use crate::same_run::violated;
use crate::toy::{Behaviour, Input, MS, SECOND, Toys, from_fn, peer, toys, under};

/// Tells the other what it is asked to until that is acknowledged: every 500 ms; with the bug,
/// every seven seconds.
fn teller(planted: bool) -> impl Behaviour {
    from_fn(move |waits, input, env| {
        match input {
            Input::Request { .. } => *waits = 1,
            Input::Message { from, message: 1 } => return env.send(from, 2),
            Input::Message { .. } => *waits = 0,
            Input::Start | Input::Timer(_) => {}
        }
        if *waits == 1 {
            env.send(peer(env.node()), 1);
            env.set_timer("tick", if planted { 7 * SECOND } else { 500 * MS });
        }
    })
}

const NAME: &str = "it is acknowledged";

fn acknowledged(world: &World<'_, Toys>) -> Verdict {
    ensure(world.live().all(|(_, teller)| teller.number() == 0), || "it is not")
}

fn within_a_second() -> Property<Toys> {
    Property::eventually(NAME, SECOND, acknowledged)
}

fn tellers(planted: bool) -> Toys {
    toys(2, under(CUTS), move || teller(planted)).ask(5, |_| 1)
}

#[test]
fn eventually_finds_what_is_too_late() {
    assert_eq!(violated(tellers(true).property(within_a_second())).as_deref(), Some(NAME));
    assert_eq!(violated(tellers(true).property(Property::finally(NAME, acknowledged))), None);
    assert_eq!(violated(tellers(false).property(within_a_second())), None);
}

#[test]
fn it_is_judged_when_its_time_is_over_and_not_before() {
    let scenario = tellers(true).property(within_a_second());
    let mut world = World::new(&scenario);
    let late = (0..100).find(|seed| world.search(*seed).failure.is_some()).expect("one is late");
    let recorded = world.record(late);
    assert_eq!(recorded.outcome.time.as_nanos(), 11_000_000_000);
    let short = recorded.outcome.events - 1;
    let replayed = world.replay(late, &recorded.deviations, short);
    assert_eq!(replayed.outcome.failure, None, "a replay that is cut short is not judged");
    let deviations: Vec<Deviation<u64>> = Vec::new();
    assert_eq!(world.replay(late, &deviations, u64::MAX).outcome.failure, None);
}

/// Blinks: its number is 1 in every other second.
fn blink() -> impl Behaviour {
    from_fn(|number, input, env| {
        if let Input::Start | Input::Timer(_) = input {
            *number = 1 - *number;
            env.set_timer("tick", SECOND);
        }
    })
}

#[test]
fn what_must_stay_true_may_not_blink() {
    let blinker = |property| toys(2, under(Faults::NONE), blink).property(property);
    let bound = Duration::from_secs(3);
    assert_eq!(violated(blinker(Property::eventually(NAME, bound, acknowledged))), None);
    let stays = Property::eventually(NAME, bound, acknowledged).stays();
    assert_eq!(violated(blinker(stays)).as_deref(), Some(NAME));
    let stays = Property::eventually(NAME, bound, acknowledged).stays();
    assert_eq!(violated(tellers(false).property(stays)), None);
}

#[test]
#[should_panic(expected = "would not be judged")]
fn a_bound_beyond_the_calm_is_refused() {
    let long = Property::eventually(NAME, 11 * SECOND, acknowledged);
    World::new(&tellers(false).property(long));
}
