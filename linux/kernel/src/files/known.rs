//! Remembers the lookups of real files, since each real system call ends a visit of the simulator.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::Bytes;
use super::lower::{Body, Lower};

/// Number of failed lookups in a folder after which its names are read. Runtimes search each module in many folders.
const MISSES: u32 = 8;

/// Paths have long common prefixes, which a tree would compare many times.
#[allow(clippy::disallowed_types, reason = "the hasher is fixed, and the only iteration is sorted")]
type ByPath<T> = std::collections::HashMap<Bytes, T, BuildHasherDefault<DefaultHasher>>;

/// The results so far, by path in the node.
#[derive(Debug, Default)]
pub(super) struct Known {
    /// Each with the period of its first lookup outside of a listing.
    files: ByPath<(Option<Arc<Lower>>, Option<u32>)>,
    /// Number of the earlier periods.
    pub(super) period: u32,
    /// Number of the listings under way.
    pub(super) listings: u32,
    folders: ByPath<Searched>,
}

/// A real folder in which a lookup has failed.
#[derive(Debug, Default)]
struct Searched {
    misses: u32,
    /// In lower case, since some file systems ignore the case.
    names: Option<BTreeSet<Vec<u8>>>,
}

/// True for a real folder whose names were read.
pub(super) fn is_listed(found: &Option<Arc<Lower>>) -> bool {
    let body = found.as_ref().map(|found| &found.body);
    matches!(body, Some(Body::RealFolder(_, list)) if list.get().is_some())
}

impl Known {
    /// `None` if the path was not looked up yet.
    pub(super) fn get(&mut self, path: &[u8]) -> Option<&Option<Arc<Lower>>> {
        let (found, period) = self.files.get_mut(path)?;
        *period = period.or((self.listings == 0).then_some(self.period));
        Some(found)
    }

    pub(super) fn insert(&mut self, path: &[u8], found: Option<Arc<Lower>>) {
        self.files.insert(path.into(), (found, (self.listings == 0).then_some(self.period)));
    }

    /// The lookups outside of listings from a period on, and all listed folders, in the order of their paths.
    pub(super) fn consulted(&self, since: u32) -> Vec<(&Bytes, &Option<Arc<Lower>>)> {
        let consulted = self.files.iter().filter(|(_, (found, period))| {
            period.is_some_and(|it| it >= since || is_listed(found))
        });
        let mut all = Vec::from_iter(consulted.map(|(path, (found, _))| (path, found)));
        all.sort_unstable_by_key(|(path, _)| *path);
        all
    }

    /// True if a real folder certainly has no entry of this name.
    pub(super) fn lacks(&self, folder: &[u8], name: &[u8]) -> bool {
        let names = self.folders.get(folder).and_then(|it| it.names.as_ref());
        name.is_ascii() && names.is_some_and(|all| !all.contains(&name.to_ascii_lowercase()))
    }

    pub(super) fn count_miss(&mut self, folder: &Bytes, real: &Path) {
        let searched = self.folders.entry(folder.clone()).or_default();
        searched.misses = searched.misses.saturating_add(1);
        if searched.misses == MISSES {
            searched.names = names_in(real);
        }
    }
}

fn names_in(folder: &Path) -> Option<BTreeSet<Vec<u8>>> {
    let entries = fs::read_dir(folder).ok()?;
    entries.map(|it| Some(it.ok()?.file_name().as_encoded_bytes().to_ascii_lowercase())).collect()
}

/// The real paths outside of all mounts that nodes have looked up, each with the file to which it leads.
#[derive(Debug, Default)]
pub(super) struct Unmounted(Mutex<BTreeMap<PathBuf, Option<PathBuf>>>);

impl Unmounted {
    fn targets(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Option<PathBuf>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn resolve(&self, real: PathBuf) -> Option<PathBuf> {
        self.targets().entry(real).or_insert_with_key(|real| fs::canonicalize(real).ok()).clone()
    }

    pub(super) fn consulted(&self) -> Vec<PathBuf> {
        let targets = self.targets();
        targets.keys().chain(targets.values().flatten()).cloned().collect()
    }
}

#[derive(Debug, Default)]
pub(super) struct Missed(Mutex<BTreeSet<Vec<u8>>>);

impl Missed {
    pub(super) fn paths(&self) -> MutexGuard<'_, BTreeSet<Vec<u8>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
