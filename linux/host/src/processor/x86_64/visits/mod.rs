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
mod mappings;
mod shared;
mod travel;
mod visited;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::mem::ManuallyDrop;
use std::os::fd::RawFd;

use self::layout::Layout;
use self::shared::Shared;
pub(crate) use self::visited::Visited;
use super::computer;
use crate::protocol::{CHANNEL, CHANNEL_SIZE, VDSO};
use crate::real::system::system_call;
use crate::real::{Fallback, count_visit};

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
