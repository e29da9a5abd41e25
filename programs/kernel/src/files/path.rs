//! Paths and how they lead to inodes: path_resolution(7).

use std::borrow::Cow;
use std::ops::Range;

use super::tree::{Node, ROOT};
use super::{Bytes, FileId, Files, Ino, NAME_MAX, PATH_MAX, Tree};
use crate::{Errno, Result};

/// Maximum number of symbolic links on the way to an inode.
const LINKS_MAX: u32 = 40;

/// A path, and the folder in which it begins if it is relative.
#[derive(Clone, Copy, Debug)]
pub struct PathAt<'a> {
    /// An open folder. None for the working folder.
    pub folder: Option<FileId>,
    /// The path.
    pub path: &'a [u8],
}

impl<'a, T: AsRef<[u8]> + ?Sized> From<&'a T> for PathAt<'a> {
    fn from(path: &'a T) -> PathAt<'a> {
        PathAt { folder: None, path: path.as_ref() }
    }
}

/// The symbolic links that are followed at the end of a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Follow {
    Always,
    /// If a slash comes after it.
    BeforeSlash,
    /// If no slash comes after it.
    WithoutSlash,
    Never,
}

impl Follow {
    /// For system calls that let the caller choose.
    pub(super) fn at_end(follow: bool) -> Follow {
        if follow { Follow::Always } else { Follow::BeforeSlash }
    }
}

/// The place to which a path leads.
pub(super) struct Located<'a> {
    pub(super) folder: Ino,
    pub(super) found: Option<Ino>,
    /// The path ends with a slash.
    pub(super) slash: bool,
    text: Cow<'a, [u8]>,
    last: Range<usize>,
}

impl Located<'_> {
    /// The last part of the path: a name, `.`, `..`, or nothing for the root folder.
    pub(super) fn last(&self) -> &[u8] {
        &self.text[self.last.clone()]
    }

    /// The last part of the path, if it can be the name of an entry.
    pub(super) fn name(&self) -> Option<Bytes> {
        let last = self.last();
        (!matches!(last, b"" | b"." | b"..")).then(|| Bytes::from(last))
    }
}

/// The reason why a path leads to no place in the tree.
enum Stop {
    Error(Errno),
    /// It leads to this path of the real disk.
    Outside(Vec<u8>),
}

impl From<Errno> for Stop {
    fn from(error: Errno) -> Stop {
        Stop::Error(error)
    }
}

