//! The content of the disk, as far as faults need it.

use std::collections::BTreeMap;

use crate::files::tree::Serial;
use crate::files::{Change, Edit, Files, Ino};

/// The changes that the disk has got.
#[derive(Default)]
pub(super) struct Written {
    /// The files at the start, or at the last checkpoint.
    base: Option<Files>,
    /// The changes since then. `None` if no sync can fail.
    changes: Option<Vec<(Serial, Change)>>,
    /// The lengths of the files that the program has changed since then.
    lengths: BTreeMap<Ino, u64>,
    /// By file: number of bytes at its start that have blocks on the disk, at least.
    filled: BTreeMap<Ino, u64>,
}

impl Written {
    pub(super) fn start_with(&mut self, files: &Files) {
        self.base = Some(files.clone());
    }

    /// Keeps the changes from now on, so that a failed sync can take them back.
    pub(super) fn keep_changes(&mut self) {
        self.changes.get_or_insert_default();
    }

    /// Notes a change of the program. Returns the previous length of the file whose content it changes.
    pub(super) fn made(&mut self, edit: &Edit) -> Option<u64> {
        let (inode, least, most) = match *edit {
            Edit::Write { inode, at, ref data } => (inode, at + data.len() as u64, u64::MAX),
            Edit::Allocate { inode, length, .. } => (inode, length, u64::MAX),
            Edit::SetLength { inode, length } => (inode, length, length),
            _ => return None,
        };
        let length = self.length_of(inode);
        self.lengths.insert(inode, length.clamp(least, most));
        Some(length)
    }

    /// The length of a file after the changes that were [noted](Written::made).
    pub(super) fn length_of(&self, inode: Ino) -> u64 {
        let in_base = || self.base.as_ref()?.length_of(inode).ok();
        self.lengths.get(&inode).copied().or_else(in_base).unwrap_or(0)
    }

    /// Notes a change that the disk gets. A checkpoint has all changes of the program.
    pub(super) fn add(&mut self, serial: Serial, change: &Change) {
        if let Change::Checkpoint(_) = change {
            self.base.get_or_insert_with(|| Files::new(&[])).restore(change);
            self.changes.iter_mut().for_each(Vec::clear);
            self.lengths.clear();
            self.filled.clear();
            return;
        }
        if let Some(changes) = &mut self.changes {
            changes.push((serial, change.clone()));
        }
        match change.as_edit() {
            Some(&Edit::Write { inode, at, ref data }) if at <= *self.filled(inode) => {
                let filled = self.filled(inode);
                *filled = (at + data.len() as u64).max(*filled);
            }
            Some(
                &(Edit::SetLength { inode, length: end } | Edit::Punch { inode, at: end, .. }),
            ) => {
                let filled = self.filled(inode);
                *filled = end.min(*filled);
            }
            _ => {}
        }
    }

    fn filled(&mut self, inode: Ino) -> &mut u64 {
        let in_base = || self.base.as_ref().and_then(|base| base.filled_length_of(inode).ok());
        self.filled.entry(inode).or_insert_with(|| in_base().unwrap_or(0))
    }

    /// True for a write that is known to need no new blocks, and so no change of metadata.
    pub(super) fn is_in_place(&mut self, edit: &Edit) -> bool {
        let Edit::Write { inode, at, data } = edit else { return false };
        at + data.len() as u64 <= *self.filled(*inode)
    }

    /// Takes changes back. Returns them and the checkpoint without them, unless there are none.
    pub(super) fn take_back(
        &mut self,
        is_lost: impl Fn(Serial, &Change) -> bool,
    ) -> Option<(Vec<(Serial, Change)>, Change)> {
        let changes = self.changes.as_mut()?;
        let lost: Vec<_> = changes.extract_if(.., |(at, change)| is_lost(*at, change)).collect();
        if lost.is_empty() {
            return None;
        }
        self.filled.values_mut().for_each(|filled| *filled = 0);
        let mut files = self.base.clone().unwrap_or_else(|| Files::new(&[]));
        changes.iter().for_each(|(_, change)| files.restore(change));
        Some((lost, files.checkpoint()))
    }
}
