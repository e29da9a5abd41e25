//! The output of `campaign` and `merge`.

use serde::Serialize;
use stormglass_campaign::{Changes, EarlierReports, Job, Options, Report, Scope, Trend, say};
use stormglass_findings::output;
use stormglass_nightly::{Ledger, Night};
use stormglass_replay::internal::{github, shown_line, shown_lines};
use stormglass_replay::write_whole;

use super::findings::Findings;
use super::search::Results;
use super::{compare, junit, morning, sarif, text};
use crate::arguments::Reporting;
use crate::exit::Exit;
use crate::manifests::TestedImage;
use crate::problem::Problem;
use crate::replaced::{self, Kind};
use crate::screen::lines;
use crate::session::Session;

/// JSON of a report.
#[derive(Serialize)]
pub(super) struct Scoped<'r> {
    #[serde(flatten)]
    report: &'r Report,
    #[serde(skip_serializing_if = "Scope::is_empty")]
    scope: Scope,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<serde_json::Value>,
}

impl Scoped<'_> {
    pub(super) fn of(report: &Report) -> Scoped<'_> {
        Scoped { report, scope: report.scope(), findings: Vec::new() }
    }

    fn with<'r>((report, findings): (&'r Report, &Findings)) -> Scoped<'r> {
        Scoped { findings: findings.json(), ..Scoped::of(report) }
    }
}

/// JSON of a command with several campaigns.
#[derive(Serialize)]
struct Reports<'r> {
    passed: bool,
    /// Number of campaigns that were not begun, because the command was ended early.
    unbegun: usize,
    scenarios: Vec<Scoped<'r>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    images: &'r [TestedImage],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    warnings: &'r [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    comparisons: Option<&'r [Changes]>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<text::Parts<'r>>,
}

/// JSON of a single campaign.
#[derive(Serialize)]
struct Single<'r> {
    #[serde(flatten)]
    report: Scoped<'r>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    images: &'r [TestedImage],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    warnings: &'r [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    comparison: Option<&'r Changes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<text::Parts<'r>>,
}

/// The reports that the user has asked for.
pub(super) struct Output<'o> {
    arguments: &'o Reporting,
    /// The command names exactly one campaign.
    single: bool,
    fail_fast: bool,
    earlier: Option<EarlierReports>,
    night: Option<Night<'o>>,
}

impl<'o> Output<'o> {
    /// Reads and checks all files before any seed is run. Adds the known failures of a ledger to the jobs.
    pub(super) fn prepare(
        session: &Session,
        arguments: &'o Reporting,
        jobs: &mut [Job],
        options: &'o Options,
        single: bool,
    ) -> Result<Self, Problem> {
        let earlier = arguments.compare.as_deref().map(compare::read).transpose()?;
        if let Some(earlier) = &earlier
            && jobs
                .iter()
                .all(|job| earlier.of(&job.scenario, job.planted.as_deref(), job.beyond).is_none())
        {
            return Err(Problem::new(
                "the earlier report has none of these scenarios with the same --planted and \
                 --beyond; name one that it has",
            ));
        }
        if let Some(path) = &arguments.junit {
            replaced::check(path, Kind::JUnit, "--junit")?;
        }
        if let Some(path) = &arguments.sarif {
            replaced::check(path, Kind::Sarif, "--sarif")?;
        }
        let mut night = None;
        if let Some(folder) = &arguments.ledger {
            Session::probe(
                folder,
                "no ledger can be written there, name another folder with --ledger",
            )?;
            night = Some(Night::begin(Ledger::open(folder)?, session.registry, jobs, options));
        }
        Ok(Output { arguments, single, fail_fast: options.fail_fast, earlier, night })
    }

    /// True if the campaigns write the pages of their logs. A night writes its own.
    pub(super) fn has_pages(&self) -> bool {
        self.night.is_none()
    }

    /// Prints the figures of a campaign. One that has passed among others only gets a line of progress.
    pub(super) fn show_figures(&self, session: &mut Session, report: &Report) {
        if session.json || self.night.is_some() {
            return;
        }
        let scope = report.scope();
        let has_remarks = !report.passed || scope.sweep.is_some() || !scope.to_string().is_empty();
        if self.single || has_remarks || self.arguments.coverage {
            session.screen.text(text::figures(report));
            if self.arguments.coverage {
                session.screen.text(report.details());
            }
            session.screen.flush();
        } else if session.progress {
            say(&shown_line(&text::passed(report)));
        }
    }

