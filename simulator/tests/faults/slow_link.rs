//! Slow links: a peer that is given up because all its answers are late.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, from_fn, toys, under};

/// Time between two questions.
const EVERY: Duration = Duration::from_millis(50);
/// Answers that come after this time are late.
const LATE: Duration = Duration::from_millis(100);
/// Time between two answers of a peer that answers regularly.
const REGULARLY: RangeInclusive<Duration> = Duration::from_millis(45)..=Duration::from_millis(55);

/// Node 1 asks node 0 again and again, with the time of its own clock, and gets that back. With the
/// bug, it gives up a peer that answers each question late.
fn watcher(planted: bool) -> impl Behaviour {
    let mut last = Time::ZERO;
    from_fn(move |late_in_a_row, input, env| match input {
        Input::Message { from, message } if env.node() == NodeId(0) => env.send(from, message),
        Input::Message { message, .. } => {
            let is_late = env.now().since(Time::from_nanos(message)) > LATE;
            let is_regular = REGULARLY.contains(&env.now().since(last));
            *late_in_a_row = if is_late && is_regular { *late_in_a_row + 1 } else { 0 };
            let gives_up = planted && *late_in_a_row == 20;
            assert!(!gives_up, "a peer that answers is not given up");
            last = env.now();
        }
        Input::Start | Input::Timer(_) if env.node() == NodeId(1) => {
            env.send(NodeId(0), env.now().as_nanos());
            env.set_timer("tick", EVERY);
        }
        _ => {}
    })
}

#[test]
fn only_a_slow_link_finds_a_peer_that_is_given_up_because_all_its_answers_are_late() {
    only_finds("slow link", 0..150, |faults, planted| {
        toys(2, under(faults), move || watcher(planted))
    });
}
