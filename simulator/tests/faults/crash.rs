//! Crashes: a promise that is made before it is durable.

use stormglass_machine::NodeId;

use super::announcer::is_known;
use crate::only::{only_finds, without_other_crashes};
use crate::toy::{Behaviour, Input, Toy, from_fn, toys, under};

/// Node 0 counts its requests, writes the count down, and then tells node 1; with the bug it tells
/// first.
fn promiser(planted: bool) -> impl Behaviour {
    from_fn(move |count, input, env| match input {
        Input::Request { .. } if env.node() == NodeId(0) => {
            *count += 1;
            if planted {
                env.send(NodeId(1), *count);
                env.persist(*count);
            } else {
                env.persist(*count);
                env.send(NodeId(1), *count);
            }
        }
        Input::Message { message, .. } => *count = u64::max(*count, message),
        _ => {}
    })
}

#[test]
fn only_crash_finds_a_promise_that_is_made_before_it_is_durable() {
    only_finds("crash", 0..200, |faults, planted| {
        toys(2, under(without_other_crashes(faults)), move || promiser(planted))
            .ask(20, |_| 1)
            .always("a promise is kept", |world, _| {
                let count = |node| world.get(NodeId(node)).map(Toy::number);
                is_known(count(1), count(0))
            })
    });
}
