//! Breakpoints in the code of functions, at which their threads are preempted.
//!
//! The first byte of the instruction is replaced by one that traps. To continue, the instruction is restored, and the
//! next one traps once in its place. A replay takes an invalid instruction, since debuggers pass `SIGILL` on and keep
//! `SIGTRAP`. A search takes `INT3`, which costs a third as much in a virtual machine.
//!
//! All nodes and the simulator share the code, and a trap takes microseconds. So a breakpoint that was once hit in vain
//! is *lifted*: from then on, it is in the code only while a node is *armed* that wants it. A node is armed while its
//! passes [count](Kernel::needs_breakpoints), and so it counts exactly its own.
//!
//! Any code may trap, also on a real thread of a property, and also that of this module if it is inlined into the
//! program. So the handler finds and lifts breakpoints without a lock: it reads samples that never change, and sets
//! atomic flags. It may call `core`, collections and thread-local keys, which have no breakpoints.

use std::arch::asm;
use std::ffi::c_int;
use std::iter::successors;
use std::ops::Range;
use std::ptr::null_mut;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicPtr, AtomicU8, AtomicU64, AtomicUsize};

use libc::{PROT_EXEC, PROT_READ, PROT_WRITE};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::internal::preemption::{Breakpoint, INVALID, PreemptionPoint};
use stormglass_kernel::{Errno, Kernel};

use crate::system::linux::{Handler, PAGE, die_of, on_linux, set_action, unblock};
use crate::system::objects;
use crate::system::switches::outlive_run;

pub(crate) const INT3: u8 = 0xcc;

/// An unused slot of [`Sample::positions`].
const FREE: usize = 0;

/// Sites are scattered over the whole code, so the one is prefetched that comes so many later.
const AHEAD: usize = 8;

/// An instruction with a breakpoint.
#[derive(Clone, Copy)]
struct Site {
    address: usize,
    place: PreemptionPoint,
    length: u8,
    first_byte: u8,
    is_pause: bool,
}

/// The breakpoints that a node has chosen. The nodes of a search all choose the same. It is never freed.
pub(crate) struct Sample {
    chosen: Vec<Breakpoint>,
    /// [`INT3`] or [`INVALID`].
    trap: u8,
    sites: Vec<Site>,
    /// A hash table of the sites by their addresses: their positions plus one. Sorting them takes longer
    /// than a short run.
    positions: Box<[usize]>,
    /// The addresses from the first site to the end of the last.
    span: Range<usize>,
    /// One bit for each site, which is set if it is a `PAUSE`.
    pauses: Vec<u64>,
    /// The same for the lifted sites.
    lifted: Vec<AtomicU64>,
    earlier: Option<&'static Sample>,
}

/// The breakpoints of a node.
pub(crate) struct Wanted {
    sample: &'static Sample,
    /// One bit for each site of the sample.
    bits: Vec<u64>,
    /// While the node is armed, the number of [removals](Shared::removals) that it has made up for.
    armed: Option<u64>,
}

#[derive(Default)]
struct Shared {
    /// Only a step of a node adds a sample, and no other real thread exists then.
    latest: AtomicPtr<Sample>,
    /// Number of times that breakpoints were taken out of the code.
    removals: AtomicU64,
    /// The site whose instruction runs once without its breakpoint.
    stepped: AtomicUsize,
    /// The next instruction, or 0, and its first byte.
    next: AtomicUsize,
    next_byte: AtomicU8,
}

/// Set before statics are copied, so all nodes have the same value.
static SHARED: AtomicPtr<Shared> = AtomicPtr::new(null_mut());

/// Called before `main` begins.
pub(crate) fn prepare() {
    SHARED.store(Box::into_raw(Box::default()), Relaxed);
}

#[inline]
fn shared() -> &'static Shared {
    // SAFETY: no node runs in a process that is not prepared, and it is never freed.
    unsafe { &*SHARED.load(Relaxed) }
}

/// The latest sample comes first.
fn samples() -> impl Iterator<Item = &'static Sample> {
    // SAFETY: samples are never freed.
    successors(unsafe { shared().latest.load(Acquire).as_ref() }, |sample| sample.earlier)
}

/// The samples that have an address, each with the position of its site.
fn sites_at(address: usize) -> impl Iterator<Item = (&'static Sample, usize)> {
    samples().filter_map(move |sample| Some((sample, sample.position(address)?)))
}

/// Lets the processor load a part of the code into its cache, without waiting for it.
fn prefetch(address: usize) {
    // SAFETY: the instruction accepts any address.
    unsafe { asm!("prefetcht0 [{}]", in(reg) address, options(nostack, preserves_flags)) };
}

