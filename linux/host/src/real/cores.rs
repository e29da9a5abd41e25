//! Keeps the simulator's thread and its stubs on one core.
//!
//! They take turns, so a second core gains nothing, and waking it costs more than a system call.

use std::cell::{Cell, RefCell};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::rc::{Rc, Weak};

use libc::cpu_set_t;

/// Number of simulators that may share a core. Further ones are not pinned.
const MOST_ON_A_CORE: usize = 16;

thread_local!(static PIN: RefCell<Weak<Pin>> = const { RefCell::new(Weak::new()) });

/// Pins the calling thread and its future children until it is dropped.
pub(crate) struct Pin {
    allowed: cpu_set_t,
    /// An abstract socket, whose name tells other simulators that the core is taken. It leaves no file.
    claim: Cell<Option<UnixDatagram>>,
}

impl Pin {
    /// Pins the thread to the least claimed core, unless it is pinned already.
    pub(crate) fn current_thread() -> Option<Rc<Pin>> {
        PIN.with_borrow_mut(|known| {
            let pin = known.upgrade().or_else(|| Pin::new().map(Rc::new))?;
            *known = Rc::downgrade(&pin);
            Some(pin)
        })
    }

    fn new() -> Option<Pin> {
        let pin = Pin { allowed: affinity(), claim: Cell::new(None) };
        pin.claim_core().map(|()| pin)
    }

    fn claim_core(&self) -> Option<()> {
        // SAFETY: Zeros are an empty set, and the call has no preconditions.
        let (mut chosen, current) = unsafe { (std::mem::zeroed(), libc::sched_getcpu() as usize) };
        // SAFETY: The numbers are within the set.
        let is_allowed = |core: &usize| unsafe { libc::CPU_ISSET(*core, &self.allowed) };
        let mut cores: Vec<usize> = (0..libc::CPU_SETSIZE as usize).filter(is_allowed).collect();
        cores.sort_by_key(|core| *core != current);
        let mut places =
            (0..MOST_ON_A_CORE).flat_map(|rank| cores.iter().map(move |core| (*core, rank)));
        let (core, claim) = places.find_map(|(core, rank)| {
            let name = SocketAddr::from_abstract_name(format!("stormglass-core-{core}-{rank}"));
            Some((core, UnixDatagram::bind_addr(&name.ok()?).ok()?))
        })?;
        // SAFETY: The number is within the set.
        unsafe { libc::CPU_SET(core, &mut chosen) };
        set_affinity(0, &chosen);
        self.claim.set(Some(claim));
        Some(())
    }
}

/// Leaves the core of this thread to other simulators, since its nodes never run again.
pub fn release_core() {
    PIN.with_borrow(Weak::upgrade).inspect(|pin| pin.claim.set(None));
}

/// Pins a copy of such a thread to the least claimed core.
pub fn move_to_free_core() {
    PIN.with_borrow(Weak::upgrade).and_then(|pin| pin.claim_core());
}

/// Moves a process to the cores of this thread.
pub(crate) fn share_core(process: u32) {
    set_affinity(process, &affinity());
}

/// The cores of this thread. The set is empty if the call fails.
fn affinity() -> cpu_set_t {
    // SAFETY: Zeros are an empty set, and the size is that of the set.
    unsafe {
        let mut cores = std::mem::zeroed();
        libc::sched_getaffinity(0, size_of::<cpu_set_t>(), &raw mut cores);
        cores
    }
}

/// The process 0 is this thread. A failure only costs speed.
fn set_affinity(process: u32, cores: &cpu_set_t) {
    // SAFETY: The size is that of the set.
    unsafe { libc::sched_setaffinity(process as libc::pid_t, size_of::<cpu_set_t>(), cores) };
}

impl Drop for Pin {
    fn drop(&mut self) {
        set_affinity(0, &self.allowed);
    }
}
