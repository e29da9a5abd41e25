//! The address space of a process.
//!
//! The simulator chooses all addresses and knows all mappings. So the host's randomization does not matter,
//! and most changes need no answer from the stub.

mod addresses;
mod approaches;
mod breakpoints;
mod changes;
mod fetched;
mod limit;
mod listing;
mod planted;
mod regions;
mod unlock;
mod usage;

use std::ffi::OsStr;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_FIXED_NOREPLACE, MAP_NORESERVE, MAP_PRIVATE, MAP_SHARED};
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::Errno;
use stormglass_kernel::calls::{Map, Memory, Source, Sysno};

use self::addresses::{HUGE_PAGE, RESERVED, pages};
pub(crate) use self::addresses::{PAGE, USABLE};
use self::approaches::Approaches;
pub(crate) use self::fetched::Fetched;
pub(crate) use self::limit::frees_memory;
use self::planted::Planted;
use self::regions::Regions;
pub(crate) use self::regions::{Purpose, Region};
pub(crate) use self::usage::NodeMemory;
use self::usage::Usage;
use crate::Error;
use crate::code::elf::{Content, Elf};
use crate::code::scan;
use crate::interpreters::tracing::Tracer;
use crate::processor::code;
use crate::processor::state::{CodeState, MAP_LOW};
use crate::protocol::{Registers, Trap, VDSO};
use crate::stub::{MEMORY_FILE, Stub};

/// The usual [top](Space::top) of a space.
const TOP: u64 = 0x6000_0000_0000;
/// The addresses of mappings with `MAP_32BIT`.
const LOW_MAPPINGS: Range<u64> = 1 << 30..1 << 31;

/// The memory of one real process.
pub(crate) struct Space {
    pub(crate) stub: Stub,
    pub(crate) fetched: Fetched,
    pub(crate) regions: Regions,
    usage: Usage,
    /// From the end of the executable to the program break.
    pub(crate) heap: Range<u64>,
    /// The stack lies below this address, and so do all mappings that are not fixed.
    top: u64,
    /// The lowest address of the first thread's stack.
    stack_start: u64,
    /// The real files with code that it has mapped recently.
    pub(crate) loaded: Vec<PathBuf>,
    /// The stack pointer and the program counter of the thread that makes a call.
    pub(crate) stack_pointer: u64,
    pub(crate) caller: u64,
    /// The addresses of the dynamic loader, unless that is also the C library.
    pub(crate) loader: Range<u64>,
    pub(crate) planted: Planted,
    /// The address of the C library's own `pthread_mutex_unlock`, or 0.
    pub(crate) unlock: u64,
    pub(crate) code: CodeState,
    pub(crate) approaches: Approaches,
    pub(crate) tracer: Tracer,
}

/// True if a runtime such as Go's adds a part of a reserved range to its heap. It will fill that, so huge pages save
/// most of its page faults.
fn is_arena(map: &Map<'_>) -> bool {
    map.flags & (MAP_FIXED | MAP_NORESERVE) == MAP_FIXED
        && map.protection & PROT_WRITE != 0
        && map.address.is_multiple_of(HUGE_PAGE)
        && map.length >= 2 * HUGE_PAGE
}

/// True for a block that a program will probably fill, such as a pool of buffers.
fn is_large_block(map: &Map<'_>) -> bool {
    map.flags & (MAP_NORESERVE | libc::MAP_STACK) == 0
        && map.protection & PROT_WRITE != 0
        && map.length >= HUGE_PAGE
}

impl Space {
    /// Creates an empty space, which adds its usage to that of its node.
    pub(crate) fn new(stub: Stub, node: Rc<NodeMemory>) -> Space {
        let (fetched, regions, loaded, code, planted) = Default::default();
        Space {
            stub,
            fetched,
            regions,
            usage: Usage::new(node),
            heap: 0..0,
            top: TOP,
            stack_start: 0,
            loaded,
            stack_pointer: 0,
            caller: 0,
            loader: 0..0,
            planted,
            unlock: 0,
            code,
            approaches: Approaches::default(),
            tracer: Tracer::default(),
        }
    }

    /// Chooses the addresses of a new program. ThreadSanitizer needs the usual ones for itself.
    pub(crate) fn lay_out(&mut self, is_sanitized: bool) {
        self.top = if is_sanitized { RESERVED.start } else { TOP };
        self.stack_start = self.stack().end;
        self.regions.insert(RESERVED, Region::default());
    }

    /// The first thread's stack, under the default limit.
    pub(crate) fn stack(&self) -> Range<u64> {
        self.top - (9 << 20)..self.top - (1 << 20)
    }

    /// The addresses of mappings, which begin at the top.
    pub(crate) fn mappings(&self) -> Range<u64> {
        1 << 32..self.top - (1 << 30)
    }

