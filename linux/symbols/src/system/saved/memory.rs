//! The memory of a process at its start.
//!
//! A child that only sleeps, the *keeper*, shares all pages of the start. So the first write to a page is a page fault,
//! after which `pagemap` shows it as exclusive. Such a page is read from the keeper once, and written back after each
//! run. A run without page faults has changed no other page.
//!
//! After [`Memory::new`], nothing here may allocate or write to memory that is rewound.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::AsRawFd as _;

use stormglass_kernel::Errno;
use stormglass_kernel::calls::Sysno;

use crate::system::linux::{PAGE, on_linux};
use crate::system::saved::mappings::{END, Mapping, make_room_for_malloc, mappings};

/// Limit of the pages that all runs together write. Copying more of them takes longer than a fork.
const MOST_PAGES: usize = 4096;
/// Limit of the writable bytes of the process. Searching more of them takes longer than a fork.
const MOST_WRITABLE: usize = 1 << 30;

/// Bits of an entry of `pagemap`.
const PRESENT: u64 = 1 << 63;
const SWAPPED: u64 = 1 << 62;
const OF_FILE: u64 = 1 << 61;
const GUARD: u64 = 1 << 58;
const EXCLUSIVE: u64 = 1 << 56;

/// The first content of the pages that runs have written. Zeros are an empty list.
#[repr(C)]
pub(crate) struct Pages {
    contents: [[u8; PAGE]; MOST_PAGES],
    /// The address of each page in ascending order, and the position of its content or [`ZEROS`].
    places: [(usize, usize); MOST_PAGES],
    count: usize,
}

const ZEROS: usize = usize::MAX;

impl Pages {
    fn position(&self, page: usize) -> Result<usize, usize> {
        self.places[..self.count].binary_search_by_key(&page, |(address, _)| *address)
    }

    /// Reads a new page from the keeper.
    fn insert(&mut self, position: usize, page: usize, keeper: u64) -> Option<()> {
        let content = self.contents.get_mut(self.count)?;
        let (to, from) = ([content.as_mut_ptr() as usize, PAGE], [page, PAGE]);
        let arguments = [keeper, &raw const to as u64, 1, &raw const from as u64, 1];
        // SAFETY: the call writes only to `content`.
        (unsafe { on_linux(Sysno::process_vm_readv, arguments) } == Ok(PAGE as u64))
            .then_some(())?;
        let place = if *content == [0; PAGE] { ZEROS } else { self.count };
        self.places.copy_within(position..self.count, position + 1);
        self.places[position] = (page, place);
        self.count += 1;
        Some(())
    }

    /// # Safety
    ///
    /// The pages are writable, and no code of the run continues.
    unsafe fn write_back(&self) {
        for &(page, place) in &self.places[..self.count] {
            // SAFETY: the caller's.
            unsafe {
                match self.contents.get(place) {
                    Some(content) => (page as *mut u8).copy_from(content.as_ptr(), PAGE),
                    None => (page as *mut u8).write_bytes(0, PAGE),
                }
            }
        }
    }
}

pub(crate) struct Memory {
    /// The addresses without a mapping, in ascending order.
    gaps: Vec<Range<usize>>,
    /// The private mappings that can be written.
    writable: Vec<Range<usize>>,
    /// The addresses that are not rewound.
    own: Range<usize>,
    pagemap: File,
    statm: File,
    /// The id of the keeper, or 0.
    keeper: u64,
    /// The end of the heap that `brk` moves.
    heap_end: u64,
    sizes: [u64; 2],
    /// Number of page faults before the last search for written pages.
    faults: i64,
}

