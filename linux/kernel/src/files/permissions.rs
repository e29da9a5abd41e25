//! Checks the access of a process to files, in a node that has users.

use std::sync::Arc;

use super::attributes::{ANYONE, EXECUTE, READ, S_ISGID, S_ISUID, S_IXGRP, WRITE};
use super::constants::OWNER;
use super::lower::Handle;
use super::path::Located;
use super::{
    Attributes, Files, Ino, NewNode, O_ACCMODE, O_NOATIME, O_RDONLY, O_TRUNC, O_WRONLY, S_IFDIR,
    S_IFMT,
};
use crate::process::credentials::{Capability, Credentials, SAME, permit};
use crate::{Errno, Result};

const S_ISVTX: u32 = 0o1000;

impl Credentials {
    /// The attributes of a file as a process with these credentials sees them.
    pub(super) fn view(&self, file: Attributes) -> Attributes {
        let or = |id, own| if id == ANYONE { own } else { id };
        Attributes {
            uid: or(file.uid, self.user.files),
            gid: or(file.gid, self.group.files),
            ..file
        }
    }

    fn may_access(&self, Attributes { mode, uid, gid, .. }: Attributes, access: u32) -> bool {
        let granted = match (uid == self.user.files, self.is_member(gid)) {
            (true, _) => mode >> 6,
            (false, true) => mode >> 3,
            (false, false) => mode,
        };
        let can_override = access & EXECUTE == 0 || mode & S_IFMT == S_IFDIR || mode & 0o111 != 0;
        access & !granted == 0 || can_override && self.has(Capability::DacOverride)
    }

    fn may_keep_set_gid(&self, group: u32) -> bool {
        self.is_member(group) || self.has(Capability::Fsetid)
    }
}

impl Files {
    /// Checks further calls of the running process with these credentials, if the node has users.
    pub(crate) fn act_as(&mut self, credentials: &Arc<Credentials>) {
        self.process.credentials = self.has_users().then(|| credentials.clone());
    }

    /// Does work of the simulation, which needs no permission and no writable mount. New files belong to the node's first user.
    #[doc(hidden)]
    pub fn unchecked<T>(&mut self, work: impl FnOnce(&mut Files) -> T) -> T {
        let checked = (self.process.credentials.take(), self.process.root.take());
        let ignored = std::mem::replace(&mut self.ignores_read_only, true);
        let result = work(self);
        self.ignores_read_only = ignored;
        (self.process.credentials, self.process.root) = checked;
        result
    }

    /// The credentials of the running process and the attributes of a file, if its permissions are enforced.
    fn enforced(&self, file: &Handle) -> Option<(&Credentials, Attributes)> {
        let credentials = self.process.credentials.as_ref()?;
        let is_open_to_all = file.is_special() || file.setting().is_some();
        let stat = self.stat_handle(file).ok().filter(|_| !is_open_to_all)?;
        Some((credentials, credentials.view(stat.attributes)))
    }

    /// The attributes of the file at a path without symbolic links, if its permissions are enforced.
    pub(crate) fn enforced_attributes(&self, path: &[u8]) -> Option<Attributes> {
        self.process.credentials.as_ref()?;
        Some(self.enforced(&self.at_path(path, None).ok()?)?.1)
    }

    /// Fails with `EACCES` unless the running process has all these kinds of access.
    pub(crate) fn check_access(&self, file: &Handle, access: u32) -> Result<()> {
        match self.enforced(file) {
            Some((credentials, file)) if !credentials.may_access(file, access) => {
                Err(Errno::EACCES)
            }
            _ => Ok(()),
        }
    }

    /// Fails unless a file is a folder that the running process may enter.
    pub(crate) fn check_entry(&self, folder: &Handle) -> Result<()> {
        if self.file_type(folder)? != S_IFDIR {
            return Err(Errno::ENOTDIR);
        }
        self.check_access(folder, EXECUTE)
    }

    /// Fails with `EPERM` unless the running process has the rights of a file's owner.
    pub(crate) fn check_owner(&self, file: &Handle) -> Result<()> {
        permit(
            self.enforced(file)
                .is_none_or(|(it, file)| it.user.files == file.uid || it.has(Capability::Fowner)),
        )
    }

