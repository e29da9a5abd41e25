//! Sites: a batch whose tail is lost when it is sent before it is full.

use stormglass_machine::NodeId;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, from_fn, toys, under};

const FULL: usize = 4;

/// Collects its requests, and sends them on in batches. With the bug, it sends full batches only,
/// also when there is none.
fn collector(planted: bool) -> impl Behaviour {
    let (mut taken, mut sent, mut batch) = (0, 0, Vec::new());
    from_fn(move |_, input, env| {
        let Input::Request { request, .. } = input else { return };
        taken += 1;
        batch.push(request % 1_000);
        if batch.len() == FULL || env.sometimes_here("a batch is sent before it is full") {
            for full in batch.chunks_exact(if planted { FULL } else { batch.len() }) {
                env.send(NodeId(1), full.iter().sum::<u64>());
                sent += full.len();
            }
            batch.clear();
        }
        assert_eq!(taken, sent + batch.len(), "what is taken is in the batch or was sent");
    })
}

#[test]
fn only_a_site_finds_a_batch_whose_tail_is_lost() {
    only_finds("site", 0..200, |faults, planted| {
        toys(2, under(faults), move || collector(planted)).ask(20, |rng| rng.next_u64())
    });
}
