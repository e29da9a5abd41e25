//! Lays the tree over real and generated files: looks through it, and copies files up into it.

use std::sync::Arc;

use super::bytecode::source_of;
use super::constants::{CACHE, SHM_PATH};
use super::ids::{ROOT, SHM};
use super::inodes::{Node, WHITEOUT};
use super::lower::{Body, Handle, Lower, is_inside, join, split};
use super::path::{Follow, Generate};
use super::{Bytes, Edit, Files, Ino, NAME_MAX, NewNode, S_IFDIR, S_IFMT, real};
use crate::{Errno, Result};

/// The folders that contain only generated files, except for [`SHM_PATH`].
const GENERATED_FOLDERS: [&str; 3] = ["/dev", "/proc", "/sys"];
/// The generated files of `/etc`.
pub(super) const SETTINGS: [&str; 11] = [
    "gai.conf",
    "group",
    "host.conf",
    "hostname",
    "hosts",
    "localtime",
    "machine-id",
    "nsswitch.conf",
    "passwd",
    "resolv.conf",
    "timezone",
];
/// The place at which the SDKs of Antithesis look for their native library.
pub(super) const SDK_LIBRARY: &[u8] = b"/usr/lib/libvoidstar.so";

impl Files {
    /// The entry of a folder.
    pub(super) fn look_up(
        &self,
        folder: &Handle,
        name: &[u8],
        generate: Generate<'_>,
    ) -> Result<Option<Handle>> {
        if self.file_type(folder)? != S_IFDIR {
            return Err(Errno::ENOTDIR);
        }
        match (name, folder) {
            (b"" | b".", _) => return Ok(Some(folder.clone())),
            (b"..", Handle::Own(SHM) | Handle::Lower(_)) => {
                let path = self.path_of(folder)?;
                return self.at_path(split(&path).0, generate).map(Some);
            }
            (b"..", Handle::Own(inode)) => {
                if let Some(at) = self.tree.mounted_at(*inode) {
                    return self.at_path(split(at).0, generate).map(Some);
                }
                return Ok(Some(Handle::Own(self.tree.inode(*inode)?.place.0)));
            }
            _ if name.len() > NAME_MAX => return Err(Errno::ENAMETOOLONG),
            (_, Handle::Own(inode)) => {
                if let Some(entry) = self.tree.folder(*inode)?.entries.get(name) {
                    return Ok(self.through_mount(*entry).filter(|_| !self.is_whiteout(*entry)));
                }
            }
            (_, Handle::Lower(_)) => {}
        }
        self.below(folder, name, generate)
    }

    /// The file at a [path](Files::path_of), whatever the root folder and the permissions of the process are.
    pub(super) fn at_path(&self, path: &[u8], generate: Generate<'_>) -> Result<Handle> {
        path.split(|byte| *byte == b'/').try_fold(Handle::Own(ROOT), |folder, name| {
            self.look_up(&folder, name, generate)?.ok_or(Errno::ENOENT)
        })
    }

    pub(super) fn is_whiteout(&self, inode: Ino) -> bool {
        self.tree.inode(inode).is_ok_and(|inode| inode.attributes.mode == WHITEOUT)
    }

    /// The file that has this name unless the tree has it.
    fn below(
        &self,
        folder: &Handle,
        name: &[u8],
        generate: Generate<'_>,
    ) -> Result<Option<Handle>> {
        let Some(real) = &self.real else { return Ok(None) };
        let Ok(folder) = self.path_of(folder) else { return Ok(None) };
        let path = join(&folder, name);
        if is_inside(&path, SHM_PATH) {
            return Ok((path == SHM_PATH).then_some(Handle::Own(SHM)));
        }
        if self.is_covered(&path) {
            return Ok(None);
        }
        let generated = GENERATED_FOLDERS.iter().find(|it| is_inside(&path, it.as_bytes()));
        let is_mounted = || real.mounts.iter().any(|it| it.is_writable && *it.at == *path);
        let is_setting = folder == b"/etc"
            && SETTINGS.iter().any(|it| it.as_bytes() == name)
            && !is_mounted()
            && !self.has_own_setting(&path);
        let is_library = path == SDK_LIBRARY && real.sdk_library.is_some() && !is_mounted();
        let lower = match generate {
            Some(generate) if generated.is_some() || is_setting || is_library => generate(&path),
            None if folder == b"/" && generated.is_some() => Some(Body::Names(Vec::new())),
            None if generated.is_some() => return Err(Errno::EROFS),
            None if is_setting => Some(Body::Text(Bytes::from(&b""[..]))),
            _ => {
                let way = || Arc::new(Lower::way(&path));
                let found = real.find(&path).or_else(|| (path == b"/etc").then(way));
                return Ok(found.filter(|it| !self.is_outdated_bytecode(it)).map(Handle::Lower));
            }
        };
        let mut lower = lower.map(|body| Lower::new(&path, body));
        if let Some(setting) = lower.as_mut().filter(|_| is_setting && self.has_users()) {
            setting.is_writable = true;
            setting.stat.attributes.mode |= 0o200;
        }
        Ok(lower.map(Handle::from))
    }

    /// The real or generated file that a name has, or would have without the tree.
    pub(super) fn hidden(&self, folder: &Handle, name: &[u8]) -> Option<Handle> {
        let found = self.below(folder, name, None).ok()??;
        (!matches!(found.body(), Some(Body::Way))).then_some(found)
    }