    pub(crate) fn fork(&mut self) -> Result<Space, Error> {
        let mut stub = self.stub.fork()?;
        for Range { start, end } in self.regions.wiped_on_fork() {
            stub.call(Sysno::madvise, [start, end - start, libc::MADV_DONTNEED as u64]);
        }
        Ok(Space {
            regions: self.regions.clone(),
            heap: self.heap.clone(),
            loader: self.loader.clone(),
            top: self.top,
            stack_start: self.stack_start,
            planted: self.planted.clone(),
            unlock: self.unlock,
            code: self.code.clone(),
            tracer: self.tracer,
            ..Space::new(stub, self.usage.node.clone())
        })
    }

    /// Runs a thread until its next trap.
    pub(crate) fn run(&mut self, registers: &mut Registers) -> Result<Trap, Error> {
        self.stub.message().registers.copy_from(registers);
        self.stub.resume()?;
        let message = self.stub.message();
        registers.copy_from(&message.registers);
        self.fetched.replace(message);
        let trap = message.trap;
        Ok(self.stub.visited.hide_from(trap))
    }

    /// The real file that is mapped at an address, and the address that the file has for it.
    pub(crate) fn code_at(&self, address: u64) -> Option<(&Path, Elf, u64)> {
        let (path, base) = self.regions.at(address)?.file.as_ref()?;
        let elf = Elf::parse(Content::open(path)?)?;
        let address = elf.address_of(address.wrapping_sub(*base))?;
        Some((path, elf, address))
    }

    /// The real files whose code is mapped, each with the distance of its relocation.
    pub(crate) fn code_files(&self) -> Vec<(PathBuf, u64)> {
        let code = self.regions.iter().filter(|region| region.protection & PROT_EXEC != 0);
        let files = code.filter_map(|region| {
            let (path, base) = region.file.as_ref()?;
            let elf = Elf::parse(Content::open(path)?)?;
            let code = elf.of_kind(libc::PT_LOAD).find(|it| it.flags & libc::PF_X != 0)?;
            let distance = base.wrapping_add(code.offset).wrapping_sub(code.address);
            Some((path.to_path_buf(), distance))
        });
        let mut files = Vec::from_iter(files);
        files.dedup();
        files
    }

    /// Names the code at an address: its function, its file, and the address that `addr2line` takes.
    pub(crate) fn describe(&self, address: u64) -> String {
        let in_file = || {
            let (path, elf, address) = self.code_at(address)?;
            let place = format!("{} {address:#x}", path.file_name()?.display());
            Some(elf.symbol_at(address).map(|name| format!("{name} ({place})")).unwrap_or(place))
        };
        in_file().unwrap_or_else(|| format!("{address:#x}"))
    }

    /// Chooses the pages of a new mapping.
    pub(crate) fn place(&self, address: u64, length: u64, flags: i32) -> Result<Range<u64>, Errno> {
        if flags & (MAP_FIXED | MAP_FIXED_NOREPLACE) != 0 {
            return match pages(address, length)? {
                _ if address < USABLE.start => Err(Errno::EPERM),
                range if flags & MAP_FIXED_NOREPLACE == 0 || self.regions.is_free(&range) => {
                    Ok(range)
                }
                _ => Err(Errno::EEXIST),
            };
        }
        if let Ok(range) = pages(address - address % PAGE, length)
            && address >= USABLE.start
            && range.end <= self.top
            && self.regions.is_free(&range)
        {
            return Ok(range);
        }
        let is_low = MAP_LOW.is_some_and(|flag| flags & flag != 0);
        let within = if is_low { LOW_MAPPINGS } else { self.mappings() };
        let start = self.regions.find_free(pages(0, length)?.end, within);
        pages(start.ok_or(Errno::ENOMEM)?, length)
    }

    /// Replaces the content of pages.
    pub(crate) fn map_at(
        &mut self,
        range: Range<u64>,
        protection: i32,
        source: Source<'_>,
        offset: u64,
        is_shared: bool,
    ) {
        self.release_code(&range);
        self.stub.make_room(&range);
        let protection = protection & (PROT_READ | PROT_WRITE | PROT_EXEC);
        let arguments = |flags: i32, file, offset| {
            let flags = (flags | MAP_FIXED | MAP_NORESERVE) as u64;
            [range.start, range.end - range.start, protection as u64, flags, file, offset]
        };
        let sharing = if is_shared { MAP_SHARED } else { MAP_PRIVATE };
        let mut region = Region { protection, is_shared, ..Region::default() };
        match source {
            Source::Real(path) => {
                self.stub.map_file(path, arguments(MAP_PRIVATE, 0, offset));
                let path = Path::new(OsStr::from_bytes(path.to_bytes()));
                let file = (Rc::from(path), range.start.wrapping_sub(offset));
                self.planted.forget(&range);
                if protection & PROT_EXEC != 0 {
                    self.planted.note_code(range.clone(), file.clone());
                }
                region.file = Some(file);
            }
            Source::Shared(_) => {
                self.stub.call(Sysno::mmap, arguments(sharing, MEMORY_FILE, offset))
            }
            _ => self.stub.call(Sysno::mmap, arguments(sharing | MAP_ANONYMOUS, u64::MAX, 0)),
        }
        self.set_region(range.clone(), region, true);
        if protection & PROT_EXEC != 0 {
            self.wrap_unlock(range.start);
        }
    }

