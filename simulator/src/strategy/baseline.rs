//! The run with the requests of seed 0 and without faults. Seeds learn from its fault phase, and a campaign judges
//! the whole run before any seed.

use serde::{Deserialize, Serialize};
use stormglass_history::Outcome as CallOutcome;

use super::Profile;
use crate::checks::counter_kind::CounterKind;
use crate::checks::panic;
use crate::decisions::{Decider, Recorder, Search};
use crate::faults::RequestOf;
use crate::run::Run;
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
    /// Facts that may explain its failure, each with its remedy.
    pub hints: Vec<String>,
    /// Number of the requests of the fault phase with an unknown outcome.
    pub unanswered: u64,
}

/// Watches the fault-free run, and returns its results.
pub trait Learner<S: Scenario>: Watch<S::Machine> {
    /// Makes that run, whole or up to the end of its fault phase. It continues a [warm-up](World::warm_up) that this
    /// learner has watched.
    fn learn(&mut self, world: &mut World<'_, S>, is_whole: bool) -> (Profile, Option<Baseline>);
}

/// The fault-free run, paused at the end of its fault phase.
pub struct QuietRun {
    decisions: Recorder<Search>,
    is_over: bool,
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Runs the requests of seed 0 without faults, to the end of the fault phase.
    pub fn run_quiet(&mut self, watch: &mut dyn Watch<S::Machine>) -> QuietRun {
        let mut search = self.draw_as(0, None, None);
        search.sites.iter_mut().for_each(|sites| self.list_places(sites));
        self.cluster.requests.keep_all(&mut self.cluster.plan);
        let platform = self.scenario.strategy().map_or(0..0, |it| it.platform.clone());
        self.cluster.plan.retain(
            |it| !matches!(it, Deviation::Request { client, .. } if platform.contains(client)),
        );
        let (mut decisions, mut is_over) = (Recorder::new(search), false);
        self.guard(|world| {
            let mut run = Run::new(world, Decider::Other(&mut decisions), Some(watch));
            match run.world.warmed.take() {
                Some(start) => run.world.take_over(&start, 0, &mut run.decisions),
                None => run.begin(0, run.settings.max_events),
            }
            while !is_over && run.failure.is_none() && run.cluster.in_fault_phase() {
                is_over = !run.next_event();
            }
        });
        self.sites = decisions.inner.sites.take();
        QuietRun { decisions, is_over }
    }

    /// Makes the rest of that run. Returns nothing if the scenario has a fault in every run, such as a faulty node.
    pub fn finish_quiet(
        &mut self,
        QuietRun { mut decisions, is_over }: QuietRun,
        watch: &mut dyn Watch<S::Machine>,
        to_json: fn(&[Deviation<RequestOf<S>>]) -> Option<String>,
    ) -> Option<Baseline> {
        decisions.inner.sites = self.sites.take();
        if !is_over {
            self.guard(|world| {
                Run::new(world, Decider::Other(&mut decisions), Some(watch)).finish()
            });
        }
        self.sites = decisions.inner.sites;
        let (plan, strategy) =
            ([&self.cluster.plan[..], &decisions.recorded].concat(), self.scenario.strategy()?);
        if plan.iter().any(|deviation| strategy.is_fault(deviation)) {
            return None;
        }
        let (outcome, mut counters) = (self.outcome(), Counters::default());
        // Each seed reports a panic in the counters.
        let _ = panic::caught(|| self.scenario.counters(self, &mut counters));
        let warnings = counters.iter().filter_map(|(name, _)| CounterKind::of(name).warning());
        // The last requests have checkers of their own, and a final check may wait for late work.
        let heal = self.cluster.heal.as_nanos();
        let calls = self.history().calls().iter().filter(|it| it.invoked.nanoseconds <= heal);
        let unanswered = calls.filter(|call| matches!(call.outcome, CallOutcome::Unknown { .. }));
        let json = || to_json(&self.deviations_of(plan));
        Some(Baseline {
            failing_plan: outcome.failure.is_some().then(json).flatten(),
            outcome,
            warnings: warnings.map(str::to_owned).collect(),
            hints: Vec::new(),
            unanswered: unanswered.count() as u64,
        })
    }
}
