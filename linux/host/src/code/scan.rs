//! Finds the instructions in files whose results would depend on the computer, and the functions around them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::elf::{Content, Elf, Segment};
use crate::processor::code;

/// Number of bytes that are searched at once.
const CHUNK: u64 = 256 << 10;

/// The device, the inode and the time of the last change of a real file.
type Version = (u64, u64, i64, i64);

/// The positions of the instructions that depend on the computer, for some real files.
pub type Scans = BTreeMap<Version, Vec<u64>>;

// Without a lock, which a forked simulator could find taken.
thread_local!(static CACHE: RefCell<Scans> = RefCell::default());

/// The results of this thread's searches of executables and libraries.
pub fn scans() -> Scans {
    CACHE.with_borrow(Clone::clone)
}

/// Spares this thread the searches that another process has made. A changed file is searched again.
pub fn reuse_scans(scans: &Scans) {
    CACHE.with_borrow_mut(|cache| cache.extend(scans.clone()));
}

/// The positions of the opcodes in a file, in ascending order.
pub(crate) fn opcodes(path: &Path) -> Vec<u64> {
    let Ok(file) = path.metadata() else { return Vec::new() };
    let version = (file.dev(), file.ino(), file.ctime(), file.ctime_nsec());
    let scan =
        || Content::open(path).and_then(Elf::parse).map(|elf| scan(&elf)).unwrap_or_default();
    CACHE.with_borrow_mut(|cache| cache.entry(version).or_insert_with(scan).clone())
}

/// Like [`opcodes`], without the cache.
pub(crate) fn scan(elf: &Elf) -> Vec<u64> {
    let code = elf.of_kind(libc::PT_LOAD).filter(|segment| segment.flags & libc::PF_X != 0);
    code::confirm(elf, code.flat_map(|segment| candidates(elf, segment)))
}

/// The addresses in a segment that have the bytes of the instructions.
fn candidates(elf: &Elf, segment: &Segment) -> Vec<u64> {
    let mut found = Vec::new();
    for start in (0..segment.file_size).step_by(CHUNK as usize) {
        let length = (segment.file_size - start).min(CHUNK + 2);
        let Some(bytes) = elf.content.read(segment.offset.saturating_add(start), length) else {
            break;
        };
        let all = code::candidates(&bytes);
        found.extend(all.map(|at| segment.address.wrapping_add(start + at as u64)));
    }
    found
}
