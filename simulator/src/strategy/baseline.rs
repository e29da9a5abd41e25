//! The run with the requests of seed 0 and without faults. Seeds learn from its fault phase, and a campaign checks
//! the whole run before any seed.

use serde::{Deserialize, Serialize};
use stormglass_history::Outcome as CallOutcome;

use super::Profile;
use crate::checks::counter_kind::CounterKind;
use crate::execution::{Plan, Spec, Underway};
use crate::faults::RequestOf;
use crate::{Counters, Deviation, Outcome, Scenario, Watch, World};

/// The result of the fault-free run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Baseline {
    /// Its end.
    pub outcome: Outcome,
    /// Its deviations in JSON, if it has failed.
    pub failing_plan: Option<String>,
    /// The [gaps](CounterKind::Warning) that it shows.
    pub warnings: Vec<String>,
    /// The [reasons](CounterKind::Unjudged) why its checks have seen nothing.
    #[serde(default)]
    pub unjudged: Vec<String>,
    /// Facts that may explain its failure, each with its remedy.
    pub hints: Vec<String>,
    /// Number of the requests of the fault phase with an unknown outcome.
    pub unanswered: u64,
}

/// Watches the fault-free run, and returns its results.
pub trait Learner<S: Scenario>: Watch<S::Machine> {
    /// Makes that run, whole or up to the end of its fault phase. It may continue a [warm-up](World::warm_up) that this
    /// learner has watched.
    fn learn(
        &mut self,
        world: &mut World<'_, S>,
        warm_up: Option<Underway>,
        is_whole: bool,
    ) -> (Profile, Option<Baseline>);
}

impl Baseline {
    /// The description of the fault-free run.
    pub fn spec() -> Spec<'static> {
        Spec::new(0, Plan::Baseline)
    }
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Makes the fault-free run up to the end of its fault phase, perhaps after a warm-up.
    pub fn begin_baseline(
        &mut self,
        warm_up: Option<Underway>,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Underway {
        let mut run = match warm_up {
            Some(mut run) => {
                self.continue_as(&mut run, &Baseline::spec(), Some(watch));
                run
            }
            None => self.begin_run(&Baseline::spec(), Some(watch)),
        };
        self.run_until(&mut run, Some(watch), &|world| !world.cluster.in_fault_phase());
        run
    }

    /// Makes the rest of that run. Returns nothing if the scenario has a fault in every run, such as a faulty node.
    pub fn finish_baseline(
        &mut self,
        run: Underway,
        watch: &mut dyn Watch<S::Machine>,
        to_json: fn(&[Deviation<RequestOf<S>>]) -> Option<String>,
    ) -> Option<Baseline> {
        let plan = self.finish_run(run, &Baseline::spec(), Some(watch)).deviations?;
        let strategy = self.scenario.hooks().strategy()?;
        if plan.iter().any(|deviation| strategy.is_fault(deviation)) {
            return None;
        }
        let (outcome, mut counters) = (self.outcome(), Counters::default());
        self.count_checks(&mut counters);
        let kinds = || counters.iter().map(|(name, _)| CounterKind::of(name));
        // The last requests have checkers of their own, and a final check may wait for late work.
        let heal = self.cluster.heal.as_nanos();
        let calls = self.history().calls().iter().filter(|it| it.invoked.nanoseconds <= heal);
        let unanswered = calls.filter(|call| matches!(call.outcome, CallOutcome::Unknown { .. }));
        let json = || to_json(&self.deviations_of(plan));
        Some(Baseline {
            failing_plan: outcome.failure.is_some().then(json).flatten(),
            outcome,
            warnings: kinds().filter_map(CounterKind::warning).map(str::to_owned).collect(),
            unjudged: kinds().filter_map(CounterKind::unjudged).map(str::to_owned).collect(),
            hints: Vec::new(),
            unanswered: unanswered.count() as u64,
        })
    }
}
