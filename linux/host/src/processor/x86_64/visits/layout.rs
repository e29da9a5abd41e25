//! Finds the memory of the simulator whose mappings never change. Only that can be shared.

use std::ffi::{c_int, c_void};
use std::fs::{self, File};
use std::hint::black_box;
use std::ops::Range;
use std::os::unix::fs::FileExt;

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};

use super::context;
use crate::memory::PAGE;

pub(super) const WRITABLE: i32 = PROT_READ | PROT_WRITE;
/// The end of the addresses that Linux can map.
pub(super) const END: u64 = (1 << 47) - PAGE;
/// Size and alignment of the heaps of glibc's arenas.
const ARENA_HEAP: u64 = 64 << 20;
/// Linux places new mappings next to the others. The simulator does not grow by more than this.
const GROWTH: u64 = 64 << 30;

/// Pages with their protection.
#[derive(Clone)]
pub(super) struct Pages {
    pub(super) range: Range<u64>,
    pub(super) protection: i32,
}

pub(super) struct Layout {
    /// Contains all present and future mappings of the simulator.
    pub(super) territory: Vec<Range<u64>>,
    /// The stack, the thread-local storage, and the segments of loaded objects.
    fixed: Vec<Pages>,
    /// The code and the constants of the simulator's executable, each with its position in that file.
    pub(super) code: Vec<(Pages, u64)>,
    /// The start of the heap below the program break.
    heap: u64,
}

impl Layout {
    /// Looks at the calling thread and its process, and keeps `malloc` from unmapping its heaps.
    pub(super) fn fix() -> Option<Layout> {
        keep_heaps()?;
        let mut layout =
            Layout { territory: Vec::new(), fixed: Vec::new(), code: Vec::new(), heap: END };
        let executable = fs::read_link("/proc/self/exe").ok()?;
        let executable = format!(" {}", executable.display());
        let mut of_executable = Vec::new();
        for line in String::from_utf8_lossy(&fs::read("/proc/self/maps").ok()?).lines() {
            let mut fields = line.split(['-', ' ']).map(|it| u64::from_str_radix(it, 16).ok());
            let (start, end) = (fields.next()??, fields.next()??);
            if line.ends_with(" [heap]") {
                layout.heap = layout.heap.min(start);
            }
            if line.ends_with(&executable) {
                of_executable.push(start..end);
            }
            let around = start.saturating_sub(GROWTH)..end.saturating_add(GROWTH).min(END);
            match layout.territory.last_mut() {
                _ if start >= END => {}
                Some(last) if last.end >= around.start => last.end = around.end,
                _ => layout.territory.push(around),
            }
        }
        let (stack, thread) = (stack()?, context::fs());
        let mut objects =
            Objects { segments: Vec::new(), constant: Vec::new(), storage: thread..thread + 64 };
        // SAFETY: The function takes this type.
        unsafe { libc::dl_iterate_phdr(Some(add_object), (&raw mut objects).cast()) };
        // All threads but the first have their storage on their stacks.
        let storage = (!stack.contains(&thread)).then(|| whole_pages(objects.storage));
        let own = storage.into_iter().chain([stack]);
        layout.fixed.extend(own.map(|range| Pages { range, protection: WRITABLE }));
        layout.fixed.extend(objects.segments);
        layout.code = objects.constant;
        layout.code.retain(|(pages, _)| of_executable.contains(&pages.range));
        Some(layout)
    }

    pub(super) fn overlaps(&self, range: &Range<u64>) -> bool {
        self.territory.iter().any(|it| it.start < range.end && range.start < it.end)
    }

    pub(super) fn fixed_at(&self, address: u64) -> Option<Pages> {
        self.fixed.iter().find(|pages| pages.range.contains(&address)).cloned()
    }

    /// The heap of `malloc` around an address. Large blocks are in none. `memory` is `/proc/self/mem`.
    pub(super) fn heap_at(&self, address: u64, memory: &File) -> Option<Pages> {
        // SAFETY: This only reads the break.
        let first = self.heap..unsafe { libc::sbrk(0) } as u64 / PAGE * PAGE;
        let range = if first.contains(&address) { first } else { arena_heap(address, memory)? };
        range.contains(&address).then_some(Pages { range, protection: WRITABLE })
    }
}