    /// Checks the access for the flags of `open`.
    pub(super) fn check_opening(&self, file: &Handle, flags: i32) -> Result<()> {
        let access = match flags & O_ACCMODE {
            O_RDONLY if flags & O_TRUNC == 0 => READ,
            O_WRONLY => WRITE,
            _ => READ | WRITE,
        };
        self.check_access(file, access)?;
        if flags & O_NOATIME == 0 { Ok(()) } else { self.check_owner(file) }
    }

    /// Checks that a name may be created, replaced or removed.
    pub(super) fn check_name(&self, place: &Located<'_>) -> Result<()> {
        self.check_access(&place.folder, WRITE | EXECUTE)?;
        match self.enforced(&place.folder).zip(place.occupant()) {
            Some(((_, folder), file)) if folder.mode & S_ISVTX != 0 => {
                self.check_owner(file).or(self.check_owner(&place.folder))
            }
            _ => Ok(()),
        }
    }

    /// Checks both names of a rename. A folder that gets another parent also changes its entry `..`.
    pub(super) fn check_move(
        &self,
        old: &Located<'_>,
        new: &Located<'_>,
        exchanges: bool,
    ) -> Result<()> {
        self.check_name(old).and(self.check_name(new))?;
        let moved = old.occupant().into_iter().chain(new.occupant().filter(|_| exchanges));
        moved
            .filter(|file| {
                old.folder.inode() != new.folder.inode() && self.file_type(file) == Ok(S_IFDIR)
            })
            .try_for_each(|folder| self.check_access(folder, WRITE))
    }

    /// Gives a new inode in a folder its owner. Also returns its mode.
    pub(super) fn with_owner(&self, folder: Ino, node: NewNode, mut mode: u32) -> (NewNode, u32) {
        let Some(users) = self.users() else { return (node, mode) };
        let credentials = self.process.credentials.as_deref().unwrap_or(&users.first);
        let (user, mut group) = credentials.owner();
        if let Ok(folder) = self.tree.inode(folder)
            && folder.attributes.mode & S_ISGID != 0
        {
            group = folder.attributes.gid;
            if node == NewNode::Folder {
                mode |= S_ISGID;
            } else if mode & S_IXGRP != 0 && !credentials.may_keep_set_gid(group) {
                mode &= !S_ISGID;
            }
        }
        (node.owned_by((user, group)), mode)
    }

    /// The owner of the copy of a real file.
    pub(super) fn owner_of_copy(&self, real: Attributes) -> (u32, u32) {
        if self.has_users() { (real.uid, real.gid) } else { OWNER }
    }

    /// The mode that `chmod` gives a file.
    pub(crate) fn permitted_mode(&self, file: &Handle, mode: u32) -> Result<u32> {
        self.check_owner(file)?;
        let keeps = self.enforced(file).is_none_or(|(it, file)| it.may_keep_set_gid(file.gid));
        Ok(if keeps { mode } else { mode & !S_ISGID })
    }

    /// `chown` in a node that has users.
    pub(crate) fn change_owner(&mut self, file: &Handle, [user, group]: [u32; 2]) -> Result<()> {
        let Some((credentials, old)) = self.enforced(file) else { return Ok(()) };
        let or = |new, old| if new == SAME { old } else { new };
        let mut new = Attributes { uid: or(user, old.uid), gid: or(group, old.gid), ..old };
        let stays_own = [old.uid, new.uid] == [credentials.user.files; 2]
            && (new.gid == old.gid || credentials.is_member(new.gid));
        permit(stays_own || [user, group] == [SAME; 2] || credentials.has(Capability::Chown))?;
        if old.mode & S_IFMT != S_IFDIR {
            new.mode &= if old.mode & S_IXGRP == 0 { !S_ISUID } else { !(S_ISUID | S_ISGID) };
        }
        if new.mode != old.mode {
            self.check_owner(file)?;
        }
        // Entry scripts give whole trees to the user who has them already.
        if file.body().is_some() && new == self.stat_handle(file)?.attributes {
            return Ok(());
        }
        self.edit_attributes(file, |attributes| *attributes = new)
    }
}
