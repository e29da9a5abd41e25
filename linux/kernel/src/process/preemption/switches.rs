//! The preemptions that the sweep of schedules asks for, at single places.

use stormglass_machine::internal::mix;

use super::draws::Pass;
use super::plan::Switch;
use super::{Preemption, PreemptionPoint};
use crate::Kernel;

/// Most passes of a place that may be preempted. A later pass would cost too many traps.
const MOST_PASSES: u32 = 10_000;

impl Kernel {
    /// The preemption of a pass of a switch's place.
    pub(super) fn draw_switch(&mut self, switch: Switch, pass: Pass) -> Option<Preemption> {
        let Pass { thread, place, nth, .. } = pass;
        let random = mix(mix(switch.seed ^ place.0) ^ u64::from(nth));
        let is_due = switch.thread.is_none_or(|only| only == thread)
            && random.is_multiple_of(switch.one_in.into())
            && self.switches_again(switch, (place, nth));
        is_due.then_some(())?;
        // Equal holds would keep the threads in step.
        let vary = |most: u64| if switch.times > 1 { 1 + mix(random) % most } else { most };
        let hold = switch.hold.filter(|_| self.may_hold() && !self.runs_alone()).map(vary);
        let held = hold.and_then(|_| self.within_budget(Preemption { thread, place, nth, hold }));
        let gives_way = switch.gives_way && self.has_successor(place);
        let preemption =
            held.or(gives_way.then_some(Preemption { thread, place, nth, hold: None }))?;
        *self.preemptions.switched.entry(place).or_default() += 1;
        Some(preemption)
    }

    /// True if another thread would run while the running one gives way at a place. At a line, that one may be waiting for
    /// the lock of the interpreter.
    pub(super) fn has_successor(&self, place: PreemptionPoint) -> bool {
        self.threads.next().is_some()
            || self.has_given_way()
            || place.is_line() && self.threads.has_waiting()
    }

    /// True if a switch may preempt a pass of its place, or a later one.
    pub(super) fn switches_again(
        &self,
        switch: Switch,
        (place, nth): (PreemptionPoint, u32),
    ) -> bool {
        nth < MOST_PASSES
            && self.preemptions.switched.get(&place).is_none_or(|it| *it < switch.times)
    }
}
