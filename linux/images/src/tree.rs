//! The real folder into which an image is unpacked.
//!
//! All paths here are relative to its root, and have no symbolic link before their last part.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Component, Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::error::{Error, Result};
use crate::limits;

/// Resolves a path as if `chroot` had been called. `link` returns the target of a symbolic link.
pub fn resolve(path: &Path, link: impl Fn(&Path) -> Option<PathBuf>) -> Result<PathBuf> {
    let (mut here, mut rest) = (PathBuf::new(), path.to_owned());
    'links: for _ in 0..=limits::LINKS {
        let mut parts = rest.components();
        while let Some(part) = parts.next() {
            match part {
                Component::RootDir => here.clear(),
                Component::ParentDir => _ = here.pop(),
                Component::Normal(name) => {
                    here.push(name);
                    if here.as_os_str().len() > limits::PATH {
                        return Err(Error::too_large(format_args!(
                            "{} bytes in a path",
                            limits::PATH
                        )));
                    }
                    if let Some(target) = link(&here) {
                        here.pop();
                        rest = target.join(parts);
                        continue 'links;
                    }
                }
                _ => {}
            }
        }
        return Ok(here);
    }
    Err(Error::damaged("its symbolic links form a loop"))
}

/// Resolves a path within a real folder.
pub(crate) fn resolve_in(root: &Path, path: &Path) -> Result<PathBuf> {
    resolve(path, |path| fs::read_link(root.join(path)).ok())
}

/// The user, the group and the permissions of a file in the image.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Access(pub(crate) u32, pub(crate) u32, pub(crate) u32);

impl Access {
    /// That of a folder which a layer needs, but does not list.
    const IMPLIED: Access = Access(0, 0, 0o755);
}

pub(crate) struct Tree<'t> {
    root: &'t Path,
    /// The paths that do not belong to root, or whose real permissions differ.
    pub(crate) owners: BTreeMap<PathBuf, Access>,
    /// The paths of the current layer, with the folders above them.
    added: BTreeSet<PathBuf>,
    /// The folders that have only such paths. A layer could repeat a whiteout many times.
    cleared: BTreeSet<PathBuf>,
    entries: u32,
}

impl<'t> Tree<'t> {
    pub(crate) fn create(root: &'t Path) -> Result<Self> {
        let mut tree = Tree {
            root,
            owners: BTreeMap::new(),
            added: BTreeSet::new(),
            cleared: BTreeSet::new(),
            entries: 0,
        };
        tree.folder("".as_ref(), Access::IMPLIED).map(|()| tree)
    }

    pub(crate) fn begin_layer(&mut self) {
        self.added.clear();
        self.cleared.clear();
    }

    pub(crate) fn real(&self, path: &Path) -> PathBuf {
        self.root.join(path)
    }

    fn metadata(&self, path: &Path) -> Option<Metadata> {
        fs::symlink_metadata(self.real(path)).ok()
    }

    fn is_folder(&self, path: &Path) -> bool {
        self.metadata(path).is_some_and(|it| it.is_dir())
    }

    /// The path for the name of an entry.
    pub(crate) fn locate(&self, name: &Path) -> Result<PathBuf> {
        let name = resolve(name, |_| None)?;
        match name.parent().zip(name.file_name()) {
            Some((folder, last)) => Ok(resolve_in(self.root, folder)?.join(last)),
            None => Ok(name),
        }
    }

    /// Counts a path to the current layer, and creates the folders above it.
    pub(crate) fn add(&mut self, path: &Path) -> Result<()> {
        let above =
            Vec::from_iter(path.ancestors().skip(1).take_while(|it| !self.added.contains(*it)));
        for folder in above.into_iter().rev() {
            if !self.is_folder(folder) {
                self.count()?;
                self.folder(folder, Access::IMPLIED)?;
            }
            self.added.insert(folder.to_owned());
        }
        self.added.insert(path.to_owned());
        self.count()
    }

    fn count(&mut self) -> Result<()> {
        self.entries += 1;
        match self.entries <= limits::ENTRIES {
            true => Ok(()),
            false => Err(Error::too_large(format_args!("{} files", limits::ENTRIES))),
        }
    }

    /// Creates a folder. One that exists keeps its entries.
    pub(crate) fn folder(&mut self, path: &Path, access: Access) -> Result<()> {
        if !self.is_folder(path) {
            self.remove(path)?;
            fs::create_dir(self.real(path))?;
        }
        self.set_access(path, access)
    }

    /// The real file stays readable and removable, and gets no special bits.
    pub(crate) fn set_access(&mut self, path: &Path, access: Access) -> Result<()> {
        let (real, Access(_, _, mut mode)) = (self.real(path), access);
        let metadata = fs::symlink_metadata(&real)?;
        if !metadata.is_symlink() {
            mode = mode & 0o755 | if metadata.is_dir() { 0o700 } else { 0o600 };
            fs::set_permissions(real, Permissions::from_mode(mode))?;
        }
        match access == Access(0, 0, mode) {
            true => self.owners.remove(path),
            false => self.owners.insert(path.to_owned(), access),
        };
        Ok(())
    }

    /// Removes a file, a link or a whole folder, if there is one.
    pub(crate) fn remove(&mut self, path: &Path) -> Result<()> {
        match self.metadata(path) {
            None => return Ok(()),
            Some(_) if path.as_os_str().is_empty() => {
                return Err(Error::damaged("its root is no folder"));
            }
            Some(found) if found.is_dir() => fs::remove_dir_all(self.real(path))?,
            Some(_) => fs::remove_file(self.real(path))?,
        }
        // Paths are ordered by their parts, so this range has just those that begin with `path`.
        let mut end = path.to_owned();
        end.as_mut_os_string().push("\0");
        let inside = path.to_owned()..end;
        self.owners.extract_if(inside.clone(), |_, _| true).for_each(drop);
        self.added.extract_if(inside, |other| other != path).for_each(drop);
        Ok(())
    }

    /// Applies a whiteout, which removes only the files of earlier layers.
    pub(crate) fn hide(&mut self, path: &Path) -> Result<()> {
        if self.added.contains(path) { self.hide_entries(path) } else { self.remove(path) }
    }

    /// Applies an opaque whiteout.
    pub(crate) fn hide_entries(&mut self, folder: &Path) -> Result<()> {
        if self.is_folder(folder) && self.cleared.insert(folder.to_owned()) {
            let entries = fs::read_dir(self.real(folder))?;
            for name in Vec::from_iter(entries.map(|entry| entry.map(|it| it.file_name()))) {
                self.hide(&folder.join(name?))?;
            }
        }
        Ok(())
    }
}
