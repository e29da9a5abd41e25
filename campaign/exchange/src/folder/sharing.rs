//! Lets all users who may use the folder of an exchange use its files, with any umask.

use std::fs::File;
use std::path::Path;

/// The permissions of the exchange that a file or folder in it gets.
#[derive(Clone, Copy)]
pub(super) enum Access {
    /// Without the sticky bit, which would keep workers from renaming the tasks of other users.
    Folder = 0o2777,
    ReadAndWrite = 0o666,
    Read = 0o444,
}

/// Gives a new file or folder the group of the exchange, and adds its permissions. Ignores errors: not all file
/// systems have permissions.
#[cfg(unix)]
pub(super) fn share(root: &Path, new: &File, access: Access) {
    use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};

    let (Ok(root), Ok(own)) = (root.metadata(), new.metadata()) else { return };
    let has_group = own.gid() == root.gid() || fchown(new, None, Some(root.gid())).is_ok();
    // The members of another group get no more than all other users.
    let granted = if has_group { root.mode() } else { (root.mode() & 0o007) * 0o011 };
    let mode = own.mode() | (granted & access as u32);
    if mode != own.mode() {
        let _ = new.set_permissions(PermissionsExt::from_mode(mode));
    }
}

/// Files inherit the permissions of their folder.
#[cfg(not(unix))]
pub(super) fn share(_: &Path, _: &File, _: Access) {}
