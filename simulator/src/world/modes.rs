//! The ways to run a world: search a seed, record it, or replay a plan.

use serde::{Deserialize, Serialize};
use stormglass_machine::{Machine, Time};

use crate::checks::property::{BOUNDED_EVENTS, Failure};
use crate::decisions::Decider;
use crate::decisions::deviation::Deviation;
use crate::execution::{End, Further, Spec};
use crate::run::Run;
use crate::{
    Cluster, Counters, Event, KnownFailure, RequestNumber, Scenario, Seeds, World, checks::panic,
};

/// Receives the events of a run, in order.
pub trait Watch<M: Machine> {
    /// Called for each event.
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>);
}

/// Ignores all events.
impl<M: Machine> Watch<M> for () {
    #[inline]
    fn event(&mut self, _: &Cluster<M>, _: Event<'_, M>) {}
}

impl<M: Machine, W: Watch<M> + ?Sized> Watch<M> for &mut W {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        (**self).event(cluster, event);
    }
}

/// Both receive all events.
impl<M: Machine, V: Watch<M>, W: Watch<M>> Watch<M> for (V, W) {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.0.event(cluster, event);
        self.1.event(cluster, event);
    }
}

/// The end of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The first violation, which ended the run. Without one, the first listed defect after which the run continued.
    pub failure: Option<Failure>,
    /// The run hash.
    pub chain: u64,
    /// Number of events.
    pub events: u64,
    /// True time at the end.
    pub time: Time,
}

impl Outcome {
    /// The run hash: the field [`chain`](Outcome::chain).
    pub fn run_hash(&self) -> u64 {
        self.chain
    }

    /// True if both belong to the same run. The description of a violation may differ: it may print
    /// a hash map, whose order differs each time.
    pub fn is_same_run(&self, other: &Outcome) -> bool {
        let violated = |outcome: &Outcome| {
            let Failure { property, violation, event } = outcome.failure.clone()?;
            Some((property, violation.cause, violation.known, event))
        };
        (self.chain, self.events, self.time) == (other.chain, other.events, other.time)
            && violated(self) == violated(other)
    }
}

/// A run and its deviations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded<R = RequestNumber> {
    /// Its end.
    pub outcome: Outcome,
    /// The differences from the fault-free run.
    pub deviations: Vec<Deviation<R>>,
}

/// The run of a list of deviations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replayed {
    /// Its end.
    pub outcome: Outcome,
    /// For each deviation of the list, whether it has taken effect.
    pub matched: Vec<bool>,
}

impl<'s, S: Scenario> World<'s, S> {
    /// Runs one seed. The fast path: records nothing.
    pub fn search(&mut self, seed: u64) -> Outcome {
        let mut decisions = self.draw(&Spec::of_seed(seed));
        let most_events = self.settings.max_events;
        let outcome = self.run_plan(seed, most_events, Decider::Search(&mut decisions), None);
        self.sites = decisions.sites;
        self.count_run();
        outcome
    }

    /// Runs one seed with a watch. The same run as that of [`search`](World::search), but it
    /// changes neither the counters nor the `sometimes` properties of this world.
    pub fn watch(&mut self, seed: u64, watch: &mut dyn Watch<S::Machine>) -> Outcome {
        let mut decisions = self.draw(&Spec::of_seed(seed));
        let most_events = self.settings.max_events;
        let outcome =
            self.run_plan(seed, most_events, Decider::Search(&mut decisions), Some(watch));
        self.sites = decisions.sites;
        outcome
    }

    /// Runs one seed and records its plan. The same run as that of [`search`](World::search).
    pub fn record_plan(&mut self, seed: u64) -> Recorded {
        self.recorded(&Spec::of_seed(seed))
    }

    pub(crate) fn recorded(&mut self, spec: &Spec<'_>) -> Recorded {
        let observed = self.execute(spec, None);
        self.count_scope(&observed.scope);
        Recorded { outcome: observed.outcome, deviations: observed.deviations.unwrap_or_default() }
    }

