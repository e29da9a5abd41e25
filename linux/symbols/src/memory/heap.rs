//! The heap and the stacks of nodes, whose addresses are the same in each run.
//!
//! The heap of the C library depends on all that the test has done before, and programs write addresses to their logs,
//! sort by them and seed random numbers with them. So in a [forked](crate::fork()) process the code of nodes allocates
//! from a heap at a fixed address. The simulation never changes it: a block that it frees stays unused.
//!
//! One thread runs at a time and runs are short, so the heap has no locks and never merges free blocks.

use std::arch::asm;
use std::cell::UnsafeCell;
use std::ffi::c_int;
use std::ops::Range;
use std::ptr::null_mut;

use stormglass_kernel::calls::Sysno;

use crate::system::linux::{PAGE, on_linux};
use crate::system::switches::switches;
use crate::system::{forked, objects};

/// The heap has the addresses that differ from [`START`] only in so many low bits.
pub(crate) const BITS: u32 = 40;
/// Linux places no mapping of its own choice near this address.
pub(crate) const START: usize = 0x40 << BITS;
const END: usize = START + (1 << BITS);

/// A process that is [rewound](crate::copies::rewind) maps the heap and the stacks up to these addresses once.
const RESERVED_HEAP: usize = START + (8 << 20);
const RESERVED_STACKS: usize = END + (128 << 20);

/// The alignment of `malloc`.
pub(crate) const ALIGNMENT: usize = 16;
/// The heap grows by multiples of this size.
const GROWTH: usize = 1 << 20;
/// The pages of a free block of this size go back to Linux.
const LARGE: usize = 4 << 20;
/// Number of size classes. The largest has more than [`BITS`] bits.
const CLASSES: usize = 4 * BITS as usize;

/// The bytes before each address that the heap hands out.
#[repr(C)]
struct Header {
    /// Distance from the first address of the block, which a larger alignment causes.
    offset: u32,
    class: u16,
    /// [`IN_USE`] until the block is freed.
    mark: u16,
}

const HEADER: usize = size_of::<Header>();
const IN_USE: u16 = 0xa110;

/// The heap of all nodes of a real process.
pub(crate) struct Heap {
    /// The first address of the next new block.
    next: usize,
    /// The end of the mapped pages.
    mapped: usize,
    /// The latest free block of each class, or 0. Each begins with the address of the one before.
    free: [usize; CLASSES],
    /// Bytes that the running node may still allocate. Negative if it has asked for more.
    pub(crate) room: i64,
    next_stack: usize,
    is_reserved: bool,
    /// True while the code of a node runs.
    is_inside: *mut bool,
    /// The addresses of the executable.
    executable: (usize, usize),
}

/// The heap during a step of a node that has its own statics, and otherwise null.
pub(crate) static mut ACTIVE: *mut Heap = null_mut();

thread_local! {
    static HEAP: UnsafeCell<Heap> = UnsafeCell::new(Heap {
        next: START + ALIGNMENT,
        mapped: START,
        free: [0; CLASSES],
        room: 0,
        next_stack: END,
        is_reserved: false,
        // SAFETY: the switches live as long as this thread.
        is_inside: unsafe { (*switches()).is_inside.as_ptr() },
        executable: objects::executable(),
    });
}

/// Lets a node use the heap, and allocate so many further bytes.
///
/// # Safety
///
/// Called on the thread of the simulation in a forked process, while no other thread exists.
#[inline]
pub(crate) unsafe fn activate(room: i64) {
    // SAFETY: the caller's.
    unsafe {
        ACTIVE = HEAP.with(UnsafeCell::get);
        (*ACTIVE).room = room;
    }
}

/// Ends the use of the heap. Returns the room that is left.
///
/// # Safety
///
/// Called after [`activate`], on the same thread.
#[inline]
pub(crate) unsafe fn deactivate() -> i64 {
    // SAFETY: the caller's.
    unsafe {
        let room = (*ACTIVE).room;
        ACTIVE = null_mut();
        room
    }
}

/// Maps the first part of the heap and of the stacks. False if that fails, or if a node has run in this process.
pub(crate) fn reserve() -> bool {
    // SAFETY: no node runs, so no other reference exists.
    let heap = unsafe { &mut *HEAP.with(UnsafeCell::get) };
    let kind = libc::MAP_STACK | libc::MAP_NORESERVE;
    heap.is_reserved =
        heap.next_stack == END && heap.grow(RESERVED_HEAP) && map(END..RESERVED_STACKS, kind);
    heap.is_reserved
}

