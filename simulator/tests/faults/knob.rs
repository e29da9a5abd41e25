//! Knobs: an outbox that is never full with its usual size.

use std::collections::VecDeque;

use stormglass_simulator::{Knob, Knobs, Plain};

use crate::only::only_finds;
use crate::toy::{Input, SECOND, Toy, from_fn, peer, under};

/// Passes its requests on, one a second. With the bug, it accepts one that no longer fits, and
/// drops the oldest.
fn outbox(planted: bool, knobs: &Knobs) -> Toy {
    let size = knobs.get("outbox size") as usize;
    let (mut accepted, mut delivered, mut waiting) = (0, 0, VecDeque::new());
    Toy::new(from_fn(move |_, input, env| {
        match input {
            Input::Request { request, .. } if waiting.len() < size || planted => {
                if waiting.len() == size {
                    waiting.pop_front();
                }
                accepted += 1;
                waiting.push_back(request);
            }
            Input::Start | Input::Timer(_) => {
                if let Some(item) = waiting.pop_front() {
                    delivered += 1;
                    env.send(peer(env.node()), item);
                }
                env.set_timer("tick", SECOND);
            }
            _ => {}
        }
        assert_eq!(accepted, delivered + waiting.len(), "what is accepted waits or is delivered");
    }))
}

#[test]
fn only_a_knob_finds_an_outbox_that_is_never_full_with_its_usual_size() {
    only_finds("knob", 0..200, |faults, planted| {
        let tuned = match planted {
            true => |_, knobs: &Knobs| outbox(true, knobs),
            false => |_, knobs: &Knobs| outbox(false, knobs),
        };
        Plain::new("outbox", 2, |_| unreachable!("every machine is tuned"))
            .tuned([Knob::one_of("outbox size", 64, [16, 4, 1])], tuned)
            .settings(under(faults))
            .ask(20, |rng| rng.next_u64())
    });
}
