//! The hashes of the executables and libraries of a run, for its log.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::cache::hash_of_file;

/// The real files that nodes have loaded as code in this process.
#[derive(Default)]
pub(crate) struct Loaded(Mutex<BTreeSet<PathBuf>>);

impl Loaded {
    fn paths(&self) -> MutexGuard<'_, BTreeSet<PathBuf>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn add<'p>(&self, paths: impl Iterator<Item = &'p Path>) {
        self.paths().extend(paths.map(Path::to_owned));
    }

    /// The hashes by file name, since other computers have other folders.
    pub(crate) fn hashes(&self) -> Vec<(String, String)> {
        let mut by_name = BTreeMap::<_, BTreeSet<_>>::new();
        for path in self.paths().iter() {
            if let (Some(name), Ok(hash)) = (path.file_name(), hash_of_file(path)) {
                by_name.entry(name.to_string_lossy().into_owned()).or_default().insert(hash);
            }
        }
        by_name.into_iter().map(|(name, hashes)| (name, Vec::from_iter(hashes).join(" "))).collect()
    }
}
