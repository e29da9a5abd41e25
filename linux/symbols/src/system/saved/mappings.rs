//! Lists the mappings of the process, and lets `malloc` do without changing them.

use std::fs::read_to_string;
use std::hint::black_box;
use std::io;
use std::ops::Range;

use crate::system::linux::PAGE;
use crate::system::objects::ARENA_HEAP;

/// The end of the addresses that Linux can map.
pub(super) const END: usize = (1 << 47) - PAGE;
/// The bytes that an arena of `malloc` can hand out in a run without a change of its mapping.
const ROOM: usize = 8 << 20;

pub(super) struct Mapping {
    pub(super) range: Range<usize>,
    /// True if it is private and can be written.
    pub(super) is_writable: bool,
    is_anonymous: bool,
}

/// All mappings in ascending order.
pub(super) fn mappings() -> io::Result<Vec<Mapping>> {
    let parse = |line: &str| {
        let mut fields = line.split(['-', ' ']).map(|field| usize::from_str_radix(field, 16).ok());
        let (range, access) = (fields.next()??..fields.next()??, line.split(' ').nth(1)?);
        let is_writable = access.starts_with("rw") && access.ends_with('p');
        Some(Mapping { range, is_writable, is_anonymous: line.split(' ').nth(4)? == "0" })
    };
    let all: Option<Vec<_>> = read_to_string("/proc/self/maps")?.lines().map(parse).collect();
    let mut all = all.ok_or(io::ErrorKind::InvalidData)?;
    all.retain(|mapping| mapping.range.end <= END);
    Ok(all)
}

pub(super) fn make_room_for_malloc() -> io::Result<()> {
    // SAFETY: the function has no preconditions.
    unsafe {
        // Each run would map a further arena for each fiber.
        libc::mallopt(libc::M_ARENA_MAX, 1);
        libc::mallopt(libc::M_TRIM_THRESHOLD, i32::MAX);
        libc::mallopt(libc::M_MMAP_THRESHOLD, 2 * ROOM as i32);
    }
    drop(black_box(Vec::<u8>::with_capacity(ROOM)));
    // Fibers take the arenas of the threads that the fork has left behind. These grow by `mprotect`.
    for Mapping { range, .. } in
        mappings()?.into_iter().filter(|it| it.is_writable && it.is_anonymous)
    {
        let heap = range.end / ARENA_HEAP * ARENA_HEAP;
        // SAFETY: the word is readable. In the heap of an arena, it has the size of the writable part, and the rest
        // is reserved.
        unsafe {
            if range.contains(&heap)
                && (heap as *const usize).add(3).read_volatile() == range.end - heap
            {
                let length = ROOM.min(heap + ARENA_HEAP - range.end);
                libc::mprotect(range.end as _, length, libc::PROT_READ | libc::PROT_WRITE);
            }
        }
    }
    Ok(())
}
