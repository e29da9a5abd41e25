//! Wall clocks that are ahead or behind: time stamps of two nodes that are compared.

use std::time::Duration;

use stormglass_simulator::Faults;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, from_fn, peer, toys, under};

/// A register on two nodes, in which the write with the latest stamp wins. A stamp is the time of
/// the wall clock, but later than any known stamp; with the bug, just the time of the clock.
fn register(planted: bool) -> impl Behaviour {
    from_fn(move |latest, input, env| match input {
        Input::Message { message, .. } => *latest = u64::max(*latest, message),
        Input::Request { .. } => {
            let wall = env.wall().as_nanos();
            let stamp = if planted { wall } else { wall.max(*latest + 1) };
            assert!(stamp >= *latest, "a write replaces what its node has seen");
            *latest = stamp;
            env.send(peer(env.node()), stamp);
        }
        _ => {}
    })
}

#[test]
fn only_clock_offset_finds_time_stamps_of_two_nodes_that_are_compared() {
    only_finds("clock offset", 0..200, |faults, planted| {
        // A clock that is set is ahead or behind, too.
        let faults = Faults { clock_step: Duration::ZERO, ..faults };
        toys(2, under(faults), move || register(planted)).ask(30, |_| 1)
    });
}
