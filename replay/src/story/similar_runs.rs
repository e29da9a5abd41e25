//! Shows which deviations and steps a failure needs, by runs without them.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{
    Deviation, Fate, LateTimer, MessageFault, Outcome, Replayed, Signature,
};

use crate::dynamic::runs::{Until, most_events};
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::stored::Without;
use crate::text::escape::shown;
use crate::trace::entries::{Actor, Delivery, Message, Trace};
use crate::trace::timers::TimerName;
use crate::trace::words::span;

/// Limit of the events of all runs: less than a second, if a run is not very long.
const MOST_EVENTS: u64 = 200_000;

/// Most deviations of an expensive run that are judged. A longer log is probably not shrunk, and would take minutes.
const MOST_EXPENSIVE: usize = 10;

/// The least further time that a system gets to recover. Most back-offs end within it.
const LEAST_RESPITE: Duration = Duration::from_secs(60);

/// Makes runs that differ a little from the failing one.
pub(crate) struct SimilarRuns<'w> {
    world: &'w (dyn AnyWorld + 'w),
    log: &'w Log,
    signature: Signature,
    /// Maximum number of events of each run that must fail in the same way.
    most: u64,
    /// The events that all runs may still have.
    left: u64,
    /// Called before each run. There are no more once it returns false.
    keep_going: &'w dyn Fn() -> bool,
}

impl<'w> SimilarRuns<'w> {
    /// The runs for a log whose run has this outcome. `None` if the run passes.
    pub(crate) fn new(world: &'w dyn AnyWorld, log: &'w Log, outcome: &Outcome) -> Option<Self> {
        let signature = outcome.failure.as_ref()?.signature();
        let most = most_events(outcome.events);
        Some(SimilarRuns { world, log, signature, most, left: MOST_EVENTS, keep_going: &|| true })
    }

    /// Makes runs only while `keep_going` returns true. Without runs it has no verdicts.
    pub(crate) fn keep_going(self, keep_going: &'w dyn Fn() -> bool) -> Self {
        SimilarRuns { keep_going, ..self }
    }

    /// Describes the outcome without the deviation at this position. `None` if no more runs are allowed.
    pub(crate) fn without(&mut self, position: usize) -> Option<String> {
        let mut fewer = self.log.deviations.clone();
        if self.world.scenario().hooks().is_expensive() {
            (fewer.len() <= MOST_EXPENSIVE).then_some(())?;
            self.world.use_snapshots();
        }
        fewer.remove(position);
        Some(match self.run(&fewer, u64::MAX)?.failure {
            None => Without::Passes.to_string(),
            Some(failure) if failure.signature() == self.signature => {
                Without::FailsAsWell.to_string()
            }
            Some(failure) => {
                Without::Violates(&shown(&failure.signature().to_string())).to_string()
            }
        })
    }

    /// True if another list fails in the same way. `None` if no more runs are allowed.
    pub(crate) fn fails_with(&mut self, plan: &[Deviation]) -> Option<bool> {
        let failure = self.run(plan, u64::MAX)?.failure;
        Some(failure.is_some_and(|it| it.signature() == self.signature))
    }

    /// The trace of the run with only those deviations that `keeps` accepts by their positions. `None` if it fails in
    /// the same way, or if no more runs are allowed.
    pub(crate) fn baseline(&self, keeps: impl Fn(usize) -> bool) -> Option<Trace> {
        let all = &self.log.deviations;
        let plan = Vec::from_iter((0..all.len()).filter(|it| keeps(*it)).map(|it| all[it].clone()));
        if plan.len() == all.len() || !(self.keep_going)() {
            return None;
        }
        let traced = self.world.trace(self.log.seed, &plan, Until::Events(self.most), None);
        let failure = traced.replayed.outcome.failure;
        failure.is_none_or(|it| it.signature() != self.signature).then_some(traced.trace)
    }

    /// Tells a slow recovery from lasting damage, if more time could satisfy the violated property.
    pub(crate) fn with_more_time(&self) -> Option<String> {
        let (scenario, mut plan) = (self.world.scenario(), self.log.deviations.clone());
        let strategy = scenario.hooks().strategy()?;
        let may_recover = strategy.properties_of_recovery.contains(&&*self.signature.property);
        let end = Deviation::end_of_faults(&plan, &scenario.settings());
        let is_last = |it: &Deviation| matches!(it, Deviation::Request { at, .. } if *at > end);
        if !(may_recover && plan.iter().any(is_last) && (self.keep_going)()) {
            return None;
        }
        // Early last requests are repeated for twice the slack anyway.
        let more = LEAST_RESPITE.max(4 * strategy.slack);
        Deviation::postpone_last_requests(&mut plan, end, more);
        let Replayed { outcome, matched } = self.world.replay(self.log.seed, &plan, u64::MAX);
        let has_waited = plan.iter().zip(matched).any(|(it, has_begun)| is_last(it) && has_begun);
        let verdict = match has_waited.then_some(outcome.failure)? {
            None => "recovering: the run passes",
            Some(failure) if failure.signature() == self.signature => "broken: the run also fails",
            Some(_) => return None,
        };
        Some(format!("{verdict} if its last requests and checks begin {} later", span(more)))
    }

