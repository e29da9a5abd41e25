//! Volumes, bind mounts and tmpfs, as containers have them.
//!
//! Each is a file system with its own range of inode numbers. A mount lets an inode of the tree, its mount point, lead
//! to an inode of a volume. The volume of a bind mount lies over real files, as the rest of the tree does.

mod setup;

pub use self::setup::{Mounting, Origin};
use super::ids::{ROOT, VolumeId};
use super::lower::{Body, Handle, is_inside, join};
use super::path::Located;
use super::tree::Mount;
use super::{Files, Ino, Layout, Tree};
use crate::{Errno, Kernel, Result};

impl Tree {
    #[inline]
    pub(super) fn mounts(&self) -> &[Mount] {
        self.mounts.as_ref().map_or(&[], |mounts| &mounts.all)
    }

    /// The path at which an inode is mounted.
    #[inline]
    pub(super) fn mounted_at(&self, root: Ino) -> Option<&[u8]> {
        self.mounts().iter().find(|mount| mount.root == Some(root)).map(|mount| &*mount.at)
    }

    /// The innermost mount that contains a path.
    fn mount_around(&self, path: &[u8]) -> Option<&Mount> {
        self.mounts().iter().filter(|it| is_inside(path, &it.at)).max_by_key(|it| it.at.len())
    }

    /// The inode that has the durable files at the path of an entry. `None` if there are none, or if they have
    /// another path.
    pub(super) fn stored_at(&self, path: &[u8], entry: Ino) -> Option<Ino> {
        let Some(mount) = self.mounts().iter().rfind(|mount| mount.point == entry) else {
            return Some(entry);
        };
        mount.root.filter(|root| !root.is_volatile() && *mount.at == *path)
    }
}

impl Files {
    /// The file to which an entry of a folder leads.
    #[inline]
    pub(super) fn through_mount(&self, entry: Ino) -> Option<Handle> {
        match self.tree.mounts().iter().rfind(|mount| mount.point == entry) {
            None => Some(Handle::Own(entry)),
            Some(Mount { root: Some(root), .. }) => Some(Handle::Own(*root)),
            Some(Mount { at, .. }) => self.real.as_ref()?.find(at).map(Handle::Lower),
        }
    }

    /// True if a volume hides the real file at a path. Real files that are mounted inside of it stay visible.
    pub(super) fn is_covered(&self, path: &[u8]) -> bool {
        self.tree.mount_around(path).is_some_and(|volume| {
            let real = self.real.iter().flat_map(|real| &real.mounts).filter(|it| it.is_writable);
            let mut inner = real.filter(|it| it.at != volume.at && is_inside(&it.at, &volume.at));
            volume.real.is_none()
                && !inner.any(|it| is_inside(path, &it.at) || is_inside(&it.at, path))
        })
    }

    #[inline]
    pub(crate) fn volume_of(&self, file: &Handle) -> Option<VolumeId> {
        match file {
            Handle::Own(inode) => inode.volume(),
            Handle::Lower(lower) => Some(self.tree.mount_around(&lower.path)?.volume),
        }
    }

    /// Fails unless two files are in one file system.
    pub(super) fn check_same_mount(&self, one: &Handle, other: &Handle) -> Result<()> {
        let [one, other] = [one, other].map(|it| (it.inode().is_volatile(), self.volume_of(it)));
        if one == other { Ok(()) } else { Err(Errno::EXDEV) }
    }

    /// Fails if a name is that of a mount point.
    pub(super) fn check_not_mounted(&self, place: &Located<'_>) -> Result<()> {
        let entry = || self.tree.folder(place.folder.inode()).ok()?.entries.get(place.last());
        let is_busy = self.tree.mounts().iter().any(|mount| Some(&mount.point) == entry());
        if is_busy { Err(Errno::EBUSY) } else { Ok(()) }
    }

    /// Fails if a name is that of a mount point or of a folder above one, since the paths of mounts are fixed.
    pub(super) fn check_movable(&self, place: &Located<'_>) -> Result<()> {
        if !self.tree.mounts().is_empty()
            && let Ok(folder) = self.path_of(&place.folder)
            && let path = join(&folder, place.last())
            && self.tree.mounts().iter().any(|mount| is_inside(&mount.at, &path))
        {
            return Err(Errno::EBUSY);
        }
        self.check_not_mounted(place)
    }

    /// Fails if a file is in a read-only mount or root. Those do not bind a preparation.
    #[inline]
    pub(super) fn check_mount_writable(&self, file: &Handle) -> Result<()> {
        let Some(mounts) = &self.tree.mounts else { return Ok(()) };
        let is_read_only = match self.volume_of(file) {
            None => mounts.is_root_read_only && !file.inode().is_volatile(),
            Some(volume) => {
                let same = || mounts.all.iter().filter(|mount| mount.volume == volume);
                let shows =
                    |it: &Mount| self.path_of(file).map_or(true, |to| is_inside(&to, &it.at));
                same().any(|it| it.is_read_only) && !same().any(|it| !it.is_read_only && shows(it))
            }
        };
        let is_exempt = self.ignores_read_only || self.real.iter().any(|real| real.is_preparing);
        if is_read_only && !is_exempt { Err(Errno::EROFS) } else { Ok(()) }
    }

    pub(super) fn is_root_read_only(&self) -> bool {
        self.tree.mounts.as_ref().is_some_and(|mounts| mounts.is_root_read_only)
    }

    /// Notes that an inode is the copy of a real file.
    pub(super) fn note_copy(&mut self, original: &Body, copy: Ino) {
        if let Body::RealFile(real) | Body::RealFolder(real, _) = original
            && copy.volume().is_some()
        {
            self.tree.device_mut(copy).copies.make_mut().insert(real.clone(), copy);
            self.follow_copies();
        }
    }

    /// Lets the open real files of bind mounts become their copies. Unlike an overlay, a bind mount shows a write to
    /// earlier readers.
    pub(super) fn follow_copies(&mut self) {
        for open in self.open.values_mut() {
            if let Handle::Lower(lower) = &open.handle
                && let Body::RealFile(real) | Body::RealFolder(real, _) = &lower.body
                && let Some(mount) = self.tree.mount_around(&lower.path)
                && let Some(copy) = self.tree.device(mount.volume.root()).copies.get(real)
                && self.tree.inode(*copy).is_ok()
            {
                (open.handle, open.real) = (Handle::Own(*copy), None);
            }
        }
    }

    /// Gives a file of a bind mount its final inode, to which locks and the watches of all nodes can refer.
    pub(crate) fn pin(&mut self, file: &Handle) -> Ino {
        let can_change = self.volume_of(file).is_some_and(|volume| {
            volume.root().is_shared() || self.check_mount_writable(file).is_ok()
        });
        // A removed file has no place for its copy.
        can_change
            .then(|| self.unchecked(|files| files.own(file)).ok())
            .flatten()
            .unwrap_or(file.inode())
    }
}

impl Kernel {
    /// Lets the files outside of volumes return to those of a layout, before the first process starts.
    #[doc(hidden)]
    pub fn recreate_container(&mut self, layout: &Layout) {
        self.files(|files| {
            files.process.working_folder = Handle::Own(ROOT);
            *files.tree.device_mut(ROOT) = layout.tree.device(ROOT).clone();
            files.record_checkpoint();
        });
        self.enter_working_folder();
    }
}