    /// The folder of the tree that has replaced a lower one since it was found, or else that one.
    pub(crate) fn current(&self, folder: &Handle) -> Handle {
        let Some(Body::RealFolder(..) | Body::Way) = folder.body() else { return folder.clone() };
        let path = self.path_of(folder).unwrap_or_default();
        self.at_path(&path, None).unwrap_or_else(|_| folder.clone())
    }

    /// The absolute path of a file, without symbolic links.
    pub(crate) fn path_of(&self, file: &Handle) -> Result<Vec<u8>> {
        match file {
            Handle::Own(inode) => self.tree.path(*inode),
            Handle::Lower(lower) => Ok(lower.path.to_vec()),
        }
    }

    /// The type of a file, as a part of its mode.
    pub(crate) fn file_type(&self, file: &Handle) -> Result<u32> {
        match file {
            Handle::Own(inode) => Ok(self.tree.inode(*inode)?.mode() & S_IFMT),
            Handle::Lower(lower) => Ok(lower.file_type()),
        }
    }

    /// Fails with `EROFS` if a file cannot be changed or removed.
    pub(super) fn check_writable(&self, file: &Handle) -> Result<()> {
        self.check_mount_writable(file)?;
        let Handle::Lower(lower) = file else { return Ok(()) };
        let is_generated = GENERATED_FOLDERS.iter().any(|it| is_inside(&lower.path, it.as_bytes()));
        if lower.is_writable || self.is_given && !is_generated { Ok(()) } else { Err(Errno::EROFS) }
    }

    /// The inode of a file that is about to change. Copies a real file into the tree first.
    pub(super) fn own(&mut self, file: &Handle) -> Result<Ino> {
        self.check_writable(file)?;
        let Handle::Lower(lower) = file else { return Ok(file.inode()) };
        let inode = self.copy_up(lower)?;
        // No fault may separate the copy from its content or its name.
        self.record_checkpoint_of(inode);
        Ok(inode)
    }

    pub(super) fn copy_up(&mut self, lower: &Lower) -> Result<Ino> {
        let (folder, name) = split(&lower.path);
        let folder = match self.at_path(folder, None)? {
            Handle::Own(folder) => folder,
            Handle::Lower(folder) => self.copy_up(&folder)?,
        };
        if let Some(copy) = self.tree.folder(folder)?.entries.get(name) {
            return if self.is_whiteout(*copy) { Err(Errno::ENOENT) } else { Ok(*copy) };
        }
        if !self.spend(lower.stat.length) {
            return Err(Errno::ENOSPC);
        }
        let (node, data) = match &lower.body {
            Body::RealFile(path) => (NewNode::File, real::load(path)?),
            Body::Text(bytes) if lower.is_writable => (NewNode::File, bytes.to_vec()),
            Body::RealFolder(..) | Body::Way => (NewNode::Folder, Vec::new()),
            Body::Link(target) => (NewNode::Symlink(target.clone()), Vec::new()),
            _ => return Err(Errno::EROFS),
        };
        let (inode, time) = (self.tree.next(folder), lower.stat.changed);
        let node = node.owned_by(self.owner_of_copy(lower.stat.attributes));
        let mode = lower.stat.attributes.mode & !S_IFMT;
        self.tree.apply(&Edit::Create { folder, name: name.into(), inode, node, mode }, time);
        self.tree.apply(&Edit::Write { inode, at: 0, data: data[..].into() }, time);
        let mut attributes = self.tree.inode(inode)?.attributes;
        attributes.modified = lower.stat.attributes.modified;
        self.tree.apply(&Edit::SetAttributes { inode, attributes }, time);
        self.note_copy(&lower.body, inode);
        self.watches.follow(lower.stat.inode, inode);
        if self.has_users() {
            self.follow_copy(lower.stat.inode, inode);
        }
        Ok(inode)
    }

    /// Removes a name, and hides the file below it.
    pub(super) fn remove_name(&mut self, folder: &Handle, name: Bytes) -> Result<()> {
        let hides = self.hidden(folder, &name).is_some();
        let folder = self.own(folder)?;
        if hides {
            self.create(folder, name, NewNode::File, WHITEOUT);
        } else {
            self.edit(Edit::Unlink { folder, name });
        }
        Ok(())
    }

    /// The target of a symbolic link. `None` for other files.
    pub(crate) fn link_text(&self, file: &Handle) -> Option<Bytes> {
        match file {
            Handle::Own(inode) => match &self.tree.inode(*inode).ok()?.node {
                Node::Symlink(target) => Some(target.clone()),
                _ => None,
            },
            Handle::Lower(lower) => match &lower.body {
                Body::Link(target) | Body::Descriptor(target, _) => Some(target.clone()),
                _ => None,
            },
        }
    }

    /// True for mounted bytecode whose source the node has replaced, possibly by a file of the same second.
    pub(super) fn is_outdated_bytecode(&self, file: &Lower) -> bool {
        matches!(file.body, Body::Text(_))
            && source_of(&file.path).is_some_and(|source| {
                matches!(self.resolve((&source).into(), Follow::Always), Ok(Handle::Own(_)))
            })
    }

    /// True if Python adds a file to its cache during a run by this rename, from `NAME.pyc.NUMBER` to `NAME.pyc`.
    pub(super) fn caches_bytecode(&self, folder: Ino, name: &[u8], new_name: &[u8]) -> bool {
        let number = name.strip_prefix(new_name).and_then(|rest| rest.strip_prefix(b"."));
        new_name.ends_with(b".pyc")
            && number.is_some_and(|number| number.iter().all(u8::is_ascii_digit))
            && self.tree.inode(folder).is_ok_and(|folder| *folder.place.1 == *CACHE.as_bytes())
            && self.real.as_ref().is_some_and(|real| !real.is_preparing)
    }
}
