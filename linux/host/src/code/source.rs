//! Finds the function and the line of an address in an executable or a library.

use std::io::Read;
use std::ops::Range;
use std::path::Path;

use addr2line::Context;
use addr2line::gimli::{Dwarf, EndianSlice, LittleEndian, SectionId};
use flate2::read::ZlibDecoder;
use ruzstd::decoding::StreamingDecoder;

use super::elf::{Content, Elf, Symbols};
use super::go;
use super::names::{Origin, name_of};

type Lines = Context<EndianSlice<'static, LittleEndian>>;

/// The flag of a compressed section, the size of its header, and the formats in that.
const COMPRESSED: u64 = 0x800;
const HEADER: usize = 24;
const ZLIB: u32 = 1;
const ZSTD: u32 = 2;
/// The size of the header in a section `.zdebug_*`: `ZLIB`, and a length.
const OLD_HEADER: usize = 12;
/// Most bytes of an unpacked section.
const LARGEST: u64 = 4 << 30;

/// The symbols and the debug information of a file. The latter is never freed.
pub struct Source {
    pub(super) elf: Elf,
    symbols: Option<Symbols>,
    /// The addresses and symbols of the functions, in ascending order.
    functions: Vec<(Range<u64>, u32)>,
    lines: Option<Lines>,
    is_shared: bool,
}

/// A function on a stack.
pub struct Frame {
    /// Its name.
    pub function: String,
    /// Its address in the file.
    pub address: u64,
    /// The file and the line, if there is debug information or a table of Go.
    pub line: Option<(String, u32)>,
    pub(super) origin: Origin,
}

impl Frame {
    /// False for the standard library, runtimes and the simulator.
    pub fn is_of_program(&self) -> bool {
        self.origin == Origin::Program
    }
}

impl Source {
    /// Reads a file. `is_shared` is true if it also has the simulator.
    pub fn open(path: &Path, is_shared: bool) -> Option<Source> {
        let elf = Elf::parse(Content::open(path)?)?;
        let dwarf = Dwarf::load(|id| {
            let is_needed = !matches!(id, SectionId::DebugLoc | SectionId::DebugLocLists);
            let bytes = is_needed.then(|| debug_section(&elf, id)).flatten().unwrap_or_default();
            Ok::<_, ()>(EndianSlice::new(&*bytes.leak(), LittleEndian))
        });
        let lines = dwarf.ok().and_then(|dwarf| Context::from_dwarf(dwarf).ok());
        let symbols = elf.symbols();
        let functions = symbols.as_ref().map(Symbols::functions).unwrap_or_default();
        Some(Source { elf, functions, symbols, lines, is_shared })
    }

    /// The innermost function of the program itself on a stack, or else that of a runtime.
    pub fn caller(&self, stack: &[u64]) -> Option<Frame> {
        let mut other = None;
        for frame in stack.iter().flat_map(|address| self.frames(*address)) {
            match frame.origin {
                // A function that only starts a thread or a node says less than any other.
                Origin::Program
                    if !frame.function.starts_with("std::")
                        && !frame.function.starts_with("stormglass_") =>
                {
                    return Some(frame);
                }
                Origin::Excluded => {}
                _ => other = other.or(Some(frame)),
            }
        }
        other
    }

    /// Number of bytes of the function that begins at an address.
    pub(super) fn length_of_function(&self, start: u64) -> Option<u64> {
        let position =
            self.functions.binary_search_by_key(&start, |(range, _)| range.start).ok()?;
        Some(self.functions[position].0.end - start)
    }

    fn function_at(&self, address: u64) -> Option<&(Range<u64>, u32)> {
        let after = self.functions.partition_point(|(range, _)| range.start <= address);
        self.functions[..after].last().filter(|(range, _)| range.contains(&address))
    }

    /// The first address from this one on that has a line in its function. Compilers give none to the loads before a call.
    fn next_with_line(&self, address: u64) -> Option<u64> {
        let (function, _) = self.function_at(address)?;
        let mut rows = self.lines.as_ref()?.find_location_range(address, function.end).ok()?;
        rows.find(|(.., location)| location.line.is_some()).map(|(start, ..)| start.max(address))
    }

    /// The functions at an address, the inlined ones first.
    pub fn frames(&self, address: u64) -> Vec<Frame> {
        let frame = |symbol: &str, line| {
            let (function, origin) = name_of(symbol, self.is_shared);
            Frame { function, address, line, origin }
        };
        let mut frames = Vec::new();
        let lined = self.next_with_line(address).unwrap_or(address);
        let mut found =
            self.lines.as_ref().and_then(|it| it.find_frames(lined).skip_all_loads().ok());
        while let Some(Ok(Some(next))) = found.as_mut().map(|found| found.next()) {
            let line = next.location.and_then(|it| Some((it.file?.to_owned(), it.line?)));
            let symbol = next.function.as_ref().and_then(|name| name.raw_name().ok());
            frames.extend(symbol.map(|symbol| frame(&symbol, line)));
        }
        if frames.is_empty()
            && let Some((function, file, line)) = go::line_at(&self.elf, address)
        {
            frames.push(frame(&function, Some((file, line))));
        }
        // Rust's line tables alone have names without their paths.
        let lacks_path = |last: &Frame| self.is_shared && !last.function.contains("::");
        if let Some(symbols) =
            self.symbols.as_ref().filter(|_| frames.last().is_none_or(lacks_path))
            && let Some((_, symbol)) = self.function_at(address)
        {
            let line = frames.pop().and_then(|last| last.line);
            frames.push(frame(&symbols.name(*symbol), line));
        }
        frames
    }
}

/// The unpacked content of a section. Older linkers mark a compressed one by its name, newer ones by a flag.
fn debug_section(elf: &Elf, id: SectionId) -> Option<Vec<u8>> {
    let Some(section) = elf.section(id.name().as_bytes()) else {
        let bytes = elf.read(&elf.section(id.name().replacen('.', ".z", 1).as_bytes())?)?;
        return unpacked(ZlibDecoder::new(bytes.get(OLD_HEADER..)?));
    };
    let bytes = elf.read(&section)?;
    if section.flags & COMPRESSED == 0 {
        return Some(bytes);
    }
    let (header, packed) = bytes.split_at_checked(HEADER)?;
    match u32::from_le_bytes(*header.first_chunk()?) {
        ZLIB => unpacked(ZlibDecoder::new(packed)),
        ZSTD => unpacked_frames(packed),
        _ => None,
    }
}

fn unpacked(decoder: impl Read) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    decoder.take(LARGEST).read_to_end(&mut bytes).ok().map(|_| bytes)
}

/// Linkers that compress with several threads write several frames of Zstandard.
fn unpacked_frames(mut packed: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    while !packed.is_empty() {
        let room = LARGEST - bytes.len() as u64;
        StreamingDecoder::new(&mut packed).ok()?.take(room).read_to_end(&mut bytes).ok()?;
    }
    Some(bytes)
}
