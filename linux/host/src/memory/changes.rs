//! The system calls that change existing mappings.

use std::io;
use std::ops::Range;

use libc::{MREMAP_FIXED, MREMAP_MAYMOVE, PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::{Errno, Result};

use super::addresses::{PAGE, pages};
use super::{Region, Space};

fn errno(error: io::Error) -> Errno {
    error.raw_os_error().map_or(Errno::ENOMEM, Errno)
}

impl Space {
    /// Returns the new program break, or the old one after a failure.
    pub(super) fn set_break(&mut self, wanted: u64) -> u64 {
        let old = self.heap.end.next_multiple_of(PAGE);
        match pages(0, wanted).map(|pages| pages.end) {
            Ok(new) if wanted >= self.heap.start && new <= old => self.release(new..old),
            Ok(new) if new > old && self.regions.is_free(&(old..new)) => self.map_zeros(old..new),
            _ => return self.heap.end,
        }
        self.heap.end = wanted;
        wanted
    }

    pub(super) fn unmap(&mut self, address: u64, length: u64) -> Result<()> {
        let range = pages(address, length).ok().filter(|range| !range.is_empty());
        self.release(range.ok_or(Errno::EINVAL)?);
        Ok(())
    }

    fn release(&mut self, range: Range<u64>) {
        self.release_code(&range);
        self.planted.forget(&range);
        if !self.regions.remove(&range).is_empty() {
            self.stub.call(Sysno::munmap, [range.start, range.end - range.start]);
        }
    }

    pub(crate) fn protect(&mut self, range: Range<u64>, protection: i32) -> Result<()> {
        if protection & !(PROT_READ | PROT_WRITE | PROT_EXEC) != 0 {
            return Err(Errno::EINVAL);
        }
        if !self.regions.all(&range, |_| true) {
            return Err(Errno::ENOMEM);
        }
        self.stub.call(Sysno::mprotect, [range.start, range.end - range.start, protection as u64]);
        for (part, region) in self.regions.remove(&range) {
            let is_new_code = region.protection & PROT_EXEC == 0;
            self.set_region(part, Region { protection, ..region }, is_new_code);
        }
        Ok(())
    }

    /// Only advice that changes the content or the size of memory reaches the host.
    pub(super) fn advise(&mut self, range: Range<u64>, advice: i32) -> Result<()> {
        let (start, length) = (range.start, range.end - range.start);
        if !self.regions.all(&range, |_| true) {
            return Err(Errno::ENOMEM);
        }
        match advice {
            libc::MADV_DONTNEED => self.stub.call(Sysno::madvise, [start, length, advice as u64]),
            libc::MADV_WIPEONFORK | libc::MADV_KEEPONFORK => {
                self.stub
                    .try_call(Sysno::madvise, [start, length, advice as u64])
                    .map_err(errno)?;
                self.stub.call(Sysno::madvise, [start, length, libc::MADV_KEEPONFORK as u64]);
                let is_wiped_on_fork = advice == libc::MADV_WIPEONFORK;
                for (part, region) in self.regions.remove(&range) {
                    self.regions.insert(part, Region { is_wiped_on_fork, ..region });
                }
            }
            // The shadow memory of a sanitizer is sparse. A failure only costs memory.
            libc::MADV_NOHUGEPAGE if length >= 1 << 30 => {
                drop(self.stub.try_call(Sysno::madvise, [start, length, advice as u64]))
            }
            // After `MADV_DONTFORK`, a child has pages that a correct program does not touch.
            _ => {}
        }
        Ok(())
    }

    pub(super) fn remap(
        &mut self,
        old: Range<u64>,
        length: u64,
        flags: i32,
        to: u64,
    ) -> Result<u64> {
        let is_fixed = flags == MREMAP_MAYMOVE | MREMAP_FIXED;
        // An empty range asks for a second mapping of shared memory, which needs another address.
        if old.is_empty() && flags == 0
            || length == 0
            || (flags & !MREMAP_MAYMOVE != 0 && !is_fixed)
        {
            return Err(Errno::EINVAL);
        }
        let mut region = self.regions.at(old.start).ok_or(Errno::EFAULT)?.clone();
        let new = match pages(old.start, length) {
            _ if is_fixed => self.place(to, length, libc::MAP_FIXED)?,
            Ok(new) if new.end <= old.end => {
                self.release(new.end..old.end);
                return Ok(old.start);
            }
            Ok(new) if self.regions.is_free(&(old.end..new.end)) => new,
            _ if flags == MREMAP_MAYMOVE => self.place(0, length, 0)?,
            _ => return Err(Errno::ENOMEM),
        };
        self.release_code(&new);
        self.stub.make_room(&new);
        let moves = is_fixed || new.start != old.start;
        let flags = if moves { MREMAP_MAYMOVE | MREMAP_FIXED } else { 0 };
        let arguments = [old.start, old.end - old.start, length, flags as u64, new.start];
        self.stub.try_call(Sysno::mremap, arguments).map_err(errno)?;
        self.planted.follow(&old, new.start);
        if let Some((_, base)) = &mut region.file {
            *base = base.wrapping_add(new.start.wrapping_sub(old.start));
        }
        if !old.is_empty() {
            self.regions.remove(&old);
        }
        self.regions.insert(new.clone(), region);
        Ok(new.start)
    }
}
