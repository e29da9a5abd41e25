//! Maps the simulator's memory into a process, and unmaps it.

use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};

use stormglass_kernel::calls::Sysno;

use super::layout::{Pages, WRITABLE};
use super::shared::{Shared, joined};
use super::visited::Visited;
use super::{TRAPS_OF_PROCESS, TRAPS_OF_RUN, with};
use crate::memory::PAGE;
use crate::protocol::CHANNEL_SIZE;
use crate::real::{Fallback, count_visit};
use crate::stub::Stub;

impl Stub {
    /// Updates the simulator's mappings in a busy process.
    pub(crate) fn prepare_visit(&mut self) -> Option<()> {
        self.visited.traps = self.visited.traps.saturating_add(1);
        let version = with(|visits| {
            visits.traps = visits.traps.saturating_add(1);
            (visits.traps >= TRAPS_OF_RUN).then_some(visits.version)
        })?;
        (!self.visited.is_barred && self.visited.traps >= TRAPS_OF_PROCESS).then_some(())?;
        let updated = match self.visited.version {
            Some(known) if known == version => Some(()),
            Some(known) if known.forks == version.forks => self.unmap_closed_channels(),
            _ => self.map_home(),
        };
        self.visited.version = updated.map(|()| version);
        let missed = self.channel.take_missed();
        if updated.is_none() {
            self.bar_visits(Fallback::Refused);
        } else if missed != 0
            && let Err(fallback) = self.map_missed(missed)
        {
            self.bar_visits(fallback);
        }
        Some(())
    }

    /// Ends all visits, if the program is about to map addresses that the simulator may use.
    pub(crate) fn make_room(&mut self, range: &Range<u64>) {
        if with(|visits| Some(visits.layout.overlaps(range))) != Some(false) {
            self.bar_visits(Fallback::NearProgram);
        }
    }

    pub(crate) fn bar_visits(&mut self, reason: Fallback) {
        if !self.visited.is_barred && with(|_| Some(())).is_some() {
            count_visit(Err(reason));
        }
        self.unmap_simulator();
        self.visited.is_barred = true;
    }

    /// Removes the mappings that visits have left.
    pub(crate) fn unmap_simulator(&mut self) {
        if self.visited.file.is_some() {
            self.clear_territory();
        }
    }

    /// At first this removes the stack and the vDSO that Linux has given to the stub.
    fn clear_territory(&mut self) -> Option<()> {
        let empty =
            Visited { traps: self.visited.traps, key: self.visited.key, ..Visited::default() };
        if let Some(file) = std::mem::replace(&mut self.visited, empty).file {
            self.call(Sysno::close, [file]);
        }
        for Range { start, end } in with(|visits| Some(visits.layout.territory.clone()))? {
            self.try_call(Sysno::munmap, [start, end - start]).ok()?;
        }
        Some(())
    }

    fn map_home(&mut self) -> Option<()> {
        self.clear_territory()?;
        if self.visited.key.is_none() && with(|visits| Some(visits.has_keys))? {
            self.visited.key = Some(self.try_call(Sysno::pkey_alloc, []).ok()?);
        }
        let (home, file) = with(|visits| {
            visits.shared = visits.shared.take().or_else(Shared::new);
            visits.shared.as_ref().map(|shared| (shared.home as u64, shared.file.as_raw_fd()))
        })?;
        let file = self.open_own(file)?;
        self.visited.file = Some(file);
        // A computer that forbids executable memory files refuses this at once.
        self.try_call(Sysno::mmap, mapping(home..home + PAGE, libc::PROT_EXEC, file, 0)).ok()?;
        self.try_call(Sysno::mmap, mapping(home..home + PAGE, WRITABLE, file, 0)).ok()?;
        self.protect(home..home + PAGE, WRITABLE);
        self.map_code();
        count_visit(Ok(()));
        Some(())
    }

    /// Maps the simulator's executable. If that fails, its pages are shared like all others.
    fn map_code(&mut self) -> Option<()> {
        let (path, code) = with(|it| {
            Some((format!("{}/exe\0", it.shared.as_ref()?.folder), it.layout.code.clone()))
        })?;
        let path = self.bytes(path.as_bytes());
        let file = self.try_call(Sysno::open, [path, libc::O_RDONLY as u64]).ok()?;
        for (Pages { range, protection }, position) in code {
            let arguments = mapping(range.clone(), protection, file, position);
            if self.try_call(Sysno::mmap, arguments).is_ok() {
                self.protect(range, protection);
            }
        }
        self.call(Sysno::close, [file]);
        Some(())
    }

    /// Lets the stub open a file of the simulator.
    fn open_own(&mut self, file: RawFd) -> Option<u64> {
        let path = with(|it| Some(format!("{}/fd/{file}\0", it.shared.as_ref()?.folder)))?;
        let path = self.bytes(path.as_bytes());
        self.try_call(Sysno::open, [path, libc::O_RDWR as u64]).ok()
    }

    fn unmap_closed_channels(&mut self) -> Option<()> {
        let closed = with(|visits| {
            let is_closed = |(address, number): &mut (u64, u64)| {
                visits.channels.get(address).is_none_or(|open| open.2 != *number)
            };
            Some(Vec::from_iter(self.visited.channels.extract_if(.., is_closed)))
        });
        for (address, _) in closed? {
            self.call(Sysno::munmap, [address, CHANNEL_SIZE as u64]);
        }
        Some(())
    }

    fn map_missed(&mut self, address: u64) -> Result<(), Fallback> {
        let below = with(|it| it.channels.range(..=address).next_back().map(|(a, b)| (*a, *b)));
        if let Some((start, (file, position, number))) = below
            && address - start < CHANNEL_SIZE as u64
        {
            let file = self.open_own(file).ok_or(Fallback::Refused)?;
            let range = start..start + CHANNEL_SIZE as u64;
            self.visited.channels.push((start, number));
            self.call(Sysno::mmap, mapping(range.clone(), WRITABLE, file, position));
            self.protect(range, WRITABLE);
            self.call(Sysno::close, [file]);
            return Ok(());
        }
        let new = with(|visits| {
            let shared = visits.shared.as_mut().filter(|_| !(visits.has_other_threads)())?;
            // SAFETY: There is no other thread.
            unsafe { shared.add(address, &visits.layout) };
            let known = std::mem::replace(&mut self.visited.chunks, shared.chunks.len());
            Some(joined(&shared.chunks[known..]))
        });
        let file = self.visited.file.ok_or(Fallback::Refused)?;
        for Pages { range, protection } in new.ok_or(Fallback::OtherThreads)? {
            self.call(Sysno::mmap, mapping(range.clone(), protection, file, range.start));
            self.protect(range, protection);
        }
        Ok(())
    }

    /// Gives the protection key to a new mapping of the simulator's memory.
    fn protect(&mut self, Range { start, end }: Range<u64>, protection: i32) {
        if let Some(key) = self.visited.key {
            self.call(Sysno::pkey_mprotect, [start, end - start, protection as u64, key]);
        }
    }
}

/// The arguments of `mmap` for shared pages.
fn mapping(range: Range<u64>, protection: i32, file: u64, position: u64) -> [u64; 6] {
    let flags = (libc::MAP_SHARED | libc::MAP_FIXED) as u64;
    [range.start, range.end - range.start, protection as u64, flags, file, position]
}
