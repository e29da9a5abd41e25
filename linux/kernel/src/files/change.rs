//! Builds, reads and prints the records of a disk.
//!
//! [`Change`] is released, and can get no variant for the page cache. Only this file knows that encoding. All other code
//! reads a [`Record`].

use std::fmt;
use std::sync::Arc;

use stormglass_machine::Time;

use super::edit::Edit;
use super::tree::{Change, Left};
use super::{Ino, Tree};

/// The meaning of a [`Change`].
pub(super) enum Record<'c> {
    Edit(Time, &'c Edit),
    Checkpoint(&'c Tree),
    /// The changes that a killed process has left in the page cache.
    PageCache(&'c Arc<Left>),
}

impl Change {
    /// A record without any effect.
    pub(crate) fn empty() -> Change {
        Change::Edit { time: Time::ZERO, edit: Edit::SetLength { inode: Ino::NONE, length: 0 } }
    }

    pub(crate) fn as_edit(&self) -> Option<&Edit> {
        if let Change::Edit { edit, .. } = self { Some(edit) } else { None }
    }

    /// The record for the page cache of a killed process.
    pub(crate) fn page_cache(left: Left) -> Change {
        let mut tree = Tree::new();
        tree.page_cache = Some(Arc::new(left));
        Change::Checkpoint(Arc::new(tree))
    }

    pub(super) fn record(&self) -> Record<'_> {
        match self {
            Change::Edit { time, edit } => Record::Edit(*time, edit),
            Change::Checkpoint(tree) => {
                tree.page_cache.as_ref().map_or(Record::Checkpoint(tree), Record::PageCache)
            }
        }
    }
}

impl fmt::Debug for Change {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.record() {
            _ if *self == Change::empty() => formatter.write_str("Padding"),
            _ if self.is_placeholder() => formatter.write_str("SharedVolume"),
            Record::Edit(_, &Edit::Create { folder, ref name, inode, ref node, mode }) => {
                Edit::Create { folder, name: name.clone(), inode, node: node.decode().0, mode }
                    .fmt(formatter)
            }
            Record::Edit(_, &Edit::Write { inode, at, ref data }) => {
                let data = stormglass_decoders::secrets::piece_without_secrets(data)[..].into();
                Edit::Write { inode, at, data }.fmt(formatter)
            }
            Record::Edit(_, edit) => edit.fmt(formatter),
            Record::Checkpoint(tree) => write!(formatter, "Checkpoint of {tree:?}"),
            Record::PageCache(_) => formatter.write_str("PageCache"),
        }
    }
}

impl Edit {
    /// Approximate size in bytes.
    pub(super) fn weight(&self) -> u64 {
        let data = if let Edit::Write { data, .. } = self { data.len() } else { 0 };
        (size_of::<Change>() + data) as u64
    }
}
