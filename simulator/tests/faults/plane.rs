//! Planes that fail alone: a peer whose heartbeats arrive and whose answers do not, given up.

use stormglass_machine::Time;
use stormglass_simulator::{Faults, Settings};

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, Named, SECOND, from_fn, peer, toys, under};

/// With the bug: after so many tries, a peer that answers its pings is given up.
const MOST_TRIES: u32 = 40;

/// Two nodes. Each sends its request to the other, ten times a second until that is answered.
fn sender(planted: bool) -> impl Behaviour<Named> {
    let (mut data, mut tries, mut seen) = (None, 0, Time::ZERO);
    from_fn(move |_, input, env| match input {
        Input::Start | Input::Timer(_) => {
            env.send(peer(env.node()), Named("control/Ping", 0));
            env.set_timer("tick", 100 * MS);
            let Some(data) = data else { return };
            tries = if env.now().since(seen) < SECOND { tries + 1 } else { 0 };
            let gives_up = planted && tries > MOST_TRIES;
            assert!(!gives_up, "no peer is given up");
            env.send(peer(env.node()), Named("data/Data", data));
        }
        Input::Request { request, .. } if data.is_none() => (data, tries) = (Some(request), 0),
        Input::Request { .. } => {}
        Input::Message { from, message: Named(name, number) } => match name {
            "control/Ping" => env.send(from, Named("control/Pong", 0)),
            "control/Pong" => seen = env.now(),
            "data/Data" => env.send(from, Named("data/Done", number)),
            _ => data = data.filter(|waits| *waits != number),
        },
    })
}

#[test]
#[ignore = "slow"]
fn only_plane_finds_a_peer_given_up_whose_heartbeats_arrive() {
    only_finds("plane", 0..200, |faults, planted| {
        // In a queue, the answer comes long after heartbeats of old.
        let faults = Faults { throttle: false, ..faults };
        toys(2, Settings { storm: 30 * SECOND, ..under(faults) }, move || sender(planted))
            .planes(&["control", "data"])
            .ask(60, |rng| rng.below(1_000_000))
    });
}