    /// True if the run fails in the same way, and no later, when the message of this entry is lost or its timer waits
    /// for the end of the faults. False if that cannot be tried.
    ///
    /// A later failure proves nothing: the message may have been sent again, and the timer fires in the end. So there
    /// is no verdict for a property that is checked later than its violating step, or has none.
    pub(crate) fn is_irrelevant(&mut self, trace: &Trace, number: usize) -> bool {
        let violating = trace.violation.as_ref().and_then(|violation| trace.get(violation.at?));
        // The steps of a manifest are chosen by their requests, and its runs take seconds.
        if trace.of_manifest || violating.is_none_or(|entry| entry.time < trace.end) {
            return false;
        }
        let Some(fault) = lost_message(trace, number).or_else(|| self.late_timer(trace, number))
        else {
            return false;
        };
        let mut plan = self.log.deviations.clone();
        plan.retain(|other| !has_same_subject(other, &fault));
        plan.push(fault);
        let outcome = self.run(&plan, self.most).filter(|outcome| outcome.time <= trace.end);
        let failure = outcome.and_then(|outcome| outcome.failure);
        failure.is_some_and(|failure| failure.signature() == self.signature)
    }

    /// The deviation that holds back the timer of an entry until the faults end.
    fn late_timer(&self, trace: &Trace, number: usize) -> Option<Deviation> {
        let entry = trace.entry(number);
        let Actor::Node(node) = entry.actor else { return None };
        let TimerName { kind, nth } = entry.timer.clone()?;
        let late =
            Deviation::end_of_faults(&self.log.deviations, &self.world.scenario().settings());
        Some(Deviation::Timer(LateTimer { node: NodeId(node), kind, nth, late }))
    }

    /// The outcome of a plan; `None` if the limit of all events cuts it off.
    fn run(&mut self, plan: &[Deviation], most: u64) -> Option<Outcome> {
        if self.left == 0 || !(self.keep_going)() {
            return None;
        }
        let outcome = self.world.replay(self.log.seed, plan, most.min(self.left)).outcome;
        self.left = self.left.saturating_sub(outcome.events);
        (self.left > 0).then_some(outcome)
    }
}

impl dyn AnyWorld + '_ {
    /// For each message that a cut or a node that is down loses in the run of a plan, the deviation that drops it.
    #[doc(hidden)]
    pub fn lost_messages(&self, seed: u64, plan: &[Deviation]) -> Vec<Deviation> {
        let mut messages = self.trace(seed, plan, Until::END, None).trace.messages;
        messages.retain(|message| matches!(message.delivery, Delivery::CutOff | Delivery::Missed));
        let is_new = |loss: &Deviation| !plan.iter().any(|other| has_same_subject(other, loss));
        messages.iter().filter_map(loss).filter(is_new).collect()
    }
}

/// The deviation that drops the message of an entry.
fn lost_message(trace: &Trace, number: usize) -> Option<Deviation> {
    loss(trace.messages.iter().find(|message| message.received == Some(number))?)
}

/// The deviation that drops a message, if faults can affect it.
fn loss(message: &Message) -> Option<Deviation> {
    let (Actor::Node(from), Actor::Node(to)) = (message.from, message.to) else { return None };
    let (from, to, kind, nth) = (NodeId(from), NodeId(to), message.kind.clone(), message.nth?);
    Some(Deviation::Message(MessageFault { from, to, kind, nth, fate: Fate::Dropped }))
}

/// True if both deviations affect the same message or timer.
fn has_same_subject(one: &Deviation, other: &Deviation) -> bool {
    match (one, other) {
        (Deviation::Message(one), Deviation::Message(other)) => {
            MessageFault { fate: other.fate, ..one.clone() } == *other
        }
        (Deviation::Timer(one), Deviation::Timer(other)) => {
            LateTimer { late: other.late, ..one.clone() } == *other
        }
        _ => false,
    }
}
