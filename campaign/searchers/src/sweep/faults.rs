//! The faults of one step, with their lengths and their scripts.

use std::time::Duration;

use stormglass_simulator::internal::LONGEST_DELAY;
use stormglass_simulator::internal::execution::Occasion;
use stormglass_simulator::internal::steps::{Repetition, Step, StepFault, Way};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use super::lists::Listed;
use super::script::Script;
use super::trial::late_work;
use crate::System;

/// The time for which a crashed node stays down. Longer outages are those of [`Way::Silence`] and of seeds.
pub(super) const DOWN: Duration = Duration::from_millis(100);
/// The length of a silence. It outlasts the usual limits of 30 s, also if a program only polls for them.
const SILENCE: Duration = Duration::from_secs(35);
/// The longest hold of a thread at one step.
pub(super) const LONGEST_HOLD: Duration = Duration::from_secs(1);
/// Number of the repetitions of a fault: twice the usual size of a pool.
const REPETITIONS: u32 = 20;
/// Fewer repetitions are not worth a run.
const FEWEST_REPETITIONS: u32 = 5;

/// The faults that fit a step, with the lengths of crashes.
pub(super) fn fitting(step: &Step) -> impl Iterator<Item = StepFault> {
    step.faults().map(|it| StepFault { lasts: DOWN * it.way.is_crash().into(), ..it })
}

/// A step with the knowledge about its system.
pub(super) struct Breaker<'b> {
    pub(super) system: &'b System,
    /// The lists of the idle system, and then of each type of request.
    pub(super) lists: &'b [Listed],
    pub(super) step: &'b Step,
    /// The type of the request that is in flight.
    pub(super) awaiting: Option<u32>,
}

impl Breaker<'_> {
    fn took(&self, request: u32) -> Duration {
        self.lists[request as usize + 1].took().unwrap_or(self.system.settings.latency)
    }

    /// The longest outage from its step on. A run lasts longer for late work, even if its fault phase has a fixed length.
    pub(super) fn room(&self) -> Duration {
        let (system, at) = (self.system, self.step.at);
        let end = system.settings.storm + late_work(system) * system.is_late(at).into();
        system.strategy.room(at, end.max(system.latest()))
    }

    pub(super) fn longest_delay(&self) -> Duration {
        let (room, settings) = (self.room(), &self.system.settings);
        if settings.faults.clog { room } else { room.min(settings.latency * LONGEST_DELAY) }
    }

    /// Gives a silence its length.
    pub(super) fn with_length(&self, fault: StepFault) -> StepFault {
        let lasts = whole_millis(SILENCE.min(self.room()));
        if fault.way == Way::Silence { StepFault { lasts, ..fault } } else { fault }
    }

    /// The run in which the request and its fault are repeated, if there is time for enough of them.
    pub(super) fn repeated(&self, fault: StepFault) -> Option<(StepFault, Script)> {
        let request = self.awaiting?;
        let interval = whole_millis(self.took(request) * 2 + fault.lasts) + MILLISECOND;
        let room = self.room().saturating_sub(fault.lasts);
        let times = (room.as_millis() / interval.as_millis()).min(REPETITIONS.into()) as u32;
        let steps = self.lists[request as usize + 1].steps.iter();
        // If no other step of the request has this place, the fault may hit it in any context.
        let is_only_pass = steps.filter(|it| it.place == self.step.place).count() == 1;
        let place = is_only_pass.then_some(self.step.place);
        let repetition = Some(Repetition { times, within: interval * times, place });
        (times >= FEWEST_REPETITIONS).then(|| {
            (StepFault { repetition, ..fault }, Script::repetition(request, times, interval))
        })
    }

    /// Lets a delay or a hold outlast a request of another type.
    pub(super) fn held(&self, fault: StepFault, other: u32) -> StepFault {
        self.outlasting(fault, self.took(other))
    }

    /// Lets it outlast one request of each type.
    pub(super) fn held_for_round(&self, fault: StepFault) -> StepFault {
        self.outlasting(fault, (0..self.system.types()).map(|it| self.took(it)).sum())
    }

    /// The lengths up to `longest` that just exceed a timeout of its node or its peer, the longest first.
    pub(super) fn beyond_timeouts(&self, longest: Duration) -> impl Iterator<Item = Duration> {
        let (System { profile, settings, .. }, node) = (self.system, self.step.id.node);
        let peer = self.step.action.passage().map_or(node, |it| it.peer);
        profile.beyond_timeouts([node, peer], settings.latency, longest).into_iter().rev()
    }

    /// The length of a delay after which the client has given its request up.
    pub(super) fn beyond_patience(&self) -> Option<Duration> {
        let lasts = whole_millis(self.system.workload.timeout * 21 / 20);
        self.awaiting.and(Some(lasts)).filter(|it| !it.is_zero() && *it <= self.longest_delay())
    }

    fn outlasting(&self, fault: StepFault, work: Duration) -> StepFault {
        // The work ends in this time, even if it needs a new connection.
        let enough = whole_millis(work * 2 + self.system.settings.latency * 8) + MILLISECOND;
        let lasts = match fault.way {
            Way::Hold(lasts) => lasts,
            way if way.is_preemption() => enough.min(LONGEST_HOLD),
            _ => enough.min(self.longest_delay()),
        };
        StepFault { lasts, ..fault }
    }

    /// The type of the request that is in flight, if a second client can send a request beside it.
    fn raced(&self) -> Option<u32> {
        self.awaiting.filter(|_| self.system.workload.has_second_client())
    }

    /// The runs in which a delay or a hold stalls the request that is in flight, one for each of its variations of
    /// [each stall](Occasion::EachStall).
    pub(super) fn beside_notes(&self, fault: StepFault) -> Vec<(StepFault, Script)> {
        let Some(own) = self.raced() else { return Vec::new() };
        (0..)
            .zip(&self.system.workload.variations)
            .filter(|(_, it)| it.kind == own && it.occasion == Occasion::EachStall)
            .map(|(nth, _)| (self.held(fault, own), Script::last_note(self.system, nth)))
            .collect()
    }

    /// The runs in which a delay or a hold stalls the request that is in flight, each with the type that a second client sends.
    pub(super) fn beside_requests(&self, fault: StepFault) -> Vec<(u32, (StepFault, Script))> {
        let Some(own) = self.raced() else { return Vec::new() };
        let run =
            |other| (self.held(fault, other), Script::second_request(self.system, own, other));
        (0..self.system.types()).map(|other| (other, run(other))).collect()
    }
}
