//! Late messages: a register that takes whatever came last for the newest.

use stormglass_machine::NodeId;
use stormglass_simulator::Faults;

use crate::only::{only_finds, with_right_wall_clocks};
use crate::toy::{Behaviour, Input, MS, from_fn, toys, under};

/// Node 0 sends the time of its wall clock to node 1, which keeps the newest; with the bug, the last.
fn register(planted: bool) -> impl Behaviour {
    from_fn(move |newest, input, env| match input {
        Input::Message { message, .. } if message > *newest || planted => {
            assert!(message >= *newest, "the register never goes back");
            *newest = message;
        }
        Input::Start | Input::Timer(_) if env.node() == NodeId(0) => {
            env.send(NodeId(1), env.wall().as_nanos());
            env.set_timer("tick", 50 * MS);
        }
        _ => {}
    })
}

#[test]
fn only_delay_finds_a_register_that_takes_whatever_came_last_for_the_newest() {
    only_finds("delay", 0..200, |faults, planted| {
        // The copy of a message comes late, too.
        let faults = Faults { duplicate: false, ..with_right_wall_clocks(faults) };
        toys(2, under(faults), move || register(planted))
    });
}