fn byte_at(address: usize) -> u8 {
    let byte;
    // SAFETY: callers pass the start of an instruction. `read_volatile` is slow with debug assertions.
    unsafe {
        asm!("mov {}, [{}]", out(reg_byte) byte, in(reg) address, options(nostack, preserves_flags))
    };
    byte
}

/// Replaces a byte of code, unless it has this value: each write empties the processor's pipeline.
fn set_byte(address: usize, byte: u8) {
    if byte_at(address) != byte {
        // SAFETY: callers pass the start of an instruction at or after a site, whose page is writable.
        unsafe {
            asm!("mov [{}], {}", in(reg) address, in(reg_byte) byte, options(nostack, preserves_flags))
        };
    }
}

/// The word and the bit of the site at a position.
fn bit_of(position: usize) -> (usize, u64) {
    (position / 64, 1 << (position % 64))
}

/// The slot of [`Sample::positions`] that has an address, or the free one where it belongs.
fn slot_of(address: usize, positions: &[usize], sites: &[Site]) -> usize {
    let mut slot = address % positions.len();
    while positions[slot] != FREE && sites[positions[slot] - 1].address != address {
        slot = (slot + 1) % positions.len();
    }
    slot
}

impl Sample {
    /// Finds the sample with these breakpoints, or plants it.
    pub(crate) fn of(
        chosen: Vec<Breakpoint>,
        trap: u8,
        handler: Handler,
    ) -> Result<&'static Sample, Errno> {
        if let Some(known) = samples().find(|sample| sample.trap == trap && sample.chosen == chosen)
        {
            return Ok(known);
        }
        let sample = Sample::new(chosen, trap);
        if !sample.sites.is_empty() {
            sample.make_writable()?;
            let signal = if trap == INT3 { libc::SIGTRAP } else { libc::SIGILL };
            set_action(signal, handler as usize, libc::SA_NODEFER);
            unblock(signal);
        }
        let sample = &*Box::leak(Box::new(sample));
        shared().latest.store(std::ptr::from_ref(sample).cast_mut(), Release);
        let is_lifted = |(sample, position): (&Sample, usize)| sample.is_lifted(position);
        let (mut sites, mut position, has_earlier) =
            (&sample.sites[..], 0, sample.earlier.is_some());
        while let [site, rest @ ..] = sites {
            if site.is_pause || has_earlier && sites_at(site.address).any(is_lifted) {
                sample.mark_as_lifted(position);
            } else {
                set_byte(site.address, trap);
            }
            (sites, position) = (rest, position + 1);
        }
        Ok(sample)
    }

    fn new(chosen: Vec<Breakpoint>, trap: u8) -> Sample {
        let (earlier, base) = (samples().next(), objects::in_memory(0));
        let mut sites = Vec::with_capacity(chosen.len());
        let mut positions = vec![FREE; 2 * chosen.len() + 1].into_boxed_slice();
        let (mut start, mut end) = (usize::MAX, 0);
        let (mut pauses, mut list) = (vec![0; chosen.len().div_ceil(64)], chosen.as_slice());
        // A seed has thousands of sites. Without optimisation, patterns are several times as fast as iterators.
        while let &[Breakpoint { address, length, place }, ref rest @ ..] = list {
            if rest.len() > AHEAD {
                prefetch(base + rest[AHEAD].address as usize);
            }
            let (address, is_pause) = (base + address as usize, place == PreemptionPoint::PAUSE);
            let first_byte = match earlier {
                Some(_) if let Some((sample, position)) = sites_at(address).next() => {
                    sample.sites[position].first_byte
                }
                _ => byte_at(address),
            };
            if is_pause {
                let (word, bit) = bit_of(sites.len());
                pauses[word] |= bit;
            }
            sites.push(Site { address, place, length, first_byte, is_pause });
            positions[slot_of(address, &positions, &sites)] = sites.len();
            if address < start {
                start = address;
            }
            if address + length as usize > end {
                end = address + length as usize;
            }
            list = rest;
        }
        // Always trapping, pauses would make channels ten times as slow.
        let lifted = pauses.iter().copied().map(AtomicU64::new).collect();
        Sample { chosen, trap, sites, positions, span: start..end, pauses, lifted, earlier }
    }

    /// Makes the pages with its sites writable. They stay so in later runs of the process, since Linux takes longer
    /// for the change than a short run.
    fn make_writable(&self) -> Result<(), Errno> {
        let (start, end) = (self.span.start / PAGE * PAGE, self.span.end);
        let access = PROT_READ | PROT_WRITE | PROT_EXEC;
        let arguments = [start as u64, (end + 1 - start) as u64, access as u64];
        // SAFETY: the pages have code.
        outlive_run(|| unsafe { on_linux(Sysno::mprotect, arguments) }.map(drop))
    }

    fn position(&self, address: usize) -> Option<usize> {
        self.positions[slot_of(address, &self.positions, &self.sites)].checked_sub(1)
    }

    fn is_lifted(&self, position: usize) -> bool {
        let (word, bit) = bit_of(position);
        self.lifted[word].load(Relaxed) & bit != 0
    }

    fn mark_as_lifted(&self, position: usize) {
        let (word, bit) = bit_of(position);
        self.lifted[word].fetch_or(bit, Relaxed);
    }
}

