//! The preemptions that a seed, a sweep or a list wants for a node.

use std::collections::BTreeMap;
use std::panic::RefUnwindSafe;
use std::path::Path;
use std::time::Duration;

use super::{Breakpoint, Odds, PreemptionPoint, Priorities, Rule, Switch};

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
    /// The kernel [notes](crate::Kernel::take_callers) the callers that pass breakpoints.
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
            && !self.notes_callers
            && !self.counts_calls()
    }

    /// True if calls are places, even in a node with one thread.
    #[inline]
    pub(super) fn counts_calls(&self) -> bool {
        !self.rules.is_empty()
            || !self.listed.is_empty()
            || !self.switches.is_empty()
            || self.surveys
    }
}
