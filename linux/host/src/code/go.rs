//! The table of the functions and lines of a Go program. Its runtime needs the table, so stripping keeps it.

use std::ops::Range;

use super::elf::{Elf, search};

/// Most bytes that are read of the lines of one function.
const LONGEST_PROGRAM: u64 = 1 << 16;
/// The offsets of the address at which Go's code starts. Go 1.26 has it only in the data of its module. The section `.text` is no
/// substitute, since a linker of C puts other code first.
const TEXT_IN_HEADER: u64 = 24;
const TEXT_IN_MODULE: u64 = 176;

struct Table<'e> {
    elf: &'e Elf,
    offset: u64,
    /// The size of the smallest instruction.
    quantum: u64,
    /// The counts and the offsets in its header.
    words: [u64; 8],
    /// The offsets of the list of functions, of their records, and of their names.
    entries: u64,
    records: u64,
    names: u64,
    /// Since Go 1.18, entries are offsets from this start of the code.
    text: Option<u64>,
}

impl<'e> Table<'e> {
    fn of(elf: &'e Elf) -> Option<Self> {
        let header = elf.section(b".gopclntab")?;
        let offset = header.offset;
        let (version, sizes, words): (u32, u32, [u64; 8]) = elf.content.get(offset)?;
        let (entries, records, names, text) = match version {
            0xffff_fffb => (16, 0, 0, None),
            0xffff_fffa => (words[6], words[6], words[2], None),
            0xffff_fff0 | 0xffff_fff1 => {
                // The module comes first, since a null pointer in the header costs a search of all relocations.
                let module = elf.section(b".go.module");
                let in_module = module.and_then(|it| elf.pointer_in(&it, TEXT_IN_MODULE));
                let text = in_module.or_else(|| elf.pointer_in(&header, TEXT_IN_HEADER))?;
                (words[7], words[7], words[3], Some(text))
            }
            _ => return None,
        };
        let quantum = sizes.to_le_bytes()[2].into();
        Some(Table { elf, offset, quantum, words, entries, records, names, text })
    }

    /// The position in the file of an item of a list.
    fn at(&self, list: u64, index: u64, size: u64) -> Option<u64> {
        self.offset.checked_add(list)?.checked_add(index.checked_mul(size)?)
    }

    /// The start of a function, and the offset of its record.
    fn entry(&self, index: u64) -> Option<[u64; 2]> {
        let content = &self.elf.content;
        let Some(text) = self.text else { return content.get(self.at(self.entries, index, 16)?) };
        let [start, record]: [u32; 2] = content.get(self.at(self.entries, index, 8)?)?;
        Some([text.checked_add(start.into())?, record.into()])
    }

    fn addresses(&self, index: u64) -> Option<Range<u64>> {
        Some(self.entry(index)?[0]..self.entry(index + 1)?[0])
    }

    /// The position in the file of the name of a function. In its record, the name follows the start.
    fn name(&self, index: u64) -> Option<u64> {
        let within = self.entry(index)?[1].checked_add(if self.text.is_some() { 4 } else { 8 })?;
        let name: u32 = self.elf.content.get(self.at(self.records, within, 1)?)?;
        self.at(self.names, name.into(), 1)
    }

    /// The index and the addresses of the function around an address.
    fn find(&self, address: u64) -> Option<(u64, Range<u64>)> {
        let index = search(self.words[0], address, |index| Some(self.entry(index)?[0]))?;
        Some((index, self.addresses(index)?)).filter(|it| it.1.contains(&address))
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

/// All functions in ascending order, each with the position of its name in the file.
pub(super) fn functions(elf: &Elf) -> Option<Vec<(Range<u64>, u64)>> {
    let table = Table::of(elf)?;
    (0..table.words[0]).map(|index| table.addresses(index).zip(table.name(index))).collect()
}

/// The function around an address.
pub(super) fn function_at(elf: &Elf, address: u64) -> Option<Range<u64>> {
    Some(Table::of(elf)?.find(address)?.1)
}

/// The function, the file and the line of an address, from Go 1.18 on. The line may be of an inlined function.
pub(crate) fn line_at(elf: &Elf, address: u64) -> Option<(String, String, u32)> {
    let (table, content) = (Table::of(elf).filter(|it| it.text.is_some())?, &elf.content);
    let ((index, function), [.., units, files, _, _]) = (table.find(address)?, table.words);
    let [.., file, line, _, unit]: [u32; 9] =
        content.get(table.at(table.records, table.entry(index)?[1], 1)?)?;
    let [file, line] = [file, line].map(|it| table.value(it, address - function.start));
    let file: u32 = content.get(table.at(units, unit.checked_add(file?)?.into(), 4)?)?;
    let [name, file] =
        [table.name(index)?, table.at(files, file.into(), 1)?].map(|it| content.symbol_name(it));
    Some((name?, file?, line?))
}
