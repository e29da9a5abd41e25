//! The user with which a node starts, and the owners of the real files that it sees.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::{fmt, fs};

use super::lower::Lower;
use super::real::mode_of;
use super::tree::{ROOT, SHM};
use super::{Attributes, Bytes, Edit, Files, Ino, Layout, S_IFLNK, S_IFMT, Tree};
use crate::Kernel;
use crate::process::credentials::Credentials;

/// The generated `/etc/passwd` and `/etc/group`.
pub(super) const PASSWD: &str = "root:x:0:0:root:/root:/bin/sh\nuser:x:1000:1000:user:/:/bin/sh\n\
                                 nobody:x:65534:65534:nobody:/:/bin/false\n";
pub(super) const GROUP: &str = "root:x:0:\nuser:x:1000:\nnogroup:x:65534:\n";

/// Largest size of each of these files, in bytes. Images are untrusted.
const LARGEST_ACCOUNTS: u64 = 16 << 20;

/// The generated files of `/etc` that also hide those of a root folder, as in a container.
const OF_THE_NETWORK: [&[u8]; 3] = [b"/etc/hostname", b"/etc/hosts", b"/etc/resolv.conf"];

/// The owners and modes in an image that was unpacked without privileges.
///
/// A file without an entry belongs to root, and has its real mode.
#[derive(Clone, Default, Hash)]
pub struct Owners(BTreeMap<Bytes, ((u32, u32), u32)>);

impl Owners {
    /// Sets the user, the group and the permissions for an absolute path without symbolic links on its way.
    pub fn insert(&mut self, path: &[u8], owner: (u32, u32), mode: u32) {
        self.0.insert(path.into(), (owner, mode & 0o7777));
    }
}

/// An image may have thousands.
impl fmt::Debug for Owners {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} owners", self.0.len())
    }
}

/// The settings of a node in which permissions are enforced.
#[derive(Debug, Default, Hash)]
pub(super) struct Users {
    /// The credentials of its first process, and of its commands.
    pub(super) first: Credentials,
    home: String,
    owners: Arc<Owners>,
}

impl Users {
    /// Finds `USER` or `USER:GROUP` as Docker does. Each is a name or a number.
    fn find(
        name: &str,
        [passwd, groups]: &[String; 2],
        owners: Arc<Owners>,
    ) -> Result<Users, String> {
        let (user, group) = name.split_once(':').unwrap_or((name, ""));
        let (uid, account) =
            look_up(passwd, user).ok_or_else(|| unknown("user", user, "/etc/passwd"))?;
        let mut all = BTreeSet::new();
        let gid = match group {
            "" => {
                let is_member = |name| account.first() == Some(&name);
                let joined = rows(groups)
                    .filter(|(_, row)| row.get(3).is_some_and(|it| it.split(',').any(is_member)));
                all.extend(joined.map(|(gid, _)| gid));
                account.get(3).and_then(|gid| id_of(gid)).unwrap_or(0)
            }
            _ => look_up(groups, group).ok_or_else(|| unknown("group", group, "/etc/group"))?.0,
        };
        all.insert(gid);
        let home = account.get(5).copied().unwrap_or("/").to_owned();
        Ok(Users { first: Credentials::new(uid, gid, Vec::from_iter(all)), home, owners })
    }

    /// Gives a file of the root folder its owner and its mode.
    pub(super) fn describe(&self, file: &mut Lower, real: &Path) {
        let of_root = || ((0, 0), fs::symlink_metadata(real).map_or(0, |it| mode_of(&it)));
        let (owner, mode) = self.owners.0.get(&file.path).copied().unwrap_or_else(of_root);
        let attributes = &mut file.stat.attributes;
        (attributes.uid, attributes.gid) = owner;
        if attributes.mode & S_IFMT != S_IFLNK {
            attributes.mode = attributes.mode & S_IFMT | mode;
        }
    }
}

fn id_of(text: &str) -> Option<u32> {
    text.parse().ok().filter(|id| *id != u32::MAX)
}

/// The lines of `/etc/passwd` or `/etc/group`, each as its id and its fields.
fn rows(file: &str) -> impl Iterator<Item = (u32, Vec<&str>)> {
    let rows = file
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| Vec::from_iter(line.trim().split(':')));
    rows.filter_map(|row| Some((id_of(row.get(2)?)?, row)))
}

