//! Breakpoints in the code of functions, at which their threads are preempted.
//!
//! The first byte of the instruction is replaced by an invalid one. Debuggers pass its `SIGILL` on, which they do not
//! for `SIGTRAP`. To continue, the instruction is restored, and the next one traps once in its place.
//!
//! All nodes and the simulator share the code. A breakpoint that is hit by one that does not want it is *lifted*,
//! and comes back before the code of a node runs that does. So each node counts exactly its own passes.
//!
//! The handler may call `core`, collections and thread-local keys, which have no breakpoints.

use std::cell::UnsafeCell;
use std::collections::BTreeMap;
use std::ffi::{c_int, c_void};
use std::path::Path;
use std::ptr::null_mut;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicPtr};

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE, REG_RIP, siginfo_t, ucontext_t};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::preemption::{Breakpoint, Place};

use crate::fiber::{Fiber, PAGE};
use crate::guard::Guard;
use crate::objects;
use crate::panics::Panic;
use crate::preemption::preempt;
use crate::process::Ended;
use crate::state::{State, ask, is_simulated, suspend, with};
use crate::traps::{Handler, die_of, on_linux, set_action, unblock};

/// The file with the code of all functions.
pub const OWN_EXECUTABLE: &str = "/proc/self/exe";

/// `PUSH ES`, which does not exist in 64-bit code.
const INVALID: u8 = 0x06;

/// The breakpoints of a node, with their addresses in memory.
#[derive(Default)]
pub(crate) struct Wanted {
    sites: BTreeMap<usize, Breakpoint>,
    /// The pauses that it does not want now.
    pauses: Vec<(usize, Breakpoint)>,
}

/// An instruction that has had a breakpoint.
struct Site {
    length: u8,
    first_byte: u8,
    /// Number of nodes that want it.
    users: u32,
    is_planted: bool,
}

/// An instruction that runs once without its breakpoint.
struct Step {
    address: usize,
    next: usize,
    next_byte: u8,
}

#[derive(Default)]
struct Table {
    sites: BTreeMap<usize, Site>,
    /// The lifted sites that a node may want. It has room for all sites.
    lifted: Vec<usize>,
    /// The address of a node's state, and the number of the first lifted sites that it does not want.
    checked: (usize, usize),
    step: Option<Step>,
}

#[derive(Default)]
struct Shared {
    is_used: AtomicBool,
    /// A property may start real threads.
    is_locked: AtomicBool,
    table: UnsafeCell<Table>,
}

/// Set before statics are copied, so all nodes have the same value.
static SHARED: AtomicPtr<Shared> = AtomicPtr::new(null_mut());

/// Called before `main` begins.
pub(crate) fn prepare() {
    SHARED.store(Box::into_raw(Box::default()), Relaxed);
}

#[inline]
fn shared() -> Option<&'static Shared> {
    // SAFETY: it is never freed.
    unsafe { SHARED.load(Relaxed).as_ref() }
}

// Inlined into a function of the program, it would get breakpoints while it holds the lock.
#[inline(never)]
fn table<T>(work: impl FnOnce(&mut Table) -> T) -> T {
    let shared = shared().expect("the process is prepared");
    // A `PAUSE` may have a breakpoint.
    while shared.is_locked.swap(true, Acquire) {}
    // SAFETY: the lock is held, and no work hits a breakpoint.
    let result = work(unsafe { &mut *shared.table.get() });
    shared.is_locked.store(false, Release);
    result
}

/// Replaces a byte of code, and returns the earlier one.
fn replace(address: usize, byte: u8) -> u8 {
    // SAFETY: callers pass the start of an instruction at or after a site, whose page is writable.
    unsafe {
        let earlier = (address as *const u8).read_volatile();
        (address as *mut u8).write_volatile(byte);
        earlier
    }
}

impl Table {
    fn add(&mut self, address: usize, length: u8) {
        let earlier = replace(address, INVALID);
        let new = Site { length, first_byte: earlier, users: 0, is_planted: true };
        let site = self.sites.entry(address).or_insert(new);
        (site.users, site.is_planted) = (site.users + 1, true);
    }

    fn release(&mut self, address: usize) {
        self.sites.entry(address).and_modify(|site| site.users -= 1);
    }

    fn lift(&mut self, address: usize) {
        if let Some(site) = self.sites.get_mut(&address).filter(|site| site.is_planted) {
            replace(address, site.first_byte);
            site.is_planted = false;
            self.lifted.extend((site.users > 0).then_some(address));
        }
    }

    fn begin_step(&mut self, address: usize) {
        let site = &self.sites[&address];
        let next = address + usize::from(site.length);
        replace(address, site.first_byte);
        self.step = Some(Step { address, next, next_byte: replace(next, INVALID) });
    }

    /// Returns false unless the trap at this address ends a step.
    fn end_step(&mut self, trap: usize) -> bool {
        let Some(step) = self.step.take_if(|step| step.next == trap) else { return false };
        replace(step.next, step.next_byte);
        replace(step.address, INVALID);
        true
    }

    /// Plants the lifted sites that a node wants.
    fn restore(&mut self, node: usize, wanted: &BTreeMap<usize, Breakpoint>) {
        let mut position = if self.checked.0 == node { self.checked.1 } else { 0 };
        while let Some(&address) = self.lifted.get(position) {
            if wanted.contains_key(&address) {
                replace(address, INVALID);
                self.sites.entry(address).and_modify(|site| site.is_planted = true);
                self.lifted.swap_remove(position);
            } else {
                position += 1;
            }
        }
        self.checked = (node, position);
    }
}

