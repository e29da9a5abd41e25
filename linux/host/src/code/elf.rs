//! Reads the headers of ELF files.

use std::borrow::Cow;
use std::ffi::{CStr, CString};
use std::fs::File;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileExt;
use std::path::Path;

use stormglass_kernel::calls::Value;
use stormglass_kernel::internal::ELF_MACHINE;

/// A pointer that the loader fills.
pub(crate) struct Relocation {
    /// The address of the pointer.
    pub(crate) slot: u64,
    /// The position of its dynamic symbol, or 0.
    pub(crate) symbol: u32,
    /// The address that a pointer without a symbol gets, before the file is moved.
    pub(crate) target: u64,
}

/// The bytes of a file.
pub(crate) enum Content {
    Real { path: CString, file: File, length: u64 },
    Bytes(Vec<u8>),
}

impl Content {
    pub(crate) fn open(path: &Path) -> Option<Content> {
        let file = File::open(path).ok()?;
        let length = file.metadata().ok()?.len();
        Some(Content::Real { path: CString::new(path.as_os_str().as_bytes()).ok()?, file, length })
    }

    pub(crate) fn length(&self) -> u64 {
        match self {
            Content::Real { length, .. } => *length,
            Content::Bytes(bytes) => bytes.len() as u64,
        }
    }

    /// `None` if the range is not within the file.
    pub(crate) fn read(&self, offset: u64, length: u64) -> Option<Vec<u8>> {
        let end = offset.checked_add(length).filter(|end| *end <= self.length())?;
        match self {
            Content::Real { file, .. } => {
                let mut bytes = vec![0; length as usize];
                file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
            }
            Content::Bytes(bytes) => Some(bytes[offset as usize..end as usize].to_vec()),
        }
    }

    /// The name of the symbol with an [offset](Symbols::offset_of).
    pub(crate) fn symbol_name(&self, offset: u64) -> Option<String> {
        let length = self.length().checked_sub(offset)?.min(LONGEST_SYMBOL as u64);
        Some(text_of(&self.read(offset, length)?).into_owned())
    }

    pub(crate) fn get<T: Value>(&self, offset: u64) -> Option<T> {
        Some(T::decode(&self.read(offset, T::SIZE as u64)?))
    }
}

/// A program header.
#[derive(Clone, Copy)]
pub(crate) struct Segment {
    pub(crate) kind: u32,
    pub(crate) flags: u32,
    pub(crate) offset: u64,
    pub(crate) address: u64,
    pub(crate) file_size: u64,
    pub(crate) memory_size: u64,
    pub(crate) alignment: u64,
}

/// A section header.
pub(crate) struct Section {
    name: u32,
    pub(crate) flags: u64,
    pub(crate) address: u64,
    pub(crate) offset: u64,
    pub(crate) size: u64,
}

/// Size of a program header.
pub(crate) const SEGMENT_SIZE: u64 = 56;

/// An executable or a shared library for this processor.
pub(crate) struct Elf {
    pub(crate) content: Content,
    pub(crate) is_relocatable: bool,
    pub(crate) entry: u64,
    /// Position of the program headers in the file.
    pub(crate) headers: u64,
    pub(crate) segments: Vec<Segment>,
}

impl Elf {
    /// `None` if the file is something else.
    pub(crate) fn parse(content: Content) -> Option<Elf> {
        let (magic, _, kind, machine, _, entry, headers): (
            [u8; 6],
            [u8; 10],
            u16,
            u16,
            u32,
            u64,
            u64,
        ) = content.get(0)?;
        let [size, count]: [u16; 2] = content.get(54)?;
        let is_program = matches!(kind, libc::ET_EXEC | libc::ET_DYN) && machine == ELF_MACHINE;
        if magic != *b"\x7fELF\x02\x01" || !is_program || u64::from(size) != SEGMENT_SIZE {
            return None;
        }
        let table = content.read(headers, u64::from(count) * SEGMENT_SIZE)?;
        let segments = table.chunks(SEGMENT_SIZE as usize).map(|bytes| {
            let (kind, flags, [offset, address, _, file_size, memory_size, alignment]) =
                <(u32, u32, [u64; 6])>::decode(bytes);
            Segment { kind, flags, offset, address, file_size, memory_size, alignment }
        });
        let segments = segments.collect();
        Some(Elf { content, is_relocatable: kind == libc::ET_DYN, entry, headers, segments })
    }

    pub(crate) fn of_kind(&self, kind: u32) -> impl Iterator<Item = &Segment> {
        self.segments.iter().filter(move |segment| segment.kind == kind)
    }

