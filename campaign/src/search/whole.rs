//! A whole campaign: the search, and then the report with its shrunk failures.

use std::collections::BTreeMap;
use std::ops::Range;

use stormglass_replay::internal::KeptStart;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{Scenario, Signature};

use super::baseline::{Bypass, FailingBaseline, with_notes_of_baseline};
use super::context::{Campaign, Extras};
use super::searchers::SweepSize;
use super::split::Split;
use super::stages::search;
use super::triage::triage;
use crate::options::Options;
use crate::report::Report;
use crate::results::Hit;
use crate::tested::Tested;

/// Runs every seed of a scenario. The log of each distinct failure is written when it is found, and
/// replaced by a shrunk one at the end.
///
/// Executables first make a run without faults. If that fails, the report has only its failure, and no seed is run. With ten
/// seeds or more, they also get a sweep of up to five runs for each seed.
///
/// With [`Options::checkpoint`], the checkpoint is still there when this returns, for a program that
/// runs several campaigns: see [`Runnable::discard_checkpoint`](crate::Runnable::discard_checkpoint).
///
/// # Panics
///
/// If there are no seeds: that would be a pass without a run. If it is to be resumed from a checkpoint
/// that is not its own: see [`Runnable::can_resume`](crate::Runnable::can_resume). If the scenario cannot be
/// [prepared](Scenario::prepare).
#[track_caller]
pub fn campaign<S: Scenario>(scenario: &S, options: &Options) -> Report {
    search_all(Tested::new(scenario), options, SweepSize::default().extras(options))
}

/// [`campaign`] with another limit of the runs of the sweep, which breaks each step of executables once.
///
/// # Panics
///
/// As [`campaign`] does.
#[track_caller]
pub fn campaign_with_sweep<S: Scenario>(
    scenario: &S,
    options: &Options,
    swept_runs: u64,
) -> Report {
    let size = SweepSize { runs: Some(swept_runs), ..SweepSize::default() };
    search_all(Tested::new(scenario), options, size.extras(options))
}

/// [`campaign`] without types.
#[track_caller]
pub(crate) fn search_all(scenario: Tested<'_>, options: &Options, extras: Extras) -> Report {
    let Range { start, end } = options.seeds;
    assert!(start < end, "a campaign over the seeds {start}..{end} would run none");
    if let Err(error) = scenario.prepare() {
        panic!("{}: {error}", scenario.name());
    }
    let campaign = Campaign::with_extras(scenario, options, extras);
    let report = campaign.limit.scope().run(|| {
        if let Split::Second(handover) = extras.split {
            let (failures, known) = handover.take_without_faults();
            let start = KeptStart::of_sweep(scenario.scenario(), &known);
            let options = Options { known, ..options.clone() };
            return searched_report(&campaign.with_options(&options), start, failures);
        }
        let start = KeptStart::of_sweep(scenario.scenario(), &options.known);
        let Some(failing) = FailingBaseline::of(&campaign) else {
            return searched_report(&campaign, start, BTreeMap::new());
        };
        match failing.bypass(&campaign) {
            None => failing.report(&campaign),
            Some(bypass) => {
                drop(start);
                let Bypass { failures, options, start } = bypass;
                searched_report(&campaign.with_options(&options), start, failures)
            }
        }
    });
    report.expect("both phases keep their results when they are cancelled")
}

/// Searches, and then shrinks its failures and those of the fault-free run.
fn searched_report(
    campaign: &Campaign<'_>,
    start: Option<KeptStart>,
    without_faults: BTreeMap<Signature, Hit>,
) -> Report {
    let Campaign { scenario, options, extras, .. } = *campaign;
    with_notes_of_baseline(campaign, || {
        // The first seeds may have that start, too.
        let is_first = options.seeds.start < scenario.hooks().seeds_per_start().into();
        let _start = start.filter(|_| extras.swept_runs > 0 || is_first);
        // After a cached fault-free run, the warm-up would count against the first swept run.
        if extras.swept_runs > 0 && !options.beyond && scenario.hooks().sharing().is_some() {
            scenario.begin_phase("starts the nodes");
            cancel::catch(|| KeptStart::warm_up_sweep(scenario.scenario(), &options.known));
        }
        let searched = search(campaign, &(0..0), &|seed| campaign.note_stall(seed));
        campaign.pass_on_table(&searched.part);
        let mut hits = searched.part.hits();
        hits.extend(without_faults.clone());
        let (failures, known) = triage(campaign, &hits);
        if let Split::First(handover) = extras.split {
            let bypass = (without_faults.clone(), options.known.clone());
            handover.leave_findings(campaign.journal.take_state(), bypass);
        }
        Report::new(scenario, options, searched, failures, known)
            .with_failures_of_baseline(without_faults.keys())
    })
}
