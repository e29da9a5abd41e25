//! Lets a node with users remove, move and replace the real folders of its root and its mounts, as overlayfs does.
//!
//! A folder of the tree shows the entries of the real one at its path. So a new folder at such a path gets a whiteout for
//! each of them, and a folder takes copies of them along when it moves.

use super::inodes::WHITEOUT;
use super::lower::{Body, Handle, is_inside};
use super::{Bytes, Change, Edit, Files, Ino, NewNode, S_IFDIR};
use crate::{Action, Errno, Kernel, Result};

impl Files {
    /// True for a real folder that the node can remove.
    pub(super) fn is_removable(&self, folder: &Handle) -> bool {
        let (Handle::Lower(lower), Some(real)) = (folder, &self.real) else { return false };
        self.has_users()
            && lower.is_writable
            && matches!(lower.body, Body::RealFolder(..))
            && !real.mounts.iter().any(|mount| is_inside(&mount.at, &lower.path))
    }

    /// Fails unless a file is a folder without visible entries.
    pub(super) fn check_empty(&self, folder: &Handle) -> Result<()> {
        let is_empty = match self.tree.folder(folder.inode()) {
            Ok(own) if own.entries.values().any(|entry| !self.is_whiteout(*entry)) => false,
            Ok(_) if !self.has_users() => true,
            _ => self.names_in(folder)?.is_empty(),
        };
        if is_empty { Ok(()) } else { Err(Errno::ENOTEMPTY) }
    }

    fn names_in(&self, folder: &Handle) -> Result<Vec<Bytes>> {
        let names = self.entries(folder, None)?.into_iter().map(|entry| entry.name);
        Ok(names.filter(|name| !matches!(&name[..], b"." | b"..")).collect())
    }

    /// Makes a change that gives these names other inodes, although they may be those of real folders.
    pub(super) fn replace_names(
        &mut self,
        names: &[(Ino, Bytes)],
        change: impl FnOnce(&mut Files) -> Result<()>,
    ) -> Result<()> {
        let is_real = |(folder, name): &&(Ino, Bytes)| {
            self.has_users()
                && self.hidden(&Handle::Own(*folder), name).is_some_and(|it| self.is_removable(&it))
        };
        let real = Vec::from_iter(names.iter().filter(is_real).cloned());
        if real.is_empty() {
            return change(self);
        }
        let recorded = self.changes.len();
        let result = self
            .copy_all(real.clone())
            .and_then(|()| change(self))
            .and_then(|()| self.hide_all(real));
        // No fault may separate these steps.
        self.forget_changes(recorded);
        self.record_checkpoint_of(names[0].0);
        result
    }

    /// Copies the real files at and below some names into the tree.
    fn copy_all(&mut self, mut names: Vec<(Ino, Bytes)>) -> Result<()> {
        while let Some((folder, name)) = names.pop() {
            let inode = match self.look_up(&Handle::Own(folder), &name, None)? {
                Some(Handle::Own(inode)) => inode,
                Some(Handle::Lower(lower)) => self.copy_up(&lower)?,
                None => continue,
            };
            names.extend(
                self.names_in(&Handle::Own(inode)).into_iter().flatten().map(|name| (inode, name)),
            );
        }
        Ok(())
    }

    /// Hides the real files at and below some names.
    fn hide_all(&mut self, mut names: Vec<(Ino, Bytes)>) -> Result<()> {
        while let Some((folder, name)) = names.pop() {
            if let Some(&inode) = self.tree.folder(folder)?.entries.get(&name) {
                names.extend(
                    self.names_in(&Handle::Own(inode))
                        .into_iter()
                        .flatten()
                        .map(|name| (inode, name)),
                );
            } else {
                let (inode, node) = (self.tree.next(folder), NewNode::File);
                self.tree
                    .apply(&Edit::Create { folder, name, inode, node, mode: WHITEOUT }, self.now);
            }
        }
        Ok(())
    }

    /// Lets the descriptors, locks and processes that refer to a real file refer to its copy.
    pub(super) fn follow_copy(&mut self, real: Ino, copy: Ino) {
        for open in self.open.values_mut().filter(|open| open.handle.inode() == real) {
            (open.handle, open.real) = (Handle::Own(copy), None);
        }
        let processes = self.others.iter_mut().chain([&mut self.process]);
        let folders = processes.flat_map(|it| it.root.iter_mut().chain([&mut it.working_folder]));
        folders.filter(|it| it.inode() == real).for_each(|it| *it = Handle::Own(copy));
        if let Some(locks) = self.locks.remove(&real) {
            self.locks.insert(copy, locks);
        }
    }

    /// The inode number that programs see. A real folder keeps it when it is copied, since `rm -r` and `chown -R` compare
    /// it on their way up.
    pub(super) fn shown_inode(&self, file: &Handle) -> Ino {
        let real = || {
            let real = self
                .real
                .as_ref()
                .filter(|_| self.has_users() && self.file_type(file) == Ok(S_IFDIR))?;
            Some(
                real.find(&self.path_of(file).ok().filter(|path| !self.is_covered(path))?)?
                    .stat
                    .inode,
            )
        };
        real().unwrap_or(file.inode())
    }
}

impl Kernel {
    /// Drops the last checkpoint for a new one, if only changes of attributes follow it. Otherwise
    /// `chown -R` would keep one tree for each file that it copies.
    pub(crate) fn drop_last_checkpoint(&mut self) {
        let actions = self.actions.get_mut(self.write_back.settled_actions()..).unwrap_or_default();
        let is_minor = |action: &Action| {
            matches!(action, Action::Write(change)
                if matches!(change.as_edit(), Some(Edit::SetAttributes { inode, .. }) if !inode.is_shared()))
        };
        if let Some(last) = actions.iter().rposition(|action| !is_minor(action))
            && matches!(actions[last], Action::Write(Change::Checkpoint(_)))
        {
            actions[last..].fill(Action::Write(Change::empty()));
        }
    }
}
