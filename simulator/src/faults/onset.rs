//! When faults take effect, and on what: the vocabulary in which a family says what it does.

use std::time::Duration;

use stormglass_machine::NodeId;

use super::{Fate, Impairment, Tuned, WrongClock};
use crate::decisions::{FlushOutcome, Passage};
use crate::world::disk::RecordOutcome;

/// When a fault takes effect, and on what.
pub(crate) enum Onset<'a> {
    /// From the start of the run to its end.
    Start(Setting<'a>),
    /// At a time of the fault phase.
    At(Duration, Episode<'a>),
    /// At the end of the fault phase, for ever. These nodes do not heal.
    Heal(&'a [NodeId], Episode<'a>),
    /// When a certain event happens.
    Event(Change<'a>),
}

pub(crate) enum Setting<'a> {
    Clock(&'a WrongClock),
    Knob(&'a Tuned),
    KnownFailure,
}

pub(crate) enum Episode<'a> {
    Links(Impairment<'a>),
    Disk {
        node: NodeId,
        state: DiskState,
        lasts: Duration,
    },
    /// These nodes crash.
    Crash(&'a [NodeId]),
    Pause {
        node: NodeId,
        lasts: Duration,
    },
    ClockStep {
        node: NodeId,
        ahead_ns: i64,
    },
    ReplacedDisk {
        node: NodeId,
        down: Duration,
    },
    /// This node starts again with another version.
    Upgrade {
        node: NodeId,
        version: &'a str,
        down: Duration,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskState {
    Full,
    /// Each flush takes longer.
    Slow(Duration),
}

/// An event and its outcome. The number says which of the events of its kind it is, from 0.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Change<'a> {
    Message {
        from: NodeId,
        to: NodeId,
        kind: &'a str,
        nth: u32,
        fate: Fate,
    },
    Timer {
        node: NodeId,
        kind: &'a str,
        nth: u32,
        late: Duration,
    },
    Flush {
        node: NodeId,
        nth: u32,
        outcome: FlushOutcome,
    },
    /// A record on its way to the disk.
    Record {
        node: NodeId,
        nth: u32,
        outcome: RecordOutcome,
    },
    /// A crash tears this record if it is not durable then.
    TornRecord {
        node: NodeId,
        nth: u32,
    },
    ClientLink {
        passage: Passage,
        fate: Fate,
    },
    /// A buggify point fires.
    Site {
        node: NodeId,
        site: &'a str,
        nth: u32,
    },
}

impl<'a> Onset<'a> {
    /// The episode, be it one that ends or not.
    pub(crate) fn episode(self) -> Option<Episode<'a>> {
        match self {
            Onset::At(_, episode) | Onset::Heal(_, episode) => Some(episode),
            Onset::Start(_) | Onset::Event(_) => None,
        }
    }

    /// The node with the highest number among those affected; `None` if no node is named.
    pub(crate) fn last_node(&self) -> Option<NodeId> {
        match self {
            Onset::Start(Setting::Clock(clock)) => Some(clock.node),
            Onset::Start(Setting::Knob(_) | Setting::KnownFailure) => None,
            Onset::At(_, episode) => episode.last_node(),
            Onset::Heal(nodes, episode) => nodes.iter().max().copied().max(episode.last_node()),
            Onset::Event(change) => change.node().max(change.receiver()),
        }
    }

    /// The node whose durable data it destroys. Such a fault is applied only as far as the scenario
    /// tolerates it.
    pub(crate) fn destroys(&self) -> Option<NodeId> {
        match *self {
            Onset::At(_, Episode::ReplacedDisk { node, .. })
            | Onset::Event(Change::Record { node, .. })
            | Onset::Event(Change::Flush {
                node, outcome: FlushOutcome { lost: true, .. }, ..
            }) => Some(node),
            _ => None,
        }
    }
}

impl Episode<'_> {
    fn last_node(&self) -> Option<NodeId> {
        match self {
            Episode::Links(impairment) => impairment.links.last_node(),
            Episode::Crash(nodes) => nodes.iter().max().copied(),
            Episode::Disk { node, .. }
            | Episode::Pause { node, .. }
            | Episode::ClockStep { node, .. }
            | Episode::ReplacedDisk { node, .. }
            | Episode::Upgrade { node, .. } => Some(*node),
        }
    }

    /// True if it names this node.
    pub(crate) fn names(&self, node: NodeId) -> bool {
        match self {
            Episode::Links(impairment) => impairment.links.name(node),
            Episode::Crash(nodes) => nodes.contains(&node),
            _ => self.last_node() == Some(node),
        }
    }
}

impl Change<'_> {
    /// The node at which the event happens. Of a message, the sender.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match *self {
            Change::Message { from: node, .. }
            | Change::Timer { node, .. }
            | Change::Flush { node, .. }
            | Change::Record { node, .. }
            | Change::TornRecord { node, .. }
            | Change::Site { node, .. } => Some(node),
            Change::ClientLink { .. } => None,
        }
    }

    pub(crate) fn receiver(&self) -> Option<NodeId> {
        match *self {
            Change::Message { to, .. } => Some(to),
            _ => None,
        }
    }
}
