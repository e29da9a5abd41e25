//! Messages that are retransmitted until they arrive, and operating systems that outlive their
//! processes.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{Effect, Env, Input, Kind, Machine, NodeId, Rng};
use stormglass_simulator::{
    Asked, Breakage, Broken, Cluster, Copies, Crash, Cut, Deviation, Event, Fate, MessageFault,
    Pause, Property, Recorded, Scenario, Shape, Watch, World,
};

use crate::same_run::assert_same_run;
use crate::toy::{MS, peer};

const CALLER: NodeId = NodeId(0);
const LISTENER: NodeId = NodeId(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Packet {
    Datagram,
    Segment(u64),
    /// A connection is closed after this many segments.
    Closed(u64),
    Refused,
}

use Packet::{Closed, Datagram, Refused, Segment};

impl Kind for Packet {
    fn kind(&self) -> &'static str {
        match self {
            Datagram => "Datagram",
            Segment(_) => "Segment",
            Closed(_) => "Closed",
            Refused => "Refused",
        }
    }

    fn is_retransmitted(&self) -> bool {
        *self != Datagram
    }
}

/// Sends the other node a datagram and as many segments as it is asked for.
#[derive(Clone, Default)]
struct Peer {
    sent: u64,
}

impl Machine for Peer {
    type Message = Packet;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn killed(&mut self, undone: &[Effect<Self>], env: &mut Env<'_, Self>) {
        let first = undone.iter().find_map(|effect| match effect {
            Effect::Send { message: Segment(nth), .. } => Some(*nth),
            _ => None,
        });
        if self.sent > 0 {
            env.send(peer(env.node()), Closed(first.unwrap_or(self.sent)));
            env.send(env.node(), Datagram);
            env.set_timer((), MS);
        }
    }

    fn refusal(message: &Packet) -> Option<Packet> {
        matches!(message, Segment(_)).then_some(Refused)
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { request: segments, .. } = input {
            for _ in 0..segments {
                env.send(peer(env.node()), Segment(self.sent));
                self.sent += 1;
            }
            env.send(peer(env.node()), Datagram);
        }
    }

    fn state(&self) -> &'static str {
        "Connected"
    }
}

struct Pair;

impl Scenario for Pair {
    type Machine = Peer;
    type Ghost = ();

    fn name(&self) -> &str {
        "pair"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        2..=2
    }

    fn core(&self, _: u32) -> Option<u32> {
        Some(1)
    }

    fn machine(&self, _: NodeId, _: u32) -> Peer {
        Peer::default()
    }

    fn requests(&self, _: u32, rng: &mut Rng, asked: &mut Vec<Asked<u64>>) {
        asked.extend((0..40).map(|client| {
            let (at, node) = (MS * rng.below(9_000) as u32, NodeId(rng.below(2) as u32));
            Asked { client, at, node, request: 1 + rng.below(3) }
        }));
    }

    fn copies(&self) -> Option<Copies<Self>> {
        Some(Copies::cloned())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }
}

/// The messages that a node receives, each with its millisecond.
struct Received(NodeId, Vec<(u64, Packet)>);

impl Watch<Peer> for Received {
    fn event(&mut self, cluster: &Cluster<Peer>, event: Event<'_, Peer>) {
        match event {
            Event::Input { node, input: Input::Message { message, .. } } if node == self.0 => {
                self.1.push((cluster.now().as_nanos() / 1_000_000, *message));
            }
            _ => {}
        }
    }
}

fn received(node: NodeId, deviations: &[Deviation<u64>]) -> Vec<(u64, Packet)> {
    let mut received = Received(node, Vec::new());
    let replayed = World::new(&Pair).replay_watched(1, deviations, u64::MAX, &mut received);
    assert!(replayed.matched.iter().all(|matched| *matched), "{deviations:?}");
    received.1
}

/// A second after the start, or this many milliseconds later, a node sends so many segments.
fn sends(node: NodeId, later: u64, segments: u64) -> Deviation<u64> {
    let at = Duration::from_millis(1_000 + later);
    Deviation::Request { client: later as u32, nth: 0, at, node, request: segments }
}

fn crash(at: u64, down: u64, lose: u32) -> Deviation<u64> {
    let (at, down) = (Duration::from_millis(at), Duration::from_millis(down));
    Deviation::Crash(Crash { nodes: vec![LISTENER], at, after_effects: None, down, lose })
}

#[test]
fn a_lost_segment_arrives_200_ms_later_and_a_copy_is_ignored() {
    let with = |kind: &str, fate| {
        let (from, to, kind) = (CALLER, LISTENER, kind.to_owned());
        let fault = Deviation::Message(MessageFault { from, to, kind, nth: 0, fate });
        received(LISTENER, &[sends(CALLER, 0, 1), fault])
    };
    let segment = |at| vec![(1_010, Datagram), (at, Segment(0))];
    assert_eq!(with("Segment", Fate::Dropped), segment(1_210));
    assert_eq!(with("Segment", Fate::Corrupted { value: 7 }), segment(1_210));
    assert_eq!(with("Segment", Fate::Delayed { by: 30 * MS }), segment(1_040));
    let only = [(1_010, Segment(0)), (1_010, Datagram)];
    assert_eq!(with("Segment", Fate::Duplicated { by: 30 * MS }), only);
    assert_eq!(with("Datagram", Fate::Dropped), only[..1]);
}

