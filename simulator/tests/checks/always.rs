//! Two holders of one lock for a moment, long before the end.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Verdict, World, ensure};

use crate::same_run::violated;
use crate::toy::{Behaviour, Input, Toys, from_fn, peer, toys, under};

const LOCK: u64 = 1;
const THANKS: u64 = 2;

/// On a request, the holder of the lock gives it to the other node; with the bug, it keeps it until
/// that one thanks.
fn lock(planted: bool) -> impl Behaviour {
    from_fn(move |held, input, env| match input {
        Input::Start => *held = u64::from(env.node() == NodeId(0)),
        Input::Request { .. } if *held == 1 => {
            *held = u64::from(planted);
            env.send(peer(env.node()), LOCK);
        }
        Input::Message { from, message: LOCK } => {
            *held = 1;
            env.send(from, THANKS);
        }
        Input::Message { .. } => *held = 0,
        _ => {}
    })
}

fn one_holder(world: &World<'_, Toys>) -> Verdict {
    let holders = world.live().filter(|(_, lock)| lock.number() == 1).count();
    ensure(holders <= 1, || format!("{holders} nodes hold the lock"))
}

#[test]
fn always_finds_what_is_over_before_the_end() {
    let locks = |planted| toys(2, under(Faults::NONE), move || lock(planted)).ask(3, |_| 1);
    let always = |planted| locks(planted).always("one holder", |world, _| one_holder(world));
    assert_eq!(violated(always(true)).as_deref(), Some("one holder"));
    assert_eq!(violated(locks(true).finally("one holder", one_holder)), None);
    assert_eq!(violated(always(false)), None);
}