impl Files {
    /// Follows a path up to its last part, which need not exist.
    pub(super) fn locate<'a>(&self, path: PathAt<'a>, follow: Follow) -> Result<Located<'a>> {
        self.walk(path, follow).map_err(|stop| match stop {
            Stop::Error(error) => error,
            Stop::Outside(_) => Errno::EROFS,
        })
    }

    fn walk<'a>(&self, path: PathAt<'a>, follow: Follow) -> std::result::Result<Located<'a>, Stop> {
        check_length(path.path)?;
        let mut folder = self.start(path)?;
        let (mut text, mut from, mut links) = (Cow::Borrowed(path.path), 0, 0);
        loop {
            let last = next_part(&text, from);
            let rest = &text[last.end..];
            let ends = rest.iter().all(|byte| *byte == b'/');
            let slash = !rest.is_empty();
            let follows = match follow {
                Follow::Always => true,
                Follow::BeforeSlash => slash,
                Follow::WithoutSlash => !ends || !slash,
                Follow::Never => !ends,
            };
            let found = self.tree.look_up(folder, &text[last.clone()])?;
            let Some(inode) = found else {
                if let Some(path) = self.path_outside(folder, &text[last.start..]) {
                    return Err(Stop::Outside(path));
                }
                if ends {
                    return Ok(Located { folder, found, slash, text, last });
                }
                return Err(Errno::ENOENT.into());
            };
            match &self.tree.inode(inode)?.node {
                Node::Symlink(target) if follows => {
                    links += 1;
                    if links > LINKS_MAX {
                        return Err(Errno::ELOOP.into());
                    }
                    if target.starts_with(b"/") {
                        folder = ROOT;
                    }
                    (text, from) = (Cow::Owned([target, rest].concat()), 0);
                }
                _ if ends => return Ok(Located { folder, found, slash, text, last }),
                Node::Folder(_) => (folder, from) = (inode, last.end),
                _ => return Err(Errno::ENOTDIR.into()),
            }
        }
    }

    /// The folder in which a path begins.
    fn start(&self, path: PathAt<'_>) -> Result<Ino> {
        match path.folder {
            _ if path.path.starts_with(b"/") => Ok(ROOT),
            Some(folder) => Ok(self.file(folder)?.inode),
            None => Ok(self.working_folder),
        }
    }

    /// The inode to which a path leads.
    pub(super) fn resolve(&self, path: PathAt<'_>, follow: Follow) -> Result<Ino> {
        self.target(&self.locate(path, follow)?)
    }

    /// The inode at the end of a path. It is a folder if the path ends with a slash.
    pub(super) fn target(&self, place: &Located<'_>) -> Result<Ino> {
        let inode = place.found.ok_or(Errno::ENOENT)?;
        if place.slash && !self.tree.inode(inode)?.node.is_folder() {
            return Err(Errno::ENOTDIR);
        }
        Ok(inode)
    }

    /// The path of the real disk to which a path leads, if any. For calls that only read.
    pub fn real_path(&self, path: PathAt<'_>) -> Option<Vec<u8>> {
        match self.walk(path, Follow::Always) {
            Err(Stop::Outside(path)) => Some(path),
            _ => None,
        }
    }

    /// The path of the real disk to which a path leads from a folder that lacks its first part.
    fn path_outside(&self, folder: Ino, rest: &[u8]) -> Option<Vec<u8>> {
        if self.outside.is_empty() {
            return None;
        }
        let path = self.tree.path(folder).ok()?;
        let mut parts = Vec::new();
        for part in path.split(|byte| *byte == b'/').chain(rest.split(|byte| *byte == b'/')) {
            match part {
                b"" | b"." => {}
                b".." => drop(parts.pop()),
                _ => parts.extend([part]),
            }
        }
        let path = [b"/", &parts.join(&b'/')[..]].concat();
        let is_inside = |outside: &Bytes| {
            let rest = path.strip_prefix(&outside[..]);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(b"/"))
        };
        self.outside.iter().any(is_inside).then_some(path)
    }
}

impl Tree {
    fn look_up(&self, folder: Ino, name: &[u8]) -> Result<Option<Ino>> {
        let entries = &self.folder(folder)?.entries;
        match name {
            b"" | b"." => Ok(Some(folder)),
            b".." => Ok(Some(self.inode(folder)?.place.0)),
            _ if name.len() > NAME_MAX => Err(Errno::ENAMETOOLONG),
            _ => Ok(entries.get(name).copied()),
        }
    }

    /// The absolute path of an inode. With several names, it is the one given last.
    pub(super) fn path(&self, mut inode: Ino) -> Result<Vec<u8>> {
        let mut names = Vec::new();
        while inode != ROOT {
            let (folder, name) = &self.inode(inode)?.place;
            if self.folder(*folder)?.entries.get(name) != Some(&inode) {
                return Err(Errno::ENOENT);
            }
            names.push(&name[..]);
            inode = *folder;
        }
        names.push(b"");
        names.reverse();
        Ok(if names.len() == 1 { b"/".to_vec() } else { names.join(&b'/') })
    }
}

/// Checks the length of a path or of the target of a symbolic link.
pub(super) fn check_length(path: &[u8]) -> Result<()> {
    match path.len() {
        0 => Err(Errno::ENOENT),
        PATH_MAX.. => Err(Errno::ENAMETOOLONG),
        _ => Ok(()),
    }
}

/// The next part of a path between slashes. Empty at the end.
fn next_part(path: &[u8], from: usize) -> Range<usize> {
    let slashes = path[from..].iter().take_while(|byte| **byte == b'/').count();
    let start = from + slashes;
    start..start + path[start..].iter().take_while(|byte| **byte != b'/').count()
}