    /// The position in the file that is loaded at an address.
    pub(crate) fn offset_of(&self, address: u64) -> Option<u64> {
        self.of_kind(libc::PT_LOAD).find_map(|segment| {
            let within =
                address.checked_sub(segment.address).filter(|at| *at < segment.file_size)?;
            segment.offset.checked_add(within)
        })
    }

    /// The first section whose name ends like this.
    pub(crate) fn section(&self, ending: &[u8]) -> Option<Section> {
        self.find_section(&|name| name.ends_with(ending))
    }

    pub(crate) fn section_named(&self, name: &[u8]) -> Option<Section> {
        self.find_section(&|own| own == name)
    }

    /// The pointer at an offset of a section, unless it is null. Some linkers write it only into its relocation.
    pub(crate) fn pointer_in(&self, section: &Section, offset: u64) -> Option<u64> {
        let stored: u64 = self.content.get(section.offset.checked_add(offset)?)?;
        Some(stored).filter(|it| *it != 0).or_else(|| {
            let address = section.address.checked_add(offset)?;
            self.relocations().find(|it| it.slot == address).map(|it| it.target)
        })
    }

    /// The relocations of its pointers. Those of the procedure linkage table have a section of their own.
    pub(crate) fn relocations(&self) -> impl Iterator<Item = Relocation> + use<> {
        let table = self.section_named(b".rela.dyn").or_else(|| self.section_named(b".rela"));
        self.relocations_in(table)
    }

    pub(crate) fn relocations_in(
        &self,
        table: Option<Section>,
    ) -> impl Iterator<Item = Relocation> + use<> {
        type Entry = (u64, u32, u32, u64);
        let bytes = table.and_then(|it| self.read(&it)).unwrap_or_default();
        (0..bytes.len() / Entry::SIZE).map(move |nth| {
            let (slot, _, symbol, target) =
                Entry::decode(&bytes[nth * Entry::SIZE..][..Entry::SIZE]);
            Relocation { slot, symbol, target }
        })
    }

    /// The slots that the loader fills with one of these addresses. Both lists are in ascending order.
    pub(crate) fn slots_of(&self, targets: &[u64]) -> Vec<u64> {
        let wanted = self.relocations().filter(|it| targets.binary_search(&it.target).is_ok());
        let mut slots = Vec::from_iter(wanted.map(|it| it.slot));
        slots.sort_unstable();
        slots
    }

    fn find_section(&self, fits: &dyn Fn(&[u8]) -> bool) -> Option<Section> {
        let table: u64 = self.content.get(40)?;
        let [size, count, names]: [u16; 3] = self.content.get(58)?;
        let table = Content::Bytes(self.content.read(table, u64::from(count) * u64::from(size))?);
        let header = |index: u16| {
            let (name, _, [flags, address, offset, size]): (u32, u32, [u64; 4]) =
                table.get(u64::from(index) * u64::from(size))?;
            Some(Section { name, flags, address, offset, size })
        };
        let names = self.read(&header(names)?)?;
        let is_meant = |it: &Section| name_at(&names, it.name).is_some_and(fits);
        (0..count).filter_map(header).find(is_meant)
    }

    pub(crate) fn read(&self, section: &Section) -> Option<Vec<u8>> {
        self.content.read(section.offset, section.size)
    }

    /// The address at which a position in the file is loaded, before relocation.
    pub(crate) fn address_of(&self, offset: u64) -> Option<u64> {
        self.of_kind(libc::PT_LOAD).find_map(|segment| {
            let within = offset.checked_sub(segment.offset).filter(|at| *at < segment.file_size)?;
            segment.address.checked_add(within)
        })
    }

    /// The full symbol table, unless the file is stripped.
    pub(crate) fn symbols(&self) -> Option<Symbols> {
        self.symbols_in(b".symtab", b".strtab")
    }

    /// The symbols that it exports or imports.
    pub(crate) fn dynamic_symbols(&self) -> Option<Symbols> {
        self.symbols_in(b".dynsym", b".dynstr")
    }

    fn symbols_in(&self, table: &[u8], names: &[u8]) -> Option<Symbols> {
        let (table, names) = (self.read(&self.section(table)?)?, self.section(names)?);
        Some(Symbols { table, names: self.read(&names)?, offset: names.offset })
    }