#[cfg(target_env = "gnu")]
fn keep_heaps() -> Option<()> {
    const LARGEST: usize = ARENA_HEAP as usize / 2;
    let settings = [
        (libc::M_TRIM_THRESHOLD, -1),
        // With this much padding, an arena also keeps a heap that is empty.
        (libc::M_TOP_PAD, ARENA_HEAP as c_int),
        (libc::M_MMAP_THRESHOLD, LARGEST as c_int),
    ];
    // SAFETY: The function has no preconditions.
    let is_set = settings.into_iter().all(|(key, value)| unsafe { libc::mallopt(key, value) } == 1);
    // Otherwise the present heap would grow by a system call for each page.
    black_box([(); 3].map(|()| Vec::<u8>::with_capacity(LARGEST * 3 / 4)));
    is_set.then_some(())
}

#[cfg(not(target_env = "gnu"))]
fn keep_heaps() -> Option<()> {
    black_box(None)
}

/// Recognizes the header of a heap: its arena, the heap before it, its size, and the size of its writable part.
fn arena_heap(address: u64, memory: &File) -> Option<Range<u64>> {
    let (start, mut header) = (address / ARENA_HEAP * ARENA_HEAP, [[0; 8]; 4]);
    memory.read_exact_at(header.as_flattened_mut(), start).ok()?;
    let [arena, previous, size, writable] = header.map(u64::from_le_bytes);
    let is_heap = (32..=64).contains(&(arena % ARENA_HEAP))
        && previous.is_multiple_of(ARENA_HEAP)
        && (previous == 0) == (arena / ARENA_HEAP == start / ARENA_HEAP)
        && (size | writable).is_multiple_of(PAGE)
        && (size..=ARENA_HEAP).contains(&writable);
    is_heap.then(|| start..start + size)
}

/// The stack of this thread, without its lowest page.
fn stack() -> Option<Range<u64>> {
    let (mut start, mut size) = (std::ptr::null_mut(), 0);
    // SAFETY: The first call initializes the attributes.
    unsafe {
        let mut attributes = std::mem::zeroed();
        (libc::pthread_getattr_np(libc::pthread_self(), &raw mut attributes) == 0).then_some(())?;
        libc::pthread_attr_getstack(&raw const attributes, &raw mut start, &raw mut size);
        libc::pthread_attr_destroy(&raw mut attributes);
    }
    let end = start as u64 + size as u64;
    // Without a limit, the first thread's stack seems to reach down to the heap.
    Some(whole_pages(end - (size as u64 - PAGE).min(ARENA_HEAP)..end))
}

fn whole_pages(range: Range<u64>) -> Range<u64> {
    range.start / PAGE * PAGE..range.end.next_multiple_of(PAGE)
}

struct Objects {
    segments: Vec<Pages>,
    /// Those that equal their file, each with its position there.
    constant: Vec<(Pages, u64)>,
    /// The static thread-local storage, whose blocks follow each other downwards.
    storage: Range<u64>,
}

unsafe extern "C" fn add_object(info: *mut libc::dl_phdr_info, _: usize, to: *mut c_void) -> c_int {
    // SAFETY: The loader describes an object, and passes the pointer on.
    let (info, headers, objects) = unsafe {
        let headers = std::slice::from_raw_parts((*info).dlpi_phdr, (*info).dlpi_phnum.into());
        (&*info, headers, &mut *to.cast::<Objects>())
    };
    let of_kind = |kind| headers.iter().filter(move |header| header.p_type == kind);
    let addresses = |header: &libc::Elf64_Phdr| {
        let start = info.dlpi_addr.wrapping_add(header.p_vaddr);
        start..start + header.p_memsz
    };
    let constants = of_kind(libc::PT_GNU_RELRO).map(|it| addresses(it).end / PAGE * PAGE).max();
    for header in of_kind(libc::PT_LOAD) {
        let Range { start, end } = whole_pages(addresses(header));
        let has = |flag| header.p_flags & flag != 0;
        let middle = if has(libc::PF_W) { constants.unwrap_or(0).clamp(start, end) } else { end };
        let protection = if has(libc::PF_X) { PROT_READ | PROT_EXEC } else { PROT_READ };
        if !has(libc::PF_W) {
            objects
                .constant
                .push((Pages { range: start..end, protection }, header.p_offset / PAGE * PAGE));
        }
        objects.segments.push(Pages { range: start..middle, protection });
        objects.segments.push(Pages { range: middle..end, protection: protection | PROT_WRITE });
    }
    let block = info.dlpi_tls_data as u64;
    if of_kind(libc::PT_TLS).any(|it| objects.storage.start.wrapping_sub(block + it.p_memsz) < PAGE)
    {
        objects.storage.start = block;
    }
    0
}