#[test]
fn a_segment_passes_a_cut_link_with_the_first_retransmission_after_the_cut() {
    for (lasts, arrives) in [(150, 1_210), (250, 1_610), (700, 2_410), (1_500, 4_010)] {
        let (shape, at) = (Shape::Mute(vec![CALLER]), 1_000 * MS);
        let cut = Deviation::Cut(Cut { shape, at, lasts: lasts * MS });
        let found = received(LISTENER, &[cut, sends(CALLER, 0, 1)]);
        assert_eq!(found, [(arrives, Segment(0))], "{lasts} ms");
    }
}

#[test]
fn a_link_that_stays_cut_for_ever_loses_segments() {
    let broken = Broken { nodes: vec![LISTENER], how: Breakage::CutOff };
    let late = sends(CALLER, 12_000, 1);
    assert_eq!(received(LISTENER, &[Deviation::Broken(broken), late]), []);
}

#[test]
fn after_a_power_failure_segments_arrive_again_and_datagrams_do_not() {
    let sent = [sends(CALLER, 0, 1), sends(CALLER, 500, 1)];
    let with = |crash| received(LISTENER, &[crash, sent[0].clone(), sent[1].clone()]);
    assert_eq!(with(crash(900, 1_000, 1)), [(2_110, Segment(1)), (2_410, Segment(0))]);
}

#[test]
fn an_operating_system_refuses_segments_for_a_process_that_is_down() {
    let sent = sends(CALLER, 0, 1);
    assert_eq!(received(CALLER, &[crash(900, 500, 0), sent.clone()]), [(1_020, Refused)]);
    assert_eq!(received(LISTENER, &[crash(900, 500, 0), sent.clone()]), []);
    assert_eq!(received(CALLER, &[crash(900, 500, 1), sent]), []);
}

#[test]
fn what_a_process_has_not_read_is_refused_when_it_is_killed_and_comes_again_without_power() {
    let pause = Deviation::Pause(Pause { node: LISTENER, at: 900 * MS, lasts: 500 * MS });
    let with =
        |node, lose| received(node, &[pause.clone(), sends(CALLER, 0, 1), crash(1_200, 100, lose)]);
    assert_eq!((with(CALLER, 0), with(LISTENER, 0)), (vec![(1_210, Refused)], vec![]));
    assert_eq!((with(CALLER, 1), with(LISTENER, 1)), (vec![], vec![(1_400, Segment(0))]));
}

#[test]
fn an_operating_system_closes_the_connections_of_a_killed_process() {
    let sent = sends(LISTENER, 0, 3);
    let with = |crash| received(CALLER, &[sent.clone(), crash]).split_off(4);
    assert_eq!(with(crash(2_000, 100, 0)), [(2_010, Closed(3))]);
    assert_eq!(with(crash(2_000, 100, 1)), []);
}

#[test]
fn a_process_that_is_killed_in_the_middle_of_a_step_knows_what_it_has_not_sent() {
    let nodes = vec![LISTENER];
    let crash = Crash { nodes, at: 900 * MS, after_effects: Some(1), down: MS, lose: 0 };
    let found = received(CALLER, &[sends(LISTENER, 0, 3), Deviation::Crash(crash)]);
    assert_eq!(found, [(1_010, Segment(0)), (1_010, Closed(1))]);
}

#[test]
fn candidates_neither_duplicate_nor_corrupt_a_segment() {
    let candidates = World::new(&Pair).candidates(1, &[sends(CALLER, 0, 1)], u64::MAX);
    let fates = |of: &str| -> Vec<_> {
        let fault = |one: &Deviation<u64>| match one {
            Deviation::Message(fault) if fault.kind == of => Some(fault.fate),
            _ => None,
        };
        candidates.deviations.iter().filter_map(fault).collect()
    };
    let is_late = |fate: &Fate| matches!(fate, Fate::Dropped | Fate::Delayed { .. });
    assert!(fates("Segment").contains(&Fate::Dropped));
    assert!(fates("Segment").iter().all(is_late) && !fates("Datagram").iter().all(is_late));
}

#[test]
fn a_run_is_the_same_when_it_is_replayed_and_when_it_goes_on_from_a_copy() {
    let mut world = World::new(&Pair);
    for seed in 0..200 {
        let Recorded { deviations, outcome: found } = assert_same_run(&mut world, seed);
        let Some((last, others)) = deviations.split_last() else { continue };
        let copies = world.checkpoints(seed, others, u64::MAX);
        assert_eq!(world.replay_with(&copies, last, u64::MAX), found, "seed {seed}: {last:?}");
    }
}
