//! Finds the functions of a file by its tables for unwinding.

use std::ops::Range;

use stormglass_kernel::calls::Value;

use super::elf::{Elf, Segment, search};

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
    pub(super) fn entry(&self, index: u64) -> Option<[u64; 2]> {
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
