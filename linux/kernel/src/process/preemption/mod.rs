//! Preemption: a thread gives way to all others, or is held while time passes.
//!
//! It happens at a *place*: before or after a system call, or at an instruction with a breakpoint. A node counts
//! its passes of each place from the creation of its second thread, so a place and a number identify a preemption.
//! Until then, the calls of its only thread are places of their own.

mod budget;
mod draws;
mod lines;
mod places;
mod plan;
mod priorities;
mod state;
mod survey;
mod switches;

use std::collections::BTreeMap;
use std::mem::{swap, take};
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::Time;

use self::draws::Pass;
pub use self::lines::WaitAtLine;
pub use self::places::{Breakpoint, INVALID, PreemptionPoint};
pub use self::plan::{ArmedHold, Breakpoints, Odds, Plan, Rule, Switch};
pub(crate) use self::priorities::Priority;
pub use self::priorities::{HIGHEST_PRIORITY, Priorities, Prioritized};
use self::state::MOST;
pub(crate) use self::state::Preemptions;
pub use self::state::{Access, Callers, Preempted, Preemption};
use crate::internal::Reason;
use crate::{Kernel, ThreadId};

/// The count of an instruction whose breakpoint is gone, so that its passes are unknown.
const RETIRED: u32 = u32::MAX;
/// Number of calls of `sched_yield` that end a hold: the others probably wait for that thread.
const MOST_YIELDS: u32 = 200;
/// Most passes of an instruction that a plan [notes](Plan::notes_callers). Further ones would cost too many traps.
const MOST_NOTED: u32 = 10_000;
/// The limit for the clocks, which have one place for all callers. An idle runtime reads them thousands of times a second.
const MOST_NOTED_READINGS: u32 = 100_000;

impl Kernel {
    /// Lets threads be preempted in this step. Takes the counts of passes until the
    /// [end](Kernel::end_preemptions). No hold lasts longer than `until`.
    #[doc(hidden)]
    pub fn begin_preemptions(
        &mut self,
        plan: Arc<Plan>,
        passes: &mut BTreeMap<u64, u32>,
        until: Time,
    ) {
        let state = &mut self.preemptions;
        (state.plan, state.until, state.ends_holds) = (Some(plan), until, false);
        swap(&mut state.passes, passes);
    }

    /// Gives the counts back. Returns the number of passes in this step, at calls and at instructions.
    #[doc(hidden)]
    pub fn end_preemptions(&mut self, passes: &mut BTreeMap<u64, u32>) -> [u64; 2] {
        self.preemptions.plan = None;
        swap(&mut self.preemptions.passes, passes);
        take(&mut self.preemptions.passed)
    }

    /// True if the places of several threads count now. Those of other nodes meet them in shared volumes.
    #[inline]
    fn may_preempt(&self) -> bool {
        self.preemptions.plan.as_ref().is_some_and(|it| {
            self.threads.created() > 1 + it.helpers || self.files.sharing.is_some()
        })
    }

    /// The function that chooses breakpoints, if they must be in the code from now on.
    #[doc(hidden)]
    #[inline]
    pub fn breakpoints(&self) -> Option<&Breakpoints> {
        self.preemptions.plan.as_ref().filter(|_| self.may_preempt())?.breakpoints.as_ref()
    }

    /// True if the clocks must have breakpoints from now on.
    #[doc(hidden)]
    #[inline]
    pub fn traps_clocks(&self) -> bool {
        self.preemptions.plan.as_ref().is_some_and(|it| it.traps_clocks)
    }

    /// The callers that have passed places since the last call, if the plan notes them.
    #[doc(hidden)]
    pub fn take_callers(&mut self) -> Callers {
        take(&mut self.preemptions.callers)
    }

    /// True if the running thread could be preempted at an instruction, or may wait for one that is. A function has
    /// its breakpoints, and counts their passes, only then. That is the same in a search and in its replay.
    #[doc(hidden)]
    #[inline]
    pub fn needs_breakpoints(&self) -> bool {
        let Preemptions { plan, count, in_code, .. } = &self.preemptions;
        let is_possible = |plan: &Arc<Plan>| plan.holds_in_code || self.threads.next().is_some();
        *count < MOST && plan.as_ref().is_some_and(is_possible)
            || *in_code != [None; 2] && self.is_preempted_in_code()
    }

    /// True if a search decides on the preemptions at instructions, and no list.
    #[doc(hidden)]
    pub fn draws_in_code(&self) -> bool {
        let draws = |it: &Arc<Plan>| it.in_code.is_some() || it.surveys || !it.switches.is_empty();
        self.preemptions.plan.as_ref().is_some_and(draws)
    }

