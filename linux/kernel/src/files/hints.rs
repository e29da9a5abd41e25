//! The facts about the changes of a step that decide their way to the disk, and that their records lack.

use std::collections::BTreeSet;

use super::{Edit, Ino};

#[derive(Clone, Debug, Default)]
pub(crate) struct Hints {
    /// The files and positions of the writes with `O_DIRECT`.
    pub(super) direct: BTreeSet<(Ino, u64)>,
    /// The files that a rename has put in place of others.
    pub(super) replacements: BTreeSet<Ino>,
}

impl Hints {
    pub(crate) fn is_direct(&self, edit: &Edit) -> bool {
        matches!(*edit, Edit::Write { inode, at, .. } if self.direct.contains(&(inode, at)))
    }

    pub(crate) fn is_replacement(&self, inode: Ino) -> bool {
        self.replacements.contains(&inode)
    }

    #[inline]
    pub(crate) fn clear(&mut self) {
        if !self.direct.is_empty() || !self.replacements.is_empty() {
            *self = Hints::default();
        }
    }
}
