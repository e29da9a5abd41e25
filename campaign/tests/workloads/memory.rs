//! Clients make requests of their earlier answers.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_replay::{Verdict, replay};
use stormglass_simulator::{
    Clients, Deviation, Earlier, Faults, NO_PANIC, Plain, Reply, Settings, ensure,
};

use super::{assert_passes, found};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Open,
    Close(u64),
}

/// Hands out random handles. Its bug: it panics when one is closed twice.
#[derive(Default)]
struct Handles {
    /// Another release of the server has other handles.
    salt: u64,
    closed: BTreeSet<u64>,
}

impl Machine for Handles {
    type Message = ();
    type Request = Request;
    type Response = Option<u64>;
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, request } = input else { return };
        let answer = match request {
            Request::Open => Some((env.rng().next_u64() ^ self.salt) | 1 << 63),
            Request::Close(handle) => {
                assert!(handle < 8 || self.closed.insert(handle), "it is closed twice");
                None
            }
        };
        env.respond(id, answer);
    }
}

fn own_handle(request: &Request, earlier: Earlier<'_, Request, Option<u64>>) -> Option<Request> {
    let Request::Close(choice) = *request else { return Some(*request) };
    earlier.choose(choice, |_, handle| *handle).map(Request::Close)
}

fn handles(salt: u64, clients: Clients<Handles>) -> Plain<Handles> {
    Plain::from_fn("handles", 1, move |_| Handles { salt, ..Handles::default() })
        .ask(20, |rng| if rng.below(2) == 0 { Request::Open } else { Request::Close(rng.below(8)) })
        .clients(2, clients)
}

fn forgetful() -> Clients<Handles> {
    Clients::new(|_, _| Reply::Done)
}

#[test]
fn only_a_client_with_a_memory_closes_its_handle() {
    assert_passes(&handles(0, forgetful()), 0..100);
    let log = found(&handles(0, forgetful().recall(own_handle)), 0..100, NO_PANIC);
    let kinds = log.deviations.iter().map(|deviation| match deviation {
        Deviation::Request { request, .. } => request.kind(),
        other => panic!("{other:?}"),
    });
    assert_eq!(Vec::from_iter(kinds), ["Open", "Close", "Close"]);
    let changed = replay(&handles(77, forgetful().recall(own_handle)), &log);
    assert_eq!(changed.verdict, Verdict::Drifted);
}

/// The server would panic if two clients closed the same handle.
#[test]
fn a_client_recalls_only_its_own_answers_and_may_skip_operations() {
    let newest_once = forgetful().recall(|request, earlier| match request {
        Request::Open => Some(Request::Open),
        Request::Close(_) => earlier.last(|_, handle| Some(*handle))?.map(Request::Close),
    });
    let scenario = handles(0, newest_once)
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .always("few are closed", |world, node| {
            ensure(world.machine(node).closed.len() < 3, String::new)
        });
    assert_eq!(found(&scenario, 0..100, "few are closed").deviations.len(), 6);
}
