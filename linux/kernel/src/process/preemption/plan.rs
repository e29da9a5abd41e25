//! The preemptions that a seed, a sweep or a list wants for a node.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::panic::RefUnwindSafe;
use std::path::Path;
use std::time::Duration;

use super::{Breakpoint, PreemptionPoint, Priorities};
use crate::ThreadId;

/// Chooses the breakpoints of an executable file or a shared library.
pub type Breakpoints = Box<dyn Fn(&Path) -> Vec<Breakpoint> + Send + Sync + RefUnwindSafe>;

/// The preemptions of a node in a run.
#[derive(Default)]
pub struct Plan {
    /// Those of a replay, by place and pass. A hold has its milliseconds.
    pub listed: BTreeMap<(PreemptionPoint, u32), Option<u64>>,
    /// Those of a search at calls.
    pub at_calls: Option<Odds>,
    /// Those of a search at instructions.
    pub in_code: Option<Odds>,
    /// Further holds of a search. The first rule that draws a hold applies.
    pub rules: Vec<Rule>,
    /// The hold that the next pass of a caller gets.
    pub armed: Option<ArmedHold>,
    /// The places at which a hold is armed, now or later. Their passes count until then.
    pub awaited: BTreeSet<PreemptionPoint>,
    /// The longest hold that a search may draw, if the scenario has a bound. Successive holds of a thread share it.
    pub longest_hold: Option<Duration>,
    /// Number of threads that belong to the simulation, and not to the program.
    pub helpers: usize,
    /// `None` if no thread is preempted at an instruction.
    pub breakpoints: Option<Breakpoints>,
    /// The scenario or the list may hold a thread at an instruction, which needs no other one that can run.
    pub holds_in_code: bool,
    /// The [clocks](PreemptionPoint::CLOCK) have breakpoints.
    pub traps_clocks: bool,
    /// The kernel [notes](crate::Kernel::take_callers) the callers that pass places.
    pub notes_callers: bool,
    /// Those of the sweep of schedules.
    pub switches: BTreeMap<PreemptionPoint, Switch>,
    /// The kernel [lists](crate::Kernel::take_passed) the places that threads pass.
    pub surveys: bool,
    /// `None` if all threads have the same priority.
    pub priorities: Option<Priorities>,
}

impl Plan {
    /// True if it neither changes nor examines a run.
    pub fn is_empty(&self) -> bool {
        self.at_calls.or(self.in_code).is_none()
            && self.priorities.is_none()
            && !self.counts_calls()
    }

    /// True if calls are places, even in a node with one thread.
    #[inline]
    pub(super) fn counts_calls(&self) -> bool {
        !self.rules.is_empty()
            || !self.listed.is_empty()
            || !self.switches.is_empty()
            || !self.awaited.is_empty()
            || self.notes_callers
            || self.surveys
    }
}

/// A hold that occurs once, at the next pass of a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ArmedHold {
    /// The position of the hold in its schedule.
    pub number: usize,
    /// The instruction or the call before which the thread waits.
    pub place: PreemptionPoint,
    /// The caller of the place, as the kernel has [noted](crate::Kernel::take_callers) it.
    pub caller: u64,
    /// The length of the hold.
    pub milliseconds: u64,
}

/// The random preemptions of a seed at one kind of place.
#[derive(Clone, Copy, Debug)]
pub struct Odds {
    /// The seed of the choices.
    pub seed: u64,
    /// One in so many passes is preempted.
    pub one_in: u32,
    /// Number of holds in ten preemptions. In the others, the thread gives way.
    pub holds: u32,
}

/// A way to choose holds at system calls. Only the first one holds just one thread at a time.
#[derive(Clone, Debug)]
pub enum Rule {
    /// A thread is held once at one in so many callers, however frequent they are.
    ByCaller(Odds),
    /// The nth pass of a caller is held in one of n times so many cases.
    AtRareCallers {
        /// The odds of a first pass.
        odds: Odds,
        /// The numbers of the only calls with holds.
        calls: Option<Vec<u64>>,
    },
    /// One in so many threads is held at its first call.
    AtStarts(Odds),
    /// Each sync that begins in this interval of the true time is held until the interval ends.
    AtSyncs(Range<Duration>),
}

/// Preempts threads at one place. Passes at which no other thread could act do not count.
#[derive(Clone, Copy, Debug)]
pub struct Switch {
    /// The only thread that it preempts.
    pub thread: Option<ThreadId>,
    /// The seed that chooses the passes.
    pub seed: u64,
    /// One in so many passes is preempted.
    pub one_in: u32,
    /// Most preemptions.
    pub times: u32,
    /// The milliseconds of a hold. Several holds have random lengths up to that.
    pub hold: Option<u64>,
    /// A thread that is not held gives way.
    pub gives_way: bool,
}
