//! Messages that arrive twice: a counter that counts a message twice.

use std::collections::BTreeSet;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, from_fn, peer, toys, under};

/// Two nodes. Each numbers its requests durably, and sends the numbers to the other. That one
/// counts the new numbers; with the bug, all.
fn counter(planted: bool) -> impl Behaviour {
    let (mut heard, mut counted) = (BTreeSet::new(), 0);
    from_fn(move |sent, input, env| match input {
        Input::Request { .. } => {
            *sent += 1;
            env.persist(*sent);
            env.send(peer(env.node()), *sent);
        }
        Input::Message { message, .. } if heard.insert(message) || planted => {
            counted += 1;
            assert_eq!(counted, heard.len(), "nothing is counted that was not sent");
        }
        _ => {}
    })
}

#[test]
fn only_duplicate_finds_a_counter_that_counts_a_message_twice() {
    only_finds("duplicate", 0..200, |faults, planted| {
        toys(2, under(faults), move || counter(planted)).ask(5, |_| 1)
    });
}
