//! Describes the real files of a system.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use stormglass_kernel::internal::UNLISTED;
use stormglass_simulator::internal::cancel;

use crate::cache::{Key, Sources, stamp};

pub(super) struct Contents<'c> {
    /// These count with all that they contain, since a program may read a file only after a fault.
    pub(super) mounted: BTreeSet<PathBuf>,
    /// The paths at which the nodes have looked while they started.
    pub(super) read: &'c Sources,
}

impl Contents<'_> {
    /// The key of all paths with the descriptions of their files. `None` if a mount lies in an `ignored` folder.
    pub(super) fn key(&self, ignored: &[&Path], describe: fn(&Path) -> Key) -> Option<Key> {
        let ignored = Vec::from_iter(ignored.iter().filter_map(|it| it.canonicalize().ok()));
        let is_below = |path: &Path, folder: &PathBuf| path.starts_with(folder);
        if self.mounted.iter().any(|path| ignored.iter().any(|it| is_below(path, it))) {
            return None;
        }
        let is_ignored = |path: &Path| {
            ignored.iter().any(|it| is_below(path, it))
                || path.iter().any(|name| name == ".git" || UNLISTED.iter().any(|it| name == *it))
        };
        let (mut open, mut all) = (BTreeSet::from_iter(self.read.paths()), Vec::new());
        open.extend(self.mounted.iter().map(|it| (it.clone(), false)));
        while let Some((path, is_listed)) = open.pop_first() {
            cancel::check();
            let content = match fs::symlink_metadata(&path) {
                _ if is_ignored(&path) => continue,
                Ok(it) if it.is_dir() && self.mounted.iter().any(|it| is_below(&path, it)) => {
                    let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                    open.extend(entries.map(|it| (it.path(), false)));
                    continue;
                }
                // The names in a folder of packages have their versions.
                Ok(it) if it.is_dir() => stamp(&path, is_listed),
                Ok(_) => describe(&path),
                Err(_) => continue,
            };
            all.push(Key::of((path, content)));
        }
        Some(Key::of(all))
    }
}