/// Makes the pages between the reserved stacks writable again.
pub(crate) fn remove_guards() {
    let access = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    // SAFETY: the pages were mapped so.
    let _ =
        unsafe { on_linux(Sysno::mprotect, [END as u64, (RESERVED_STACKS - END) as u64, access]) };
}

/// Maps new pages with further flags. False if that fails.
fn map(pages: Range<usize>, flags: c_int) -> bool {
    let access = (libc::PROT_READ | libc::PROT_WRITE) as u64;
    let kind = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED_NOREPLACE | flags) as u64;
    let arguments = [pages.start as u64, pages.len() as u64, access, kind, u64::MAX];
    // SAFETY: the call replaces no other mapping.
    unsafe { on_linux(Sysno::mmap, arguments) }.is_ok()
}

/// The address for a new stack of this size, or 0 if any will do. With true, it is [reserved](reserve).
pub(crate) fn place_for_stack(size: usize) -> (usize, bool) {
    // SAFETY: only the thread of the simulation and its fibers get here, and none is in a function of the heap.
    let heap =
        unsafe { if forked::is_child() { HEAP.with(UnsafeCell::get) } else { ACTIVE }.as_mut() };
    heap.map_or((0, false), |heap| {
        let fits = heap.next_stack + size <= RESERVED_STACKS;
        let start = if fits { heap.next_stack } else { heap.next_stack.max(RESERVED_STACKS) };
        heap.next_stack = start + size;
        (start, fits && heap.is_reserved)
    })
}

/// Replaces each word of the heap that has a value.
///
/// # Safety
///
/// No node runs, and the programs are correct with either value.
pub(crate) unsafe fn replace_words(old: usize, new: usize) {
    // SAFETY: the caller's. The pages are mapped up to the last block.
    unsafe {
        let Heap { next, mapped, .. } = *HEAP.with(UnsafeCell::get);
        for address in (START..next.min(mapped)).step_by(size_of::<usize>()) {
            if *(address as *const usize) == old {
                *(address as *mut usize) = new;
            }
        }
    }
}

/// True for an address of the heap.
#[inline(always)]
pub(crate) fn contains(address: usize) -> bool {
    address >> BITS == START >> BITS
}

/// The heap, if the code of a node runs that uses it.
///
/// # Safety
///
/// The reference ends before the next call.
#[inline(always)]
pub(crate) unsafe fn of_node<'a>() -> Option<&'a mut Heap> {
    // SAFETY: while it is set, only fibers run.
    unsafe { if ACTIVE as usize != 0 && *(*ACTIVE).is_inside { Some(&mut *ACTIVE) } else { None } }
}

/// The smallest class whose blocks have this size. There are four for each power of two.
#[inline(always)]
const fn class_of(size: usize) -> usize {
    let last = (size - 1) / ALIGNMENT;
    let shift = (usize::BITS - (last | 4).leading_zeros()) as usize - 3;
    4 * shift + (last >> shift)
}

/// The size of the blocks of a class, with their header.
#[inline(always)]
fn size_of_class(class: usize) -> usize {
    static SIZES: [usize; CLASSES] = {
        let (mut sizes, mut class) = ([0; CLASSES], 0);
        while class < CLASSES {
            let units = if class < 4 { class + 1 } else { (class % 4 + 5) << (class / 4 - 1) };
            sizes[class] = ALIGNMENT * units;
            class += 1;
        }
        sizes
    };
    SIZES[class]
}

/// The header of a block. Aborts if there is none, as the C library does.
///
/// # Safety
///
/// The address is in the heap.
#[inline(always)]
unsafe fn header_of<'a>(address: usize) -> &'a mut Header {
    // SAFETY: the caller's.
    let header = unsafe { &mut *((address - HEADER) as *mut Header) };
    if header.mark != IN_USE {
        let text = "free(): double free or invalid pointer\n";
        // SAFETY: the text has this length.
        unsafe { libc::write(libc::STDERR_FILENO, text.as_ptr().cast(), text.len()) };
        std::process::abort();
    }
    header
}

/// Number of bytes that a program may use of a block.
///
/// # Safety
///
/// The heap has handed out the address.
pub(crate) unsafe fn usable_size(address: usize) -> usize {
    // SAFETY: the caller's.
    let header = unsafe { header_of(address) };
    size_of_class(header.class as usize) - HEADER - header.offset as usize
}

