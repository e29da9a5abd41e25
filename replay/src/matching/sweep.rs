//! Sweeps the requests of a log again, if its faults no longer reach their steps.

use stormglass_simulator::internal::strategy::sweep::{SEED, Sweep};

use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::matching::adapter::Reproduction;

/// Returns the first swept run that fails like the log. Calls `before_run` before each run, and ends with its error.
pub(crate) fn sweep_again<E>(
    world: &dyn AnyWorld,
    log: &Log,
    before_run: &mut dyn FnMut() -> Result<(), E>,
) -> Result<Reproduction, E> {
    if world.scenario().strategy().is_none_or(|it| it.swept.is_none()) {
        return Ok(None);
    }
    before_run()?;
    let is_inconclusive = world.replay_log(log).timeline.inconclusive().is_some();
    let Some(mut sweep) = is_inconclusive.then(|| Sweep::new(world.scenario())).flatten() else {
        return Ok(None);
    };
    let types = world.swept_types(&log.deviations);
    while let Some(turn) = sweep.take(u64::MAX) {
        if !turn.run.concerns(&types) {
            sweep.add(world.scenario(), turn, Default::default(), false);
            continue;
        }
        before_run()?;
        world.select_swept(Some(turn.run));
        let failure = world.search(SEED).failure;
        let plan = failure
            .as_ref()
            .filter(|it| log.expected.is_of(it))
            .map(|_| world.failing_plan().unwrap_or_else(|| world.record(SEED, None).deviations));
        world.select_swept(None);
        if let Some(plan) = plan {
            return Ok(Some((SEED, plan)));
        }
        let has_failed = failure.is_some_and(|it| !it.violation.known);
        sweep.add(world.scenario(), turn, world.swept().unwrap_or_default(), has_failed);
    }
    Ok(None)
}
