//! The locks on one inode.

use std::ops::Range;

use crate::files::FileId;

/// The kind of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockKind {
    /// Excludes exclusive locks. Also called a read lock.
    Shared,
    /// Excludes all locks. Also called a write lock.
    Exclusive,
}

/// The owner of a record lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockOwner {
    /// A process: `F_SETLK`.
    Process,
    /// An open file: `F_OFD_SETLK`.
    File(FileId),
}

/// A lock on a range of bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RangeLock {
    /// The owner.
    pub owner: LockOwner,
    /// The kind.
    pub kind: LockKind,
    /// The range. It ends at 2^63 if it has no end.
    pub range: Range<u64>,
}

/// The locks on an inode.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Locks {
    pub(super) whole: Vec<(FileId, LockKind)>,
    /// Ordered by start. Those of one owner do not overlap.
    pub(super) ranges: Vec<Held>,
}

/// An owner of record locks, with its number if it is a process.
pub(super) type Owner = (LockOwner, Option<i32>);

/// The owner that Linux reports for a process of another container.
pub(super) const FOREIGN: Owner = (LockOwner::Process, Some(0));

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Held {
    pub(super) owner: Owner,
    pub(super) kind: LockKind,
    pub(super) range: Range<u64>,
}

impl LockKind {
    pub(super) fn excludes(self, other: LockKind) -> bool {
        self == LockKind::Exclusive || other == LockKind::Exclusive
    }
}

impl Locks {
    pub(super) fn conflict(
        &self,
        owner: Owner,
        range: &Range<u64>,
        kind: LockKind,
    ) -> Option<&Held> {
        self.ranges.iter().find(|lock| {
            let overlaps = lock.range.start < range.end && range.start < lock.range.end;
            lock.owner != owner && overlaps && lock.kind.excludes(kind)
        })
    }

    /// Removes a range from the locks of an owner, which may split one.
    pub(super) fn release(&mut self, owner: Owner, range: &Range<u64>) {
        let locks = std::mem::take(&mut self.ranges);
        self.ranges.extend(locks.into_iter().flat_map(|lock| {
            let Range { start, end } = lock.range;
            let parts = match lock.owner == owner {
                true => [start..end.min(range.start), start.max(range.end)..end],
                false => [start..end, 0..0],
            };
            let parts = parts.into_iter().filter(|part| !part.is_empty());
            parts.map(move |range| Held { range, ..lock })
        }));
    }

    /// Adds a lock, merged with those beside it.
    pub(super) fn add(&mut self, owner: Owner, mut range: Range<u64>, kind: LockKind) {
        self.ranges.retain(|lock| {
            let touches = lock.range.end == range.start || lock.range.start == range.end;
            let merges = lock.owner == owner && lock.kind == kind && touches;
            if merges {
                range = range.start.min(lock.range.start)..range.end.max(lock.range.end);
            }
            !merges
        });
        self.ranges.push(Held { owner, kind, range });
        self.ranges.sort_by_key(|lock| lock.range.start);
    }
}
