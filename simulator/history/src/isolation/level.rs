//! Isolation levels.

use std::fmt;

use super::Phenomenon;

/// An isolation level, as Adya defines it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Level {
    /// The writes of committed transactions have one order. Reads may return uncommitted data.
    ReadUncommitted,
    /// Reads return committed data, or the writes of their own transaction.
    ReadCommitted,
    /// Serializable, except for reads of predicates. Steps read single keys, so the verdicts are
    /// those of [`Serializable`](Level::Serializable). PostgreSQL gives this name to
    /// [`SnapshotIsolation`](Level::SnapshotIsolation).
    RepeatableRead,
    /// Each transaction reads from a snapshot, which may be old. Of two concurrent transactions
    /// that write the same key, at most one commits.
    SnapshotIsolation,
    /// The transactions take effect one after another, in any order.
    Serializable,
    /// Serializable, and a transaction follows all that committed before it began.
    StrictSerializable,
}

impl Level {
    /// All levels. Each forbids at least the anomalies of those before it.
    pub const ALL: &'static [Level] = &[
        Level::ReadUncommitted,
        Level::ReadCommitted,
        Level::SnapshotIsolation,
        Level::RepeatableRead,
        Level::Serializable,
        Level::StrictSerializable,
    ];

    /// The name in flags and JSON: `read-committed`.
    pub fn name(self) -> &'static str {
        match self {
            Level::ReadUncommitted => "read-uncommitted",
            Level::ReadCommitted => "read-committed",
            Level::RepeatableRead => "repeatable-read",
            Level::SnapshotIsolation => "snapshot-isolation",
            Level::Serializable => "serializable",
            Level::StrictSerializable => "strict-serializable",
        }
    }

    /// True if the level forbids the phenomenon. Only
    /// [`StrictSerializable`](Level::StrictSerializable) forbids the real-time forms of cycles.
    pub fn forbids(self, phenomenon: Phenomenon) -> bool {
        use Phenomenon::*;
        let weaker: &[Level] = match phenomenon {
            GarbageRead | DuplicateElement | FutureRead | G0 => &[],
            G1a | G1b | Internal | IncompatibleOrder | G1c => &[Level::ReadUncommitted],
            NonRepeatableRead | LostUpdate | GSingle | GNonadjacent => {
                &[Level::ReadUncommitted, Level::ReadCommitted]
            }
            G2Item => &[Level::ReadUncommitted, Level::ReadCommitted, Level::SnapshotIsolation],
        };
        !weaker.contains(&self)
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name().replace('-', " "))
    }
}
