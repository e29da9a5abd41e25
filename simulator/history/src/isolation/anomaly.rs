//! Anomalies, and the evidence for them.

use std::fmt;

use super::Level;
use super::cycle::Cycle;
use crate::CallId;

/// A kind of anomaly, the most severe first.
///
/// Cycles consist of three kinds of dependencies. The later transaction overwrites a write of the
/// earlier one, or reads it, or makes a write that a read of the earlier one has missed. The last
/// kind is an *anti-dependency*.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Phenomenon {
    /// A read returns a value that no transaction has written to the key.
    GarbageRead,
    /// A list has an element twice.
    DuplicateElement,
    /// A read returns a value that its own transaction writes later.
    FutureRead,
    /// A cycle of overwrites.
    G0,
    /// A read returns a write of an aborted transaction.
    G1a,
    /// A read returns a state that another transaction has only passed through.
    G1b,
    /// A read misses a write of its own transaction.
    Internal,
    /// No order of the appends to a list explains all its reads.
    IncompatibleOrder,
    /// A cycle of overwrites and reads.
    G1c,
    /// A transaction reads a key twice, with different results. A special case of G-single.
    NonRepeatableRead,
    /// Two transactions read the same state of a key, and both write it. A special case of G-single.
    LostUpdate,
    /// A cycle with one anti-dependency, such as read skew.
    GSingle,
    /// A cycle with several anti-dependencies, none directly after another, such as a long fork.
    GNonadjacent,
    /// A cycle with two adjacent anti-dependencies, such as write skew.
    G2Item,
}

impl fmt::Display for Phenomenon {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Phenomenon::GarbageRead => "garbage-read",
            Phenomenon::DuplicateElement => "duplicate-element",
            Phenomenon::FutureRead => "future-read",
            Phenomenon::G0 => "G0",
            Phenomenon::G1a => "G1a",
            Phenomenon::G1b => "G1b",
            Phenomenon::Internal => "internal",
            Phenomenon::IncompatibleOrder => "incompatible-order",
            Phenomenon::G1c => "G1c",
            Phenomenon::NonRepeatableRead => "non-repeatable-read",
            Phenomenon::LostUpdate => "lost-update",
            Phenomenon::GSingle => "G-single",
            Phenomenon::GNonadjacent => "G-nonadjacent",
            Phenomenon::G2Item => "G2-item",
        })
    }
}

/// A violation of an isolation level. It displays as an explanation of several lines.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Anomaly {
    /// Its kind.
    pub phenomenon: Phenomenon,
    /// True for a cycle that relies on one transaction having committed before another began.
    pub real_time: bool,
    /// The transactions that show it. In a cycle, each must come before the next, and the last
    /// before the first.
    pub transactions: Vec<CallId>,
    /// False if the search of a huge graph ended early, so that a shorter or more severe cycle may
    /// exist. The verdict does not depend on this.
    pub is_shortest: bool,
    pub(super) is_cycle: bool,
    pub(super) text: String,
}

impl Anomaly {
    /// The name of the phenomenon, with `-realtime` for a real-time form: `G-single-realtime`.
    pub fn name(&self) -> String {
        format!("{}{}", self.phenomenon, if self.real_time { "-realtime" } else { "" })
    }

    /// True if its transactions form a cycle. From its second line on, its text then has one line for each edge.
    #[doc(hidden)]
    pub fn is_cycle(&self) -> bool {
        self.is_cycle
    }
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.name(), self.text)
    }
}

/// An anomaly, in the numbers of an [`Index`](super::index::Index).
#[derive(Debug)]
pub(super) enum Evidence {
    Garbage { read: u32, position: usize },
    Duplicate { read: u32, write: u32 },
    Future { read: u32, write: u32 },
    Aborted { read: u32, write: u32 },
    Intermediate { read: u32, write: u32 },
    Internal { read: u32, write: u32 },
    Reordered { read: u32, write: u32 },
    Incompatible { reads: [u32; 2], position: usize },
    NonRepeatable { reads: [u32; 2] },
    LostUpdate { reads: [u32; 2] },
    Cycle(Cycle),
}

impl Evidence {
    pub(super) fn phenomenon(&self) -> Phenomenon {
        match self {
            Evidence::Garbage { .. } => Phenomenon::GarbageRead,
            Evidence::Duplicate { .. } => Phenomenon::DuplicateElement,
            Evidence::Future { .. } => Phenomenon::FutureRead,
            Evidence::Aborted { .. } => Phenomenon::G1a,
            Evidence::Intermediate { .. } => Phenomenon::G1b,
            Evidence::Internal { .. } => Phenomenon::Internal,
            Evidence::Reordered { .. } | Evidence::Incompatible { .. } => {
                Phenomenon::IncompatibleOrder
            }
            Evidence::NonRepeatable { .. } => Phenomenon::NonRepeatableRead,
            Evidence::LostUpdate { .. } => Phenomenon::LostUpdate,
            Evidence::Cycle(cycle) => cycle.phenomenon(),
        }
    }
}

/// The first evidence of each phenomenon that a level forbids.
pub(super) struct Findings {
    pub(super) level: Level,
    found: Vec<Evidence>,
}

impl Findings {
    pub(super) fn new(level: Level) -> Self {
        Findings { level, found: Vec::new() }
    }

    /// Returns true if the level forbids the phenomenon.
    pub(super) fn add(&mut self, evidence: Evidence) -> bool {
        let phenomenon = evidence.phenomenon();
        let is_forbidden = self.level.forbids(phenomenon);
        if is_forbidden && !self.has(phenomenon) {
            self.found.push(evidence);
        }
        is_forbidden
    }

    pub(super) fn has(&self, phenomenon: Phenomenon) -> bool {
        self.found.iter().any(|evidence| evidence.phenomenon() == phenomenon)
    }

    pub(super) fn sorted(mut self) -> Vec<Evidence> {
        let real_time = |it: &Evidence| matches!(it, Evidence::Cycle(it) if it.needs_real_time());
        self.found.sort_by_key(|evidence| (real_time(evidence), evidence.phenomenon()));
        self.found
    }
}
