//! Recognizes the same programs in another checkout, by the contents of their files.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use stormglass_kernel::internal::UNLISTED;
use stormglass_simulator::internal::cancel;

use super::sources::Sources;
use crate::cache::{hash_of_content, stamp};

/// The real inputs of a scenario's nodes.
pub(crate) struct Contents {
    /// The commands and environments of the nodes.
    pub(super) launches: String,
    /// These count with all that they contain, since a program may read a file only after a fault.
    pub(super) mounted: BTreeSet<PathBuf>,
    /// The paths at which the nodes have looked while they started.
    pub(super) read: Sources,
}

impl Contents {
    /// A hash that depends on no time and no inode. `None` if a mount lies in an `ignored` folder.
    pub(crate) fn hash(&self, ignored: &[&Path]) -> Option<String> {
        self.hash_by(ignored, |path| {
            let content = path.is_file().then(|| hash_of_content(path).ok());
            format!("{:?} {content:?}", path.read_link().ok())
        })
    }

    /// A hash that reads no file, and holds only in this checkout.
    pub(super) fn stamp(&self) -> Option<String> {
        self.hash_by(&[], |path| stamp(path, false))
    }

    fn hash_by(&self, ignored: &[&Path], describe: fn(&Path) -> String) -> Option<String> {
        let ignored = Vec::from_iter(ignored.iter().filter_map(|it| it.canonicalize().ok()));
        let mounted =
            BTreeSet::from_iter(self.mounted.iter().filter_map(|it| it.canonicalize().ok()));
        let is_below = |path: &Path, folder: &PathBuf| path.starts_with(folder);
        if mounted.iter().any(|path| ignored.iter().any(|it| is_below(path, it))) {
            return None;
        }
        let is_ignored = |path: &Path| {
            ignored.iter().any(|it| is_below(path, it))
                || path.iter().any(|name| name == ".git" || UNLISTED.iter().any(|it| name == *it))
        };
        let mut hasher = blake3::Hasher::new();
        hasher.update(self.launches.as_bytes());
        let mut open = BTreeSet::from_iter(self.read.paths());
        open.extend(mounted.iter().map(|it| (it.clone(), false)));
        while let Some((path, is_listed)) = open.pop_first() {
            cancel::check();
            let content = match fs::symlink_metadata(&path) {
                _ if is_ignored(&path) => continue,
                Ok(it) if it.is_dir() && mounted.iter().any(|it| is_below(&path, it)) => {
                    let entries = fs::read_dir(&path).into_iter().flatten().flatten();
                    open.extend(entries.map(|it| (it.path(), false)));
                    continue;
                }
                // The names in a folder of packages have their versions.
                Ok(it) if it.is_dir() => stamp(&path, is_listed),
                Ok(_) => describe(&path),
                Err(_) => continue,
            };
            hasher.update(format!("{path:?} {content}\n").as_bytes());
        }
        Some(hasher.finalize().to_string())
    }
}
