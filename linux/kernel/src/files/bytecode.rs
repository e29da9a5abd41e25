//! Python's cache of bytecode, as in PEP 3147 and PEP 552.
//!
//! A cached file names the modification time of its source, which a mount [changes](super::times). And Python
//! neither syncs nor checks it, so a fault of the disk would break a program that writes no file itself.

use std::fs;
use std::ops::Range;
use std::path::Path;

use super::lower::{Body, Handle, Lower, join, split};
use super::path::Follow;
use super::times::{MOUNTED, modified, seconds};
use super::{Files, Ino};

/// The folder beside the sources.
pub(super) const CACHE: &str = "__pycache__";

/// The fields of the header. Without flags, it has the time of the source, and otherwise a hash.
const FLAGS: Range<usize> = 4..8;
const TIME: Range<usize> = 8..12;

/// The path `/a/b.py` for `/a/__pycache__/b.cpython-311.pyc`. `None` for other files.
pub(super) fn source_of(path: &[u8]) -> Option<Vec<u8>> {
    let (cache, name) = split(path.strip_suffix(b".pyc")?);
    let (folder, cache) = split(cache);
    let module = name.split(|byte| *byte == b'.').next()?;
    (cache == CACHE.as_bytes()).then(|| join(folder, &[module, b".py"].concat()))
}

/// The content of a real cached file, with the time that its source has in a mount. `None` if it is stale.
pub(super) fn mounted(cached: &Path, source: &Path) -> Option<Body> {
    let mut bytes = fs::read(cached).ok()?;
    if bytes.get(FLAGS)? == [0; 4] {
        let field = |time| (seconds(time) as u32).to_le_bytes();
        let real = field(modified(&fs::metadata(source).ok()?));
        bytes.get_mut(TIME).filter(|time| **time == real)?.copy_from_slice(&field(MOUNTED));
    }
    Some(Body::Text(bytes[..].into()))
}

impl Files {
    /// True for mounted bytecode whose source the node has replaced, possibly by a file of the same second.
    pub(super) fn is_outdated_bytecode(&self, file: &Lower) -> bool {
        matches!(file.body, Body::Text(_))
            && source_of(&file.path).is_some_and(|source| {
                matches!(self.resolve((&source).into(), Follow::Always), Ok(Handle::Own(_)))
            })
    }

    /// True if Python adds a file to its cache during a run by this rename, from `NAME.pyc.NUMBER` to `NAME.pyc`.
    pub(super) fn caches_bytecode(&self, folder: Ino, name: &[u8], new_name: &[u8]) -> bool {
        let number = name.strip_prefix(new_name).and_then(|rest| rest.strip_prefix(b"."));
        new_name.ends_with(b".pyc")
            && number.is_some_and(|number| number.iter().all(u8::is_ascii_digit))
            && self.tree.inode(folder).is_ok_and(|folder| *folder.place.1 == *CACHE.as_bytes())
            && self.real.as_ref().is_some_and(|real| !real.is_preparing)
    }
}