/// Fills memory with zeros. A large range gives its pages back.
///
/// # Safety
///
/// The range belongs to one block.
pub(crate) unsafe fn clear(address: usize, size: usize) {
    let (first, last) = (address.next_multiple_of(PAGE), (address + size) / PAGE * PAGE);
    // SAFETY: the caller's.
    unsafe {
        let pages = || [first as u64, (last - first) as u64, libc::MADV_DONTNEED as u64];
        if size >= LARGE && on_linux(Sysno::madvise, pages()).is_ok() {
            (address as *mut u8).write_bytes(0, first - address);
            (last as *mut u8).write_bytes(0, address + size - last);
        } else {
            (address as *mut u8).write_bytes(0, size);
        }
    }
}

impl Heap {
    /// Allocates for the code at an address. Returns 0 if the C library has to do it, or the node has no room.
    ///
    /// Libraries whose statics are shared allocate for their first use, which the test may have made.
    #[inline(always)]
    pub(crate) fn allocate(&mut self, size: usize, alignment: usize, caller: usize) -> usize {
        let is_own = self.is_in_executable(caller) || objects::is_exchanged(caller);
        if !is_own || size >> BITS != 0 || alignment >> u32::BITS != 0 {
            return 0;
        }
        let class = class_of(HEADER + size + alignment - ALIGNMENT);
        self.set_inside(false);
        let room = self.room - size_of_class(class) as i64;
        let block = if room < 0 { 0 } else { self.take(class) };
        if room < 0 || block != 0 {
            self.room = room;
        }
        self.set_inside(true);
        if block == 0 {
            return 0;
        }
        let address = (block + alignment - 1) & !(alignment - 1);
        let header = Header { offset: (address - block) as u32, class: class as u16, mark: IN_USE };
        // SAFETY: a block begins one header before its first address.
        unsafe { *((address - HEADER) as *mut Header) = header };
        address
    }

    /// The usual case of [`allocate`](Heap::allocate), which calls no function: the executable gets a free block
    /// with the alignment of `malloc`. Returns 0 in all other cases.
    #[inline(always)]
    pub(crate) fn reuse(&mut self, size: usize, caller: usize) -> usize {
        if size >= LARGE || !self.is_in_executable(caller) {
            return 0;
        }
        let class = class_of(HEADER + size);
        self.set_inside(false);
        let room = self.room - size_of_class(class) as i64;
        let block = if room < 0 { 0 } else { self.free[class] };
        if block != 0 {
            self.room = room;
            let header = Header { offset: 0, class: class as u16, mark: IN_USE };
            // SAFETY: `free` has written the address. A block begins one header before its first address.
            unsafe {
                self.free[class] = *(block as *const usize);
                *((block - HEADER) as *mut Header) = header;
            }
        }
        self.set_inside(true);
        block
    }

    #[inline(always)]
    fn is_in_executable(&self, address: usize) -> bool {
        self.executable.0 <= address && address < self.executable.1
    }

    /// Lets the thread count as the simulation while it changes the lists, so that no timer suspends it there.
    #[inline(always)]
    fn set_inside(&mut self, is_inside: bool) {
        // SAFETY: the switch outlives the heap. The empty code keeps other writes on their side.
        unsafe {
            asm!("", options(nostack, preserves_flags));
            *self.is_inside = is_inside;
            asm!("", options(nostack, preserves_flags));
        }
    }

    /// The first address of an unused block, or 0 if Linux has no memory for it.
    #[inline(always)]
    fn take(&mut self, class: usize) -> usize {
        let block = self.free[class];
        if block != 0 {
            // SAFETY: `free` has written the address.
            self.free[class] = unsafe { *(block as *const usize) };
            return block;
        }
        let (block, end) = (self.next, self.next + size_of_class(class));
        if end > self.mapped && !self.grow(end.next_multiple_of(GROWTH)) {
            return 0;
        }
        self.next = end;
        block
    }

    /// Maps the pages up to an address. False if that fails.
    #[cold]
    fn grow(&mut self, end: usize) -> bool {
        let has_grown = end <= END && map(self.mapped..end, 0);
        if has_grown {
            self.mapped = end;
        }
        has_grown
    }

    /// # Safety
    ///
    /// The heap has handed out the address, and nothing uses the block any more.
    #[inline(always)]
    pub(crate) unsafe fn free(&mut self, address: usize) {
        // SAFETY: the caller's. The smallest block has room for an address.
        unsafe {
            let header = header_of(address);
            let (block, class) = (address - header.offset as usize, header.class as usize);
            header.mark = 0;
            if class > const { class_of(LARGE) } {
                clear(block, size_of_class(class) - HEADER);
            }
            self.set_inside(false);
            *(block as *mut usize) = self.free[class];
            self.free[class] = block;
            self.room += size_of_class(class) as i64;
            self.set_inside(true);
        }
    }
}