    /// True if the places at calls count now.
    #[doc(hidden)]
    #[inline]
    pub fn may_preempt_at_calls(&self) -> bool {
        self.preemptions.plan.as_ref().is_some_and(|plan| {
            let is_random = plan.at_calls.is_some() && self.may_preempt();
            is_random || plan.counts_calls()
        })
    }

    /// Counts a pass of an instruction by the running thread. Returns the preemption that is due.
    #[doc(hidden)]
    pub fn pass(
        &mut self,
        thread: ThreadId,
        place: PreemptionPoint,
        caller: u64,
    ) -> Option<Preemption> {
        let counts = self.may_preempt() || place == PreemptionPoint::CLOCK && self.traps_clocks();
        let due = counts.then(|| self.pass_from(thread, place, caller))?;
        self.note_pass(thread, place, due.is_some());
        due
    }

    /// The same for any place. `caller` tells the uses of one place apart.
    pub(crate) fn pass_from(
        &mut self,
        thread: ThreadId,
        place: PreemptionPoint,
        caller: u64,
    ) -> Option<Preemption> {
        if self.has_ended(thread) || self.threads[thread].is_helper {
            return None;
        }
        let is_code = place.call().is_none();
        let place = if is_code || self.may_preempt() { place } else { place.alone() };
        let state = &mut self.preemptions;
        let count = state.passes.entry(place.0).or_default();
        let nth = Some(*count).filter(|nth| *nth != RETIRED)?;
        *count += 1;
        state.passed[usize::from(is_code)] += 1;
        let plan = self.preemptions.plan.as_ref()?;
        if plan.notes_callers {
            self.preemptions.callers.insert((place, caller));
        }
        if let Some(armed) = plan.armed.filter(|it| (it.place, it.caller) == (place, caller))
            && self.may_hold()
            && self.preemptions.fired != Some(armed.number)
        {
            let hold = Some(armed.milliseconds);
            let allowed = self.within_budget(Preemption { thread, place, nth, hold })?;
            self.preemptions.fired = Some(armed.number);
            return Some(allowed);
        }
        if plan.surveys {
            if !place.is_alone() {
                self.survey_pass(thread, place);
            }
            return None;
        }
        let pass = Pass { thread, place, nth, caller };
        if let Some(switch) = plan.switches.get(&place) {
            return self.draw_switch(*switch, pass);
        }
        let hold = match if is_code { plan.in_code } else { plan.at_calls } {
            Some(odds) => self.draw(odds, place, nth)?,
            None if plan.rules.is_empty() => {
                let hold = *plan.listed.get(&(place, nth))?;
                return Some(Preemption { thread, place, nth, hold });
            }
            None => Some(self.draw_by_rules(pass)?),
        };
        self.within_budget(Preemption { thread, place, nth, hold })
    }

    /// Fits a drawn hold into the [longest hold](Plan::longest_hold). `None` if its thread has been held enough.
    fn within_budget(&mut self, drawn: Preemption) -> Option<Preemption> {
        let longest = self.preemptions.plan.as_ref()?.longest_hold;
        let Some((milliseconds, longest)) = drawn.hold.zip(longest) else { return Some(drawn) };
        let now = self.time();
        let hold = self.preemptions.budgets.take((drawn.thread, now), milliseconds, longest)?;
        Some(Preemption { hold: Some(hold), ..drawn })
    }

    /// True if no further pass of an instruction is preempted. The caller must then remove its breakpoint.
    #[doc(hidden)]
    pub fn retires(&mut self, place: PreemptionPoint) -> bool {
        let state = &self.preemptions;
        let Some(plan) = &state.plan else { return true };
        let next = state.passes.get(&place.0).copied().unwrap_or(0);
        let is_needed = match (plan.in_code, plan.switches.get(&place)) {
            (Some(odds), _) => next < 2 * odds.one_in && state.count < MOST,
            (_, Some(switch)) => self.switches_again(*switch, (place, next)),
            _ if plan.surveys => state.survey.examines(place),
            _ if plan.notes_callers && place == PreemptionPoint::CLOCK => {
                next < MOST_NOTED_READINGS
            }
            _ if plan.notes_callers => next < MOST_NOTED,
            _ if plan.awaited.contains(&place) => true,
            _ => plan.listed.range((place, next)..=(place, RETIRED)).next().is_some(),
        };
        if !is_needed {
            self.preemptions.passes.insert(place.0, RETIRED);
        }
        !is_needed
    }