impl Wanted {
    pub(crate) fn new(sample: &'static Sample) -> Wanted {
        Wanted { sample, bits: sample.pauses.iter().map(|pauses| !pauses).collect(), armed: None }
    }

    pub(crate) fn place_at(&self, address: usize) -> Option<PreemptionPoint> {
        let position = self.sample.position(address)?;
        let (word, bit) = bit_of(position);
        (self.bits[word] & bit != 0).then_some(self.sample.sites[position].place)
    }

    pub(crate) fn remove(&mut self, address: usize) {
        if let Some((word, bit)) = self.sample.position(address).map(bit_of) {
            self.bits[word] &= !bit;
        }
    }

    /// Lets each `PAUSE` trap, until no thread is preempted at an instruction.
    pub(crate) fn add_pauses(&mut self) {
        self.bits.iter_mut().zip(&self.sample.pauses).for_each(|(bits, pauses)| *bits |= pauses);
        // Like a removal, this leaves wanted breakpoints out of the code.
        shared().removals.fetch_add(1, Relaxed);
    }

    /// Sets the first byte of each lifted site that the node wants.
    fn set_lifted(&self, byte: impl Fn(&Site) -> u8) {
        let (sites, lifted) = (self.sample.sites.as_slice(), self.sample.lifted.as_slice());
        let (wanted, mut word) = (self.bits.as_slice(), 0);
        while word < wanted.len() {
            let mut bits = lifted[word].load(Relaxed) & wanted[word];
            while bits != 0 {
                let site = &sites[64 * word + bits.trailing_zeros() as usize];
                set_byte(site.address, byte(site));
                bits &= bits - 1;
            }
            word += 1;
        }
    }

    /// Arms the node if it needs its breakpoints, and otherwise disarms it.
    #[inline(never)]
    pub(crate) fn update(&mut self, kernel: &Kernel) {
        if !kernel.needs_breakpoints() {
            return self.disarm(kernel);
        }
        let removals = shared().removals.load(Relaxed);
        if self.armed.replace(removals) != Some(removals) {
            self.set_lifted(|_| self.sample.trap);
        }
    }

    /// Takes the lifted breakpoints of the node out of the code, so that they do not trap again.
    #[inline(never)]
    pub(crate) fn disarm(&mut self, kernel: &Kernel) {
        if self.armed.take().is_some() {
            self.set_lifted(|site| site.first_byte);
            shared().removals.fetch_add(1, Relaxed);
            if !kernel.is_preempted_in_code() {
                let words = self.bits.iter_mut().zip(&self.sample.pauses);
                words.for_each(|(bits, pauses)| *bits &= !pauses);
            }
        }
    }
}

/// Restores the code. No node may run afterwards.
pub(crate) fn remove_all() {
    let Shared { next, next_byte, .. } = shared();
    if next.load(Relaxed) != 0 {
        set_byte(next.load(Relaxed), next_byte.load(Relaxed));
    }
    for sample in samples() {
        let mut sites = sample.sites.as_slice();
        while let [site, rest @ ..] = sites {
            set_byte(site.address, site.first_byte);
            sites = rest;
        }
    }
}

/// Lets a thread continue that has trapped at an address. The breakpoint is lifted unless `is_wanted` returns true.
pub(crate) fn step_over(signal: c_int, address: usize, is_wanted: impl FnOnce() -> bool) {
    let trap = if signal == libc::SIGTRAP { INT3 } else { INVALID };
    let Shared { removals, stepped, next, next_byte, .. } = shared();
    if next.load(Relaxed) == address {
        set_byte(next.swap(0, Relaxed), next_byte.load(Relaxed));
        return set_byte(stepped.load(Relaxed), trap);
    }
    let Some((sample, position)) = sites_at(address).next() else { return die_of(signal) };
    let Site { length, first_byte, .. } = sample.sites[position];
    if is_wanted() {
        let following = address + usize::from(length);
        stepped.store(address, Relaxed);
        next.store(following, Relaxed);
        next_byte.store(byte_at(following), Relaxed);
        set_byte(following, trap);
    } else {
        sites_at(address).for_each(|(sample, position)| sample.mark_as_lifted(position));
        removals.fetch_add(1, Relaxed);
    }
    set_byte(address, first_byte);
}
