//! Answers to answers that become ever more.

use stormglass_machine::NodeId;
use stormglass_simulator::{BOUNDED_EVENTS, Faults, Settings};

use crate::same_run::violated;
use crate::toy::{Behaviour, Input, SECOND, from_fn, toys, under};

/// A ball goes to and fro; with the bug, a new one comes into the game every second.
fn player(planted: bool) -> impl Behaviour {
    from_fn(move |_, input, env| match input {
        Input::Message { from, .. } => env.send(from, 0),
        Input::Start | Input::Timer(_) if env.node() == NodeId(0) => {
            env.send(NodeId(1), 0);
            if planted {
                env.set_timer("tick", SECOND);
            }
        }
        _ => {}
    })
}

#[test]
#[ignore = "slow"]
fn a_bound_on_events_finds_what_becomes_ever_more() {
    let bounded = |planted, max_events| {
        violated(toys(2, Settings { max_events, ..under(Faults::NONE) }, move || player(planted)))
    };
    assert_eq!(bounded(true, 5_000).as_deref(), Some(BOUNDED_EVENTS));
    assert_eq!(bounded(true, u64::MAX), None);
    assert_eq!(bounded(false, 5_000), None);
}
