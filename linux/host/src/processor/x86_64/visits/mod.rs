//! Runs the simulator's thread inside the real processes of executables, so that a call needs no switch of processes.
//!
//! Two such switches cost ten times as much as the simulation of a call. So a busy process maps the simulator's code,
//! stack and heap at their usual addresses. At a trap, its stub then continues the simulator's thread itself, while the
//! simulator's own process, the *home*, sleeps. Such a *visit* lasts until another executable has to run.
//!
//! No other code needs to know. A real system call of the visitor traps, and so does an access to memory that the
//! process lacks. The stub then sends the registers home, where the instruction is repeated. Missed memory is
//! [shared] before a later visit. So a run is the same with and without visits, as long as these rules hold:
//!
//! * The executable maps nothing near the simulator's addresses. Otherwise it is not visited.
//! * Shared memory [is never unmapped](layout). The exception is a channel, which each process unmaps before its next visit.
//! * The memory becomes private again before the simulator forks.
//! * The executable cannot read or write that memory. Each mapping has a protection key, which the stub locks while the
//!   executable runs. A wild pointer then faults as it does at an address without a mapping.
#![allow(unsafe_code, reason = "shares memory with other processes")]
#![deny(clippy::undocumented_unsafe_blocks)]

#[path = "../../../../stub/x86_64/context.rs"]
pub(super) mod context;
mod layout;
mod shared;
mod travel;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::mem::ManuallyDrop;
use std::ops::Range;
use std::os::fd::{AsRawFd, RawFd};
use std::sync::atomic::Ordering::Relaxed;

use stormglass_kernel::calls::Sysno;

use self::layout::{Layout, Pages, WRITABLE};
use self::shared::{Shared, joined};
use super::computer;
use crate::memory::PAGE;
use crate::protocol::{CHANNEL, CHANNEL_SIZE, Trap, VDSO};
use crate::real::system::system_call;
use crate::real::{Channel, Fallback, count_visit};
use crate::stub::Stub;

/// Numbers of traps that cost about as much as the first visits: to any process, and to each further one.
const TRAPS_OF_RUN: u32 = 1000;
const TRAPS_OF_PROCESS: u32 = 150;

thread_local! {
    static VISITS: RefCell<ManuallyDrop<Option<Visits>>> = const { RefCell::new(ManuallyDrop::new(None)) };
}

struct Visits {
    layout: Layout,
    has_other_threads: fn() -> bool,
    has_keys: bool,
    shared: Option<Shared>,
    /// Number of traps since the memory has become private.
    traps: u32,
    version: Version,
    /// The file, the position and a unique number of each channel, by its address.
    channels: BTreeMap<u64, (RawFd, u64, u64)>,
}

/// Counts the changes that outdate the mappings of visited processes.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Version {
    forks: u64,
    closed_channels: u64,
}

fn with<T>(work: impl FnOnce(&mut Visits) -> Option<T>) -> Option<T> {
    VISITS.with_borrow_mut(|visits| work(visits.as_mut()?))
}

/// True if this computer has the protection keys that keep an executable out of the simulator's memory.
pub fn can_protect_visits() -> bool {
    // SAFETY: No memory gets the key, and the calls touch none.
    unsafe {
        let key = system_call(libc::SYS_pkey_alloc as u64, []);
        key > 0 && system_call(libc::SYS_pkey_free as u64, [key as u64]) == 0
    }
}

