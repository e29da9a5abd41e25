//! Mounts volumes in a [`Layout`], and gives new ones their first content.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::files::ids::VolumeId;
use crate::files::inodes::Inodes;
use crate::files::lower::{Body, Handle, join, split};
use crate::files::path::Follow;
use crate::files::tree::{Mount, Mounts};
use crate::files::{
    Attributes, Edit, Files, Ino, Layout, NewNode, S_IFDIR, S_IFMT, S_IFREG, Stat, Tree,
};
use crate::{Errno, PAGE, Result};

/// A request to mount a volume.
#[derive(Clone, Debug)]
pub struct Mounting {
    /// An absolute path of the node.
    pub at: PathBuf,
    /// Distinguishes the volumes of a cluster. It is below [`Mounting::VOLUMES`].
    pub number: usize,
    /// Other nodes mount the volume, too.
    pub is_shared: bool,
    /// The part of the volume that the node sees. It is created if it is missing.
    pub subpath: PathBuf,
    /// The first content of that part.
    pub origin: Origin,
    /// Changes fail with `EROFS`.
    pub is_read_only: bool,
}

/// The first content of a mount.
#[derive(Clone, Debug)]
pub enum Origin {
    /// An empty folder.
    Empty,
    /// A copy of the folder that the mount hides, unless the volume has files already.
    Image,
    /// A real file or folder, by its canonical path.
    Real(PathBuf),
    /// A real file that no node can change, and that therefore needs no copy.
    Constant(PathBuf),
    /// An empty folder of a tmpfs.
    Memory {
        /// Its size.
        bytes: Option<u64>,
        /// Its permissions.
        mode: u32,
    },
}

impl Mounting {
    /// Most volumes of a cluster.
    pub const VOLUMES: usize = 2000;

    fn volume(&self) -> VolumeId {
        let kind = match self.origin {
            Origin::Memory { .. } => VolumeId::VOLATILE,
            _ if self.is_shared => VolumeId::SHARED,
            _ => 0,
        };
        VolumeId(kind | (self.number as u64 + 1))
    }

    fn real(&self) -> Option<&PathBuf> {
        if let Origin::Real(real) | Origin::Constant(real) = &self.origin {
            Some(real)
        } else {
            None
        }
    }
}

