//! The accounts of a node, and the owners of the files of its image.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::{fmt, fs};

use crate::files::lower::{Lower, mode_of};
use crate::files::{Bytes, S_IFLNK, S_IFMT};
use crate::process::credentials::Credentials;

/// The generated `/etc/passwd` and `/etc/group`.
pub(crate) const PASSWD: &str = "root:x:0:0:root:/root:/bin/sh\nuser:x:1000:1000:user:/:/bin/sh\n\
                                 nobody:x:65534:65534:nobody:/:/bin/false\n";
pub(crate) const GROUP: &str = "root:x:0:\nuser:x:1000:\nnogroup:x:65534:\n";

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
pub(crate) struct Users {
    /// The credentials of its first process, and of its commands.
    pub(crate) first: Credentials,
    pub(super) home: String,
    owners: Arc<Owners>,
}

impl Users {
    /// Finds `USER` or `USER:GROUP` as Docker does. Each is a name or a number.
    pub(super) fn find(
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
    pub(crate) fn describe(&self, file: &mut Lower, real: &Path) {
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
