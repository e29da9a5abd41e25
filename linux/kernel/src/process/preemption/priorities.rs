//! Priorities of threads, as in PCT (Burckhardt and others, ASPLOS 2010).
//!
//! Of the threads that can run, one with the highest priority does. A thread that gives way waits for all others, so such
//! preemptions are the points at which PCT lowers a priority. A thread that yields gets the lowest priority, so it starves no other one.

use std::collections::BTreeMap;

use stormglass_machine::internal::mix;

use super::PreemptionPoint;
use crate::{Kernel, ThreadId};

/// The highest priority. The lowest is 0.
pub const HIGHEST_PRIORITY: u8 = 100;
/// The priority of a thread that has got none.
const USUAL: u8 = HIGHEST_PRIORITY / 2;
/// Most threads of a node for which a seed draws a priority.
const MOST_DRAWN: u32 = 128;

/// The priorities of new threads.
#[derive(Clone, Debug)]
pub enum Priorities {
    /// Those of a replay, by the number of threads that the node has created before.
    Listed(BTreeMap<u32, u8>),
    /// This seed draws them.
    Drawn(u64),
}

/// The priority of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Priority(u8);

impl Priority {
    pub(crate) const LOWEST: Priority = Priority(0);
}

impl Default for Priority {
    fn default() -> Self {
        Priority(USUAL)
    }
}

/// A new thread that has got a priority.
#[derive(Clone, Copy, Debug)]
pub struct Prioritized {
    /// Its number in its node.
    pub tid: i32,
    /// Number of the threads that the node has created before, in the fault phase.
    pub nth: u32,
    /// Its priority.
    pub priority: u8,
}

impl Kernel {
    /// Gives a new thread the priority that the plan has for it.
    pub(crate) fn prioritize(&mut self, thread: ThreadId) {
        let state = &mut self.preemptions;
        let Some(priorities) = state.plan.as_ref().and_then(|it| it.priorities.as_ref()) else {
            return;
        };
        let count = state.passes.entry(PreemptionPoint::CREATION.0).or_default();
        let nth = std::mem::replace(count, *count + 1);
        let priority = match priorities {
            Priorities::Listed(all) => all.get(&nth).copied(),
            Priorities::Drawn(seed) => (nth < MOST_DRAWN).then(|| {
                (mix(mix(*seed) ^ u64::from(nth)) % u64::from(HIGHEST_PRIORITY + 1)) as u8
            }),
        };
        if let Some(priority) = priority.filter(|it| *it != USUAL) {
            state.prioritized.push(Prioritized { tid: self.threads[thread].tid, nth, priority });
            self.threads.set_priority(thread, Priority(priority));
        }
    }

    /// Lets the running thread wait after a call, if a thread with a higher priority can run. It also stops until the
    /// simulation has [taken](Kernel::take_prioritized) a new priority, so that a step which never ends has that in its log.
    #[doc(hidden)]
    #[inline]
    pub fn yields_to_priority(&mut self, thread: ThreadId) -> bool {
        if !self.threads.has_priorities || self.has_ended(thread) {
            return false;
        }
        let is_unreported = !self.preemptions.prioritized.is_empty();
        let is_higher =
            |next: ThreadId| self.threads[next].priority > self.threads[thread].priority;
        let yields = is_unreported || self.threads.next().is_some_and(is_higher);
        if yields {
            self.threads.continue_before_equals(thread);
            self.threads.is_held |= is_unreported;
            self.preemptions.awaits_report |= is_unreported;
        }
        yields
    }

    /// Returns a priority that was just given. After the last one, threads can run.
    #[doc(hidden)]
    pub fn take_prioritized(&mut self) -> Option<Prioritized> {
        let prioritized = self.preemptions.prioritized.pop()?;
        if self.preemptions.prioritized.is_empty()
            && std::mem::take(&mut self.preemptions.awaits_report)
        {
            self.threads.is_held = false;
        }
        Some(prioritized)
    }
}
