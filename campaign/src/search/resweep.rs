//! Looks for the failure of a log among the runs that the searchers propose for its requests.

use stormglass_replay::{AnyWorld, Log};
use stormglass_searchers::{
    Depth, Made, Proposal, Results, Rules, SEARCHERS, Scheduler, System, Work,
};
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::cancel;

use crate::shrink::FailingRun;

type Filter<'f, T> = &'f dyn Fn(&T) -> bool;

/// Begins a new sweep, if the faults of the log no longer reach their steps. Calls `may_run` before each run.
pub(crate) fn sweep_again(
    world: &dyn AnyWorld,
    log: &Log,
    may_run: &mut dyn FnMut() -> bool,
) -> Option<FailingRun> {
    world.scenario().hooks().strategy().filter(|it| it.workload.is_some() && may_run())?;
    world.replay_log(log).timeline.inconclusive()?;
    sweep_for(world, log, Results::default(), (&|_| true, &|_| true), may_run)
}

/// Returns the first of the wanted runs that fails like the log, with deviations that it `accepts`. It leaves out the runs
/// that have `results`.
pub(super) fn sweep_for(
    world: &dyn AnyWorld,
    log: &Log,
    results: Results,
    (is_wanted, accepts): (Filter<Proposal>, Filter<[Deviation]>),
    may_run: &mut dyn FnMut() -> bool,
) -> Option<FailingRun> {
    let (system, rules) = (
        System::of(world.scenario(), Depth::Checked)?,
        Rules { most: u64::MAX, ..Rules::default() },
    );
    let mut scheduler = Scheduler::new(SEARCHERS, &system, rules, results);
    let types = world.runs().engine().types_of_requests(&log.deviations);
    while let Work::Run(run) = scheduler.next(false) {
        let Proposal { spec, request, .. } = &run.proposal;
        let concerns_log = request.map_or(types.is_empty(), |it| types.contains(&it));
        if !(spec.faults.is_empty() || concerns_log && is_wanted(&run.proposal)) {
            scheduler.skip(&run);
            continue;
        }
        may_run().then_some(())?;
        let numbered = spec.with_list(|json| world.numbered(json));
        let Some(mut observed) = cancel::catch(|| world.execute(&numbered.borrowed())) else {
            break;
        };
        let is_same = observed.outcome.failure.as_ref().is_some_and(|it| log.expected.is_of(it));
        if let Some(plan) = observed.deviations.take().filter(|it| is_same && accepts(it)) {
            return Some(FailingRun { seed: spec.seed, plan });
        }
        scheduler.add(
            &run,
            Made { observed: observed.with_list(|_| None), fatal: None, is_partial: false },
        );
    }
    cancel::check();
    None
}