    /// Marks a thread as one of the simulation, which is never preempted.
    #[doc(hidden)]
    pub fn mark_helper(&mut self, thread: ThreadId) {
        self.threads[thread].is_helper = true;
    }

    /// For each preempted thread, true if it is held.
    fn preempted(&self) -> impl Iterator<Item = bool> {
        let threads = self.threads.waiting_for(Reason::Preempted);
        threads.map(|thread| self.threads[thread].waits != Some((Reason::Preempted, None)))
    }

    /// True if a thread has given way, and has not continued yet.
    #[inline]
    pub(crate) fn has_given_way(&self) -> bool {
        self.preemptions.count > 0 && self.preempted().any(|is_held| !is_held)
    }

    /// Lets the running thread wait. No other one runs until the simulation has
    /// [taken](Kernel::take_preempted) the report, so that it also has that of a step that never ends.
    #[doc(hidden)]
    pub fn preempt(&mut self, preemption: Preemption, stack: Vec<u64>) {
        let (now, hold) = (self.time(), preemption.hold.map(Duration::from_millis));
        let name = self.describe_name(preemption.thread);
        let next = self.threads.next().map(|next| self.describe_name(next));
        let state = &mut self.preemptions;
        let until = hold.map(|hold| state.until.min(now + hold)).filter(|until| *until > now);
        state.in_code[usize::from(hold.is_some())] =
            preemption.place.call().is_none().then_some(preemption.thread);
        state.count = state.count.saturating_add(1);
        state.held += hold.unwrap_or_default();
        state.unreported = Some(Preempted { preemption, name, next, stack });
        if hold.is_some() {
            state.yields = 0;
        }
        self.threads[preemption.thread].was_preempted_in_code = preemption.place.call().is_none();
        self.threads.wait(preemption.thread, Reason::Preempted, until);
        self.threads.is_held = true;
    }

    fn describe_name(&self, thread: ThreadId) -> String {
        match String::from_utf8_lossy(&self.threads[thread].name).trim_end_matches('\0') {
            "" => format!("thread {}", self.tid(thread)),
            name => format!("thread {} ({})", self.tid(thread), name.escape_debug()),
        }
    }

    /// Returns the preemption that has just begun. Then other threads can run.
    #[doc(hidden)]
    pub fn take_preempted(&mut self) -> Option<Preempted> {
        let preempted = self.preemptions.unreported.take()?;
        self.threads.is_held = false;
        Some(preempted)
    }

    /// Wakes a thread that has given way, when all others wait. Returns false if there is none.
    #[doc(hidden)]
    #[inline]
    pub fn resume_preempted(&mut self) -> bool {
        // No hold delays the reaction to an error of the disk.
        let ends_holds = self.preemptions.ends_holds || self.disk_errors.is_recent;
        self.preemptions.count > 0 && self.wake_preempted(1, ends_holds) > 0
    }

    fn wake_preempted(&mut self, most: usize, ends_holds: bool) -> usize {
        self.threads.wake_where(self.processes.running, Reason::Preempted, most, |thread| {
            ends_holds || thread.waits == Some((Reason::Preempted, None))
        })
    }

    /// Lets held threads continue before the end of this step.
    #[doc(hidden)]
    pub fn end_holds(&mut self) {
        self.preemptions.ends_holds = true;
    }

    /// Notes that the running thread yields. It may wait for a preempted one.
    pub(crate) fn count_yield(&mut self) {
        self.preemptions.yields = self.preemptions.yields.saturating_add(1);
        self.wake_preempted(usize::MAX, self.preemptions.yields > MOST_YIELDS);
    }

    /// True while a thread is preempted at an instruction. Others may wait for it in a loop.
    #[doc(hidden)]
    pub fn is_preempted_in_code(&self) -> bool {
        let mut threads = self.threads.waiting_for(Reason::Preempted);
        // The logs of releases whose work took no time expect that only the last preemption of each kind counts.
        threads.any(|thread| match self.times_work() {
            true => self.threads[thread].was_preempted_in_code,
            false => self.preemptions.in_code.contains(&Some(thread)),
        })
    }

    /// Lets all other threads go ahead of one that waits in a loop without calls. Returns false if none can run.
    #[doc(hidden)]
    pub fn interrupt_spin(&mut self, thread: ThreadId) -> bool {
        self.wake_preempted(usize::MAX, true);
        let is_useful = self.threads.next().is_some();
        if is_useful {
            // Such a loop takes long to recognize.
            self.preemptions.count = self.preemptions.count.saturating_add(MOST / 2);
            self.threads.give_way(thread);
        }
        is_useful
    }
}
