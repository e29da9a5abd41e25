//! The user with which a node starts, and the owners of the real files that it sees.

mod state;

use std::sync::Arc;

pub use self::state::Owners;
pub(crate) use self::state::{GROUP, PASSWD, Users};
use super::ids::{ROOT, SHM};
use super::{Attributes, Edit, Files, Ino, Layout, Tree};
use crate::Kernel;

/// Largest size of each of these files, in bytes. Images are untrusted.
const LARGEST_ACCOUNTS: u64 = 16 << 20;

/// The generated files of `/etc` that also hide those of a root folder, as in a container.
const OF_THE_NETWORK: [&[u8]; 3] = [b"/etc/hostname", b"/etc/hosts", b"/etc/resolv.conf"];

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
