//! Paths and how they lead to inodes: path_resolution(7).

use std::borrow::Cow;
use std::ops::Range;

use super::ids::ROOT;
use super::lower::{Body, Handle, is_inside, join, split};
use super::{Bytes, FileId, Files, PATH_MAX, S_IFDIR};
use crate::{Errno, Result};

/// Maximum number of symbolic links on the way to an inode.
pub(super) const LINKS_MAX: u32 = 40;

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

/// Returns the generated file at an absolute path. Without it, such paths fail with `EROFS`.
pub(super) type Generate<'a> = Option<&'a dyn Fn(&[u8]) -> Option<Body>>;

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
    pub(super) folder: Handle,
    pub(super) found: Option<Handle>,
    /// The path ends with a slash.
    pub(super) slash: bool,
    text: Cow<'a, [u8]>,
    last: Range<usize>,
}

impl Located<'_> {
    /// The file that keeps a new one from getting the name.
    pub(super) fn occupant(&self) -> Option<&Handle> {
        self.found.as_ref().filter(|found| !matches!(found.body(), Some(Body::Way)))
    }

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
        self.locate_with(path, follow, None)
    }

    /// Fails unless a path can be followed up to its last part.
    pub(crate) fn check_way(&self, path: PathAt<'_>) -> Result<()> {
        self.locate(path, Follow::Never).map(drop)
    }

    pub(super) fn locate_with<'a>(
        &self,
        path: PathAt<'a>,
        follow: Follow,
        generate: Generate<'_>,
    ) -> Result<Located<'a>> {
        self.walk(path, follow, generate).map_err(|stop| match stop {
            Stop::Error(error) => error,
            Stop::Outside(_) => Errno::EROFS,
        })
    }

    fn walk<'a>(
        &self,
        path: PathAt<'a>,
        follow: Follow,
        generate: Generate<'_>,
    ) -> std::result::Result<Located<'a>, Stop> {
        check_length(path.path)?;
        let mut folder = self.start(path)?;
        let (mut text, mut from, mut links) = (Cow::Borrowed(path.path), 0, 0);
        loop {
            let last = next_part(&text, from);
            let rest = &text[last.end..];
            if let Some(name) = self.resolve_alias(&folder, &text[last.clone()]) {
                links += 1;
                if links > LINKS_MAX {
                    return Err(Errno::ELOOP.into());
                }
                (text, from) = (Cow::Owned([name, rest].concat()), 0);
                continue;
            }
            let ends = rest.iter().all(|byte| *byte == b'/');
            let slash = !rest.is_empty();
            let follows = match follow {
                Follow::Always => true,
                Follow::BeforeSlash => slash,
                Follow::WithoutSlash => !ends || !slash,
                Follow::Never => !ends,
            };
            let mut found = self.step(&folder, &text[last.clone()], generate)?;
            if let Some(Body::Descriptor(_, file)) = found.as_ref().and_then(Handle::body)
                && follows
            {
                found = Some(self.current(file));
            }
            let Some(file) = &found else {
                if let Some(path) = self.path_outside(&folder, &text[last.start..]) {
                    return Err(Stop::Outside(path));
                }
                self.note_missed(&folder, &text[last.start..]);
                if ends {
                    return Ok(Located { folder, found, slash, text, last });
                }
                return Err(Errno::ENOENT.into());
            };
            match self.link_text(file) {
                Some(target) if follows => {
                    links += 1;
                    if links > LINKS_MAX {
                        return Err(Errno::ELOOP.into());
                    }
                    if target.starts_with(b"/") {
                        folder = self.root();
                    }
                    (text, from) = (Cow::Owned([&target[..], rest].concat()), 0);
                }
                _ if ends => return Ok(Located { folder, found, slash, text, last }),
                _ => (folder, from) = (file.clone(), last.end),
            }
        }
    }

    /// The entry of a folder, within the permissions and the root folder of the running process.
    fn step(&self, folder: &Handle, name: &[u8], generate: Generate<'_>) -> Result<Option<Handle>> {
        if self.process.credentials.is_some() && !name.is_empty() {
            self.check_entry(folder)?;
        }
        let stays = name == b".." && folder.inode() == self.root().inode();
        self.look_up(folder, if stays { b"." } else { name }, generate)
    }

    /// The name of the mount for which a name in a folder stands.
    fn resolve_alias(&self, folder: &Handle, name: &[u8]) -> Option<&[u8]> {
        let (_, at) =
            self.real.as_ref()?.aliases.iter().find(|(alias, _)| split(alias).1 == name)?;
        let (above, name) = split(at);
        (self.path_of(folder).ok()? == above).then_some(name)
    }

    /// The folder in which a path begins.
    pub(super) fn start(&self, path: PathAt<'_>) -> Result<Handle> {
        match path.folder {
            _ if path.path.starts_with(b"/") => Ok(self.root()),
            Some(folder) => Ok(self.current(&self.file(folder)?.handle)),
            None => Ok(self.current(&self.process.working_folder)),
        }
    }

    /// The file to which a path leads, unless it is generated.
    pub(super) fn resolve(&self, path: PathAt<'_>, follow: Follow) -> Result<Handle> {
        self.find(path, follow, None)
    }

    /// The file to which a path leads.
    pub(super) fn find(
        &self,
        path: PathAt<'_>,
        follow: Follow,
        generate: Generate<'_>,
    ) -> Result<Handle> {
        let find = |path| self.target(&self.locate_with(path, follow, generate)?);
        match find(path) {
            Err(Errno::ENOENT) => {
                let path = self.in_package(path).ok_or(Errno::ENOENT)?;
                let place = self.locate_with((&path).into(), follow, generate);
                place.and_then(|place| self.target(&place)).map_err(|_| Errno::ENOENT)
            }
            found => found,
        }
    }

    /// The path in the package that stands for a relative one, if the tree lacks its first part.
    pub(super) fn in_package(&self, PathAt { folder, path }: PathAt<'_>) -> Option<Vec<u8>> {
        let package = self.real.as_ref()?.package.as_ref()?;
        let first = path.split(|byte| *byte == b'/').find(|part| *part != b".")?;
        let is_in_root = folder.is_none() && self.process.working_folder.inode() == ROOT;
        let is_lacking =
            !first.is_empty() && !self.tree.folder(ROOT).ok()?.entries.contains_key(first);
        (is_in_root && is_lacking).then(|| join(package, path))
    }

    /// The file at the end of a path. It is a folder if the path ends with a slash.
    pub(super) fn target(&self, place: &Located<'_>) -> Result<Handle> {
        let file = place.found.clone().ok_or(Errno::ENOENT)?;
        if place.slash && self.file_type(&file)? != S_IFDIR {
            return Err(Errno::ENOTDIR);
        }
        Ok(file)
    }

    /// The path to which a path leads in the folders that were given to [`Files::new`], if any.
    pub fn real_path(&self, path: PathAt<'_>) -> Option<Vec<u8>> {
        match self.walk(path, Follow::Always, None) {
            Err(Stop::Outside(path)) => Some(path),
            _ => None,
        }
    }

    /// The path of the real disk to which a path leads from a folder that lacks its first part.
    fn path_outside(&self, folder: &Handle, rest: &[u8]) -> Option<Vec<u8>> {
        if self.outside.is_empty() {
            return None;
        }
        let path = self.path_of(folder).ok()?;
        let mut parts = Vec::new();
        for part in path.split(|byte| *byte == b'/').chain(rest.split(|byte| *byte == b'/')) {
            match part {
                b"" | b"." => {}
                b".." => drop(parts.pop()),
                _ => parts.extend([part]),
            }
        }
        let path = [b"/", &parts.join(&b'/')[..]].concat();
        self.outside.iter().any(|outside| is_inside(&path, outside)).then_some(path)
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
pub(super) fn next_part(path: &[u8], from: usize) -> Range<usize> {
    let slashes = path[from..].iter().take_while(|byte| **byte == b'/').count();
    let start = from + slashes;
    start..start + path[start..].iter().take_while(|byte| **byte != b'/').count()
}
