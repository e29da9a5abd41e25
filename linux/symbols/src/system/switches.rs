//! The settings of a real thread, which tell the code of nodes from that of the simulation.

use std::cell::Cell;

use crate::system::saved::start::Start;

/// The settings of a real thread that runs nodes.
pub(crate) struct Switches {
    /// True while the code of a node runs. Linux reads it at each system call of the thread.
    pub(crate) is_inside: Cell<bool>,
    pub(crate) reports_calls: Cell<bool>,
    pub(crate) reports_counter: Cell<bool>,
    /// Number of forks between the first process and this one.
    pub(crate) generation: Cell<u32>,
    /// The state to which this process is rewound, or null.
    pub(crate) start: Cell<*mut Start>,
}

thread_local! {
    /// For a fiber, those of the real thread under it. Otherwise null.
    pub(crate) static UNDERLYING: Cell<*const Switches> = const { Cell::new(std::ptr::null()) };
    pub(crate) static SWITCHES: Switches = const {
        Switches {
            is_inside: Cell::new(false),
            reports_calls: Cell::new(false),
            reports_counter: Cell::new(false),
            generation: Cell::new(0),
            start: Cell::new(std::ptr::null_mut()),
        }
    };
}

/// The settings of the real thread on which the caller runs. They live as long as that thread.
pub(crate) fn switches() -> *const Switches {
    let underlying = UNDERLYING.get();
    if underlying.is_null() { SWITCHES.with(std::ptr::from_ref) } else { underlying }
}

/// True if the calling thread belongs to a node, and runs the code of that node.
#[inline]
pub(crate) fn is_simulated() -> bool {
    let underlying = UNDERLYING.get();
    // SAFETY: the real thread under a running fiber is alive.
    !underlying.is_null() && unsafe { (*underlying).is_inside.get() }
}

/// True if the calling thread belongs to a node, and runs the code of the simulator.
pub(crate) fn is_outside() -> bool {
    !UNDERLYING.get().is_null() && !is_simulated()
}

/// Lets a thread that [is outside](is_outside) count as one of its node again.
pub(crate) fn return_inside() {
    // SAFETY: they outlive the caller.
    unsafe { (*switches()).is_inside.set(true) };
}

/// Differs between a real process and its children.
pub(crate) fn generation() -> u32 {
    // SAFETY: they outlive the caller.
    unsafe { (*switches()).generation.get() }
}

/// Notes that a node changes the mapping of some memory, or drops its content. It allocates nothing.
pub(crate) fn note_change(address: u64, length: u64) {
    // SAFETY: the switches outlive the caller, and no other code uses the start during a run.
    if let Some(start) = unsafe { (*switches()).start.get().as_mut() } {
        start.is_lost |= start.memory.overlaps(address as usize, length as usize);
    }
}

/// Notes a node's `mmap`. Without `MAP_FIXED` it replaces nothing, even if its address is in use.
pub(crate) fn note_mapping(address: u64, length: u64, flags: i32) {
    if flags & libc::MAP_FIXED != 0 {
        note_change(address, length);
    }
}

/// Changes the permissions of code so that a rewind keeps them. The caller restores the content of those pages.
pub(crate) fn outlive_run<T>(change: impl FnOnce() -> T) -> T {
    // SAFETY: the switches outlive the caller, and no other code uses the start during a run.
    match unsafe { (*switches()).start.get().as_mut() } {
        Some(start) => start.memory.accept(change),
        None => change(),
    }
}
