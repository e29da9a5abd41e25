//! Runs the jobs of a campaign, here or through an exchange.

use std::sync::OnceLock;
use std::time::Duration;

use stormglass_campaign::internal::{
    Diagnoser, Extras, Handover, Limit, Split, SweepSize, Tried, cancel,
};
use stormglass_campaign::{Job, JobResult, Options, Part, Report, Reporter, Runnable, say};
use stormglass_exchange::{Collected, Coordinator};
use stormglass_nightly::Canary;
use stormglass_replay::internal::{KeptStart, shown_line};

use super::findings::Findings;
use super::output::Output;
use crate::arguments::Campaign;
use crate::manifests::{Explainer, Manifest, with_scripts};
use crate::problem::Problem;
use crate::session::Session;

/// Delay of a command's jobs that does not shorten them.
const TOLERATED_DELAY: Duration = Duration::from_secs(1);

/// A job that is ready to run.
pub(super) struct Prepared {
    pub(super) job: Job,
    pub(super) scenario: Box<dyn Runnable>,
    pub(super) options: Options,
}

impl Prepared {
    /// Builds the scenarios, and checks that --resume finds no checkpoint of another campaign.
    pub(super) fn all(
        session: &Session,
        jobs: &[Job],
        options: impl Fn(&Job, &dyn Runnable) -> Options,
    ) -> Result<Vec<Prepared>, Problem> {
        let prepare = |job: &Job| {
            let scenario =
                session.build(session.registry.find(&job.scenario)?, job.planted.as_deref())?;
            let options = options(job, &*scenario);
            if options.resume {
                scenario.can_resume(&options)?;
            }
            Ok(Prepared { job: job.clone(), scenario, options })
        };
        jobs.iter().map(prepare).collect()
    }

    /// The jobs in the order in which they run, each with its share of the time that is left when it is taken. A canary
    /// needs all its seeds, so it comes first.
    pub(super) fn in_turn<'j>(
        session: &Session,
        jobs: &'j [Prepared],
    ) -> impl Iterator<Item = (&'j Prepared, Options)> + use<'j> {
        let limit = session.limit.map(|time| time.saturating_add(TOLERATED_DELAY));
        let mut sorted = Vec::from_iter(jobs);
        sorted.sort_by_key(|prepared| !prepared.job.canary);
        sorted.into_iter().zip((1..=jobs.len() as u32).rev()).map(move |(prepared, waiting)| {
            let time_limit =
                prepared.options.time_limit.min(limit.left().map(|left| left / waiting));
            (prepared, Options { time_limit, ..prepared.options.clone() })
        })
    }

    pub(super) fn discard_checkpoint(&self) {
        self.scenario.discard_checkpoint(&self.options);
    }
}

/// The results of all jobs.
#[derive(Default)]
pub(super) struct Results {
    pub(super) reports: Vec<Report>,
    /// Those of each report. A night has none.
    pub(super) findings: Vec<Findings>,
    /// The titles of the jobs that were not begun, because the command was ended early.
    pub(super) unbegun: Vec<String>,
    pub(super) canary: Option<Canary>,
    /// Sentences on trouble with workers.
    pub(super) warnings: Vec<String>,
    /// The error of a deferred study. It becomes a warning if the reports have failures, and otherwise ends the command.
    pub(super) problem: Option<Problem>,
}

impl Results {
    pub(super) fn has_failures(&self) -> bool {
        self.reports.iter().any(|report| !report.failures.is_empty())
    }

    /// Adds the report that `make` returns for a scenario, unless that is cancelled.
    fn add(
        &mut self,
        session: &mut Session,
        output: &Output,
        prepared: &Prepared,
        mut make: impl FnMut(&dyn Runnable, Extras<'_>) -> Option<Report>,
    ) -> Option<()> {
        let Prepared { job: Job { scenario: name, .. }, scenario, options } = prepared;
        let (manifests, has_pages) = (session.manifests, output.has_pages());
        let manifest = manifests.and_then(|it| it.called(name)).filter(|it| it.has_flows());
        let mut search = |scenario: &dyn Runnable,
                          explainer: Option<&Explainer<'_>>,
                          split: Split<'_>| {
            // The findings of flows need the start of the sweep after its campaign.
            let keep = || KeptStart::of_sweep(scenario.tested().scenario(), &options.known);
            let (_start, table) =
                (manifest.map(|_| cancel::catch(keep)), OnceLock::<Vec<Tried>>::new());
            let diagnoser = explainer.map(|it| it as &dyn Diagnoser);
            let extras =
                Extras { has_pages, table: Some(&table), diagnoser, split, ..Extras::default() };
            let mut report = make(scenario, extras)?;
            report.scenario.clone_from(name);
            let table = table.get().map_or(&[][..], Vec::as_slice);
            let findings = has_pages
                .then(|| Findings::of(session, (scenario, options), &report, (table, explainer)));
            Some((report, findings.unwrap_or_default()))
        };
        let explainer =
            manifest.filter(|_| has_pages).map(|it| Explainer::new(it, scenario.tested()));
        let (handover, is_split) =
            (Handover::default(), manifests.is_some_and(|it| it.without_scripts.contains(name)));
        let split = if is_split { Split::First(&handover) } else { Split::Whole };
        let (mut report, mut findings) = search(&**scenario, explainer.as_ref(), split)?;
        if let Some((manifest, limit)) = manifest.zip(handover.limit()) {
            let second_half = || {
                let whole = prepare_scripts(manifest, limit, options)?;
                let (whole, _start) = whole.map_err(|it| self.problem = Some(it)).ok()?;
                let explainer = explainer.as_ref().map(|it| it.with_scenario(whole.tested()));
                search(&*whole, explainer.as_ref(), Split::Second(&handover))
            };
            match cancel::catch(second_half).flatten() {
                Some(whole) => (report, findings) = whole,
                None => report.interrupted |= session.interrupt.is_raised(),
            }
        }
        self.findings.push(findings);
        output.show_figures(session, &report);
        self.reports.push(report);
        Some(())
    }