/// Lets this thread visit the executables that it starts from now on. `malloc` no longer returns memory to Linux.
///
/// This is for a process that exists for one run. It must not change its own code or remap its statics, as functions
/// need, and only this thread may fork. A fork that bypasses the C library must follow [`end_visits`].
/// Unless [`can_protect_visits`], a wild write of an executable can damage this process.
pub fn allow_visits(has_other_threads: fn() -> bool) {
    extern "C" fn before_fork() {
        end_visits();
    }
    if with(|_| Some(())).is_some() {
        return;
    }
    let Some(layout) = computer::check().ok().and_then(|_| Layout::fix()) else {
        return count_visit(Err(Fallback::Unsupported));
    };
    if layout.overlaps(&(VDSO..CHANNEL + CHANNEL_SIZE as u64)) {
        return count_visit(Err(Fallback::NearStub));
    }
    // SAFETY: The function has no preconditions.
    if unsafe { libc::pthread_atfork(Some(before_fork), None, None) } != 0 {
        return count_visit(Err(Fallback::Unsupported));
    }
    let (shared, traps, version, channels) = Default::default();
    let has_keys = can_protect_visits();
    let visits = Visits { layout, has_other_threads, has_keys, shared, traps, version, channels };
    VISITS.set(ManuallyDrop::new(Some(visits)));
}

/// Brings the thread home, and makes its memory private. Later visits share it anew.
pub fn end_visits() {
    with(|visits| {
        visits.version.forks += 1;
        visits.traps = 0;
        visits.shared.take()
    });
}

pub(crate) fn note_channel(address: u64, file: RawFd, position: u64) {
    with(|it| it.channels.insert(address, (file, position, it.version.closed_channels)));
}

pub(crate) fn forget_channel(address: u64) {
    with(|visits| {
        visits.version.closed_channels += 1;
        visits.channels.remove(&address)
    });
}

/// The simulator's mappings in a real process.
#[derive(Clone, Default)]
pub(crate) struct Visited {
    is_barred: bool,
    traps: u32,
    /// The protection key of the mappings.
    key: Option<u64>,
    /// Its descriptor of the shared memory.
    file: Option<u64>,
    /// Set while it can be visited, if that is still the present version.
    version: Option<Version>,
    /// Number of the shared chunks that it has.
    chunks: usize,
    /// The addresses and numbers of the channels that it has.
    channels: Vec<(u64, u64)>,
}

impl Visited {
    /// The state of a copy of the process.
    pub(crate) fn inherited(&self) -> Visited {
        Visited { traps: 0, ..self.clone() }
    }

    /// True if the simulator visits it.
    pub(crate) fn is_busy(&self) -> bool {
        self.version.is_some() && self.traps >= TRAPS_OF_PROCESS
    }

    /// True if an address is the simulator's, and not the program's.
    pub(crate) fn may_have(&self, address: u64) -> bool {
        let range = address..address.saturating_add(1);
        self.file.is_some() && with(|visits| Some(visits.layout.overlaps(&range))) == Some(true)
    }

    /// Turns a fault of the program in the simulator's memory into a fault at an address without a mapping.
    pub(crate) fn hide_from(&self, trap: Trap) -> Trap {
        const SEGV_MAPERR: i32 = 1;
        const KEY_VIOLATION: u64 = 1 << 5;
        let is_page_fault = trap.signal == libc::SIGSEGV && trap.code != libc::SI_KERNEL;
        if !is_page_fault || !self.may_have(trap.address) {
            return trap;
        }
        let [error, number] = trap.exception;
        Trap { code: SEGV_MAPERR, exception: [error & !KEY_VIOLATION, number], ..trap }
    }

    /// Like [`Channel::exchange`], and continues in that process. `None` if it cannot be visited now.
    pub(crate) fn exchange(&self, channel: &mut Channel, process: u32) -> Option<bool> {
        let version = self.version.filter(|_| self.is_busy())?;
        let (home, stack) = with(|visits| {
            let shared = visits.shared.as_ref().filter(|_| visits.version == version)?;
            Some((shared.home, shared.spare_stack()))
        })?;
        channel.message().home = home as u64;
        let gate = channel.message().gates.visitor;
        // SAFETY: With the queued commands, the mappings of the process are up to date.
        unsafe {
            (*home).process.store(process, Relaxed);
            Some(travel::travel(home, channel.turn(), gate, stack))
        }
    }
}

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
