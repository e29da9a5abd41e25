//! Searches anew for a failure whose removals have stalled.
//!
//! A seed may need dozens of faults to set up a state that one well-aimed fault would reach. The faults that are left show
//! which kinds matter, so those of the sweep's remaining runs are made first.

use std::collections::BTreeSet;

use stormglass_replay::internal::sweep_for;
use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::internal::strategy::sweep::{Sweep, SweptRun, Way};

use crate::needs::Severity;
use crate::shrink::FailingRun;

/// Removals have stalled if a log keeps more faults than this. Few swept runs have as many.
const FEW_FAULTS: usize = 3;

/// Returns a swept run that fails like a stalled log, with fewer deviations. Calls `may_run` before each run.
pub(super) fn search_anew(
    world: &dyn AnyWorld,
    log: &Log,
    sweep: Sweep,
    may_run: &mut dyn FnMut() -> bool,
) -> Option<FailingRun> {
    let faults = log.deviations.iter().map(|it| Severity::of(world, it));
    let faults = Vec::from_iter(faults.filter(|it| *it != Severity::NoFault));
    let kinds = (faults.len() > FEW_FAULTS).then(|| BTreeSet::from_iter(faults))?;
    let is_wanted =
        |run: &SweptRun| run.way().is_none_or(|way| kinds.iter().any(|it| resembles(way, *it)));
    let found =
        sweep_for(world, log, (sweep, &is_wanted), &mut || may_run().then_some(()).ok_or(()));
    let (seed, plan) = found.ok()??;
    (plan.len() < log.deviations.len()).then_some(FailingRun { seed, plan })
}

fn resembles(way: Way, kind: Severity) -> bool {
    use Severity::{Crash, Noise, Outage, Preemption, Reset};
    match way {
        Way::Error => matches!(kind, Reset | Outage),
        Way::Delay(_) => matches!(kind, Noise | Outage),
        Way::Hold(_) | Way::HoldBefore { .. } => matches!(kind, Noise | Preemption),
        Way::Silence => kind == Outage,
        Way::Stop | Way::Crash => kind == Crash,
    }
}
