//! The state that an address space has on this processor.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use super::loops::branch::{Branch, Counter};

/// The flag of `mmap` for low addresses.
pub(crate) const MAP_LOW: Option<i32> = Some(libc::MAP_32BIT);

#[derive(Clone, Default)]
pub(crate) struct CodeState {
    pub(super) jumps: Jumps,
    pub(super) loops: Loops,
    /// Once it has code that was not scanned: the number of further calls during which `CPUID` traps.
    pub(super) watched_calls: Option<u32>,
}

#[derive(Clone, Default)]
pub(super) struct Jumps {
    /// Number of calls, by the address after the instruction.
    pub(super) calls: BTreeMap<u64, u32>,
    pub(super) replaced: Vec<Replaced>,
    /// Number of used bytes of each page with trampolines.
    pub(super) pages: BTreeMap<u64, u64>,
}

/// The addresses of a replaced call, of its long jump and of its trampoline.
#[derive(Clone, Copy)]
pub(super) struct Replaced {
    pub(super) call: u64,
    pub(super) place: u64,
    pub(super) trampoline: u64,
}

impl Replaced {
    pub(super) fn short_jump(self) -> [u8; 2] {
        [0xeb, self.place.wrapping_sub(self.call + 2) as u8]
    }
}

#[derive(Clone, Default)]
pub(super) struct Loops {
    /// The real file of the executable and the distance of its relocation, until its loops are sought.
    pub(super) executable: Option<(Rc<Path>, u64)>,
    /// The address of the room for counters.
    pub(super) room: u64,
    /// Those that have a breakpoint, by its address.
    pub(super) counted: BTreeMap<u64, Loop>,
    pub(super) retired: Vec<Branch>,
    /// In the order of their slots.
    pub(super) counters: Vec<Counter>,
}

#[derive(Clone)]
pub(super) struct Loop {
    pub(super) branch: Branch,
    /// Number of the node's system calls at its last pass, and the number of changes of that.
    pub(super) last_call: u64,
    pub(super) calls: u32,
    /// Number of its traps since its last counter or that change.
    pub(super) traps: u32,
}