#[doc(hidden)]
impl Layout {
    /// Mounts volumes. Shared ones have the content that they have in the last of the `earlier` layouts.
    ///
    /// # Errors
    ///
    /// The first request that fails, with its error.
    pub fn volumes<'m>(
        mut self,
        mountings: &'m [Mounting],
        earlier: &[&Layout],
    ) -> std::result::Result<Layout, (&'m Mounting, Errno)> {
        if mountings.is_empty() {
            return Ok(self);
        }
        let (image, mut mountings) = (self.files(), Vec::from_iter(mountings));
        mountings.sort_by_key(|it| it.at.components().count());
        for mounting in mountings {
            let volume = mounting.volume();
            if let Some(known) = earlier.iter().rev().find_map(|it| it.tree.volumes.get(&volume)) {
                self.tree.volumes.entry(volume).or_insert_with(|| known.clone());
            }
            self = self.with_mount(mounting, &image).map_err(|error| (mounting, error))?;
        }
        self.tree.unify_paths();
        Ok(self)
    }

    /// Takes the content of the volumes that it shares with another layout.
    pub fn adopt_volumes(&mut self, other: &Layout) {
        for (volume, own) in &mut self.tree.volumes {
            other.tree.volumes.get(volume).into_iter().for_each(|newer| own.clone_from(newer));
        }
    }

    /// True if other nodes mount one of its volumes.
    pub fn shares_volumes(&self) -> bool {
        self.tree.shared_volumes().next().is_some()
    }

    /// Lets changes outside of volumes fail with `EROFS`.
    #[must_use]
    pub fn read_only(mut self) -> Layout {
        self.tree.mounts_mut().is_root_read_only = true;
        self
    }

    fn with_mount(mut self, mounting: &Mounting, image: &Files) -> Result<Layout> {
        let (mut point, mut at) = (Ino::NONE, Vec::new());
        self = self.give(|files| {
            let path = mounting.at.as_os_str().as_encoded_bytes();
            point = files.mount_point(path, mounting.real().is_some_and(|real| real.is_file()))?;
            at = files.tree.path(point)?;
            if at == b"/" { Err(Errno::EBUSY) } else { Ok(()) }
        })?;
        let capacity = match mounting.origin {
            // Its folder occupies a page.
            Origin::Memory { bytes, .. } => bytes.map(|bytes| bytes.div_ceil(PAGE) + 1),
            _ => None,
        };
        let (volume, real, is_read_only) =
            (mounting.volume(), mounting.real().cloned(), mounting.is_read_only);
        let mount =
            Mount { at: at[..].into(), point, volume, root: None, real, is_read_only, capacity };
        self.show_real(&mount);
        self.give(|files| {
            let root = files.mount_root(&mount, mounting, image)?;
            files.tree.mounts_mut().all.push(Mount { root, ..mount });
            Ok(())
        })
    }

    /// Lays the real files of its bind mounts below the tree.
    pub(in crate::files) fn show_bound(&mut self) {
        self.tree.mounts.clone().iter().flat_map(|it| &it.all).for_each(|it| self.show_real(it));
    }

    fn show_real(&mut self, Mount { at, real, .. }: &Mount) {
        if let Some(real) = real
            && !self.real.mounts.iter().any(|it| it.is_writable && (&it.at, &it.real) == (at, real))
        {
            self.add(Path::new(&*String::from_utf8_lossy(at)), real, true);
        }
    }
}

impl Files {
    /// The inode at a path, which is created if it is missing.
    fn mount_point(&mut self, path: &[u8], is_file: bool) -> Result<Ino> {
        self.give_folder(if is_file { split(path).0 } else { path })?;
        let place = self.locate(path.into(), Follow::Always)?;
        match place.occupant().filter(|found| !matches!(found.body(), Some(Body::Text(_)))) {
            Some(found) if is_file && self.file_type(found)? == S_IFDIR => Err(Errno::EISDIR),
            Some(found) => self.own(found),
            None => {
                let folder = self.own(&place.folder)?;
                Ok(self.create(folder, place.last().into(), NewNode::File, 0o644))
            }
        }
    }

    /// The inode that a mount shows. Creates and fills it if it is new.
    fn mount_root(
        &mut self,
        mount: &Mount,
        mounting: &Mounting,
        image: &Files,
    ) -> Result<Option<Ino>> {
        let real = |_| self.real.as_ref().and_then(|it| it.find(&mount.at)).ok_or(Errno::ENODEV);
        let real = mount.real.as_ref().map(real).transpose()?.map(Handle::Lower);
        let mut folder = self.stat_handle(real.as_ref().unwrap_or(&Handle::Own(mount.point)))?;
        folder.attributes.mode = match mounting.origin {
            Origin::Memory { mode, .. } => mode,
            // A node without users would keep it for user 1000.
            Origin::Real(_) if mounting.is_shared => 0o777,
            _ => 0o755,
        };
        let mut root = mount.volume.root();
        if self.tree.inode(root).is_err() {
            self.tree.volumes.insert(mount.volume, Inodes::new(root, 0));
            self.tree.describe(root, &folder);
        }
        if let Origin::Constant(_) = mounting.origin {
            return Ok(None);
        }
        let mut names = mounting.subpath.iter().map(|name| name.as_encoded_bytes()).peekable();
        while let Some(name) = names.next() {
            root = match (self.tree.folder(root)?.entries.get(name), &real) {
                (Some(entry), _) => *entry,
                (None, Some(real))
                    if names.peek().is_none() && self.file_type(real)? == S_IFREG =>
                {
                    self.tree.copy(root, name, real, image)?
                }
                (None, _) => self.tree.insert(root, name, NewNode::Folder, &[], &folder),
            };
        }
        if let Origin::Image = mounting.origin
            && self.tree.folder(root)?.entries.is_empty()
            && let Ok(hidden) = image.resolve((&*mount.at).into(), Follow::Always)
            && !matches!(hidden.body(), Some(Body::Way))
        {
            self.tree.fill(root, &hidden, image)?;
        }
        Ok(Some(root))
    }
}

