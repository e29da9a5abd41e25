//! The executable and the libraries that were loaded with it.

use std::ffi::CStr;
use std::ops::Range;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering};

use libc::{c_int, c_void, dl_phdr_info};

/// The beginnings of the names of the C library's files, and of others that serve the whole real process.
const SHARED: [&str; 12] = [
    "libc.so",
    "libc-",
    "ld-",
    "libpthread",
    "libdl",
    "librt",
    "libm.so",
    "libm-",
    "libgcc_s",
    "linux-vdso",
    "libasan",
    "libheaptrack",
];

/// The size and the alignment of the heap of an arena of `malloc`.
pub(crate) const ARENA_HEAP: usize = 64 << 20;

/// A file of code in memory.
pub(crate) struct Object {
    /// True if all nodes and the simulation share its statics.
    is_shared: bool,
    /// The distance of its relocation.
    base: usize,
    addresses: Range<usize>,
    code: Range<usize>,
    /// Its constants that have pointers.
    constants: Range<usize>,
    /// Its statics that can change.
    pub(crate) statics: Range<usize>,
}

/// The handler of the timer of spins reads it. A `OnceLock` has breakpoints, whose passes would then depend on real time.
static OBJECTS: AtomicPtr<Vec<Object>> = AtomicPtr::new(null_mut());

/// Lists the objects, before `main` begins.
pub(crate) fn find() {
    let mut objects = Vec::new();
    // SAFETY: the function gets the address of such a list, as it expects.
    unsafe { libc::dl_iterate_phdr(Some(add), (&raw mut objects).cast()) };
    OBJECTS.store(Box::into_raw(Box::new(objects)), Ordering::Release);
}

/// # Safety
///
/// For `dl_iterate_phdr`, with the address of a list of objects.
unsafe extern "C" fn add(info: *mut dl_phdr_info, _: usize, objects: *mut c_void) -> c_int {
    // SAFETY: the caller's, and the C library passes valid headers.
    let (base, headers, path, objects) = unsafe {
        let info = &*info;
        let headers = std::slice::from_raw_parts(info.dlpi_phdr, info.dlpi_phnum.into());
        let path = CStr::from_ptr(info.dlpi_name).to_string_lossy();
        (info.dlpi_addr, headers, path, &mut *objects.cast::<Vec<Object>>())
    };
    let segments = |kind: u32, flags: u32| {
        let chosen =
            headers.iter().filter(move |it| it.p_type == kind && it.p_flags & flags == flags);
        chosen.map(|it| {
            let start = base.wrapping_add(it.p_vaddr) as usize;
            start..start + it.p_memsz as usize
        })
    };
    let all = segments(libc::PT_LOAD, 0).reduce(|first, last| first.start..last.end);
    // This part becomes constant after the object is loaded.
    let constants = segments(libc::PT_GNU_RELRO, 0).next().unwrap_or_default();
    let constant_end = constants.end;
    let writable = segments(libc::PT_LOAD, libc::PF_W).rfind(|range| range.end > constant_end);
    let name = path.rsplit('/').next().unwrap_or_default();
    objects.push(Object {
        is_shared: SHARED.iter().any(|start| name.starts_with(start)),
        base: base as usize,
        addresses: all.unwrap_or_default(),
        code: segments(libc::PT_LOAD, libc::PF_X).next().unwrap_or_default(),
        constants,
        statics: writable.map_or(0..0, |range| range.start.max(constant_end)..range.end),
    });
    0
}

fn all() -> &'static [Object] {
    // SAFETY: the list is never changed or freed.
    unsafe { OBJECTS.load(Ordering::Acquire).as_ref() }.map_or(&[], Vec::as_slice)
}

/// The objects whose statics each node has for itself. The executable is the first.
pub(crate) fn exchanged() -> impl Iterator<Item = &'static Object> {
    all().iter().filter(|object| !object.is_shared)
}

/// True for the address of code or data of an [exchanged] object.
pub(crate) fn is_exchanged(address: usize) -> bool {
    exchanged().any(|object| object.addresses.contains(&address))
}

/// True for the address of code or data of the C library.
pub(crate) fn is_in_c_library(address: usize) -> bool {
    all().iter().any(|object| object.is_shared && object.addresses.contains(&address))
}

/// True for the address of a lock of the C library itself: a static one, or that of an arena of `malloc`.
pub(crate) fn is_lock_of_c_library(address: usize) -> bool {
    // The heap begins with the address of the arena, which begins with the lock.
    let heap = address & !(ARENA_HEAP - 1);
    // SAFETY: the heap begins in the page of the address, which a program has passed to `futex`.
    let is_arena = || unsafe { (heap as *const usize).read_volatile() } == address;
    heap != 0 && (8..=64).contains(&(address - heap)) && is_arena() || is_in_c_library(address)
}

/// The first address of the executable, and its end.
pub(crate) fn executable() -> (usize, usize) {
    all()
        .first()
        .map_or((0, 0), |executable| (executable.addresses.start, executable.addresses.end))
}

/// The address in the file of the executable for one in memory, if it belongs to that.
pub(crate) fn in_file(address: usize) -> Option<u64> {
    let executable = all().first().filter(|it| it.addresses.contains(&address))?;
    Some((address - executable.base) as u64)
}

/// The address in memory for one in the file of the executable.
pub(crate) fn in_memory(address: u64) -> usize {
    all().first().map_or(0, |executable| executable.base) + address as usize
}

/// The addresses of the executable's functions.
pub(crate) fn code() -> Range<usize> {
    all().first().map_or(0..0, |executable| executable.code.clone())
}

/// The addresses of the executable's constants that have pointers.
pub(crate) fn constants() -> Range<usize> {
    all().first().map_or(0..0, |executable| executable.constants.clone())
}

pub(crate) fn statics_of_executable() -> Range<usize> {
    all().first().map_or(0..0, |executable| executable.statics.clone())
}

/// The words of the executable's statics that have this value.
pub(crate) fn words_with(value: usize) -> impl Iterator<Item = *mut usize> {
    let statics = statics_of_executable();
    let words = (statics.start.div_ceil(8)..statics.end / 8).map(|nth| (nth * 8) as *mut usize);
    // SAFETY: the statics are readable.
    words.filter(move |word| unsafe { word.read_volatile() } == value)
}