impl State {
    /// Plants the breakpoints of the node, if their time has come.
    pub(crate) fn plant_breakpoints(&mut self) {
        let Some(choose) = self.kernel.breakpoints().filter(|_| self.breakpoints.is_none()) else {
            return;
        };
        let chosen = choose(Path::new(OWN_EXECUTABLE));
        let chosen = Vec::from_iter(chosen.iter().map(|it| (objects::in_memory(it.address), *it)));
        let start = chosen.iter().map(|(address, _)| address / PAGE * PAGE).min();
        let end = chosen.iter().map(|(address, it)| address + usize::from(it.length) + 1).max();
        let wanted = self.breakpoints.insert(Wanted::default());
        let Some((start, end)) = start.zip(end) else { return };
        let access = (PROT_READ | PROT_WRITE | PROT_EXEC) as u64;
        let arguments = [start as u64, (end - start) as u64, access];
        // SAFETY: the pages have code, and stay executable.
        if let Err(error) = unsafe { on_linux(Sysno::mprotect, arguments) } {
            let message = format!(
                "this computer refuses breakpoints in the code with {error:?}; switch GIVE_WAY_IN_CODE \
                 and HOLD_IN_CODE off"
            );
            return self.end(Ended::Panicked(Panic { place: "start".to_owned(), message }));
        }
        set_action(libc::SIGILL, on_trap as Handler as usize, libc::SA_NODEFER);
        unblock(libc::SIGILL);
        shared().inspect(|shared| shared.is_used.store(true, Relaxed));
        let sites;
        (wanted.pauses, sites) = chosen.into_iter().partition(|(_, it)| it.place == Place::PAUSE);
        wanted.plant(sites);
    }

    /// Gives up all breakpoints of the node.
    pub(crate) fn release_breakpoints(&mut self) {
        if let Some(wanted) = self.breakpoints.take() {
            table(|table| wanted.sites.into_keys().for_each(|address| table.release(address)));
        }
    }
}

impl Wanted {
    fn plant(&mut self, sites: Vec<(usize, Breakpoint)>) {
        self.sites.extend(sites.iter().copied());
        table(|table| {
            sites.iter().for_each(|(address, it)| table.add(*address, it.length));
            table.lifted.retain(|address| !table.sites[address].is_planted);
            table.lifted.reserve(table.sites.len());
            table.checked = (0, 0);
        });
    }

    /// Lets each `PAUSE` trap. Always trapping, they would make channels ten times as slow.
    pub(crate) fn plant_pauses(&mut self) {
        let pauses = std::mem::take(&mut self.pauses);
        self.plant(pauses);
    }

    fn remove(&mut self, address: usize) {
        if let Some(breakpoint) = self.sites.remove(&address) {
            self.pauses.extend((breakpoint.place == Place::PAUSE).then_some((address, breakpoint)));
            table(|table| table.release(address));
        }
    }
}

/// Plants the lifted breakpoints of the calling thread's node, to whose code the thread returns.
#[inline]
pub(crate) fn restore() {
    if shared().is_some_and(|shared| shared.is_used.load(Relaxed)) && is_simulated() {
        // SAFETY: the fiber runs, and is not in a call of `with`.
        let state = unsafe { &*(*Fiber::own()).owner };
        if let Some(wanted) = &state.breakpoints {
            table(|table| table.restore(state.own as usize, &wanted.sites));
        }
    }
}

extern "C-unwind" fn on_trap(signal: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes the registers of the interrupted thread.
    let address = unsafe { (*context.cast::<ucontext_t>()).uc_mcontext.gregs[REG_RIP as usize] };
    let address = address as usize;
    match table(|table| (!table.end_step(address)).then(|| table.sites.contains_key(&address))) {
        None => {}
        Some(false) => die_of(signal),
        Some(true) if is_simulated() && Guard::entries().is_some() && pass(address) => {
            table(|table| table.begin_step(address));
        }
        Some(true) => table(|table| table.lift(address)),
    }
}

/// Lets the calling thread of a node pass a breakpoint. Returns true if the node still wants it.
fn pass(address: usize) -> bool {
    let _guard = Guard::enter();
    // SAFETY: the address is that of a variable of the calling thread.
    let errno = unsafe { *libc::__errno_location() };
    let wanted = || with(|state| Some(state.breakpoints.as_ref()?.sites.get(&address)?.place))?;
    let Some(place) = wanted() else { return false };
    let retires = if place == Place::PAUSE {
        let gives_way = ask(|kernel| kernel.is_preempted_in_code());
        if gives_way {
            ask(|kernel| kernel.give_way(Fiber::thread_id()));
            suspend();
        }
        !gives_way
    } else {
        ask(|kernel| kernel.pass(Fiber::thread_id(), place)).into_iter().for_each(preempt);
        ask(|kernel| kernel.retires(place))
    };
    if retires {
        with(|state| state.breakpoints.iter_mut().for_each(|wanted| wanted.remove(address)));
    }
    // SAFETY: as above.
    unsafe { *libc::__errno_location() = errno };
    wanted().is_some()
}
