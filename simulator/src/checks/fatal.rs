//! Steps that never return: endless loops, stack overflows, aborts, exhausted memory.

use std::cell::Cell;
use std::panic::resume_unwind;

use scoped_tls_hkt::scoped_thread_local;
use serde::{Deserialize, Serialize};
use stormglass_machine::{Machine, Time};

use crate::checks::property::{Failure, STEP_RETURNS, Violation};
use crate::decisions::deviation::Deviation;
use crate::execution::underway::Watched;
use crate::execution::{End, Observed, Spec};
use crate::{Cluster, DiskFault, Event, Outcome, Recorded, Replayed, Scenario, Watch, World};

scoped_thread_local!(static ANNOUNCED: for<'a> &'a dyn Fn());

/// Makes a run, and calls `announced` ahead of each event that [is announced](Event::is_announced).
#[doc(hidden)]
pub fn with_announcements<T>(announced: &dyn Fn(), run: impl FnOnce() -> T) -> T {
    ANNOUNCED.set(announced, run)
}

/// Announces the event of a fault to which a machine is about to react.
#[cold]
pub(crate) fn announce() {
    if ANNOUNCED.is_set() {
        ANNOUNCED.with(|announced| announced());
    }
}

impl<M: Machine> Event<'_, M> {
    /// True if the event reports a fault only after the machine has reacted to it.
    ///
    /// The reaction may never return. So an observer counts the [announcement](with_announcements) in place of
    /// the event, and a run that is repeated up to its count contains the fault.
    #[doc(hidden)]
    pub fn is_announced(&self) -> bool {
        matches!(
            self,
            Event::Misbehaved { .. }
                | Event::Crashed { .. }
                | Event::Disk { fault: DiskFault::FlushFailed { .. }, .. }
        )
    }
}

/// A step that never returns.
///
/// Only another process can observe it. It counts the events that a [`Watch`] receives until there
/// are no more. With that number the run can be repeated up to the step.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FatalStep {
    /// Number of events that a [`Watch`] receives before the step, plus the buggify points that fire in it.
    pub events: u64,
    /// Kind of the input.
    pub cause: String,
    /// Node, input and symptom, for people.
    pub detail: String,
}

impl FatalStep {
    /// The failure for this step, after `event` events of the run.
    pub fn failure(&self, event: u64) -> Failure {
        let violation = Violation::new(&*self.detail).because(&*self.cause);
        Failure { property: STEP_RETURNS.to_owned(), violation, event }
    }

    /// The outcome if there is no event before it.
    fn at_once(&self) -> Outcome {
        Outcome { failure: Some(self.failure(0)), chain: 0, events: 0, time: Time::ZERO }
    }
}

/// Ends a run at its last event before a fatal step.
struct UpTo<'w, M: Machine> {
    left: &'w Cell<u64>,
    watch: &'w mut dyn Watch<M>,
}

impl<M: Machine> Watch<M> for UpTo<'_, M> {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.watch.event(cluster, event);
        if !event.is_announced() {
            count_down(self.left);
        }
    }
}

/// Counts an event, and ends the run after the last one.
fn count_down(left: &Cell<u64>) {
    left.set(left.get().saturating_sub(1));
    if left.get() == 0 {
        // The world treats it like a panic of the machine: it ends the run and prints nothing.
        resume_unwind(Box::new(()));
    }
}

impl<S: Scenario> World<'_, S> {
    /// Runs one seed up to a fatal step and records its plan.
    pub fn record_plan_up_to(&mut self, seed: u64, fatal: &FatalStep) -> Recorded {
        self.recorded(&Spec::of_seed(seed).ending(End::Fatal(fatal.clone())))
    }

    /// Replays a plan up to a fatal step.
    pub fn replay_plan_up_to(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        fatal: &FatalStep,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        self.execute_up_to(&Spec::of_list(seed, plan), fatal, Some(watch)).replayed()
    }

    /// Makes a run up to the fatal step. That is its failure, unless it has ended before.
    pub(crate) fn execute_up_to(
        &mut self,
        spec: &Spec<'_>,
        fatal: &FatalStep,
        watch: Watched<S>,
    ) -> Observed<Vec<Deviation>> {
        if fatal.events == 0 {
            let matched = vec![false; spec.list().map_or(0, |it| it.len())];
            let deviations = spec.list().is_none().then(Vec::new);
            return Observed { matched, deviations, ..Observed::of(fatal.at_once()) };
        }
        let (left, mut none) = (&Cell::new(fatal.events), ());
        let watch =
            &mut UpTo { left, watch: watch.map_or(&mut none, |it| it as &mut dyn Watch<_>) };
        let whole = spec.clone().ending(End::WHOLE);
        let observed =
            with_announcements(&|| count_down(left), || self.execute(&whole, Some(watch)));
        if left.get() == 0 {
            self.failure = Some(fatal.failure(self.events()));
        }
        Observed { outcome: self.outcome(), ..observed }
    }
}
