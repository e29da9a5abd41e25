//! A node that stops asking, among others that may take longer than any calm.

use std::time::Duration;

use stormglass_simulator::{Faults, Property, Settings, Verdict, World, ensure};

use super::CUTS;
use crate::same_run::{first_failure, violated};
use crate::toy::{Behaviour, Input, SECOND, Toys, from_fn, peer, toys, under};

/// Asks the other until it is answered, each time after a pause twice as long; with the bug, at
/// most twice.
fn asker(planted: bool) -> impl Behaviour {
    let mut tries = 0;
    from_fn(move |waits, input, env| {
        match input {
            Input::Request { .. } => (*waits, tries) = (1, 0),
            Input::Message { from, message: 1 } => return env.send(from, 2),
            Input::Message { .. } => *waits = 0,
            Input::Start | Input::Timer(_) => {}
        }
        if *waits == 1 && (!planted || tries < 2) {
            env.send(peer(env.node()), 1);
            env.set_timer("tick", (1 << tries) * SECOND);
            tries += 1;
        }
    })
}

const NAME: &str = "it is answered";

fn answered(world: &World<'_, Toys>) -> Verdict {
    ensure(world.live().all(|(_, asker)| asker.number() == 0), || "it is not")
}

#[test]
fn a_deadlock_is_told_from_what_is_only_slow() {
    let askers = |planted| {
        toys(2, Settings { calm: SECOND, ..under(CUTS) }, move || asker(planted)).ask(5, |_| 1)
    };
    let inevitable = || Property::inevitable(NAME, answered);
    let failure = first_failure(askers(true).property(inevitable())).expect("it is found");
    assert_eq!(failure.property, NAME);
    assert!(failure.violation.detail.contains("nothing is scheduled any more"), "{failure:?}");
    assert_eq!(violated(askers(false).property(inevitable())), None);
    // Without the proof there is either no alarm, or a false one.
    assert_eq!(violated(askers(true)), None);
    let slow = first_failure(askers(false).finally(NAME, answered));
    assert!(!slow.expect("it is slow").violation.detail.contains("scheduled"));
}

/// Sets a timer for much later and cancels it at once.
fn cancels() -> impl Behaviour {
    from_fn(|waits, input, env| {
        if let Input::Start = input {
            *waits = 1;
            env.set_timer("tick", Duration::from_secs(3_600));
            env.cancel_timer("tick");
        }
    })
}

#[test]
fn a_timer_that_was_cancelled_is_not_to_come() {
    let scenario =
        toys(2, under(Faults::NONE), cancels).property(Property::inevitable(NAME, answered));
    assert_eq!(violated(scenario).as_deref(), Some(NAME));
}
