//! Moves the simulator's memory, chunk by chunk, into a file that other processes can map.

use std::arch::asm;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::ops::Range;
use std::os::fd::AsRawFd;

use libc::{MAP_FIXED, MAP_PRIVATE, MAP_SHARED, PROT_WRITE, SYS_mmap, SYS_munmap, SYS_pwrite64};

use super::context;
use super::layout::{END, Layout, Pages, WRITABLE};
use crate::memory::PAGE;
use crate::protocol::Home;
use crate::real::memory_file;
use crate::real::system::system_call;

const CHUNK: u64 = 64 << 10;
/// Linux limits the number of mappings of a process.
const MOST_CHUNKS: usize = 16_384;
/// Number of misses that cost about as much as a copy of a chunk. Most content of files is read less often.
const MISSES: u32 = 3;

/// Size of the mapping that has the [`Home`], and above it the stack on which its process waits.
const HOME_SIZE: u64 = 128 << 10;

/// The shared memory. Dropping it makes that private again.
pub(super) struct Shared {
    /// Begins with the home. The position of any other page is its address.
    pub(super) file: File,
    pub(super) home: *mut Home,
    /// The folder of this process in `/proc`.
    pub(super) folder: String,
    memory: File,
    /// In the order in which they were shared.
    pub(super) chunks: Vec<Pages>,
    /// Their ends, by their starts.
    ends: BTreeMap<u64, u64>,
    misses: BTreeMap<u64, u32>,
}

impl Shared {
    pub(super) fn new() -> Option<Shared> {
        const { assert!(size_of::<Home>() as u64 <= PAGE) };
        let folder = format!("/proc/{}", fs::read_link("/proc/self").ok()?.display());
        let memory = File::open("/proc/self/mem").ok()?;
        let file = memory_file(c"stormglass-simulator", 0).ok()?;
        file.set_len(END).ok()?;
        let arguments = [0, HOME_SIZE, WRITABLE as u64, MAP_SHARED as u64, file.as_raw_fd() as u64];
        // SAFETY: Linux chooses unused addresses, and zeros are a valid home.
        let home = unsafe {
            let home = usize::try_from(system_call(SYS_mmap as u64, arguments)).ok()? as *mut Home;
            (*home).registers.storage = context::fs();
            home
        };
        let (chunks, ends, misses) = Default::default();
        Some(Shared { file, home, folder, memory, chunks, ends, misses })
    }

    pub(super) fn spare_stack(&self) -> *mut u8 {
        self.home.cast::<u8>().wrapping_add(HOME_SIZE as usize)
    }

    /// Shares the chunk around an address that a visit has missed, if that is possible and pays.
    ///
    /// # Safety
    ///
    /// The process has no other thread.
    pub(super) unsafe fn add(&mut self, address: u64, layout: &Layout) -> Option<()> {
        let taken = self.ends.range(..=address).next_back().map_or(0, |(_, end)| *end);
        (address >= taken && self.chunks.len() < MOST_CHUNKS).then_some(())?;
        let start = address / CHUNK * CHUNK;
        let Pages { range, protection } = layout.fixed_at(address).or_else(|| {
            let misses = self.misses.entry(start).or_default();
            *misses = (*misses + 1) % MISSES;
            (*misses == 0).then(|| layout.heap_at(address, &self.memory))?
        })?;
        let range = range.start.max(start).max(taken)..range.end.min(start + CHUNK);
        // SAFETY: The caller's, and the layout knows the pages.
        unsafe { self.copy(&range, protection) }?;
        self.ends.insert(range.start, range.end);
        self.chunks.push(Pages { range, protection });
        Some(())
    }

    /// Copies pages to the file. Writable ones are then replaced by their copies.
    unsafe fn copy(&self, range: &Range<u64>, protection: i32) -> Option<()> {
        let (file, length) = (self.file.as_raw_fd() as u64, range.end - range.start);
        let is_writable = protection & PROT_WRITE != 0;
        let result: u64;
        // SAFETY: The content stays the same, even that of this stack: no memory changes between the two calls.
        unsafe {
            // A stack grows only at its original mapping, so this read extends that beyond the chunk.
            system_call(SYS_pwrite64 as u64, [file, range.start - 1, 1, HOME_SIZE]);
            asm!(
                "syscall",
                "cmp rax, rdx",
                "jne 2f",
                "test {protection:e}, {write}",
                "jz 2f",
                "mov rdi, rsi",
                "mov rsi, rdx",
                "mov edx, {protection:e}",
                "mov r10d, {flags}",
                "mov eax, {mmap}",
                "syscall",
                "2:",
                protection = in(reg) protection,
                write = const PROT_WRITE,
                flags = const MAP_SHARED | MAP_FIXED,
                mmap = const SYS_mmap,
                inout("rax") SYS_pwrite64 as u64 => result,
                inout("rdi") file => _, inout("rsi") range.start => _, inout("rdx") length => _,
                inout("r10") range.start => _, in("r8") file, in("r9") range.start,
                out("rcx") _, out("r11") _,
                options(nostack),
            );
        }
        (result == if is_writable { range.start } else { length }).then_some(())
    }
}

/// Joins neighbours with the same protection.
pub(super) fn joined(chunks: &[Pages]) -> Vec<Pages> {
    let mut all = chunks.to_vec();
    all.sort_unstable_by_key(|pages| pages.range.start);
    all.dedup_by(|next, last| {
        let joins = (last.range.end, last.protection) == (next.range.start, next.protection);
        if joins {
            last.range.end = next.range.end;
        }
        joins
    });
    all
}

impl Drop for Shared {
    fn drop(&mut self) {
        let (flags, file) = ((MAP_PRIVATE | MAP_FIXED) as u64, self.file.as_raw_fd() as u64);
        let writable =
            joined(&self.chunks).into_iter().filter(|it| it.protection & PROT_WRITE != 0);
        for Pages { range: Range { start, end }, protection } in writable {
            let arguments = [start, end - start, protection as u64, flags, file, start];
            // SAFETY: The content stays the same, and no process writes to the file again.
            let result = unsafe { system_call(SYS_mmap as u64, arguments) };
            assert!(result > 0, "this computer has no memory for a copy of the simulator");
        }
        // SAFETY: The thread makes each system call at home.
        unsafe { system_call(SYS_munmap as u64, [self.home as u64, HOME_SIZE]) };
    }
}
