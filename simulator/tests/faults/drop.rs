//! Lost messages: a sender that never sends again.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, Named, SECOND, from_fn, toys, under};

/// Node 0 sends news to node 1, once a second until that is acknowledged; with the bug, once.
fn teller(planted: bool) -> impl Behaviour<Named> {
    from_fn(move |thanks, input, env| match input {
        Input::Message { from, message: Named("News", news) } => {
            env.send(from, Named("Thanks", news));
        }
        Input::Message { .. } => *thanks += 1,
        Input::Start | Input::Timer(_) if env.node() == NodeId(0) && *thanks == 0 => {
            env.send(NodeId(1), Named("News", 7));
            if !planted {
                env.set_timer("tick", SECOND);
            }
        }
        _ => {}
    })
}

#[test]
fn only_drop_finds_a_sender_that_never_sends_again() {
    only_finds("drop", 0..200, |faults, planted| {
        // A cut, corruption and any crash lose messages, too.
        let faults = Faults { cut: false, corrupt: false, ..faults };
        let faults = Faults { crash: false, blackout: false, crash_loop: false, ..faults };
        let tellers = toys(2, under(faults), move || teller(planted));
        tellers.finally("the news is acknowledged", |world| {
            ensure(world.machine(NodeId(0)).number() > 0, || "it is not")
        })
    });
}