    /// Runs the fault-free run with these deviations. The seed determines the nodes' own random
    /// numbers and the first readings of their monotonic clocks. The run ends without a violation
    /// after `most_events`, if the scenario allows as many.
    pub fn replay_plan(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed {
        self.execute(&Spec::of_list(seed, plan).ending(End::Within(most_events)), None).replayed()
    }

    /// The same run as that of [`replay_plan`](World::replay_plan), with a watch.
    pub fn replay_plan_watched(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        let spec = Spec::of_list(seed, plan).ending(End::Within(most_events));
        self.execute(&spec, Some(watch)).replayed()
    }

    /// Runs a list for exactly so many events, or to its end.
    pub fn replay_beginning(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        events: u64,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        self.execute(&Spec::of_list(seed, plan).ending(End::Exactly(events)), Some(watch))
            .replayed()
    }

    /// Runs a list for `after` events, and continues with what another seed draws. Requests and episodes of
    /// the list that would begin later are left out.
    ///
    /// Many such futures of one moment show how likely a failure is from then on. Their nodes draw from other random
    /// numbers after that moment. The run ends without a violation after `most_events`, if the scenario allows as many.
    pub fn future_of(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        after: u64,
        other: u64,
        most_events: u64,
        watch: Option<&mut dyn Watch<S::Machine>>,
    ) -> Outcome {
        let further = Some(Further { after, seed: other });
        let spec = Spec { further, end: End::Within(most_events), ..Spec::of_list(seed, plan) };
        self.execute(&spec, watch).outcome
    }

    /// Sets the plan of the next run.
    pub(crate) fn take_plan<'d>(&mut self, plan: impl Iterator<Item = &'d Deviation>) {
        self.cluster.plan.clear();
        self.cluster.plan.extend(plan.cloned());
        self.planner.find_victims(self.scenario, &self.cluster.plan);
    }

    /// The end of a run with this bound of events. Reaching it is a failure only if it is the
    /// scenario's own.
    pub(crate) fn outcome_within(&self, bound: u64) -> Outcome {
        let mut outcome = self.outcome();
        let is_bound = |failure: &Failure| failure.property == BOUNDED_EVENTS;
        if bound < self.settings.max_events && outcome.failure.as_ref().is_some_and(is_bound) {
            outcome.failure = self.excused.first().cloned();
        }
        outcome
    }

    /// Former name of [`counters`](World::counters).
    #[doc(hidden)]
    pub fn facts(&self) -> &Counters {
        &self.counters
    }

    /// The counters of all searches of this world.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Number of times that each pair of a machine's state and an input kind was reached, in all
    /// runs of this world.
    pub fn pairs(&self) -> std::collections::BTreeMap<(&'static str, &'static str), u64> {
        self.coverage.pairs()
    }

    /// Number of searches of this world that reached each pair.
    pub fn pair_runs(&self) -> std::collections::BTreeMap<(&'static str, &'static str), u64> {
        self.coverage.runs()
    }

    /// The searches of this world that reached each order of inputs: a state of a machine, and the kinds of the
    /// input before and of the input that it got in it.
    pub fn orders(&self) -> std::collections::BTreeMap<[&'static str; 3], Seeds> {
        self.coverage.orders()
    }

    /// Runs the plan from start to end, or to the first violation.
    #[inline(never)]
    pub(crate) fn run_plan(
        &mut self,
        seed: u64,
        most_events: u64,
        decisions: Decider<'_>,
        watch: Option<&mut dyn Watch<S::Machine>>,
    ) -> Outcome {
        self.guard(|world| {
            let mut run = Run::new(world, decisions, watch);
            run.begin(seed, most_events);
            run.finish();
        });
        self.outcome()
    }

    /// Executes a part of a run. A panic in it is a failure of the run.
    pub(crate) fn guard(&mut self, run: impl FnOnce(&mut Self)) {
        if let Err((place, message)) = panic::caught_with_path(|| run(self)) {
            self.check_cancellation();
            self.failure = Some(panic::failure(&place, message, self.events()));
        }
    }

    /// The end of the run, or its current state.
    #[inline(never)]
    #[doc(hidden)]
    pub fn outcome(&self) -> Outcome {
        let mut failure = self.failure.clone();
        if let Some(failure) = &mut failure {
            if let Some(defect) =
                self.scenario.hooks().known_defect(&self.ghost, &self.cluster, failure)
            {
                failure.violation.list_as(defect);
            }
            failure.violation.follows_known =
                KnownFailure::met(&self.cluster.plan, &self.applied).next().is_some();
        }
        if failure.as_ref().is_none_or(|it| it.violation.known) {
            failure = self.excused.first().cloned().or(failure);
        }
        Outcome { failure, chain: self.run_hash(), events: self.events(), time: self.now() }
    }
}
