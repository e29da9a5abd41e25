//! The memory of a node, which is that of the real process.

use std::ops::Range;
use std::os::fd::AsRawFd;

use stormglass_kernel::calls::{Map, Memory, Source, Sysno};
use stormglass_kernel::{Errno, Result};

use crate::system::linux::{PAGE, on_linux};
use crate::system::switches::{note_change, note_mapping};

/// The addresses that Linux can give to a program.
const MAPPABLE: Range<u64> = PAGE as u64..1 << 47;

/// The addresses at which a node has mapped its memory file. They are unmapped at its end.
#[derive(Default)]
pub(crate) struct Shared(Vec<Range<u64>>);

fn pages(address: u64, length: u64) -> Range<u64> {
    address..address.saturating_add(length).min(MAPPABLE.end).next_multiple_of(PAGE as u64)
}

impl Shared {
    pub(crate) fn overlaps(&self, address: u64, length: u64) -> bool {
        // `mremap` copies a mapping if the length is 0.
        let asked = pages(address, length.max(1));
        self.0.iter().any(|range| range.start < asked.end && asked.start < range.end)
    }

    /// Notes that pages have new content, or none.
    fn replace(&mut self, address: u64, length: u64, is_shared: bool) {
        let new = pages(address, length);
        if length > 0 && self.overlaps(address, length) {
            let rest = |old: &Range<u64>| {
                [old.start..old.end.min(new.start), old.start.max(new.end)..old.end]
            };
            self.0 = self.0.iter().flat_map(rest).filter(|range| !range.is_empty()).collect();
        }
        self.0.extend(is_shared.then_some(new));
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        for range in &self.0 {
            // SAFETY: the node that has mapped the pages never runs again.
            let _ = unsafe { on_linux(Sysno::munmap, [range.start, range.end - range.start]) };
        }
    }
}

/// The address space of the real process. Only calls of a program use it, with that program's addresses.
pub(crate) struct Own<'a> {
    pub(crate) shared: &'a mut Shared,
}

impl Memory for Own<'_> {
    #[inline]
    fn read(&mut self, address: u64, into: &mut [u8]) -> Result<()> {
        if MAPPABLE.contains(&address) {
            // SAFETY: the program has passed this memory to a system call.
            unsafe { into.as_mut_ptr().copy_from(address as *const u8, into.len()) };
        } else if !into.is_empty() {
            return Err(Errno::EFAULT);
        }
        Ok(())
    }

    #[inline]
    fn write(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        if MAPPABLE.contains(&address) {
            // SAFETY: the program has passed this memory to a system call.
            unsafe { bytes.as_ptr().copy_to(address as *mut u8, bytes.len()) };
        } else if !bytes.is_empty() {
            return Err(Errno::EFAULT);
        }
        Ok(())
    }

    fn map(&mut self, map: &Map<'_>) -> Result<u64> {
        note_mapping(map.address, map.length, map.flags);
        let from = |descriptor: u64| {
            let (access, flags) = (map.protection as u64, map.flags as u64);
            // SAFETY: the program has asked for this mapping.
            unsafe {
                on_linux(
                    Sysno::mmap,
                    [map.address, map.length, access, flags, descriptor, map.offset],
                )
            }
        };
        let address = match map.source {
            Source::Shared(file) => from(file.as_raw_fd() as u64),
            // SAFETY: the path ends with a zero byte, and nothing else has the new descriptor.
            Source::Real(path) => unsafe {
                let file = on_linux(Sysno::open, [path.as_ptr() as u64, libc::O_CLOEXEC as u64])?;
                let mapped = from(file);
                on_linux(Sysno::close, [file]).and(mapped)
            },
            _ => from(u64::MAX),
        }?;
        self.shared.replace(address, map.length, matches!(map.source, Source::Shared(_)));
        Ok(address)
    }

    fn change(&mut self, call: Sysno, mut arguments: [u64; 6]) -> Result<u64> {
        // A function never forks, and a snapshot needs all its pages.
        match (call, arguments[2] as i32) {
            (Sysno::madvise, libc::MADV_DONTFORK) => arguments[2] = libc::MADV_DOFORK as u64,
            (Sysno::madvise, libc::MADV_WIPEONFORK) => {
                // SAFETY: the advice changes no memory. Linux decides whether the pages may have it.
                unsafe { on_linux(call, arguments)? };
                arguments[2] = libc::MADV_KEEPONFORK as u64;
            }
            _ => {}
        }
        // SAFETY: the program has made this call.
        let value = unsafe { on_linux(call, arguments)? };
        let [address, length, new_length, ..] = arguments;
        note_change(address, length);
        if matches!(call, Sysno::munmap | Sysno::mremap) {
            let was_shared = self.shared.overlaps(address, length);
            self.shared.replace(address, length, false);
            if call == Sysno::mremap {
                self.shared.replace(value, new_length, was_shared);
                note_change(value, new_length);
            }
        }
        Ok(value)
    }

    fn stack_pointer(&self) -> Option<u64> {
        // The kernel runs on the stack of the calling thread.
        Some(std::ptr::from_ref(self) as u64)
    }
}
