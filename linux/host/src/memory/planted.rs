//! The breakpoints that a process has, and the mappings that still lack theirs.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::rc::Rc;

use stormglass_kernel::ThreadId;
use stormglass_kernel::internal::preemption::{Breakpoint, Breakpoints, PreemptionPoint};

use crate::protocol::Unit;

/// A real file, and the address that its start would have.
pub(super) type MappedFile = (Rc<Path>, u64);

#[derive(Clone, Default)]
pub(crate) struct Planted {
    /// The real file of the executable.
    pub(crate) executable: Option<Rc<Path>>,
    /// The mappings of code that have not got their breakpoints, with their ends, by their starts.
    pub(super) new_code: BTreeMap<u64, (u64, MappedFile)>,
    /// The places and the first units of the instructions, by their addresses.
    pub(super) sites: BTreeMap<u64, (PreemptionPoint, Unit)>,
    /// The first units of the pauses, each with its library, by their addresses. Those with a breakpoint are also sites.
    pub(super) pauses: BTreeMap<u64, (Unit, Option<Rc<Path>>)>,
    /// The breakpoints that were chosen in each file, in ascending order.
    pub(super) chosen: BTreeMap<Rc<Path>, Rc<[Breakpoint]>>,
    /// The clocks have got their breakpoints.
    pub(super) has_clocks: bool,
    pub(crate) suspended: Suspended,
}

impl Planted {
    pub(super) fn note_code(&mut self, range: Range<u64>, file: MappedFile) {
        self.new_code.insert(range.start, (range.end, file));
    }

    /// Forgets the breakpoints in memory that is unmapped, or replaced by a file. Anonymous memory keeps them, since
    /// some programs copy their code into huge pages at the same addresses.
    pub(super) fn forget(&mut self, range: &Range<u64>) {
        self.sites.extract_if(range.clone(), |_, _| true).for_each(drop);
        self.pauses.extract_if(range.clone(), |_, _| true).for_each(drop);
    }

    /// Moves the breakpoints of a mapping to its new start.
    pub(super) fn follow(&mut self, old: &Range<u64>, start: u64) {
        fn shift<T>(all: &mut BTreeMap<u64, T>, old: &Range<u64>, start: u64) {
            let moved = Vec::from_iter(all.extract_if(old.clone(), |_, _| true));
            all.extend(moved.into_iter().map(|(address, it)| (address - old.start + start, it)));
        }
        shift(&mut self.sites, old, start);
        shift(&mut self.pauses, old, start);
    }

    pub(super) fn chosen_in(&mut self, path: &Rc<Path>, choose: &Breakpoints) -> Rc<[Breakpoint]> {
        let sorted = || {
            let mut chosen = choose(path);
            chosen.sort_by_key(|breakpoint| breakpoint.address);
            chosen.into()
        };
        self.chosen.entry(path.clone()).or_insert_with(sorted).clone()
    }
}

/// The breakpoints that do not trap, since one thread has passed them often enough. They return for other threads.
#[derive(Clone, Default)]
pub(crate) struct Suspended {
    /// Their addresses, in the order of their suspensions.
    pub(super) addresses: Vec<u64>,
    /// Number of those that each thread has seen.
    pub(super) seen: BTreeMap<ThreadId, usize>,
}