/// The row for a name or a number. A number that the file lacks has no fields.
fn look_up<'f>(file: &'f str, name: &str) -> Option<(u32, Vec<&'f str>)> {
    match id_of(name) {
        Some(id) => rows(file).find(|row| row.0 == id).or(Some((id, Vec::new()))),
        None => rows(file).find(|(_, fields)| fields[0] == name),
    }
}

fn unknown(kind: &str, name: &str, file: &str) -> String {
    format!(
        "there is no {kind} {name:?} in the node's {file}: write a number, or give the node a file {file} with that name"
    )
}

impl Layout {
    /// Enforces permissions, and lets nodes start as `USER` or `USER:GROUP`. Called after all mounts, and before files are
    /// given. `given` returns the content of a file that will be.
    #[doc(hidden)]
    pub fn user(
        mut self,
        name: &str,
        owners: Arc<Owners>,
        given: impl Fn(&str) -> Option<Vec<u8>>,
    ) -> Result<Layout, String> {
        // Only a node with users sees the accounts of its root folder.
        self.real_mut().users = Some(Arc::default());
        for path in ["/etc/passwd", "/etc/group"] {
            if self.files().stat(path.into(), true).is_ok_and(|it| it.length > LARGEST_ACCOUNTS) {
                return Err(format!(
                    "the node's {path} has more than {} MiB: shorten it",
                    LARGEST_ACCOUNTS >> 20
                ));
            }
        }
        let accounts = [("/etc/passwd", PASSWD), ("/etc/group", GROUP)].map(|(path, generated)| {
            let content = given(path)
                .or_else(|| self.files().load(path.into()).ok().filter(|it| !it.is_empty()));
            content.map_or(generated.to_owned(), |it| String::from_utf8_lossy(&it).into_owned())
        });
        let users = Users::find(name, &accounts, owners)?;
        let has_root = self.real.mounts.iter().any(|mount| *mount.at == *b"/");
        self.tree.set_owner(ROOT, if has_root { (0, 0) } else { users.first.owner() });
        if let Ok(temporary) = self.files().at_path(b"/tmp", None) {
            self.tree.set_owner(temporary.inode(), (0, 0));
        }
        self.real_mut().users = Some(users.into());
        Ok(self)
    }
}

impl Tree {
    fn set_owner(&mut self, inode: Ino, (uid, gid): (u32, u32)) {
        if let Ok(old) = self.inode(inode) {
            let attributes = Attributes { uid, gid, ..old.attributes };
            self.apply(&Edit::SetAttributes { inode, attributes }, old.changed);
        }
    }
}

impl Files {
    pub(super) fn users(&self) -> Option<&Users> {
        self.real.as_ref()?.users.as_deref()
    }

    /// True if permissions are enforced.
    pub(crate) fn has_users(&self) -> bool {
        self.users().is_some()
    }

    /// The home folder of the node's first user, if it has users.
    #[doc(hidden)]
    pub fn home(&self) -> Option<&str> {
        self.users().map(|users| &*users.home)
    }

    /// True if a file of the root folder replaces a generated one of `/etc`.
    pub(super) fn has_own_setting(&self, path: &[u8]) -> bool {
        self.has_users()
            && !OF_THE_NETWORK.contains(&path)
            && self.real.as_ref().and_then(|real| real.find(path)).is_some_and(|it| it.is_writable)
    }
}

impl crate::Launch {
    /// Lets a command begin as the first user of these files, and not as that of its node.
    #[doc(hidden)]
    pub fn take_user_of(&mut self, files: &Files) {
        self.credentials = files.users().map(|users| users.first.clone());
    }
}

impl Kernel {
    /// Gives the running process the credentials with which the node starts.
    pub(super) fn log_in(&mut self) {
        let Some(users) = self.files.users() else { return };
        self.set_credentials(self.launch().credentials.as_ref().unwrap_or(&users.first).clone());
        if self.threads.created() == 0 {
            self.files.tree.set_owner(SHM, (0, 0));
        }
    }
}
