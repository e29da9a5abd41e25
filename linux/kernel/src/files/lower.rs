//! The files below the tree: those of the real disk, and those that the kernel generates.
//!
//! A name in the tree hides the one below it, as in an overlay file system.

use std::fs::Metadata;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use stormglass_machine::Time;
use stormglass_machine::internal::hash_of;

use super::{Attributes, Bytes, Ino, S_IFCHR, S_IFDIR, S_IFLNK, S_IFMT, S_IFREG, Stat};
use crate::PAGE;
use crate::descriptors::ObjectId;
use crate::descriptors::terminals::TerminalFile;

/// A file of any origin.
#[derive(Clone, Debug)]
pub(crate) enum Handle {
    /// An inode of the tree.
    Own(Ino),
    Lower(Arc<Lower>),
}

impl Handle {
    pub(crate) fn inode(&self) -> Ino {
        match self {
            Handle::Own(inode) => *inode,
            Handle::Lower(lower) => lower.stat.inode,
        }
    }

    /// The content, unless the file is in the tree.
    pub(crate) fn body(&self) -> Option<&Body> {
        match self {
            Handle::Own(_) => None,
            Handle::Lower(lower) => Some(&lower.body),
        }
    }
}

impl From<Lower> for Handle {
    fn from(lower: Lower) -> Handle {
        Handle::Lower(Arc::new(lower))
    }
}

/// A file that is not in the tree.
#[derive(Debug)]
pub(crate) struct Lower {
    /// Absolute, and without symbolic links.
    pub(super) path: Bytes,
    pub(super) stat: Stat,
    pub(super) body: Body,
    /// A change copies it into the tree. Otherwise changes fail with `EROFS`.
    pub(super) is_writable: bool,
}

/// The content of a file that is not in the tree.
#[derive(Debug)]
pub(crate) enum Body {
    RealFile(PathBuf),
    /// A real folder, and its entries once they were read.
    RealFolder(PathBuf, OnceLock<Vec<Entry>>),
    /// An empty folder on the way to a visible one. A new file can take its name.
    Way,
    /// A symbolic link.
    Link(Bytes),
    /// A symbolic link that leads to a file, whatever its text is.
    Descriptor(Bytes, Handle),
    /// A generated file.
    Text(Bytes),
    /// A generated folder, with the names of its entries.
    Names(Vec<String>),
    Device(Device),
    Terminal(TerminalFile),
    /// A pipe, a socket or another object without a name.
    Object(ObjectId),
}

/// A file of `/dev`. The value is its minor number.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Device {
    Null = 3,
    Zero = 5,
    Full = 7,
    Random = 8,
    Urandom = 9,
    Reports = 200,
}

impl Lower {
    /// Creates a file with the usual attributes of its kind. Its inode number depends only on its path.
    pub(super) fn new(path: &[u8], body: Body) -> Lower {
        let (mode, length) = match &body {
            Body::RealFile(_) | Body::Text(_) | Body::Object(_) => (S_IFREG | 0o444, 0),
            Body::RealFolder(..) | Body::Way => (S_IFDIR | 0o755, PAGE),
            Body::Names(_) => (S_IFDIR | 0o555, 0),
            Body::Link(text) | Body::Descriptor(text, _) => (S_IFLNK | 0o777, text.len() as u64),
            Body::Device(_) | Body::Terminal(_) => (S_IFCHR | 0o666, 0),
        };
        let mut stat = Stat::plain(Ino::of_lower(path), mode, length);
        // Programs count their threads by the links of `/proc/PID/task`. A zombie has one.
        if let Body::Names(threads) = &body
            && split(path).1 == b"task"
        {
            stat.links = 2 + threads.len().max(1) as u32;
        }
        Lower { path: path.into(), stat, body, is_writable: false }
    }

    pub(super) fn way(path: &[u8]) -> Lower {
        Lower { is_writable: true, ..Lower::new(path, Body::Way) }
    }

    pub(super) fn file_type(&self) -> u32 {
        self.stat.attributes.mode & S_IFMT
    }
}

impl Stat {
    /// The attributes of a file of root that is as old as the clock.
    pub(super) fn plain(inode: Ino, mode: u32, length: u64) -> Stat {
        let time = Time::ZERO;
        Stat {
            inode,
            attributes: Attributes { mode, uid: 0, gid: 0, accessed: time, modified: time },
            links: 1,
            length,
            blocks: 0,
            changed: time,
            created: time,
        }
    }
}

impl Ino {
    /// The first number of the files that are not in the tree. All numbers fit into a double.
    const LOWER: u64 = 1 << 52;

    pub(super) fn of_lower(path: &[u8]) -> Ino {
        Ino(Ino::LOWER | (hash_of(path) % Ino::LOWER))
    }

    pub(super) fn is_lower(self) -> bool {
        self.0 >= Ino::LOWER
    }
}

/// The path of an entry of a folder.
pub(super) fn join(folder: &[u8], name: &[u8]) -> Vec<u8> {
    [folder.strip_suffix(b"/").unwrap_or(folder), b"/", name].concat()
}

/// The folder and the name of an absolute path. The root is its own folder, and has no name.
pub(super) fn split(path: &[u8]) -> (&[u8], &[u8]) {
    let slash = path.iter().rposition(|byte| *byte == b'/').unwrap_or(0);
    (&path[..slash.max(1)], &path[slash + 1..])
}

/// True if an absolute path is that of the folder, or lies inside it.
pub(super) fn is_inside(path: &[u8], folder: &[u8]) -> bool {
    let rest = path.strip_prefix(folder);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/") || folder == b"/")
}

#[cfg(unix)]
pub(super) fn mode_of(metadata: &Metadata) -> u32 {
    std::os::unix::fs::MetadataExt::mode(metadata) & 0o7777
}

#[cfg(not(unix))]
pub(super) fn mode_of(_: &Metadata) -> u32 {
    0o755
}

/// An entry of a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The name.
    pub name: Bytes,
    /// Number of the inode.
    pub inode: Ino,
    /// The type, such as [`S_IFREG`], [`S_IFDIR`] or [`S_IFLNK`].
    pub file_type: u32,
}
