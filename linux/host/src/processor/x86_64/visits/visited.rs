//! The simulator's mappings in a process, and the visit itself.

use std::sync::atomic::Ordering::Relaxed;

use super::travel;
use super::{TRAPS_OF_PROCESS, Version, with};
use crate::protocol::Trap;
use crate::real::Channel;

/// The simulator's mappings in a real process.
#[derive(Clone, Default)]
pub(crate) struct Visited {
    pub(super) is_barred: bool,
    pub(super) traps: u32,
    /// The protection key of the mappings.
    pub(super) key: Option<u64>,
    /// Its descriptor of the shared memory.
    pub(super) file: Option<u64>,
    /// Set while it can be visited, if that is still the present version.
    pub(super) version: Option<Version>,
    /// Number of the shared chunks that it has.
    pub(super) chunks: usize,
    /// The addresses and numbers of the channels that it has.
    pub(super) channels: Vec<(u64, u64)>,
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
