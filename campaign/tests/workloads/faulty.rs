//! Faulty nodes lie and replay messages, and the others never do.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{Deviation, Faults, Plain, Settings, World, ensure};

use super::{assert_passes, found};

const AGREE: &str = "honest nodes agree";

#[derive(Clone, Debug, Hash, Kind)]
enum Message {
    Send(bool),
    Echo(bool),
}

/// Consistent broadcast among four nodes: each echoes the first value of node 0, and delivers with a quorum of
/// equal echoes.
#[derive(Default)]
struct Broadcast {
    quorum: usize,
    /// A bug: a repeated echo counts again.
    counts_repeats: bool,
    has_echoed: bool,
    echoes: BTreeMap<bool, Vec<NodeId>>,
    delivered: Option<bool>,
}

impl Machine for Broadcast {
    type Message = Message;
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Running"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let message = match input {
            Input::Start if env.node() == NodeId(0) => Message::Send(false),
            Input::Message { message: Message::Send(value), .. } if !self.has_echoed => {
                self.has_echoed = true;
                Message::Echo(value)
            }
            Input::Message { from, message: Message::Echo(value) } => {
                let echoes = self.echoes.entry(value).or_default();
                echoes.extend((self.counts_repeats || !echoes.contains(&from)).then_some(from));
                if echoes.len() >= self.quorum {
                    self.delivered.get_or_insert(value);
                }
                return;
            }
            _ => return,
        };
        (0..4).for_each(|to| env.send(NodeId(to), message.clone()));
    }
}

fn group(quorum: usize, counts_repeats: bool, faulty: u32) -> Plain<Broadcast> {
    let faults = Faults { corrupt: true, delay: true, ..Faults::NONE };
    Plain::from_fn("broadcast", 4, move |_| Broadcast {
        quorum,
        counts_repeats,
        ..Default::default()
    })
    .settings(Settings { faults, ..Settings::default() })
    .faulty(faulty)
    .corrupt(|message, _| {
        Some(match *message {
            Message::Send(value) => Message::Send(!value),
            Message::Echo(value) => Message::Echo(!value),
        })
    })
    .always(AGREE, |world, _| {
        let values = BTreeSet::from_iter(world.honest().filter_map(|(_, node)| node.delivered));
        ensure(values.len() < 2, || "they have delivered both values")
    })
}

fn faulty_nodes(deviations: &[Deviation<()>]) -> Vec<String> {
    deviations.iter().filter_map(Deviation::begins).collect()
}

#[test]
fn a_correct_quorum_passes() {
    assert_passes(&group(3, false, 1), 0..3_000);
}

#[test]
fn equivocation_breaks_a_small_quorum() {
    let log = found(&group(2, false, 1), 0..500, AGREE);
    assert_eq!(faulty_nodes(&log.deviations), ["node 0 is faulty"]);
}

#[test]
#[ignore = "slow"]
fn two_faulty_nodes_break_a_quorum_for_one() {
    let log = found(&group(3, false, 2), 0..5_000, AGREE);
    assert_eq!(faulty_nodes(&log.deviations).len(), 2);
    // A scenario that tolerates one ignores the second.
    let tolerant = group(3, false, 1);
    let replayed = World::new(&tolerant).replay(log.seed, &log.deviations, u64::MAX);
    assert_eq!(replayed.outcome.failure, None);
}

#[test]
fn only_a_faulty_node_replays_a_message() {
    let once = group(3, true, 1).always("echoes count once", |world, node| {
        let count: usize = world.machine(node).echoes.values().map(Vec::len).sum();
        ensure(count <= 4, String::new)
    });
    let log = found(&once, 0..100, "echoes count once");
    assert_eq!((log.deviations.len(), faulty_nodes(&log.deviations).len()), (2, 1));
}
