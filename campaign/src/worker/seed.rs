use stormglass_replay::AnyWorld;
use stormglass_replay::internal::View;
use stormglass_simulator::internal::execution::{Observed, RunSpec, Spec};
use stormglass_simulator::{Failure, STEP_RETURNS, bounds_events};

use super::launch::Task;
use super::protocol::{Encoded, Ended};
use crate::needs::{Forgotten, Harsh, has_forgotten};
use crate::tested::Tested;

/// Runs a seed in a world of its task. A new failure after a forgotten connection takes up to two more runs, which tell
/// whether it may need that. Calls `before_run` before each of these.
pub(super) fn run_seed(
    (scenario, task): (Tested<'_>, &Task),
    world: &dyn AnyWorld,
    seed: u64,
    before_run: &dyn Fn(),
) -> Ended {
    let Observed { outcome, deviations, cost, .. } =
        world.runs().execute(&Spec::of_seed(seed), &View::Search).observed;
    // The recording of a cheap run is another chance to find nondeterminism.
    let plan = deviations.filter(|_| scenario.hooks().is_expensive());
    let lacks = Harsh::ALL.map(|faults| plan.as_ref().is_some_and(|it| !faults.is_in(world, it)));
    let plan = plan.map(|it| Encoded::new(world, seed, &it));
    let may_need = |failure: &&Failure| {
        scenario.isolation().is_some()
            && !failure.violation.known
            && !task.known.contains(&failure.signature())
            && failure.property != STEP_RETURNS
            && !bounds_events(&failure.property)
            && has_forgotten(world)
    };
    let has_need = outcome.failure.as_ref().filter(may_need).is_some_and(|failure| {
        // The totals of the search must not count these runs.
        let world = &*scenario.world_for_seeds(task.beyond, &task.known);
        before_run();
        let recorded = plan.as_ref().and_then(|it| it.read(world));
        let plan = recorded.map_or_else(|| world.record(seed, None).deviations, |it| it.plan);
        matches!(
            Forgotten::of(world, (seed, &plan), failure, &|_| before_run()),
            Forgotten::Suspected
        )
    });
    Ended { has_need, plan, lacks, cost, ..Ended::new(seed, outcome) }
}

/// Makes the run of a searcher.
pub(super) fn run_proposed(world: &dyn AnyWorld, spec: &RunSpec) -> Ended {
    let mut observed = world.execute(&spec.with_list(|json| world.numbered(json)).borrowed());
    let plan = observed.deviations.take().filter(|_| world.scenario().hooks().is_expensive());
    Ended {
        plan: plan.map(|it| Encoded::new(world, spec.seed, &it)),
        observed: Some(Box::new(observed.clone().with_list(|_| None))),
        ..Ended::new(spec.seed, observed.outcome)
    }
}
