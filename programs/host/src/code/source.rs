//! Finds the function and the line of an address in an executable.

use std::ops::Range;
use std::path::Path;

use addr2line::Context;
use addr2line::gimli::{Dwarf, EndianSlice, LittleEndian, SectionId};

use super::elf::{Content, Elf, Symbols};
use super::names::{Origin, name_of};

type Lines = Context<EndianSlice<'static, LittleEndian>>;

/// The symbols and the debug information of a file. The latter is never freed.
pub struct Source {
    symbols: Symbols,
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
    /// The file and the line, if there is uncompressed debug information.
    pub line: Option<(String, u32)>,
    origin: Origin,
}

impl Source {
    /// Reads a file with a symbol table. `is_shared` is true if it also has the simulator.
    pub fn open(path: &Path, is_shared: bool) -> Option<Source> {
        let elf = Elf::parse(Content::open(path)?)?;
        let dwarf = Dwarf::load(|id| {
            let is_needed = !matches!(id, SectionId::DebugLoc | SectionId::DebugLocLists);
            let section = elf.section(id.name().as_bytes()).filter(|_| is_needed);
            let bytes = section.and_then(|section| elf.read(&section)).unwrap_or_default();
            Ok::<_, ()>(EndianSlice::new(&*bytes.leak(), LittleEndian))
        });
        let lines = dwarf.ok().and_then(|dwarf| Context::from_dwarf(dwarf).ok());
        let symbols = elf.symbols()?;
        Some(Source { functions: symbols.functions(), symbols, lines, is_shared })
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

    /// The functions at an address, the inlined ones first.
    fn frames(&self, address: u64) -> Vec<Frame> {
        let frame = |symbol: &str, line| {
            let (function, origin) = name_of(symbol, self.is_shared);
            Frame { function, address, line, origin }
        };
        let mut frames = Vec::new();
        let mut found =
            self.lines.as_ref().and_then(|it| it.find_frames(address).skip_all_loads().ok());
        while let Some(Ok(Some(next))) = found.as_mut().map(|found| found.next()) {
            let line = next.location.and_then(|it| Some((it.file?.to_owned(), it.line?)));
            let symbol = next.function.as_ref().and_then(|name| name.raw_name().ok());
            frames.extend(symbol.map(|symbol| frame(&symbol, line)));
        }
        if frames.is_empty() {
            let after = self.functions.partition_point(|(range, _)| range.start <= address);
            let function =
                self.functions[..after].last().filter(|(range, _)| range.contains(&address));
            frames.extend(function.map(|(_, symbol)| frame(&self.symbols.name(*symbol), None)));
        }
        frames
    }
}
