//! The sizes of pages, and the addresses that a program can map.

use std::ops::Range;

use stormglass_kernel::Errno;

use crate::protocol::VDSO;

pub(crate) const PAGE: u64 = 4096;
pub(super) const HUGE_PAGE: u64 = 2 << 20;
/// The addresses of a program, except for [`RESERVED`]. Linux has the first stack of the stub above them.
pub(crate) const USABLE: Range<u64> = 0x1_0000..0x7f00_0000_0000;
/// The addresses of the vDSO, the stub and its channel.
pub(super) const RESERVED: Range<u64> = VDSO..VDSO + (256 << 20);

/// True if a program can map all these addresses.
fn is_usable(range: &Range<u64>) -> bool {
    range.end <= RESERVED.start || RESERVED.end <= range.start && range.end <= USABLE.end
}

/// The pages from an address on, if it is aligned and they are all usable.
pub(super) fn pages(address: u64, length: u64) -> Result<Range<u64>, Errno> {
    if !address.is_multiple_of(PAGE) {
        return Err(Errno::EINVAL);
    }
    let end = length.checked_next_multiple_of(PAGE).and_then(|length| address.checked_add(length));
    end.map(|end| address..end).filter(is_usable).ok_or(Errno::ENOMEM)
}
