//! A neighbour counted beyond the last node.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, KNOWN_RECEIVER};

use crate::same_run::violated;
use crate::toy::{Behaviour, Input, from_fn, toys, under};

/// Each node greets its right neighbour, the last one the first; with the bug, the last greets a
/// node that is not there.
fn greeter(planted: bool) -> impl Behaviour {
    from_fn(move |_, input, env| {
        if let Input::Start = input {
            let next = env.node().0 + 1;
            env.send(NodeId(if planted { next } else { next % 2 }), 0);
        }
    })
}

#[test]
fn a_message_to_nobody_is_not_taken_for_a_lost_one() {
    let greeters = |planted| toys(2, under(Faults::NONE), move || greeter(planted));
    assert_eq!(violated(greeters(true)).as_deref(), Some(KNOWN_RECEIVER));
    assert_eq!(violated(greeters(false)), None);
}