    /// Finds an exported symbol by GNU's hash table. Returns the address of its value in the symbol table, and that value.
    pub(crate) fn export(&self, name: &CStr) -> Option<[u64; 2]> {
        let (hashes, symbols, names) =
            (self.section(b".gnu.hash")?, self.section(b".dynsym")?, self.section(b".dynstr")?);
        let word = |index: u64| {
            self.content.get::<u32>(hashes.offset.checked_add(4 * index)?).map(u64::from)
        };
        // The buckets follow a header and a Bloom filter. The chains have a word for each symbol from the first on.
        let (count, first, buckets) = (word(0)?, word(1)?, 4 + 2 * word(2)?);
        let hash = name
            .to_bytes()
            .iter()
            .fold(5381_u32, |hash, byte| hash.wrapping_mul(33).wrapping_add((*byte).into()));
        let (mut index, name) =
            (word(buckets + u64::from(hash).checked_rem(count)?)?, name.to_bytes_with_nul());
        loop {
            let is_last = word(buckets + count + index.checked_sub(first)?)? & 1 == 1;
            let (start, _, value): (u32, u32, u64) =
                self.content.get(symbols.offset.checked_add(24 * index)?)?;
            if self.content.read(names.offset.checked_add(start.into())?, name.len() as u64)?
                == name
            {
                return Some([symbols.address.checked_add(24 * index + 8)?, value]);
            }
            index = (!is_last).then_some(index + 1)?;
        }
    }

    /// The name of the symbol around an address.
    pub(crate) fn symbol_at(&self, address: u64) -> Option<String> {
        [(b".symtab", b".strtab"), (b".dynsym", b".dynstr")].into_iter().find_map(
            |(symbols, names)| {
                let symbols = self.read(&self.section(symbols)?)?;
                let mut symbols = entries_in::<(u32, u32, u64, u64)>(&symbols);
                let (name, ..) =
                    symbols.find(|(_, _, start, size)| address.wrapping_sub(*start) < *size)?;
                let names = self.read(&self.section(names)?)?;
                Some(String::from_utf8_lossy(name_at(&names, name)?).into_owned())
            },
        )
    }
}

/// Number of bytes that are read of the name of a symbol.
const LONGEST_SYMBOL: usize = 16 << 10;

/// A symbol table. A symbol is identified by the position of its name.
pub(crate) struct Symbols {
    table: Vec<u8>,
    names: Vec<u8>,
    /// Position of the names in the file.
    offset: u64,
}

impl Symbols {
    /// The addresses and the symbol of each function, in ascending order.
    pub(crate) fn functions(&self) -> Vec<(Range<u64>, u32)> {
        const FUNCTION: u8 = 2;
        let mut functions = Vec::new();
        // A test has some 100,000, and is not optimised. Patterns are then much faster than `Value`.
        for entry in self.table.as_chunks::<24>().0 {
            let [a, b, c, d, kind, _, _, _, start @ .., _, _, _, _, _, _, _, _] = *entry;
            let [_, _, _, _, _, _, _, _, _, _, _, _, _, _, _, _, size @ ..] = *entry;
            let (start, size) = (u64::from_le_bytes(start), u64::from_le_bytes(size));
            if kind & 0xf == FUNCTION && size > 0 {
                functions
                    .push((start..start.saturating_add(size), u32::from_le_bytes([a, b, c, d])));
            }
        }
        // Linkers leave long runs in order, which this sort uses.
        functions.sort_by_key(|(addresses, _)| addresses.start);
        functions
    }

    /// The symbols that the file does not import.
    pub(crate) fn defined(&self) -> impl Iterator<Item = u32> {
        let all = entries_in::<(u32, u16, u16, u64, u64)>(&self.table);
        all.filter_map(|(name, _, section, ..)| (section != 0).then_some(name))
    }

    /// Position of the name of a symbol in the file.
    pub(crate) fn offset_of(&self, symbol: u32) -> u64 {
        self.offset + u64::from(symbol)
    }

    /// Bytes that begin with the name of a symbol.
    pub(crate) fn bytes(&self, symbol: u32) -> &[u8] {
        self.names.get(symbol as usize..).unwrap_or_default()
    }

    pub(crate) fn name(&self, symbol: u32) -> Cow<'_, str> {
        let bytes = self.bytes(symbol);
        text_of(&bytes[..bytes.len().min(LONGEST_SYMBOL)])
    }
}

fn text_of(bytes: &[u8]) -> Cow<'_, str> {
    CStr::from_bytes_until_nul(bytes).unwrap_or_default().to_string_lossy()
}

fn name_at(names: &[u8], offset: u32) -> Option<&[u8]> {
    names.get(offset as usize..)?.split(|byte| *byte == 0).next()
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

/// The entries of a table, such as its symbols or its relocations.
pub(super) fn entries_in<T: Value>(table: &[u8]) -> impl Iterator<Item = T> + Clone {
    table.chunks_exact(T::SIZE).map(T::decode)
}
