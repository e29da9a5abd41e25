//! A timer that is set anew for at once, in a world without a bound.

use std::time::Duration;

use stormglass_simulator::{Faults, Settings, TIME_GOES_ON, World};

use crate::toy::{Behaviour, Input, from_fn, toys, under};

/// A pause between two looks that is halved each time, down to a millisecond; with the bug, down
/// to nothing.
fn poller(planted: bool) -> impl Behaviour {
    from_fn(move |pause, input, env| {
        let halved = (*pause / 2).max(u64::from(!planted));
        *pause = if let Input::Start = input { 1_024 } else { halved };
        env.set_timer("tick", Duration::from_millis(*pause));
    })
}

#[test]
fn only_this_ends_a_moment_that_has_no_end() {
    let violated = |planted| {
        let settings = Settings { max_events: u64::MAX, ..under(Faults::NONE) };
        let outcome = World::new(&toys(2, settings, move || poller(planted))).search(1);
        outcome.failure.map(|failure| failure.property)
    };
    assert_eq!(violated(true).as_deref(), Some(TIME_GOES_ON));
    assert_eq!(violated(false), None);
}