impl Tree {
    fn mounts_mut(&mut self) -> &mut Mounts {
        Arc::make_mut(self.mounts.get_or_insert_default())
    }

    /// Lets each tmpfs start with its present content.
    pub(in crate::files) fn keep_volatile(&mut self) {
        if let Some(mounts) = &mut self.mounts {
            let volatile = self.volumes.iter().filter(|(volume, _)| volume.root().is_volatile());
            Arc::make_mut(mounts).fresh = volatile.map(|(id, it)| (*id, it.clone())).collect();
        }
    }

    /// Gives each inode one path, if the node mounts a volume several times.
    fn unify_paths(&mut self) {
        for nth in 0..self.mounts().len() {
            let Some(mut inode) = self.mounts()[nth].root else { continue };
            let (mut rest, mut widest) = (Vec::new(), Vec::new());
            while let Ok((folder, name)) = self.inode(inode).map(|it| &it.place) {
                if let Some(at) = self.mounted_at(inode) {
                    widest = [at, &rest].concat();
                }
                rest = [b"/", &name[..], &rest].concat();
                inode = if *folder == inode { Ino::NONE } else { *folder };
            }
            self.mounts_mut().all[nth].at = widest[..].into();
        }
    }

    /// Copies all that a folder of an image contains, except for mounted files.
    fn fill(&mut self, folder: Ino, original: &Handle, image: &Files) -> Result<()> {
        let path = image.path_of(original)?;
        for entry in image.entries(original, None)?.iter().skip(2) {
            let (path, mut mounts) =
                (join(&path, &entry.name), image.real.iter().flat_map(|real| &real.mounts));
            if !mounts.any(|mount| *mount.at == *path)
                && let Some(file) = image.look_up(original, &entry.name, None)?
            {
                let copy = self.copy(folder, &entry.name, &file, image)?;
                if entry.file_type == S_IFDIR {
                    self.fill(copy, &file, image)?;
                }
            }
        }
        self.describe(folder, &image.stat_handle(original)?);
        Ok(())
    }

    /// Copies a file, a symbolic link, or a folder without its entries.
    fn copy(&mut self, folder: Ino, name: &[u8], file: &Handle, from: &Files) -> Result<Ino> {
        let stat = from.stat_handle(file)?;
        if stat.length / PAGE + self.pages(folder) > from.capacity {
            return Err(Errno::ENOSPC);
        }
        let (node, data) = match from.file_type(file)? {
            S_IFREG => (NewNode::File, from.load_handle(file)?),
            _ => (from.link_text(file).map_or(NewNode::Folder, NewNode::Symlink), Vec::new()),
        };
        Ok(self.insert(folder, name, node, &data, &stat))
    }

    fn insert(&mut self, folder: Ino, name: &[u8], node: NewNode, data: &[u8], like: &Stat) -> Ino {
        let inode = self.next(folder);
        self.apply(&Edit::Create { folder, name: name.into(), inode, node, mode: 0 }, like.changed);
        self.apply(&Edit::Write { inode, at: 0, data: data.into() }, like.changed);
        self.describe(inode, like);
        inode
    }

    /// Gives an inode the owner, the permissions and the times of another file.
    fn describe(&mut self, inode: Ino, like: &Stat) {
        let attributes = Attributes { mode: like.attributes.mode & !S_IFMT, ..like.attributes };
        self.apply(&Edit::SetAttributes { inode, attributes }, like.changed);
    }
}
