//! The hashes of the executables and libraries of a run, for its log.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::cache::{Entry, stamp};

/// Number of hexadecimal digits that a log keeps of a hash.
const DIGITS: usize = 16;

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
            if let (Some(name), Ok(hash)) = (path.file_name(), hash_of(path)) {
                by_name.entry(name.to_string_lossy().into_owned()).or_default().insert(hash);
            }
        }
        by_name.into_iter().map(|(name, hashes)| (name, Vec::from_iter(hashes).join(" "))).collect()
    }
}

/// Computes [`hash_of_content`] once for each state of a file.
fn hash_of(path: &Path) -> io::Result<String> {
    let entry = Entry::of("hash", &format!("{path:?} {}", stamp(path, false)));
    if let Some(hash) = entry.read().and_then(|bytes| String::from_utf8(bytes).ok()) {
        return Ok(hash);
    }
    hash_of_content(path).inspect(|hash| entry.write(hash.as_bytes()))
}

/// The beginning of the BLAKE3 hash of a file.
pub(crate) fn hash_of_content(path: &Path) -> io::Result<String> {
    let (mut file, mut hasher, mut buffer) =
        (File::open(path)?, blake3::Hasher::new(), vec![0; 1 << 16]);
    while let count @ 1.. = file.read(&mut buffer)? {
        hasher.update(&buffer[..count]);
    }
    Ok(hasher.finalize().to_hex()[..DIGITS].to_owned())
}
