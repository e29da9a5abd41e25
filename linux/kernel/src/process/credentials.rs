//! The users, groups and capabilities of a process: credentials(7) and capabilities(7).
//!
//! Linux keeps them for each thread, and C libraries repeat a change in all threads. Here the threads share them.

use super::USER;
use crate::files::{Attributes, S_ISGID, S_ISUID, S_IXGRP};
use crate::{Errno, Result};

/// The argument that leaves an id as it is.
pub(crate) const SAME: u32 = u32::MAX;
pub(crate) const LAST_CAPABILITY: u64 = 40;
pub(crate) const ALL_CAPABILITIES: u64 = (2 << LAST_CAPABILITY) - 1;
/// The capabilities that Docker gives a container.
const OF_CONTAINERS: u64 = 0xa804_25fb;
/// The capabilities that follow the user of the file system.
const OF_FILES: u64 = 0x1_0800_021f;

/// The secure bits. The next higher bit locks each.
const NO_ROOT: u64 = 1;
const NO_SETUID_FIXUP: u64 = 1 << 2;
pub(crate) const KEEP_CAPABILITIES: u64 = 1 << 4;
pub(crate) const NO_AMBIENT_RAISE: u64 = 1 << 6;

/// The capabilities that have an effect, with their numbers.
#[derive(Clone, Copy)]
pub(crate) enum Capability {
    Chown = 0,
    DacOverride = 1,
    Fowner = 3,
    Fsetid = 4,
    Kill = 5,
    Setgid = 6,
    Setuid = 7,
    Setpcap = 8,
    SysChroot = 18,
}

/// The ids of the user or of the group of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Ids {
    pub(crate) real: u32,
    pub(crate) effective: u32,
    pub(crate) saved: u32,
    /// The id for access to files.
    pub(crate) files: u32,
}

impl Ids {
    fn all(id: u32) -> Ids {
        Ids { real: id, effective: id, saved: id, files: id }
    }

    pub(crate) fn contains(self, id: u32) -> bool {
        [self.real, self.effective, self.saved].contains(&id)
    }

    /// The result of `setresuid(2)`.
    pub(crate) fn with(self, new: [u32; 3], is_privileged: bool) -> Result<Ids> {
        permit(is_privileged || new.iter().all(|id| *id == SAME || self.contains(*id)))?;
        let or = |new, old| if new == SAME { old } else { new };
        let effective = or(new[1], self.effective);
        Ok(Ids {
            real: or(new[0], self.real),
            effective,
            saved: or(new[2], self.saved),
            files: effective,
        })
    }
}

/// Fails with `EPERM` unless an operation is permitted.
pub(crate) fn permit(is_permitted: bool) -> Result<()> {
    if is_permitted { Ok(()) } else { Err(Errno::EPERM) }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Credentials {
    pub(crate) user: Ids,
    pub(crate) group: Ids,
    /// The supplementary groups, sorted.
    pub(crate) groups: Vec<u32>,
    /// The sets of capabilities, with one bit for each.
    pub(crate) effective: u64,
    pub(crate) permitted: u64,
    pub(crate) inheritable: u64,
    pub(crate) ambient: u64,
    pub(crate) bounding: u64,
    pub(crate) secure_bits: u64,
    pub(crate) no_new_privileges: bool,
}

/// The credentials in a node without users.
impl Default for Credentials {
    fn default() -> Credentials {
        Credentials { bounding: ALL_CAPABILITIES, ..Credentials::new(USER, USER, vec![USER]) }
    }
}

impl Credentials {
    /// The credentials with which a container starts.
    pub(crate) fn new(user: u32, group: u32, groups: Vec<u32>) -> Credentials {
        let permitted = if user == 0 { OF_CONTAINERS } else { 0 };
        Credentials {
            user: Ids::all(user),
            group: Ids::all(group),
            groups,
            effective: permitted,
            permitted,
            inheritable: 0,
            ambient: 0,
            bounding: OF_CONTAINERS,
            secure_bits: 0,
            no_new_privileges: false,
        }
    }

    pub(crate) fn has(&self, capability: Capability) -> bool {
        self.effective >> capability as u32 & 1 != 0
    }

    pub(crate) fn is_member(&self, group: u32) -> bool {
        self.group.files == group || self.groups.contains(&group)
    }

    /// The user and the group of its new files.
    pub(crate) fn owner(&self) -> (u32, u32) {
        (self.user.files, self.group.files)
    }

    /// Changes the user. Capabilities come and go with the ids of root.
    pub(crate) fn set_user(&mut self, new: Ids) {
        let old = std::mem::replace(&mut self.user, new);
        if self.secure_bits & NO_SETUID_FIXUP != 0 {
            return;
        }
        if old.contains(0) && !new.contains(0) {
            self.ambient = 0;
            if self.secure_bits & KEEP_CAPABILITIES == 0 {
                (self.permitted, self.effective) = (0, 0);
            }
        }
        self.follow_root([old.effective, new.effective], ALL_CAPABILITIES);
        if old.effective == new.effective {
            self.follow_root([old.files, new.files], OF_FILES);
        }
    }

    fn follow_root(&mut self, change: [u32; 2], capabilities: u64) {
        match change.map(|id| id == 0) {
            [true, false] => self.effective &= !capabilities,
            [false, true] => self.effective |= self.permitted & capabilities,
            _ => {}
        }
    }

    /// The credentials with which `access(2)` checks.
    pub(crate) fn of_real_user(&self) -> Credentials {
        let mut real = self.clone();
        (real.user.files, real.group.files) = (self.user.real, self.group.real);
        if self.secure_bits & NO_SETUID_FIXUP == 0 {
            real.effective = if self.user.real == 0 { self.permitted } else { 0 };
        }
        real
    }

    pub(super) fn is_set_id(&self) -> bool {
        self.user.effective != self.user.real || self.group.effective != self.group.real
    }

    /// The credentials after `execve(2)` of a file.
    pub(super) fn executing(&self, file: Option<Attributes>) -> Credentials {
        let (mut new, file) = (self.clone(), file.filter(|_| !self.no_new_privileges));
        let with = |bits| file.filter(|file| file.mode & bits == bits);
        let user = with(S_ISUID).map_or(self.user.effective, |file| file.uid);
        let group = with(S_ISGID | S_IXGRP).map_or(self.group.effective, |file| file.gid);
        new.user = Ids { real: self.user.real, ..Ids::all(user) };
        new.group = Ids { real: self.group.real, ..Ids::all(group) };
        if new.is_set_id() {
            new.ambient = 0;
        }
        let is_root = self.secure_bits & NO_ROOT == 0 && new.user.contains(0);
        new.permitted = if is_root { self.bounding | self.inheritable } else { new.ambient };
        if self.no_new_privileges {
            new.permitted &= self.permitted;
        }
        new.effective = if user == 0 { new.permitted } else { new.ambient };
        new.secure_bits &= !KEEP_CAPABILITIES;
        new
    }
}

/// A pid with a user and a group: `struct ucred`.
pub(crate) type Peer = (i32, u32, u32);
