//! The preemptions of a node so far.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::Time;
use stormglass_machine::internal::{Passed, Touch};

use super::budget::Budgets;
use super::places::PreemptionPoint;
use super::plan::Plan;
use super::priorities::Prioritized;
use crate::{ProcessId, ThreadId};

/// Most preemptions that a seed draws between two starts of a node.
pub(super) const MOST: u32 = 64;

/// Places, each with a caller that has passed it.
pub type Callers = BTreeSet<(PreemptionPoint, u64)>;

/// One preemption.
#[derive(Clone, Copy, Debug)]
pub struct Preemption {
    /// The preempted thread.
    pub thread: ThreadId,
    /// Its place.
    pub place: PreemptionPoint,
    /// Number of earlier passes of the place by the node.
    pub nth: u32,
    /// The milliseconds of a hold.
    pub hold: Option<u64>,
}

/// A preemption that has begun, with the facts for its story.
#[derive(Debug)]
pub struct Preempted {
    /// The preemption.
    pub preemption: Preemption,
    /// The name of the thread.
    pub name: String,
    /// The name of the thread that runs next.
    pub next: Option<String>,
    /// The addresses of its calls in the executable file, the innermost first. Empty if they are unknown.
    pub stack: Vec<u64>,
}

#[derive(Default)]
pub(crate) struct Preemptions {
    /// Only during a step of the fault phase.
    pub(super) plan: Option<Arc<Plan>>,
    pub(super) passes: BTreeMap<u64, u32>,
    /// Number of passes in this step, at calls and at instructions.
    pub(super) passed: [u64; 2],
    /// The end of the fault phase, and of all holds.
    pub(super) until: Time,
    pub(super) count: u32,
    pub(super) held: Duration,
    pub(super) budgets: Budgets,
    pub(super) yields: u32,
    /// The earliest time of the next hold [by its caller](super::Rule::ByCaller).
    pub(super) rests_until: Time,
    /// No thread stays held after this step.
    pub(super) ends_holds: bool,
    /// The last threads that have given way and that were held, if that was at an instruction.
    pub(super) in_code: [Option<ThreadId>; 2],
    pub(super) unreported: Option<Preempted>,
    pub(super) callers: Callers,
    /// The number of the latest [armed](Plan::armed) hold that has occurred.
    pub(super) fired: Option<usize>,
    /// Number of the preemptions by each of the [switches](Plan::switches).
    pub(super) switched: BTreeMap<PreemptionPoint, u32>,
    pub(super) survey: Survey,
    /// The priorities that the simulation has not taken yet, and true if all threads wait for that.
    pub(super) prioritized: Vec<Prioritized>,
    pub(super) awaits_report: bool,
}

impl Preemptions {
    /// True in a step in which threads can be preempted.
    pub(crate) fn is_active(&self) -> bool {
        self.plan.is_some()
    }
}

/// Most examined passes of one place.
pub(super) const MOST_PASSES: usize = 48;

/// The use of an address by an instruction, or by the function that it calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    /// The place of the instruction.
    pub place: PreemptionPoint,
    /// Its thread.
    pub thread: ThreadId,
    /// The value at the address before the access, and after it.
    pub values: [u64; 2],
    /// The address lies on the stack of the thread. A later thread may get the same stack.
    pub is_local: bool,
}

impl Access {
    fn is_write(self) -> bool {
        self.values[0] != self.values[1]
    }

    /// True if both differ at most in their values.
    pub(super) fn resembles(self, other: Access) -> bool {
        Access { values: other.values, ..self } == other && self.is_write() == other.is_write()
    }
}

#[derive(Default)]
pub(super) struct Survey {
    /// Each place with the threads of its examined passes.
    pub(super) places: BTreeMap<PreemptionPoint, (Passed, Vec<ThreadId>)>,
    /// The places with news since the simulation has taken them.
    pub(super) changed: BTreeSet<PreemptionPoint>,
    /// The accesses to each address, each with the number of threads that had been created before.
    pub(super) accesses: BTreeMap<(ProcessId, u64), Vec<(Access, usize)>>,
    /// For each thread, the thread that has passed the first place after its creation. That is its creator.
    pub(super) creators: Vec<ThreadId>,
    pub(super) passes: u64,
}

impl Survey {
    /// False if no further pass of a place is examined.
    pub(super) fn examines(&self, place: PreemptionPoint) -> bool {
        self.places.get(&place).is_none_or(|(_, threads)| threads.len() < MOST_PASSES)
    }

    pub(super) fn mark_shared(&mut self, place: PreemptionPoint) {
        if let Some((passed, _)) = self.places.get_mut(&place)
            && passed.touch > Touch::Shared
        {
            passed.touch = Touch::Shared;
            self.changed.insert(place);
        }
    }

    /// True if the order of two accesses to one address matters, and could be the other one.
    pub(super) fn conflict(&self, (earlier, created): (Access, usize), later: Access) -> bool {
        let index = later.thread.0 as usize;
        let precedes_creation =
            index >= created && self.creators.get(index) == Some(&earlier.thread);
        // Code without breakpoints, such as `memcpy`, may have written between two reads.
        let has_changed = earlier.is_write() || later.is_write() || earlier.values != later.values;
        earlier.thread != later.thread
            && has_changed
            && !(earlier.is_local && later.is_local)
            && !precedes_creation
    }
}
