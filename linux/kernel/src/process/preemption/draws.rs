//! The random choice of preemptions in a search. A replay lists them instead.

use std::time::Duration;

use stormglass_machine::internal::mix;

use super::PreemptionPoint;
use super::plan::{Odds, Rule};
use super::priorities::{HIGHEST_PRIORITY, MOST_DRAWN, Priorities, Prioritized, Priority, USUAL};
use super::state::MOST;
use crate::calls::Sysno;
use crate::descriptors::Object;
use crate::files::Handle;
use crate::{Kernel, ThreadId};

/// The sum of the holds that a seed draws between two starts of a node.
const MOST_HELD: Duration = Duration::from_secs(4);

/// A thread passes a place.
#[derive(Clone, Copy)]
pub(super) struct Pass {
    pub(super) thread: ThreadId,
    pub(super) place: PreemptionPoint,
    /// Number of earlier passes of the place by the node.
    pub(super) nth: u32,
    /// It tells the uses of the place apart.
    pub(super) caller: u64,
}

/// The milliseconds of a hold at a caller, from 16 to 1,000, for two random bytes.
fn length_of_hold(magnitude: u8, part: u8) -> u64 {
    let longest = 1000_u64 >> (magnitude % 6);
    longest - longest * u64::from(part) / 512
}

impl Kernel {
    /// Draws a preemption, with the milliseconds of a hold. A node has one of each kind at a time.
    pub(super) fn draw(&self, odds: Odds, place: PreemptionPoint, nth: u32) -> Option<Option<u64>> {
        let (state, random) = (&self.preemptions, mix(mix(odds.seed ^ place.0) ^ u64::from(nth)));
        if !random.is_multiple_of(odds.one_in.into()) || state.count >= MOST {
            return None;
        }
        let [kind, magnitude, low, high, ..] = mix(random).to_le_bytes();
        let holds = u32::from(kind) * 10 / 256 < odds.holds;
        if self.preempted().any(|is_held| is_held == holds) {
            return None;
        }
        if !holds {
            return self.threads.next().map(|_| None);
        }
        let longest = 1000_u64 >> (magnitude % 10);
        let milliseconds =
            longest - u64::from(u16::from_le_bytes([low, high])) % longest.div_ceil(2);
        (!self.runs_alone() && state.held < MOST_HELD).then_some(Some(milliseconds))
    }

    /// True if no other thread could act during a hold of the running one.
    pub(super) fn runs_alone(&self) -> bool {
        self.threads.next().is_none() && !self.threads.has_waiting() && self.files.sharing.is_none()
    }

    /// Counts a pass of a caller. Returns the number of its passes.
    fn count_caller(&mut self, caller: u64) -> u32 {
        let passes = self.preemptions.passes.entry(PreemptionPoint::instruction(caller).0);
        *passes.and_modify(|it| *it = it.saturating_add(1)).or_insert(1)
    }

    /// Draws the milliseconds of a hold by the [rules](super::Plan::rules).
    pub(super) fn draw_by_rules(&mut self, pass: Pass) -> Option<u64> {
        let plan = self.preemptions.plan.clone()?;
        let (caller, call) = (pass.place.of_caller(pass.caller), pass.place.call());
        let is_new = std::mem::take(&mut self.threads[pass.thread].is_new);
        plan.rules.iter().find_map(|rule| match rule {
            Rule::ByCaller(odds) => self.draw_by_caller(*odds, caller),
            Rule::AtRareCallers { odds, calls } => {
                let (call, _) = call?;
                let is_place = calls.as_ref().is_none_or(|it| it.contains(&call))
                    && !self.runs_command_without_data();
                let passes = is_place.then(|| self.count_caller(caller))?;
                let [magnitude, part, ..] = self.draw_useful(*odds, (caller, passes), passes)?;
                Some(length_of_hold(magnitude, part))
            }
            Rule::AtStarts(odds) => {
                is_new.then_some(())?;
                let [magnitude, part, ..] = self.draw_useful(*odds, (caller, pass.nth), 1)?;
                Some(length_of_hold(magnitude % 2, part))
            }
            Rule::AtSyncs(times) => {
                let syncs = [Sysno::fsync, Sysno::fdatasync].map(|it| (it.id() as u64, false));
                let now = self.write_back.time.now;
                let is_stalled = syncs.contains(&call?) && times.contains(&now) && self.may_hold();
                is_stalled.then(|| ((times.end - now).as_millis() as u64).max(1))
            }
        })
    }

    /// False after the time in which threads can be held.
    pub(super) fn may_hold(&self) -> bool {
        self.time() < self.preemptions.until
    }

    /// True if the running process belongs to a command of the test that has no file of the node open. Its holds would only delay the
    /// command, and the start of an interpreter alone would fill the fault phase with them.
    fn runs_command_without_data(&self) -> bool {
        let is_own_file = |object| match self.descriptors.get(object).object {
            Object::File(file) => matches!(self.files.handle(file), Ok(Handle::Own(_))),
            _ => false,
        };
        self.processes[self.processes.running].inherited.command.is_some()
            && !self.descriptors.table.entries().any(|(_, entry)| is_own_file(entry.object))
    }

    /// Random bytes for a pass of a caller, if a hold there has an effect, and wins against so many times the odds.
    fn draw_useful(&self, odds: Odds, (caller, nth): (u64, u32), times: u32) -> Option<[u8; 8]> {
        let random = mix(mix(odds.seed ^ caller) ^ u64::from(nth));
        let wins = random.is_multiple_of(u64::from(times) * u64::from(odds.one_in));
        (wins && self.may_hold() && !self.runs_alone()).then(|| mix(random).to_le_bytes())
    }

    /// Draws the milliseconds of a hold at one of the first passes of a caller.
    fn draw_by_caller(&mut self, odds: Odds, caller: u64) -> Option<u64> {
        let (now, random) = (self.time(), mix(odds.seed ^ caller));
        if !random.is_multiple_of(odds.one_in.into()) || now < self.preemptions.rests_until {
            return None;
        }
        let [rarity, nth, magnitude, part, ..] = mix(random).to_le_bytes();
        let (passes, state) = (self.count_caller(caller), &mut self.preemptions);
        if passes != 1 + u32::from(nth) % (1 << (rarity % 5)) || state.held >= MOST_HELD {
            return None;
        }
        let milliseconds = length_of_hold(magnitude, part);
        // Otherwise the many callers in the start of a program would use up all holds.
        state.rests_until = now + Duration::from_millis(2 * milliseconds);
        Some(milliseconds)
    }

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
