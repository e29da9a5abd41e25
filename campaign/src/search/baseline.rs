//! Checks the fault-free run before any seed. If that run fails, each seed would only repeat its failure.
//!
//! Wrong data in some tables are an exception. The further runs leave those tables out, so that they can show other failures.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_replay::internal::KeptStart;
use stormglass_simulator::internal::execution::Observed;
use stormglass_simulator::internal::strategy::{Baseline, Damage};
use stormglass_simulator::internal::{Excuse, cancel};
use stormglass_simulator::{KnownFailure, Outcome, Signature};

use super::completion::complete;
use super::context::Campaign;
use super::ranking::damage_of;
use super::reducer::Reducer;
use super::split::Split;
use super::triage::record_and_reduce;
use super::verdict::failure_of;
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::options::Options;
use crate::progress::note;
use crate::report::{FAILS_WITHOUT_FAULT, Found, Report};
use crate::results::{End, Hit, Searched};
use crate::worker::{Encoded, Ended};

/// The seed whose requests and random numbers the fault-free run has.
const SEED: u64 = 0;

/// A new failure of a fault-free run.
struct Failing {
    signature: Signature,
    hit: Hit,
    /// The tables whose data are wrong, if the command has explained it.
    tables: BTreeSet<String>,
}

/// The failure of the fault-free run of a campaign.
pub(super) struct FailingBaseline<'b> {
    failing: Failing,
    outcome: &'b Outcome,
    took: Duration,
}

/// The way on after the failures of fault-free runs.
pub(super) struct Bypass {
    /// Those failures.
    pub(super) failures: BTreeMap<Signature, Hit>,
    /// The options of the further runs, whose known failures name the wrong tables.
    pub(super) options: Options,
    /// The start of those runs.
    pub(super) start: Option<KeptStart>,
}

/// Returns the report of the fault-free run if that has a new failure. Otherwise `search` makes the report.
pub(crate) fn after_baseline(campaign: &Campaign<'_>, search: impl FnOnce() -> Report) -> Report {
    match FailingBaseline::of(campaign) {
        Some(failing) => failing.report(campaign),
        None => with_notes_of_baseline(campaign, search),
    }
}

/// Prints the warnings of the fault-free run, lets `search` make the report, and adds the gaps of that run.
pub(super) fn with_notes_of_baseline(
    Campaign { scenario, options, extras, .. }: &Campaign<'_>,
    search: impl FnOnce() -> Report,
) -> Report {
    let Some(baseline) = scenario.baseline(options.beyond) else { return search() };
    let prints = options.progress && !matches!(extras.split, Split::Second(_));
    for warning in baseline.warnings.iter().chain(&baseline.hints).filter(|_| prints) {
        note(&format!("{}: without faults, {warning}", scenario.name()));
    }
    search().with_unanswered_of(baseline)
}

impl<'b> FailingBaseline<'b> {
    /// Makes the fault-free run, and prints a new failure. Returns nothing if a replay differs: the seeds explain that.
    pub(super) fn of(campaign: &Campaign<'b>) -> Option<Self> {
        let watch = Stopwatch::start();
        let baseline = campaign.scenario.baseline(campaign.options.beyond)?;
        let (outcome, took) = (&baseline.outcome, watch.elapsed());
        let plan = Some(Encoded::of_json(SEED, baseline.failing_plan.clone()?));
        let ended = Ended { plan, ..Ended::new(SEED, outcome.clone()) };
        let failing = announce(campaign, new_failure(campaign, &ended)?, ended, &baseline.hints)?;
        Some(FailingBaseline { failing, outcome, took })
    }

    /// Shrinks the failure, and returns the report of a campaign that ends with it.
    pub(super) fn report(self, campaign: &Campaign<'_>) -> Report {
        let Campaign { scenario, options, .. } = *campaign;
        let mut searched = Searched { end: Some(End::Interrupted), ..Searched::default() };
        searched.part.elapsed = self.took;
        searched.part.share.count(SEED, self.outcome);
        let time = campaign.limit.left().into_iter().chain(options.shrink_time).min();
        let failure @ (signature, hit) = (&self.failing.signature, &self.failing.hit);
        let limit = Limit::new(options.stop, time);
        let mut found = Found::new(signature, hit.detail.clone(), SEED, 1);
        complete(campaign, failure, limit, &mut found, |found| {
            let reducer = &mut Reducer::of_search(campaign, 1);
            record_and_reduce(campaign, failure, reducer, limit, found);
        });
        Report::new(scenario, options, searched, vec![found], Vec::new()).of_baseline()
    }

