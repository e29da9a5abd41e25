//! Recognizes the same programs in another checkout, by the contents of their files.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use stormglass_kernel::internal::UNLISTED;

use super::sources::Sources;
use crate::inputs::hash_of_content;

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
    /// A hash that depends on no time and no inode.
    pub(crate) fn hash(&self, ignored: &[&Path]) -> io::Result<String> {
        let ignored = Vec::from_iter(ignored.iter().filter_map(|it| it.canonicalize().ok()));
        let mounted =
            BTreeSet::from_iter(self.mounted.iter().filter_map(|it| it.canonicalize().ok()));
        let is_below = |path: &Path, folder: &PathBuf| path.starts_with(folder);
        if mounted.iter().any(|path| ignored.iter().any(|it| is_below(path, it))) {
            return Err(ErrorKind::InvalidInput.into());
        }
        let is_ignored = |path: &Path| {
            ignored.iter().any(|it| is_below(path, it))
                || path.iter().any(|name| name == ".git" || UNLISTED.iter().any(|it| name == *it))
        };
        let mut hasher = blake3::Hasher::new();
        hasher.update(self.launches.as_bytes());
        let mut open = BTreeSet::from_iter(self.read.paths().chain(mounted.iter().cloned()));
        while let Some(path) = open.pop_first() {
            let content = match fs::symlink_metadata(&path) {
                _ if is_ignored(&path) => continue,
                Ok(it) if it.is_file() => hash_of_content(&path).unwrap_or_default(),
                Ok(it) if it.is_symlink() => format!("{:?}", path.read_link()?),
                Ok(it) if it.is_dir() && mounted.iter().any(|it| is_below(&path, it)) => {
                    open.extend(
                        fs::read_dir(&path).into_iter().flatten().flatten().map(|it| it.path()),
                    );
                    continue;
                }
                _ => continue,
            };
            hasher.update(format!("{path:?} {content}\n").as_bytes());
        }
        Ok(hasher.finalize().to_string())
    }
}
