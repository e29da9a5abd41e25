//! Tells shared libraries from executables, and the C library from other libraries.
//!
//! The name of a library is a part of the names of its [sites](super::sites). So it shares no place with an executable, or with
//! another library that has functions of the same names.

use std::path::Path;

use stormglass_kernel::internal::preemption::PreemptionPoint;
use stormglass_machine::internal::{hash_of_name, mix};

use super::elf::{Content, Elf, entries_in};
use super::names::printable;
use super::stripped::imported_locks;

/// The tags of entries in the dynamic segment, and the flag of an executable.
const DT_NEEDED: u64 = 1;
const DT_SONAME: u64 = 14;
const DT_FLAGS_1: u64 = 0x6fff_fffb;
const DF_1_PIE: u64 = 0x0800_0000;

/// The bits in the key of a place that only depend on its library.
const MARK: u64 = 0xffff;

/// Most bytes of code that a library may have without being drawn less often.
const SMALL: u64 = 2 << 20;
/// A stripped library is drawn so many times less often. It usually belongs to the system, and not to the project.
const RARITY_OF_STRIPPED: u64 = 4;

/// A shared library. Opening it reads only its headers.
pub struct Library {
    elf: Elf,
    /// Its file name without the version.
    pub name: String,
}

impl Library {
    /// `None` for an executable, and for a file without code.
    pub fn open(path: &Path) -> Option<Library> {
        let elf = Elf::parse(Content::open(path)?)?;
        Some(Library { name: name_of_library(&elf, path)?, elf })
    }

    /// False if the library surely lacks a place.
    pub fn may_have(&self, place: PreemptionPoint) -> bool {
        place.key() & MARK == hash_of_name(&self.name) & MARK
    }

    /// True if a seed with this random number samples its sites. Half of the seeds sample no library. The others
    /// take a large library less often, so its share of their time does not grow with its size.
    pub fn is_drawn(&self, random: u64) -> bool {
        let rarity = || if self.has_symbols() { 1 } else { RARITY_OF_STRIPPED };
        let one_in = || self.size().div_ceil(SMALL).max(1) * rarity();
        mix(random).is_multiple_of(2)
            && mix(random ^ hash_of_name(&self.name)).is_multiple_of(one_in())
    }

    /// True if it is no part of the C library, and has a symbol table or calls locks.
    pub fn has_symbols_or_locks(&self) -> bool {
        let has_locks = || imported_locks(&self.elf).is_some_and(|locks| !locks.is_empty());
        (self.has_symbols() || has_locks()) && !is_c_library(&self.elf)
    }

    /// True if a sweep lists its places. Decoding a larger library would take longer than many runs.
    pub fn is_swept(&self) -> bool {
        self.size() <= if self.has_symbols() { SMALL * RARITY_OF_STRIPPED } else { SMALL }
    }

    /// Number of the bytes of its code.
    fn size(&self) -> u64 {
        let code = self.elf.of_kind(libc::PT_LOAD).filter(|it| it.flags & libc::PF_X != 0);
        code.map(|segment| segment.file_size).max().unwrap_or(0)
    }

    fn has_symbols(&self) -> bool {
        self.elf.section(b".symtab").is_some()
    }
}

/// The file name of a library without its version, such as `libz.so`. `None` for an executable.
pub(super) fn name_of_library(elf: &Elf, path: &Path) -> Option<String> {
    let name = is_library(elf).then(|| path.file_name())??.to_string_lossy();
    let end = name.find(".so.").map_or(name.len(), |at| at + ".so".len());
    Some(printable(&name[..end]))
}

/// Old linkers do not flag executables. Some libraries can also be run, so they name a loader, too.
fn is_library(elf: &Elf) -> bool {
    let dynamic = elf.of_kind(libc::PT_DYNAMIC).next().filter(|_| elf.is_relocatable);
    let Some(bytes) = dynamic.and_then(|it| elf.content.read(it.offset, it.file_size)) else {
        return false;
    };
    let entries = entries_in::<[u64; 2]>(&bytes);
    let value_of = |wanted| entries.clone().find_map(|[tag, it]| (tag == wanted).then_some(it));
    let is_flagged = value_of(DT_FLAGS_1).is_some_and(|flags| flags & DF_1_PIE != 0);
    let can_run = elf.of_kind(libc::PT_INTERP).next().is_some()
        || elf.entry != 0 && value_of(DT_NEEDED).is_none();
    !is_flagged && (value_of(DT_SONAME).is_some() || !can_run)
}

/// True for a library of glibc, including its loader, since each defines versions of glibc. Also true for a library
/// with its own memory and threads, such as musl or the runtime of a sanitizer.
pub(super) fn is_c_library(elf: &Elf) -> bool {
    let Some(symbols) = elf.dynamic_symbols() else { return false };
    let defines = |start: &[u8]| symbols.defined().any(|it| symbols.bytes(it).starts_with(start));
    defines(b"GLIBC_") || defines(b"malloc\0") && defines(b"pthread_create\0")
}

/// The key of a place in the library whose name has this hash. It has a mark, so a replay need not decode other libraries.
pub(super) fn key_in_library(key: u64, library: u64) -> u64 {
    mix(key ^ library) & !MARK | library & MARK
}