    /// Adds the result of a job that other processes have run.
    pub(super) fn add_merged(
        &mut self,
        session: &mut Session,
        output: &Output,
        prepared: &Prepared,
        reporter: Reporter,
        merged: JobResult,
    ) {
        let limit = session.limit;
        match prepared.job.canary {
            true => self.add_canary(session, &prepared.job, &merged.part),
            false => {
                let mut once = Some((reporter, merged));
                _ = self.add(session, output, prepared, |_, extras| {
                    once.take()
                        .map(|(reporter, merged)| reporter.report_within(merged, limit, extras))
                })
            }
        }
    }

    fn add_canary(&mut self, session: &Session, job: &Job, part: &Part) {
        let property = job.caught_by(session.registry);
        let found =
            part.failures(true).any(|(signature, ..)| Some(&*signature.property) == property);
        self.canary = Some(Canary { subject: job.into(), found });
    }
}

/// A scenario, and the start of its sweep.
type Started = (Box<dyn Runnable>, Option<KeptStart>);

/// The scenario for the second half of a campaign, if its whole study and its fault-free run end within the limit.
fn prepare_scripts(
    manifest: &Manifest,
    limit: Limit,
    options: &Options,
) -> Option<Result<Started, Problem>> {
    if limit.is_reached() {
        return None;
    }
    if options.progress {
        let name = manifest.name();
        say(&shown_line(&format!(
            "{name}: the sweep continues after the reference runs of its scripts"
        )));
    }
    limit.scope().run(|| {
        let whole = with_scripts(manifest)?;
        let scenario = whole.tested().scenario();
        let start = KeptStart::of_sweep(scenario, &options.known);
        // A report without the fault-free run would lack its gaps.
        KeptStart::run_baseline(scenario);
        scenario.hooks().baseline();
        Ok((whole, start))
    })
}

/// True for a campaign of flows that makes its whole sweep, and then only a few seeds.
pub(super) fn sweeps_first(arguments: &Campaign, scenario: &dyn Runnable) -> bool {
    let workload =
        scenario.tested().scenario().hooks().strategy().and_then(|it| it.workload.as_ref());
    arguments.has_usual_size() && workload.is_some_and(|it| it.is_self_contained)
}

/// Runs one job after the other on this machine.
pub(super) fn here(
    session: &mut Session,
    output: &Output,
    jobs: &[Prepared],
    arguments: &Campaign,
) -> Results {
    let mut results = Results::default();
    for (prepared @ Prepared { job, scenario, .. }, ref options) in Prepared::in_turn(session, jobs)
    {
        let interrupted = session.interrupt.is_raised() && !results.reports.is_empty();
        if interrupted || (options.fail_fast && results.has_failures()) {
            results.unbegun.push(job.title());
        } else if job.canary {
            results.add_canary(session, job, &Part::search(&**scenario, options));
        } else {
            let runs = sweeps_first(arguments, &**scenario).then_some(u64::MAX).or(arguments.sweep);
            let extras = Extras {
                keeps_sweep: true,
                sweeps_anew: arguments.anew,
                ledger: arguments.reporting.ledger.as_deref(),
                ..SweepSize { runs, ..arguments.sweep_size() }.extras(options)
            };
            let make = |scenario: &dyn Runnable, own: Extras<'_>| {
                let Extras { has_pages, table, diagnoser, split, .. } = own;
                let extras = Extras { has_pages, table, diagnoser, split, ..extras };
                cancel::catch(|| scenario.campaign_with(options, extras))
            };
            match results.add(session, output, prepared, make) {
                Some(()) => {}
                // Its preparation was cancelled. Without any report, so is the command.
                None if results.reports.is_empty() => cancel::check(),
                None => results.unbegun.push(job.title()),
            }
        }
    }
    results
}

/// Runs all jobs side by side on the workers of an exchange.
pub(super) fn distributed(
    session: &mut Session,
    output: &Output,
    jobs: &[Prepared],
    coordinator: Coordinator,
    sweep: SweepSize,
) -> Result<Results, Problem> {
    let reporters: Vec<_> =
        jobs.iter().map(|job| Reporter::new(&*job.scenario, &job.options)).collect();
    let write_logs = |position: usize, part: &Part| {
        if !jobs[position].job.canary {
            reporters[position].write_logs(part);
        }
    };
    let Collected { jobs: merged, warnings } = coordinator.run_with_sweep(&write_logs, sweep)?;
    let mut results = Results { warnings, ..Results::default() };
    for ((job, reporter), merged) in jobs.iter().zip(reporters).zip(merged) {
        results.add_merged(session, output, job, reporter, merged);
    }
    Ok(results)
}
