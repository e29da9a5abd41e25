//! The edits that [`Edit`] and [`NewNode`] have no variant for. Both enums are released, and can get none.
//!
//! Only this file knows their encoding. All other code reads a [`Renaming`] or a [decoded](NewNode::decode) inode.

use super::constants::OWNER;
use super::edit::NewNode;
use super::{Bytes, Edit, Ino};

/// The prefix of the second name of an exchange. No name of a file contains it.
const EXCHANGE: &[u8] = b"/";

/// The meaning of an [`Edit::Rename`]: two directories, each with a name in it.
pub(crate) struct Renaming<'e> {
    pub(crate) old: (Ino, &'e [u8]),
    pub(crate) new: (Ino, &'e [u8]),
    /// True if the old name gets the inode of the new one.
    pub(crate) is_exchange: bool,
}

impl Edit {
    /// Exchanges the inodes of two names.
    pub(super) fn exchange(
        (folder, name): (Ino, Bytes),
        (new_folder, other): (Ino, &[u8]),
    ) -> Edit {
        Edit::Rename { folder, name, new_folder, new_name: [EXCHANGE, other].concat()[..].into() }
    }

    pub(crate) fn renaming(&self) -> Option<Renaming<'_>> {
        let Edit::Rename { folder, name, new_folder, new_name } = self else { return None };
        let other = new_name.strip_prefix(EXCHANGE);
        let new = (*new_folder, other.unwrap_or(new_name));
        Some(Renaming { old: (*folder, name), new, is_exchange: other.is_some() })
    }
}

impl NewNode {
    /// Adds the user and the group of the inode. They follow a zero byte, with which no target of a link begins.
    pub(super) fn owned_by(self, owner: (u32, u32)) -> NewNode {
        let (kind, target) = match &self {
            _ if owner == OWNER => return self,
            NewNode::File => (b'f', &[][..]),
            NewNode::Folder => (b'd', &[][..]),
            NewNode::Symlink(target) => (b'l', &target[..]),
        };
        let parts = [&[0, kind][..], &owner.0.to_le_bytes(), &owner.1.to_le_bytes(), target];
        NewNode::Symlink(parts.concat()[..].into())
    }

    /// The kind of the inode, and its owner.
    pub(super) fn decode(&self) -> (NewNode, (u32, u32)) {
        let owned = || {
            let NewNode::Symlink(bytes) = self else { return None };
            let [0, kind, rest @ ..] = &bytes[..] else { return None };
            let (user, rest) = rest.split_first_chunk()?;
            let (group, target) = rest.split_first_chunk()?;
            let node = match kind {
                b'f' => NewNode::File,
                b'd' => NewNode::Folder,
                _ => NewNode::Symlink(target.into()),
            };
            Some((node, (u32::from_le_bytes(*user), u32::from_le_bytes(*group))))
        };
        owned().unwrap_or_else(|| (self.clone(), OWNER))
    }
}