impl Memory {
    /// Prepares `malloc` for runs that change no mapping, and lists the mappings.
    pub(crate) fn new(own: Range<usize>) -> io::Result<Memory> {
        // SAFETY: the call has no preconditions. Linux would make all pages of a huge one writable in one fault.
        if unsafe { libc::prctl(libc::PR_SET_THP_DISABLE, 1, 0, 0, 0) } != 0 {
            return Err(io::Error::last_os_error());
        }
        make_room_for_malloc()?;
        let (mut gaps, mut writable, mut previous) = (Vec::new(), Vec::new(), 0);
        for Mapping { range, is_writable, .. } in mappings()? {
            gaps.extend((previous < range.start).then_some(previous..range.start));
            previous = range.end;
            writable.extend(is_writable.then_some(range));
        }
        gaps.extend((previous < END).then_some(previous..END));
        if writable.iter().map(Range::len).sum::<usize>() > MOST_WRITABLE {
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        let (pagemap, statm) = (File::open("/proc/self/pagemap")?, File::open("/proc/self/statm")?);
        let (keeper, heap_end, sizes, faults) = Default::default();
        Ok(Memory { gaps, writable, own, pagemap, statm, keeper, heap_end, sizes, faults })
    }

    /// True if one of these bytes was mapped at the start.
    pub(crate) fn overlaps(&self, address: usize, length: usize) -> bool {
        let end = address.saturating_add(length.max(1));
        // Linux chooses the place of a mapping at 0.
        address != 0 && !self.gaps.iter().any(|gap| gap.start <= address && end <= gap.end)
    }

    /// Counts the pages that a change makes writable as a part of the start.
    pub(crate) fn accept<T>(&mut self, change: impl FnOnce() -> T) -> T {
        let before = self.sizes();
        let result = change();
        if let Some(([_, before], [_, after])) = before.zip(self.sizes()) {
            self.sizes[1] += after.saturating_sub(before);
        }
        result
    }

    /// Starts the keeper.
    ///
    /// # Safety
    ///
    /// The process has one thread, whose stack is not rewound.
    pub(crate) unsafe fn keep(&mut self) -> Option<()> {
        self.sizes = self.sizes()?;
        let mapped = END - self.gaps.iter().map(Range::len).sum::<usize>();
        // Otherwise the list of mappings is out of date.
        (self.sizes[0] as usize == mapped / PAGE).then_some(())?;
        // SAFETY: the caller's. The keeper only makes these calls, and handles no signal.
        unsafe {
            self.heap_end = on_linux(Sysno::brk, [0]).ok()?;
            let (parent, all) = (on_linux(Sysno::getpid, []), u64::MAX);
            // Its end causes no signal, so only a wait for such children sees it.
            self.keeper = on_linux(Sysno::clone, [0]).ok()?;
            if self.keeper == 0 {
                let blocked = [libc::SIG_BLOCK as u64, &raw const all as u64, 0, 8];
                let _ = on_linux(Sysno::rt_sigprocmask, blocked);
                let _ = on_linux(Sysno::close_range, [0, u32::MAX.into()]);
                let _ =
                    on_linux(Sysno::prctl, [libc::PR_SET_PDEATHSIG as u64, libc::SIGKILL as u64]);
                while on_linux(Sysno::getppid, []) == parent {
                    let _ = on_linux(Sysno::pause, []);
                }
                let _ = on_linux(Sysno::exit_group, [0]);
            }
        }
        Some(())
    }

    /// Ends the keeper.
    pub(crate) fn release(&mut self) {
        let keeper = std::mem::take(&mut self.keeper);
        // SAFETY: the keeper is a child that nothing else waits for.
        unsafe {
            if keeper != 0 && on_linux(Sysno::kill, [keeper, libc::SIGKILL as u64]).is_ok() {
                let _ = on_linux(Sysno::wait4, [keeper, 0, libc::__WCLONE as u32 as u64]);
            }
        }
    }

    /// Returns to the start. If that fails, the process can only end. Each run writes to the address `written`.
    ///
    /// # Safety
    ///
    /// No code of the run continues, and the stack of the caller is not rewound.
    pub(crate) unsafe fn restore(&mut self, pages: &mut Pages, written: usize) -> Option<()> {
        let earlier = std::mem::replace(&mut self.faults, faults()?);
        // SAFETY: the caller's.
        unsafe {
            if self.faults != earlier || self.sizes()? != self.sizes {
                is_alone().then_some(())?;
                self.unmap_new()?;
                self.find_written(pages)?;
                // A system whose `pagemap` hides written pages fails here.
                pages.position(written / PAGE * PAGE).ok()?;
            }
            pages.write_back();
        }
        Some(())
    }

    /// Removes the mappings of a run. Fails if it has changed others.
    ///
    /// # Safety
    ///
    /// No code of the run continues.
    unsafe fn unmap_new(&self) -> Option<()> {
        // SAFETY: the caller's.
        unsafe {
            (on_linux(Sysno::brk, [self.heap_end]) == Ok(self.heap_end)).then_some(())?;
            for gap in &self.gaps {
                on_linux(Sysno::munmap, [gap.start as u64, gap.len() as u64]).ok()?;
            }
        }
        (self.sizes()? == self.sizes).then_some(())
    }

    fn find_written(&self, pages: &mut Pages) -> Option<()> {
        const CHUNK: usize = 4096;
        const GROUP: usize = 128;
        let mut entries = [0_u64; CHUNK];
        for range in &self.writable {
            for first in range.clone().step_by(CHUNK * PAGE) {
                let entries = &mut entries[..CHUNK.min((range.end - first) / PAGE)];
                let length = read_at(&self.pagemap, entries, first / PAGE * size_of::<u64>())?;
                (length == size_of_val(entries)).then_some(())?;
                // Most pages of stacks and heaps are never touched.
                for (nth, group) in entries.chunks(GROUP).enumerate() {
                    if *group != [0; GROUP] {
                        self.add_written(pages, first + nth * GROUP * PAGE, group)?;
                    }
                }
            }
        }
        Some(())
    }

    /// Adds the written ones of successive pages, by their entries of `pagemap`.
    fn add_written(&self, pages: &mut Pages, mut page: usize, mut entries: &[u64]) -> Option<()> {
        let mut position = pages.position(page).unwrap_or_else(|next| next);
        while let &[entry, ref rest @ ..] = entries {
            let is_written = entry & (PRESENT | OF_FILE | EXCLUSIVE) == PRESENT | EXCLUSIVE
                || entry & (SWAPPED | GUARD) == SWAPPED;
            if position < pages.count && pages.places[position].0 == page {
                position += 1;
            } else if is_written && !self.own.contains(&page) {
                pages.insert(position, page, self.keeper)?;
                position += 1;
            }
            (page, entries) = (page + PAGE, rest);
        }
        Some(())
    }

    /// Number of pages that are mapped, and of those that are private and writable.
    fn sizes(&self) -> Option<[u64; 2]> {
        let mut text = [0_u8; 160];
        let length = read_at(&self.statm, &mut text, 0)?;
        let mut numbers = str::from_utf8(&text[..length]).ok()?.split(' ');
        Some([numbers.next()?.parse().ok()?, numbers.nth(4)?.parse().ok()?])
    }
}

/// Reads numbers from a file, and returns the number of their bytes. Unlike `File`, it never sets `errno`.
fn read_at<T: Into<u64>>(file: &File, into: &mut [T], offset: usize) -> Option<usize> {
    let arguments =
        [file.as_raw_fd() as usize, into.as_mut_ptr() as usize, size_of_val(into), offset];
    // SAFETY: the callers' numbers may have any bytes.
    unsafe { on_linux(Sysno::pread64, arguments.map(|it| it as u64)) }.ok().map(|it| it as usize)
}

/// Number of page faults of this process.
fn faults() -> Option<i64> {
    // SAFETY: zeros are a valid usage, and the call takes the address of one.
    unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        on_linux(Sysno::getrusage, [libc::RUSAGE_SELF as u64, &raw mut usage as u64]).ok()?;
        Some(usage.ru_minflt + usage.ru_majflt)
    }
}

/// True if the process has no other thread, and no child that could share a written page.
fn is_alone() -> bool {
    // SAFETY: zeros are a valid status, and the calls take the address of one or none.
    unsafe {
        let mut status: libc::stat = std::mem::zeroed();
        let _ = on_linux(Sysno::stat, [c"/proc/self/task".as_ptr() as u64, &raw mut status as u64]);
        // The folder has two links, and one for each thread.
        status.st_nlink == 3
            && on_linux(Sysno::wait4, [u64::MAX, 0, libc::WNOHANG as u64])
                == Err(Errno(libc::ECHILD))
    }
}