    /// Maps private pages of zeros.
    pub(crate) fn map_zeros(&mut self, range: Range<u64>) {
        self.map_at(range, PROT_READ | PROT_WRITE, Source::Zeros, 0, false);
    }

    /// Extends the first thread's stack to a size. A gap stays between it and the mappings.
    pub(crate) fn grow_stack(&mut self, size: u64) {
        let start = self.stack().end.saturating_sub(size).max(self.mappings().end + (1 << 20))
            / PAGE
            * PAGE;
        if start < self.stack_start && self.regions.is_free(&(start..self.stack_start)) {
            self.map_zeros(start..self.stack_start);
            self.stack_start = start;
        }
    }

    fn set_region(&mut self, range: Range<u64>, region: Region, is_new_code: bool) {
        self.fetched.clear();
        if is_new_code && region.protection & PROT_EXEC != 0 {
            self.replace_instructions(&range, &region);
        }
        self.regions.insert(range, region);
    }

    /// Lets those instructions in new code trap whose results depend on the host.
    fn replace_instructions(&mut self, range: &Range<u64>, region: &Region) {
        let Some((path, base)) = &region.file else { return self.note_generated_code() };
        self.loaded.push(path.to_path_buf());
        let mut file = None;
        let replaced = scan::opcodes(path).into_iter().filter_map(|offset| {
            let address = Some(base.wrapping_add(offset)).filter(|it| range.contains(it))?;
            let original = || file.get_or_insert_with(|| Content::open(path)).as_ref()?.get(offset);
            Some((address, code::replacement(original)?))
        });
        for on_page in Vec::from_iter(replaced).chunk_by(|a, b| a.0 / PAGE == b.0 / PAGE) {
            let page = on_page[0].0 / PAGE * PAGE;
            self.stub.call(Sysno::mprotect, [page, PAGE, (PROT_READ | PROT_WRITE) as u64]);
            on_page.iter().for_each(|(address, unit)| self.stub.patch(*address, *unit));
            self.stub.call(Sysno::mprotect, [page, PAGE, region.protection as u64]);
        }
    }
}

impl Memory for Space {
    fn read(&mut self, address: u64, into: &mut [u8]) -> Result<(), Errno> {
        match self.fetched.get(address, into.len()) {
            Some(bytes) => into.copy_from_slice(bytes),
            None if into.is_empty() => {}
            None if address < USABLE.end
                && !(VDSO + PAGE..RESERVED.end).contains(&address)
                && self.stub.read(address, into) => {}
            None => return Err(Errno::EFAULT),
        }
        Ok(())
    }

    fn write(&mut self, address: u64, bytes: &[u8]) -> Result<(), Errno> {
        let range = address..address.checked_add(bytes.len() as u64).ok_or(Errno::EFAULT)?;
        let mut is_shared = false;
        let is_writable = |region: &Region| {
            is_shared |= region.is_shared;
            region.protection & PROT_WRITE != 0
        };
        if !self.regions.all(&range, is_writable) {
            return Err(Errno::EFAULT);
        }
        self.fetched.update(address, bytes);
        self.stub.write(address, bytes);
        if is_shared {
            self.stub.flush();
        }
        Ok(())
    }

    fn map(&mut self, map: &Map<'_>) -> Result<u64, Errno> {
        let is_anonymous = matches!(map.source, Source::Zeros);
        if map.length == 0 || !map.offset.is_multiple_of(PAGE) || map.flags & libc::MAP_TYPE == 0 {
            return Err(Errno::EINVAL);
        }
        let range = self.place(map.address, map.length, map.flags)?;
        if !is_anonymous && map.offset.saturating_add(range.end - range.start) > i64::MAX as u64 {
            return Err(Errno(libc::EOVERFLOW));
        }
        let is_shared = map.flags & MAP_SHARED != 0;
        self.map_at(range.clone(), map.protection, map.source, map.offset, is_shared);
        if is_anonymous
            && !is_shared
            && (is_arena(map)
                || is_large_block(map) && self.usage.node.grant_huge_pages(map.length))
        {
            let advice = [range.start, map.length, libc::MADV_HUGEPAGE as u64];
            // A failure only costs speed.
            let _ = self.stub.try_call(Sysno::madvise, advice);
        }
        Ok(range.start)
    }

    fn stack_pointer(&self) -> Option<u64> {
        Some(self.stack_pointer)
    }

    fn is_loader(&self) -> bool {
        self.loader.contains(&self.caller)
    }

    fn change(&mut self, call: Sysno, [a, b, c, d, e, _]: [u64; 6]) -> Result<u64, Errno> {
        self.fetched.clear();
        match call {
            Sysno::brk => Ok(self.set_break(a)),
            Sysno::munmap => self.unmap(a, b).map(|()| 0),
            Sysno::mprotect => self.protect(pages(a, b)?, c as i32).map(|()| 0),
            Sysno::madvise => self.advise(pages(a, b)?, c as i32).map(|()| 0),
            Sysno::mremap => self.remap(pages(a, b)?, c, d as i32, e),
            _ => unreachable!("{call} does not change an address space"),
        }
    }
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
