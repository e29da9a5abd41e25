//! Racks that fail at once: two copies in one rack that are taken for as good as a disk.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, ensure};

use crate::only::{only_finds, without_other_crashes};
use crate::toy::{Behaviour, Env, Input, Named, SECOND, toys, under};

/// Keeps what clients have been promised. In no rack.
const LEDGER: NodeId = NodeId(6);

/// Six nodes in two racks keep what they are asked to: it is promised once it is durable. With the
/// bug it is promised once a neighbour holds a copy, and both write it down within a second.
struct Keeper {
    planted: bool,
    kept: BTreeSet<u64>,
}

impl Behaviour<Named> for Keeper {
    fn restore(&mut self, value: u64) {
        self.kept.insert(value);
    }

    fn step(&mut self, input: Input<Named>, env: &mut Env<Named>) {
        let node = env.node();
        match input {
            Input::Request { request: value, .. } if node != LEDGER => {
                self.kept.insert(value);
                if self.planted {
                    let neighbour = node.0 / 3 * 3 + (node.0 + 1) % 3;
                    env.send(NodeId(neighbour), Named("Copy", value));
                    env.set_timer("tick", SECOND);
                } else {
                    env.persist(value);
                    env.send(LEDGER, Named("Promised", value));
                }
            }
            Input::Message { from, message: Named("Copy", value) } => {
                self.kept.insert(value);
                env.send(from, Named("Held", value));
                env.set_timer("tick", SECOND);
            }
            Input::Message { message: Named("Held", value), .. } => {
                env.send(LEDGER, Named("Promised", value));
            }
            Input::Message { message: Named("Promised", value), .. } => {
                self.kept.insert(value);
            }
            Input::Timer(_) => self.kept.iter().for_each(|value| env.persist(*value)),
            _ => {}
        }
    }
}

#[test]
fn only_domain_finds_two_copies_in_one_rack_that_are_taken_for_as_good_as_a_disk() {
    only_finds("domain", 0..200, |faults, planted| {
        // Crashes that have nothing to do with each other can meet in a rack, too.
        let faults = Faults { crash: false, ..without_other_crashes(faults) };
        toys(7, under(faults), move || Keeper { planted, kept: BTreeSet::new() })
            .domains(|_| vec![(0..3).map(NodeId).collect(), (3..6).map(NodeId).collect()])
            .ask(10, |rng| rng.below(1_000_000))
            .finally("what was promised is kept", |world| {
                let kept = |node| &world.machine(node).inner::<Keeper>().kept;
                let keepers = || world.live().map(|(node, _)| node).filter(|node| *node != LEDGER);
                let is_kept = |value| keepers().any(|node| kept(node).contains(value));
                let lost = kept(LEDGER).iter().find(|value| !is_kept(*value));
                ensure(lost.is_none(), || format!("{lost:?} is lost"))
            })
    });
}
