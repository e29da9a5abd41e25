//! Looks for the failure of a log among the swept runs of its requests.

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::strategy::sweep::{SEED, Sweep, SweptRun};

use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::matching::adapter::Reproduction;

type Filter<'f, T> = &'f dyn Fn(&T) -> bool;

/// Begins a new sweep, if the faults of the log no longer reach their steps.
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
    let Some(sweep) = is_inconclusive.then(|| Sweep::new(world.scenario())).flatten() else {
        return Ok(None);
    };
    sweep_for(world, log, sweep, (&|_| true, &|_| true), before_run)
}

/// Returns the first of the wanted runs that fails like the log, with deviations that it `accepts`.
/// Calls `before_run` before each run, and ends with its error.
pub fn sweep_for<E>(
    world: &dyn AnyWorld,
    log: &Log,
    mut sweep: Sweep,
    (is_wanted, accepts): (Filter<SweptRun>, Filter<[Deviation]>),
    before_run: &mut dyn FnMut() -> Result<(), E>,
) -> Result<Reproduction, E> {
    let types = world.swept_types(&log.deviations);
    while let Some(turn) = sweep.take(u64::MAX) {
        if !turn.run.concerns(&types) || !is_wanted(&turn.run) {
            sweep.add(world.scenario(), turn, Default::default(), false);
            continue;
        }
        before_run()?;
        world.select_swept(Some(turn.run));
        let made = cancel::catch(|| {
            let failure = world.search(SEED).failure;
            let plan =
                || world.failing_plan().unwrap_or_else(|| world.record(SEED, None).deviations);
            (failure.as_ref().is_some_and(|it| log.expected.is_of(it)).then(plan), failure)
        });
        world.select_swept(None);
        let Some((plan, failure)) = made else {
            cancel::check();
            break;
        };
        if let Some(plan) = plan.filter(|it| accepts(it)) {
            return Ok(Some((SEED, plan)));
        }
        let has_failed = failure.is_some_and(|it| !it.violation.known);
        sweep.add(world.scenario(), turn, world.swept().unwrap_or_default(), has_failed);
    }
    Ok(None)
}
