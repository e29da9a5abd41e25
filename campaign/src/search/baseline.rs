//! Checks the fault-free run before any seed. If that run fails, each seed would only repeat its failure.

use stormglass_simulator::internal::Excuse;
use stormglass_simulator::internal::strategy::{Baseline, Damage};

use super::context::Campaign;
use super::ranking::damage_of;
use super::reducer::Reducer;
use super::triage::{complete, record_and_reduce};
use super::verdict::failure_of;
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::progress::note;
use crate::report::{FAILS_WITHOUT_FAULT, Found, Report};
use crate::results::{End, Searched};
use crate::worker::{Encoded, Ended};

/// The seed whose requests and random numbers the fault-free run has.
const SEED: u64 = 0;

/// Returns the report of the fault-free run if that has a new failure. Otherwise `search` makes the report.
pub(crate) fn after_baseline(campaign: &Campaign<'_>, search: impl FnOnce() -> Report) -> Report {
    let (Campaign { scenario, options, .. }, watch) = (campaign, Stopwatch::start());
    let Some(baseline) = scenario.baseline(options.beyond) else { return search() };
    if let Some(report) = report_of(campaign, baseline, watch) {
        return report;
    }
    for warning in baseline.warnings.iter().chain(&baseline.hints).filter(|_| options.progress) {
        note(&format!("{}: without faults, {warning}", scenario.name()));
    }
    search().with_unanswered_of(baseline)
}

/// Prints a new failure at once, and then shrinks it. Returns nothing if a replay differs: the seeds explain that.
fn report_of(campaign: &Campaign<'_>, baseline: &Baseline, watch: Stopwatch) -> Option<Report> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let plan = Some(Encoded::of_json(SEED, baseline.failing_plan.clone()?));
    let ended = Ended { plan, ..Ended::new(SEED, baseline.outcome.clone()) };
    let (signature, hit) = failure_of(ended.clone(), None)?;
    let mut found = Found::new(&signature, hit.detail.clone(), SEED, 1);
    // Each further run would end at an accepted failure, or get nowhere in a stuck system.
    let hides_all = Excuse::of(&found.signature).is_some_and(|(excuse, _)| {
        excuse == Excuse::Accepted || options.strict || damage_of(scenario, &found) != Damage::Error
    });
    if hit.known && !hides_all || options.known.contains(&signature) {
        return None;
    }
    let mut searched = Searched { end: Some(End::Interrupted), ..Searched::default() };
    searched.part.elapsed = watch.elapsed();
    searched.part.share.count(SEED, &baseline.outcome);
    let print = |line: String| {
        if options.progress {
            note(&line);
        }
    };
    print(format!("{}: {FAILS_WITHOUT_FAULT}: {}", scenario.name(), scenario.heading(&signature)));
    hit.detail.lines().for_each(|line| print(format!("  {line}")));
    baseline.hints.iter().for_each(|hint| print(format!("  Note that {hint}.")));
    scenario.begin_phase("confirms the failure");
    if journal.found_recorded((&signature, &hit), ended, &print, &mut || ()).is_none()
        && !campaign.limit.is_reached()
    {
        return None;
    }
    let time = campaign.limit.left().into_iter().chain(options.shrink_time).min();
    let limit = Limit::new(options.stop, time);
    complete(campaign, (&signature, &hit), limit, &mut found, |found| {
        let reducer = &mut Reducer::of_search(campaign, 1);
        record_and_reduce(campaign, (&signature, &hit), reducer, limit, found);
    });
    Some(Report::new(scenario, options, searched, vec![found], Vec::new()).of_baseline())
}
