//! Searches anew for a failure whose removals have stalled.
//!
//! A seed may need dozens of faults to set up a state that one well-aimed fault would reach. The faults that are left show
//! which kinds matter, so those of the sweep's remaining runs are made first.

use stormglass_replay::internal::Clues;
use stormglass_replay::{AnyWorld, Log};
use stormglass_searchers::{Proposal, Results};
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::steps::Way;

use super::resweep::sweep_for;
use crate::needs::{Harsh, Severity, keeps_need};
use crate::shrink::FailingRun;

/// Removals have stalled if a log keeps more faults than this. Few swept runs have as many.
const FEW_FAULTS: usize = 3;

/// Returns a swept run that fails like a stalled log, with fewer faults. Calls `may_run` before each run.
pub(super) fn search_anew(
    world: &dyn AnyWorld,
    log: &Log,
    results: Results,
    may_run: &mut dyn FnMut() -> bool,
) -> Option<FailingRun> {
    let faults = |plan: &[Deviation]| {
        let all = plan.iter().map(|it| Severity::of(world, it));
        Vec::from_iter(all.filter(|it| *it != Severity::NoFault))
    };
    let left = Some(faults(&log.deviations)).filter(|it| it.len() > FEW_FAULTS)?;
    let is_wanted = |run: &Proposal| {
        run.spec.faults.first().is_none_or(|fault| left.iter().any(|it| resembles(fault.way, *it)))
    };
    // With other needs, the same violation may be another bug.
    let accepts = |plan: &[Deviation]| {
        faults(plan).len() < left.len()
            && keeps_need(world, &log.deviations, plan)
            && Harsh::ALL
                .iter()
                .all(|it| !it.is_in(world, plan) || it.is_in(world, &log.deviations))
    };
    let symptom = |seed, plan: &[Deviation]| Clues::of(world, seed, plan).symptom;
    let run = sweep_for(world, log, results, (&is_wanted, &accepts), may_run)?;
    let kept = symptom(log.seed, &log.deviations);
    (kept.is_empty() || kept.is_in(&symptom(run.seed, &run.plan))).then_some(run)
}

fn resembles(way: Way, kind: Severity) -> bool {
    use Severity::{Crash, Noise, Outage, Preemption, Reset};
    match way {
        // One long silence breaks as many connections as a series of resets.
        Way::Error | Way::Close(_) | Way::Victim | Way::Silence => matches!(kind, Reset | Outage),
        Way::Delay(_) | Way::Pause => matches!(kind, Noise | Outage),
        Way::Hold(_) | Way::HoldBefore { .. } | Way::HoldAtCaller(_) => {
            matches!(kind, Noise | Preemption)
        }
        Way::Stop | Way::KillWorker | Way::Kill | Way::PowerFailure | Way::CrashAfter => {
            kind == Crash
        }
    }
}
