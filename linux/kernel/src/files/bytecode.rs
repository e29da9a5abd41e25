//! Python's cache of bytecode, as in PEP 3147 and PEP 552.
//!
//! A cached file names the modification time of its source, which a mount [changes](super::times). And Python
//! neither syncs nor checks it, so a fault of the disk would break a program that writes no file itself.

use std::fs;
use std::ops::Range;
use std::path::Path;

use super::constants::CACHE;
use super::lower::{Body, join, split};
use super::times::{MOUNTED, modified, seconds};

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
