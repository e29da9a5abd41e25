//! Changes the address space of a process.

use super::{Call, Done, Map, Source, Sysno, refuse};
use crate::Errno;

const PAGE: u64 = 4096;

/// Flags that only ask for real memory.
const HINTS: i32 = libc::MAP_LOCKED | libc::MAP_POPULATE | libc::MAP_NONBLOCK;

pub(super) fn mmap(
    call: &mut Call<'_>,
    address: u64,
    length: u64,
    protection: i32,
    flags: i32,
    _descriptor: i32,
    offset: u64,
) -> Done<u64> {
    if flags & libc::MAP_HUGETLB != 0 {
        return Err(Errno::ENOMEM.into());
    }
    if flags & libc::MAP_ANONYMOUS == 0 || flags & libc::MAP_TYPE != libc::MAP_PRIVATE {
        return refuse("mmap");
    }
    let (flags, source) = (flags & !HINTS, Source::Zeros);
    Ok(call.memory.map(&Map { address, length, protection, flags, source, offset })?)
}

pub(super) fn change(call: &mut Call<'_>, name: Sysno) -> Done<i64> {
    Ok(call.memory.change(name, call.arguments)? as i64)
}

/// All pages are resident.
pub(super) fn mincore(call: &mut Call<'_>, address: u64, length: u64, to: u64) -> Done {
    if !address.is_multiple_of(PAGE) {
        return Err(Errno::EINVAL.into());
    }
    let (pages, resident) = (length.div_ceil(PAGE), [1; PAGE as usize]);
    for done in (0..pages).step_by(resident.len()) {
        call.memory.write(to + done, &resident[..(pages - done).min(PAGE) as usize])?;
    }
    Ok(())
}
