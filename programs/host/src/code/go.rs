//! The table of the functions and lines of a Go program. Its runtime needs the table, so stripping keeps it.

use std::ops::Range;

use super::elf::Elf;
use super::scan::search;

/// Most bytes that are read of the lines of one function.
const LONGEST_PROGRAM: u64 = 1 << 16;

struct Table<'e> {
    elf: &'e Elf,
    offset: u64,
    /// The size of the smallest instruction.
    quantum: u64,
    /// The counts and the offsets in its header.
    words: [u64; 8],
    /// The offset of the list of functions.
    entries: u64,
    /// Since Go 1.18, entries are offsets from this start of the code.
    text: Option<u64>,
}

impl<'e> Table<'e> {
    fn of(elf: &'e Elf) -> Option<Self> {
        let offset = elf.section(b".gopclntab")?.offset;
        let (version, sizes, words): (u32, u32, [u64; 8]) = elf.content.get(offset)?;
        let (entries, text) = match version {
            0xffff_fffb => (16, None),
            0xffff_fffa => (words[6], None),
            0xffff_fff0 | 0xffff_fff1 if words[2] == 0 => {
                (words[7], Some(elf.section(b".text")?.address))
            }
            0xffff_fff0 | 0xffff_fff1 => (words[7], Some(words[2])),
            _ => return None,
        };
        Some(Table { elf, offset, quantum: sizes.to_le_bytes()[2].into(), words, entries, text })
    }

    /// The position in the file of an item of a list.
    fn at(&self, list: u64, index: u64, size: u64) -> Option<u64> {
        self.offset.checked_add(list)?.checked_add(index.checked_mul(size)?)
    }

    /// The index and the addresses of the function around an address.
    fn find(&self, address: u64) -> Option<(u64, Range<u64>)> {
        let content = &self.elf.content;
        let start = |index| match self.text {
            Some(text) => {
                text.checked_add(content.get::<u32>(self.at(self.entries, index, 8)?)?.into())
            }
            None => content.get(self.at(self.entries, index, 16)?),
        };
        let index = search(self.words[0], address, start)?;
        Some((index, start(index)?..start(index + 1)?)).filter(|it| it.1.contains(&address))
    }

    /// The value at a distance from the start of a function. Its program has pairs of a change and a length.
    fn value(&self, program: u32, mut distance: u64) -> Option<u32> {
        let (content, start) = (&self.elf.content, self.at(self.words[6], program.into(), 1)?);
        let length = content.length().checked_sub(start)?.min(LONGEST_PROGRAM);
        let (bytes, mut value) = (content.read(start, length)?, -1_i64);
        let mut rest = gimli::EndianSlice::new(&bytes, gimli::LittleEndian);
        let mut next = || gimli::leb128::read::unsigned(&mut rest).ok();
        loop {
            let change = next().filter(|it| *it != 0 || value == -1)?;
            value = value.checked_add((change >> 1) as i64 ^ -((change & 1) as i64))?;
            match distance.checked_sub(next()?.checked_mul(self.quantum)?) {
                Some(left) => distance = left,
                None => return value.try_into().ok(),
            }
        }
    }
}

/// The function around an address.
pub(super) fn function_at(elf: &Elf, address: u64) -> Option<Range<u64>> {
    Some(Table::of(elf)?.find(address)?.1)
}

/// The function, the file and the line of an address, from Go 1.18 on. The line may be of an inlined function.
pub(crate) fn line_at(elf: &Elf, address: u64) -> Option<(String, String, u32)> {
    let (table, content) = (Table::of(elf).filter(|it| it.text.is_some())?, &elf.content);
    let ((index, function), [.., names, units, files, _, entries]) =
        (table.find(address)?, table.words);
    let [_, record]: [u32; 2] = content.get(table.at(entries, index, 8)?)?;
    let [_, name, .., file, line, _, unit]: [u32; 9] =
        content.get(table.at(entries, record.into(), 1)?)?;
    let [file, line] = [file, line].map(|it| table.value(it, address - function.start));
    let file: u32 = content.get(table.at(units, unit.checked_add(file?)?.into(), 4)?)?;
    let text = |list, offset: u32| content.symbol_name(table.at(list, offset.into(), 1)?);
    Some((text(names, name)?, text(files, file)?, line?))
}
