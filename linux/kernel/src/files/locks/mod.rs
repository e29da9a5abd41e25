//! Locks on files: `flock` for whole files, and record locks of `fcntl` for ranges.

mod state;

use std::ops::Range;

pub(crate) use self::state::Locks;
use self::state::{FOREIGN, Held, Owner};
pub use self::state::{LockKind, LockOwner, RangeLock};
use super::{FileId, Files, Ino};
use crate::{Errno, Result};

/// End of a range that reaches beyond every end of a file.
const FOREVER: u64 = 1 << 63;

impl Files {
    fn owner(&self, owner: LockOwner) -> Owner {
        (owner, (owner == LockOwner::Process).then_some(self.process.pid))
    }

    /// The locks of other nodes on an inode.
    fn foreign_locks(&self, inode: Ino) -> impl Iterator<Item = &Locks> {
        self.neighbours().iter().filter_map(move |neighbour| neighbour.locks.get(&inode))
    }

    /// The first record lock of any node that excludes this one.
    fn conflict(
        &self,
        inode: Ino,
        owner: Owner,
        range: &Range<u64>,
        kind: LockKind,
    ) -> Option<Held> {
        let own = self.locks.get(&inode).and_then(|locks| locks.conflict(owner, range, kind));
        own.cloned().or_else(|| {
            let held =
                self.foreign_locks(inode).find_map(|it| it.conflict(FOREIGN, range, kind))?;
            Some(Held { owner: held.owner.1.map_or(held.owner, |_| FOREIGN), ..held.clone() })
        })
    }

    /// Locks a whole file, or unlocks it. Fails with `EAGAIN` if another open file has a lock that
    /// excludes this one; an own lock of another kind is lost then.
    pub fn flock(&mut self, file: FileId, kind: Option<LockKind>) -> Result<()> {
        let inode = self.file(file)?.usable()?.inode();
        let excludes =
            |it: &Locks| kind.is_some_and(|kind| it.whole.iter().any(|it| it.1.excludes(kind)));
        let is_taken = self.foreign_locks(inode).any(excludes);
        let locks = self.locks.entry(inode).or_default();
        if kind.is_some_and(|kind| locks.whole.contains(&(file, kind))) {
            return Ok(());
        }
        locks.whole.retain(|(owner, _)| *owner != file);
        let Some(kind) = kind else { return Ok(()) };
        if is_taken || excludes(locks) {
            return Err(Errno::EAGAIN);
        }
        locks.whole.push((file, kind));
        Ok(())
    }

    /// Locks a range of a file, or unlocks it. Fails with `EAGAIN` if another owner has a lock that
    /// excludes this one.
    pub fn lock_range(
        &mut self,
        file: FileId,
        owner: LockOwner,
        range: Range<u64>,
        kind: Option<LockKind>,
    ) -> Result<()> {
        let open = self.file(file)?;
        let allowed = match kind {
            None => true,
            Some(LockKind::Shared) => open.is_readable(),
            Some(LockKind::Exclusive) => open.is_writable(),
        };
        if !allowed {
            return Err(Errno::EBADF);
        }
        let (inode, owner) = (open.usable()?.inode(), self.owner(owner));
        if kind.is_some_and(|kind| self.conflict(inode, owner, &range, kind).is_some()) {
            return Err(Errno::EAGAIN);
        }
        let locks = self.locks.entry(inode).or_default();
        locks.release(owner, &range);
        if let Some(kind) = kind {
            locks.add(owner, range, kind);
        }
        Ok(())
    }

    /// The first lock that excludes a lock on this range, for `F_GETLK`.
    pub fn find_lock(
        &self,
        file: FileId,
        owner: LockOwner,
        range: &Range<u64>,
        kind: LockKind,
    ) -> Result<Option<RangeLock>> {
        Ok(self.find_lock_and_process(file, owner, range, kind)?.map(|(lock, _)| lock))
    }

    /// Like [`find_lock`](Files::find_lock), with the number of the process if one owns the lock.
    pub(crate) fn find_lock_and_process(
        &self,
        file: FileId,
        owner: LockOwner,
        range: &Range<u64>,
        kind: LockKind,
    ) -> Result<Option<(RangeLock, Option<i32>)>> {
        let found =
            self.conflict(self.file(file)?.usable()?.inode(), self.owner(owner), range, kind);
        Ok(found.map(|Held { owner, kind, range }| {
            (RangeLock { owner: owner.0, kind, range }, owner.1)
        }))
    }

    /// The range that a `struct flock` describes.
    pub fn lock_bounds(
        &self,
        file: FileId,
        whence: i32,
        start: i64,
        length: i64,
    ) -> Result<Range<u64>> {
        let start = self.origin(file, whence)?.checked_add(start).ok_or(Errno::EOVERFLOW)?;
        let end = start.checked_add(length).ok_or(Errno::EOVERFLOW)?;
        let (start, end) = (start.min(end), start.max(end));
        let start = u64::try_from(start).map_err(|_| Errno::EINVAL)?;
        Ok(start..if length == 0 { FOREVER } else { end as u64 })
    }

    /// Releases the record locks of the process on a file, of which it closes a descriptor.
    pub(crate) fn release_process_locks(&mut self, file: FileId) {
        if let Ok(file) = self.file(file).and_then(|open| open.usable()) {
            self.release_locks(file.inode(), LockOwner::Process);
        }
    }

    /// Releases all locks of an owner on an inode.
    pub(super) fn release_locks(&mut self, inode: Ino, owner: LockOwner) {
        let owner = self.owner(owner);
        let Some(locks) = self.locks.get_mut(&inode) else { return };
        locks.ranges.retain(|lock| lock.owner != owner);
        locks.whole.retain(|(file, _)| LockOwner::File(*file) != owner.0);
        if locks.ranges.is_empty() && locks.whole.is_empty() {
            self.locks.remove(&inode);
        }
    }
}
