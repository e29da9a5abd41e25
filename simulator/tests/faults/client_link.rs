//! Lost answers: a server that does again what it has done.

use std::collections::BTreeSet;

use stormglass_simulator::{Clients, Faults, LONG_OUTAGES, Reply, Settings};

use crate::only::{only_finds, without_other_crashes};
use crate::toy::{Behaviour, Input, SECOND, from_fn, toys, under};

/// Counts requests. Each has its own number, so that one that comes again is counted once; with
/// the bug, it is counted again.
fn counter(planted: bool) -> impl Behaviour {
    let mut seen = BTreeSet::new();
    from_fn(move |count, input, env| {
        if let Input::Request { id, request } = input {
            *count += u64::from(seen.insert(request) || planted);
            assert_eq!(*count, seen.len() as u64, "each request is counted once");
            env.respond(id, 0);
        }
    })
}

#[test]
fn only_the_links_of_clients_find_a_server_that_does_again_what_it_has_done() {
    only_finds("client link", 0..200, |faults, planted| {
        // A process that ends, or stands still for too long, is asked again, too; here no pause is
        // as long as clients wait.
        let faults = Faults { crash: false, core: false, ..without_other_crashes(faults) };
        // They give each operation a number, and repeat it with the same.
        let clients = Clients::new(|_, _| Reply::Done)
            .repeat(|_| true)
            .stamp(|attempt, _| u64::from(attempt.client) << 32 | u64::from(attempt.nth))
            .timeout(11 * SECOND);
        let settings = Settings { calm: 20 * SECOND, ..under(faults) };
        let counters = toys(1, settings, move || counter(planted)).switch(LONG_OUTAGES.off());
        counters.ask(8, |_| 0).clients(2, clients)
    });
}
