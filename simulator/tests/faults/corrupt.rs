//! Corrupted messages: a receiver that believes whatever it can read.

use stormglass_machine::NodeId;
use stormglass_simulator::ensure;

use crate::only::{only_finds, with_right_wall_clocks};
use crate::toy::{Behaviour, Input, MS, from_fn, toys, under};

/// A number with its remainder, which reveals a flipped bit.
fn sealed(number: u64) -> u64 {
    (number << 8) | (number % 251)
}

/// Node 0 tells node 1 the microseconds of its wall clock, sealed; with the bug, node 1 ignores the seal.
fn listener(planted: bool) -> impl Behaviour {
    from_fn(move |heard, input, env| match input {
        Input::Message { message, .. } if planted || sealed(message >> 8) == message => {
            *heard = message >> 8;
        }
        Input::Start | Input::Timer(_) if env.node() == NodeId(0) => {
            env.send(NodeId(1), sealed(env.wall().as_nanos() / 1_000));
            env.set_timer("tick", 50 * MS);
        }
        _ => {}
    })
}

#[test]
fn only_corrupt_finds_a_receiver_that_believes_whatever_it_can_read() {
    only_finds("corrupt", 0..200, |faults, planted| {
        toys(2, under(with_right_wall_clocks(faults)), move || listener(planted))
            .corrupt(|message, value| Some(message ^ 1 << (value % 64)))
            .always("nothing is heard from the future", |world, node| {
                let heard = world.machine(node).number();
                let now = world.wall_clock(NodeId(0)).as_nanos() / 1_000;
                ensure(heard <= now, || format!("{heard} is heard at {now}"))
            })
    });
}
