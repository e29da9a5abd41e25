//! Links that are cut: a sender that gives up after a few dozen tries.

use stormglass_simulator::{Faults, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, Named, from_fn, peer, toys, under};

/// With the bug: more tries than should ever be needed.
const MOST_TRIES: u32 = 30;

/// Two nodes. Each tells its request to the other, ten times a second until that is acknowledged.
/// Its number is the unacknowledged news, or 0.
fn teller(planted: bool) -> impl Behaviour<Named> {
    let mut tries = 0;
    from_fn(move |news, input, env| {
        match input {
            Input::Request { request, .. } => (*news, tries) = (request, 0),
            Input::Message { from, message: Named("News", told) } => {
                return env.send(from, Named("Thanks", told));
            }
            Input::Message { message: Named("Thanks", told), .. } if told == *news => *news = 0,
            Input::Message { .. } => return,
            Input::Start | Input::Timer(_) => {}
        }
        if *news != 0 && (tries < MOST_TRIES || !planted) {
            tries += 1;
            env.send(peer(env.node()), Named("News", *news));
            env.set_timer("tick", 100 * MS);
        }
    })
}

#[test]
fn only_cut_finds_a_sender_that_gives_up_after_a_few_dozen_tries() {
    only_finds("cut", 0..200, |faults, planted| {
        // A node that is down for long does not hear either.
        let faults = Faults { crash: false, blackout: false, crash_loop: false, ..faults };
        toys(2, under(faults), move || teller(planted))
            .ask(4, |rng| 1 + rng.below(1_000_000))
            .finally("all news is acknowledged", |world| {
                let waits = world.live().find(|(_, teller)| teller.number() != 0);
                ensure(waits.is_none(), || format!("{:?}", waits.map(|(node, _)| node)))
            })
    });
}