    pub(super) fn finish(
        mut self,
        session: &mut Session,
        mut results: Results,
    ) -> Result<Exit, Problem> {
        let manifests = session.manifests.iter().flat_map(|it| &it.all);
        results.warnings.extend(manifests.flat_map(|(_, manifest)| manifest.notes()));
        if let Some(night) = self.night.take() {
            return morning::report(session, night, self.arguments, results);
        }
        let Results { reports, unbegun, .. } = &results;
        let passed = unbegun.is_empty() && reports.iter().all(|report| report.passed);
        let comparisons = self.earlier.as_ref().map(|it| compare::with_earlier(it, reports));
        let images = &TestedImage::all(session.manifests);
        let written = self.write_for_ci(session, &results, passed, images);
        if session.json {
            written?;
            self.print_json(session, &results, passed, images, comparisons.as_deref());
        } else {
            self.print_text(session, &results, images, comparisons.as_deref());
            written?;
        }
        let Some(all) = comparisons else {
            return Ok(session.exit(passed, results.has_failures()));
        };
        let worse = all.iter().any(|one| one.trend == Trend::Worse || one.undecided_failures > 0);
        let is_whole = unbegun.is_empty() && reports.iter().all(|report| report.missing.is_empty());
        Ok(session.exit(!worse && is_whole, worse))
    }

    /// Writes JUnit, SARIF and the annotations of GitHub, as far as they are wanted.
    fn write_for_ci(
        &self,
        session: &Session,
        results: &Results,
        passed: bool,
        images: &[TestedImage],
    ) -> Result<(), Problem> {
        let (Results { reports, findings, .. }, commands) = (results, &session.log_commands());
        if let Some(path) = &self.arguments.junit {
            write_whole(path, junit::report(results, images, commands).as_bytes())?;
        }
        if let Some(path) = &self.arguments.sarif {
            write_whole(path, sarif::report(results).as_bytes())?;
        }
        if self.arguments.github {
            let ending = text::Ending {
                reports,
                findings,
                single: self.single,
                commands,
                form: session.form(false),
            };
            let text = String::from_iter(reports.iter().map(text::figures)) + &ending.text();
            let heading = match passed {
                false => "Stormglass: FAILED",
                true if reports.iter().all(|it| it.scope().gaps.is_empty()) => "Stormglass: passed",
                true => "Stormglass: passed, with gaps",
            };
            let located = findings.iter().flat_map(Findings::located);
            super::github::annotate(
                &Vec::from_iter(located.map(|it| output::annotation(&it))),
                &github::job_summary(heading, &text),
            )?;
        }
        Ok(())
    }

    fn print_text(
        &self,
        session: &mut Session,
        Results { reports, findings, unbegun, warnings, .. }: &Results,
        images: &[TestedImage],
        comparisons: Option<&[Changes]>,
    ) {
        let (single, commands, form) = (self.single, &session.log_commands(), session.form(false));
        session.screen.text(TestedImage::lines(images));
        warnings.iter().for_each(|warning| session.screen.text(shown_line(warning)));
        if !single {
            session.screen.text(text::summary(reports, unbegun.len(), self.fail_fast));
        }
        session.screen.text(text::Ending { reports, findings, single, commands, form }.text());
        comparisons.into_iter().flatten().for_each(|changes| session.screen.text(changes));
    }

    fn print_json(
        &self,
        session: &mut Session,
        Results { reports, findings, unbegun, warnings, .. }: &Results,
        passed: bool,
        images: &[TestedImage],
        comparisons: Option<&[Changes]>,
    ) {
        let (single, commands, form) = (self.single, &session.log_commands(), session.form(false));
        let ending = text::Ending { reports, findings, single, commands, form };
        let text = session.manifests.map(|_| {
            let mut parts = ending.parts();
            let detailed = reports.iter().filter(|_| self.arguments.coverage);
            parts.figures.extend(detailed.map(|it| it.details().to_string()));
            parts.figures += &TestedImage::lines(images);
            parts.figures += &lines(warnings);
            let changes = comparisons.into_iter().flatten();
            parts.verdict.extend(changes.map(|it| shown_lines(&it.to_string())));
            parts
        });
        if let (true, [report]) = (single, &reports[..]) {
            let comparison = comparisons.and_then(|all| all.first());
            session.screen.json(&Single {
                report: Scoped::with((report, &findings[0])),
                images,
                warnings,
                comparison,
                text,
            });
        } else {
            let (unbegun, scenarios) =
                (unbegun.len(), reports.iter().zip(findings).map(Scoped::with).collect());
            let all = Reports { passed, unbegun, scenarios, images, warnings, comparisons, text };
            session.screen.json(&all);
        }
    }
}
