//! Finds the instructions in files whose results would depend on the computer, and the functions around them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use stormglass_kernel::calls::Value;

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

/// Finds the function around an address.
pub(crate) fn functions(elf: &Elf) -> impl Fn(u64) -> Option<Range<u64>> {
    let listed = listed_functions(elf).unwrap_or_default();
    move |address| {
        let listed = || listed.iter().find(|function| function.contains(&address)).cloned();
        unwound_function(elf, address)
            .or_else(listed)
            .or_else(|| super::go::function_at(elf, address))
    }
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

/// The last index below `count` whose start is at most `address`.
pub(super) fn search(count: u64, address: u64, start: impl Fn(u64) -> Option<u64>) -> Option<u64> {
    let (mut low, mut high) = (0, count);
    while low < high {
        let middle = low + (high - low) / 2;
        if start(middle)? <= address { low = middle + 1 } else { high = middle }
    }
    low.checked_sub(1)
}

/// The sorted table of functions in `.eh_frame_hdr`.
struct Sorted<'e> {
    elf: &'e Elf,
    header: &'e Segment,
    count: u64,
}

impl Sorted<'_> {
    fn of(elf: &Elf) -> Option<Sorted<'_>> {
        let header = elf.of_kind(libc::PT_GNU_EH_FRAME).next()?;
        let (encodings, _, count): ([u8; 4], u32, u32) = elf.content.get(header.offset)?;
        // All linkers use offsets of four bytes.
        (encodings == [1, 0x1b, 0x03, 0x3b]).then_some(Sorted { elf, header, count: count.into() })
    }

    /// The addresses of a function and of its description.
    fn entry(&self, index: u64) -> Option<[u64; 2]> {
        let offsets: [i32; 2] = self.elf.content.get(self.header.offset + 12 + 8 * index)?;
        Some(offsets.map(|offset| self.header.address.wrapping_add_signed(offset.into())))
    }

    fn function(&self, index: u64) -> Option<Range<u64>> {
        let [start, description] = self.entry(index)?;
        let [_, _, _, length]: [u32; 4] = self.elf.content.get(self.elf.offset_of(description)?)?;
        Some(start..start.checked_add(length.into())?)
    }
}

/// The function around an address, by the sorted table.
fn unwound_function(elf: &Elf, address: u64) -> Option<Range<u64>> {
    let table = Sorted::of(elf)?;
    let index = search(table.count, address, |index| Some(table.entry(index)?[0]))?;
    table.function(index).filter(|function| function.contains(&address))
}

/// All functions that the tables for unwinding describe.
pub(super) fn unwound_functions(elf: &Elf) -> Option<Vec<Range<u64>>> {
    let Some(table) = Sorted::of(elf) else { return listed_functions(elf) };
    (0..table.count).map(|index| table.function(index)).collect()
}

/// All functions in `.eh_frame`, if it has no sorted table. Static executables often lack that.
fn listed_functions(elf: &Elf) -> Option<Vec<Range<u64>>> {
    let is_sorted = elf.of_kind(libc::PT_GNU_EH_FRAME).next().is_some();
    let section = elf.section(b".eh_frame").filter(|_| !is_sorted)?;
    let (bytes, mut at, mut functions) = (elf.read(&section)?, 0, Vec::new());
    while let Some(entry) = bytes.get(at..at + 16) {
        let (size, common, start, length) = <(u32, u32, i32, u32)>::decode(entry);
        // The others hold data that several functions have in common.
        if size != 0 && common != 0 {
            let start =
                section.address.wrapping_add(at as u64 + 8).wrapping_add_signed(start.into());
            functions.push(start..start.saturating_add(length.into()));
        }
        at += 4 + size as usize;
    }
    Some(functions)
}
