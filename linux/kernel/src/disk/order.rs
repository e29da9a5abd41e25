//! The changes that a sync covers, and those that must reach the disk in their order.

use crate::files::{Edit, Ino};

/// The guarantees of a file system in a power failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CrashModel {
    /// A sector of 512 bytes is written whole. Changes of names stay in order, also with an earlier `ftruncate`, and a sync
    /// of any folder makes all of them durable. A sync of a new file saves its first name, and the earlier changes of names.
    /// A file that replaces another one by a rename has its data first. Writes with `O_DIRECT` stay in order, and any sync
    /// saves them.
    #[default]
    Ext4,
    /// A write may be torn at any byte, and may overtake any change of the length. Changes of names overtake
    /// each other, and only a sync of their own folder makes them durable. A rename is still atomic.
    Posix,
}

/// The changes that a sync makes durable.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Scope {
    /// The content and the attributes of a file, but not its name.
    File(Ino),
    /// The attributes of a folder, and its names. On ext4 also those in all other folders.
    Folder(Ino),
    /// The names in all folders.
    Names,
    All,
}

/// A change that is not on the disk yet, as a later one sees it.
#[derive(Clone, Copy)]
pub(super) struct Earlier<'a> {
    pub(super) edit: &'a Edit,
    /// A change of the length and a write may pass each other.
    pub(super) is_overtaken: bool,
    /// It gives the later one no blocks: it makes the file shorter, or the disk has those blocks already.
    pub(super) adds_no_blocks: bool,
}

impl CrashModel {
    /// Number of bytes that the disk writes atomically.
    pub(super) fn sector(self) -> u64 {
        match self {
            CrashModel::Ext4 => 512,
            CrashModel::Posix => 1,
        }
    }

    /// True if a sync makes this change durable.
    pub(super) fn covers(self, scope: Scope, edit: &Edit) -> bool {
        match (scope, edit.inode()) {
            (Scope::All, _) => true,
            (Scope::Names, inode) => inode.is_none(),
            (Scope::File(synced) | Scope::Folder(synced), Some(inode)) => inode == synced,
            (Scope::File(_), None) => false,
            (Scope::Folder(synced), None) => {
                self == CrashModel::Ext4 || names(edit).any(|(folder, _)| folder == synced)
            }
        }
    }

    /// True if a change cannot overtake an earlier one. `exists` is false for a removed folder.
    pub(super) fn depends(
        self,
        edit: &Edit,
        earlier: Earlier<'_>,
        exists: &dyn Fn(Ino) -> bool,
    ) -> bool {
        match (edit.inode(), earlier.edit.inode()) {
            (None, None) => self == CrashModel::Ext4 || names_conflict(edit, earlier.edit, exists),
            (Some(inode), None) => created(earlier.edit) == Some(inode),
            // The journal of ext4 has both.
            (None, Some(_)) => {
                let is_length =
                    matches!(earlier.edit, Edit::SetLength { .. } | Edit::Allocate { .. });
                self == CrashModel::Ext4 && is_length
            }
            (inode, other) => inode == other && self.contents_conflict(edit, earlier),
        }
    }

    /// True if two changes of one inode stay in order.
    fn contents_conflict(self, edit: &Edit, earlier: Earlier<'_>) -> bool {
        let is_weak = self == CrashModel::Posix;
        match (edit, earlier.edit) {
            (Edit::Write { at, data, .. }, Edit::Write { at: from, data: old, .. }) => {
                // The page cache has one version of a sector, which contains the earlier write.
                let sectors = |at: u64, length: usize| {
                    at / self.sector()..(at + length as u64).div_ceil(self.sector())
                };
                let (new, old) = (sectors(*at, data.len()), sectors(*from, old.len()));
                new.start < old.end && old.start < new.end
            }
            _ if !earlier.is_overtaken => true,
            (Edit::SetLength { length, .. }, Edit::Write { at, data, .. }) => {
                at + data.len() as u64 > *length
            }
            (Edit::Allocate { .. }, Edit::Write { .. }) => false,
            // On ext4, data in new blocks becomes visible only with the metadata.
            (Edit::Write { at, data, .. }, Edit::SetLength { length, .. }) => {
                at + data.len() as u64 > *length || !(is_weak || earlier.adds_no_blocks)
            }
            (Edit::Write { .. }, Edit::Allocate { .. }) => !is_weak,
            _ => true,
        }
    }
}

/// The inode that a change creates.
pub(super) fn created(edit: &Edit) -> Option<Ino> {
    if let Edit::Create { inode, .. } = edit { Some(*inode) } else { None }
}

/// The folders and the names in them that a change concerns.
pub(super) fn names(edit: &Edit) -> impl Iterator<Item = (Ino, &[u8])> {
    let both = match edit {
        Edit::Create { folder, name, .. }
        | Edit::Link { folder, name, .. }
        | Edit::Unlink { folder, name } => [Some((*folder, &name[..])), None],
        _ => edit.renaming().map_or([None, None], |it| [Some(it.old), Some(it.new)]),
    };
    both.into_iter().flatten()
}

/// True if another order of two changes of names could have another result.
fn names_conflict(edit: &Edit, earlier: &Edit, exists: &dyn Fn(Ino) -> bool) -> bool {
    let is_link = |edit: &Edit| matches!(edit, Edit::Link { .. });
    let moves = |edit: &Edit| matches!(edit, Edit::Rename { folder, new_folder, .. } if folder != new_folder);
    // The other change may remove the first name of the linked file, or move a folder into itself.
    is_link(edit)
        || is_link(earlier)
        || moves(edit) && moves(earlier)
        || names(edit).any(|(folder, _)| created(earlier) == Some(folder))
        || names(earlier).any(|old| !exists(old.0) || names(edit).any(|new| new == old))
}
