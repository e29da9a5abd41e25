//! Searches anew for a failure whose removals have stalled.
//!
//! A seed may need dozens of faults to set up a state that one well-aimed fault would reach. The faults that are left show
//! which kinds matter, so those of the sweep's remaining runs are made first.

use stormglass_replay::internal::sweep_for;
use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::strategy::sweep::{Sweep, SweptRun, Way};

use crate::needs::{Harsh, Severity, keeps_need};
use crate::shrink::FailingRun;

/// Removals have stalled if a log keeps more faults than this. Few swept runs have as many.
const FEW_FAULTS: usize = 3;

/// Returns a swept run that fails like a stalled log, with fewer faults. Calls `may_run` before each run.
pub(super) fn search_anew(
    world: &dyn AnyWorld,
    log: &Log,
    sweep: Sweep,
    may_run: &mut dyn FnMut() -> bool,
) -> Option<FailingRun> {
    let faults = |plan: &[Deviation]| {
        let all = plan.iter().map(|it| Severity::of(world, it));
        Vec::from_iter(all.filter(|it| *it != Severity::NoFault))
    };
    let left = Some(faults(&log.deviations)).filter(|it| it.len() > FEW_FAULTS)?;
    let is_wanted =
        |run: &SweptRun| run.way().is_none_or(|way| left.iter().any(|it| resembles(way, *it)));
    // With other needs, the same violation may be another bug.
    let accepts = |plan: &[Deviation]| {
        faults(plan).len() < left.len()
            && keeps_need(world, &log.deviations, plan)
            && Harsh::ALL
                .iter()
                .all(|it| !it.is_in(world, plan) || it.is_in(world, &log.deviations))
    };
    let before_run = &mut || may_run().then_some(()).ok_or(());
    let (seed, plan) = sweep_for(world, log, sweep, (&is_wanted, &accepts), before_run).ok()??;
    Some(FailingRun { seed, plan })
}

fn resembles(way: Way, kind: Severity) -> bool {
    use Severity::{Crash, Noise, Outage, Preemption, Reset};
    match way {
        // One long silence breaks as many connections as a series of resets.
        Way::Error | Way::Silence => matches!(kind, Reset | Outage),
        Way::Delay(_) => matches!(kind, Noise | Outage),
        Way::Hold(_) | Way::HoldBefore { .. } => matches!(kind, Noise | Preemption),
        Way::Stop | Way::Crash => kind == Crash,
    }
}