    /// Leaves wrong tables out until the fault-free run passes. Returns nothing if that does not suffice.
    pub(super) fn bypass(&self, campaign: &Campaign<'_>) -> Option<Bypass> {
        if campaign.options.fail_fast {
            return None;
        }
        let Campaign { scenario, options, ref journal, .. } = *campaign;
        let (mut known, mut further) = (options.known.clone(), Vec::<Failing>::new());
        let start = loop {
            let (latest, before) = (further.last().unwrap_or(&self.failing), known.len());
            let tables = latest.tables.iter().map(|table| KnownFailure::of_table(table));
            known.extend(Vec::from_iter(tables.filter(|it| !known.contains(it))));
            if known.len() == before {
                break None;
            }
            scenario.begin_phase("makes the run without faults, and leaves the wrong tables out");
            let run = || {
                let start = KeptStart::of_sweep(scenario.scenario(), &known);
                (start, run_without_faults(campaign, &known))
            };
            let Some((start, ended)) = cancel::catch(run) else { break None };
            let Some(failure) = new_failure(campaign, &ended) else { break Some(start) };
            let is_repeated =
                further.iter().chain([&self.failing]).any(|it| it.signature == failure.0);
            if is_repeated {
                break None;
            }
            let Some(next) = announce(campaign, failure, ended, &[]) else { break None };
            further.push(next);
        };
        let Some(start) = start else {
            further.iter().for_each(|it| journal.withdraw(&it.signature));
            return None;
        };
        let all = Vec::from_iter([&self.failing].into_iter().chain(&further));
        if options.progress {
            let tables = BTreeSet::from_iter(all.iter().flat_map(|it| &it.tables).cloned());
            let tables = Vec::from_iter(tables).join(", ");
            note(&format!(
                "{}: the search goes on, and does not compare {tables}",
                scenario.name()
            ));
        }
        let failures = all.iter().map(|it| (it.signature.clone(), it.hit.clone())).collect();
        Some(Bypass { failures, options: Options { known, ..options.clone() }, start })
    }
}

/// Makes the fault-free run with these known failures.
fn run_without_faults(campaign: &Campaign<'_>, known: &[Signature]) -> Ended {
    let world = &*campaign.scenario.world_for_seeds(false, known);
    let Observed { outcome, deviations, .. } = world.execute(&Baseline::spec());
    let plan = deviations.map(|plan| Encoded::new(world, SEED, &plan));
    Ended { plan, ..Ended::new(SEED, outcome) }
}

/// The failure of a fault-free run, unless the search can live with it.
fn new_failure(campaign: &Campaign<'_>, ended: &Ended) -> Option<(Signature, Hit)> {
    let Campaign { scenario, options, .. } = *campaign;
    let (signature, hit) = failure_of(ended.clone(), None)?;
    let found = Found::new(&signature, hit.detail.clone(), SEED, 1);
    // Each further run would end at an accepted failure, or get nowhere in a stuck system.
    let hides_all = Excuse::of(&found.signature).is_some_and(|(excuse, _)| {
        excuse == Excuse::Accepted || options.strict || damage_of(scenario, &found) != Damage::Error
    });
    let is_known = hit.known && !hides_all || options.known.contains(&signature);
    (!is_known).then_some((signature, hit))
}

/// Prints a failure with its hints, writes its log, explains it, and confirms it. Returns nothing if the replay differs.
fn announce(
    campaign: &Campaign<'_>,
    (signature, hit): (Signature, Hit),
    ended: Ended,
    hints: &[String],
) -> Option<Failing> {
    let Campaign { scenario, options, ref journal, .. } = *campaign;
    let print = |line: String| {
        if options.progress {
            note(&line);
        }
    };
    print(format!("{}: {FAILS_WITHOUT_FAULT}: {}", scenario.name(), scenario.heading(&signature)));
    hit.detail.lines().for_each(|line| print(format!("  {line}")));
    hints.iter().for_each(|hint| print(format!("  Note that {hint}.")));
    scenario.begin_phase("confirms the failure");
    // A resumed campaign writes the log anew, since only that confirms it.
    journal.withdraw(&signature);
    let mut tables = BTreeSet::new();
    let confirmed = journal.found_recorded((&signature, &hit), &ended, &print).and_then(|()| {
        let diagnosis = campaign.diagnose_at_once(&signature, &print);
        tables.extend(diagnosis.into_iter().flat_map(|it| it.tables));
        journal.confirm((&signature, &hit), &ended, &print)
    });
    (confirmed.is_some() || campaign.limit.is_reached()).then_some(Failing {
        signature,
        hit,
        tables,
    })
}
