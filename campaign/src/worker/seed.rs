use stormglass_replay::AnyWorld;
use stormglass_simulator::internal::strategy::sweep::{SEED, SweptRun};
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
    let outcome = world.search(seed);
    let plan = world.failing_plan();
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
    Ended { has_need, plan, lacks, ..Ended::new(seed, outcome) }
}

/// Makes a run of a sweep.
pub(super) fn run_swept(world: &dyn AnyWorld, run: SweptRun) -> Ended {
    world.select_swept(Some(run));
    let outcome = world.search(SEED);
    world.select_swept(None);
    let plan = world.failing_plan().map(|it| Encoded::new(world, SEED, &it));
    Ended { plan, swept: world.swept(), ..Ended::new(SEED, outcome) }
}
