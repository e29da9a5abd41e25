//! Nodes that stand still: a lease that is not looked at again after waking.

use stormglass_machine::Time;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, SECOND, from_fn, toys, under};

/// A request gives it a lease of two seconds. It uses the lease half a second later, far earlier
/// than it must even if the timer is late; with the bug, without looking at the clock.
fn tenant(planted: bool) -> impl Behaviour {
    let mut until = Time::ZERO;
    from_fn(move |_, input, env| match input {
        Input::Request { .. } => {
            until = env.now() + 2 * SECOND;
            env.set_timer("use", 500 * MS);
        }
        Input::Timer(_) if planted || env.now() < until => {
            assert!(env.now() < until, "a lease is not used after its end");
        }
        _ => {}
    })
}

#[test]
fn only_pause_finds_a_lease_that_is_not_looked_at_again_after_waking() {
    only_finds("pause", 0..200, |faults, planted| {
        toys(1, under(faults), move || tenant(planted)).ask(8, |_| 1)
    });
}
