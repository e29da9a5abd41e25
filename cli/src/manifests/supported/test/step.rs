//! The work on one test: its survey, or its search.

use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_campaign::internal::{Limit, LogCommands, SweepSize};
use stormglass_campaign::{Found, GapKind, Options, Report};
use stormglass_manifest::Manifest;
use stormglass_manifest::internal::{Concurrency, Transcript};
use stormglass_replay::Form;

use super::case::{Case, Harness};
use super::manifest::short_name;
use super::runners::{self, python};
use super::verdict::{Failure, Gap, Native, Status, Verdict};
use super::{native, trust};
use crate::arguments::Test;
use crate::problem::Problem;

#[derive(Serialize, Deserialize)]
pub(super) struct Step {
    pub(super) case: Case,
    /// The text of the manifest.
    pub(super) manifest: String,
    pub(super) work: Work,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Work {
    /// One run without faults, within this real time.
    Survey(Duration),
    Search(Search),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Search {
    pub(super) seeds: Range<u64>,
    pub(super) time_limit: Option<Duration>,
    pub(super) shrink_time: Duration,
    pub(super) jobs: NonZeroUsize,
    pub(super) out: PathBuf,
    /// The name of the command, for lines to paste.
    pub(super) program: String,
    pub(super) shows_progress: bool,
    /// The time for a run outside of the simulator, if the test fails without any fault. `None` forbids that run.
    pub(super) native_time: Option<Duration>,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Answer {
    Surveyed(Survey),
    Judged(Verdict),
}

/// The run of a test without faults.
#[derive(Serialize, Deserialize)]
pub(super) struct Survey {
    pub(super) failure: Option<String>,
    /// It has threads or connections of its own, so faults could change its run.
    pub(super) is_concurrent: bool,
    /// Its runs can continue from a snapshot after its imports.
    pub(super) has_snapshot: bool,
    /// Its virtual time, or zero if it has failed.
    pub(super) duration: Duration,
    pub(super) gaps: Vec<Gap>,
}

impl Answer {
    pub(super) fn into_survey(self) -> Option<Survey> {
        if let Answer::Surveyed(survey) = self { Some(survey) } else { None }
    }
}

/// The manifest of a worker, whose parent makes a step.
pub(crate) fn of_test(arguments: &Test) -> Result<Vec<(String, Manifest)>, Problem> {
    arguments.step.iter().map(|file| Step::read(file)?.parse()).collect()
}

impl Step {
    pub(super) fn read(file: &Path) -> Result<Step, Problem> {
        let step = std::fs::read(file).and_then(|json| Ok(serde_json::from_slice(&json)?));
        step.map_err(|error| Problem::file(file, &error, "leave out --step"))
    }

    pub(super) fn shows_progress(&self) -> bool {
        matches!(&self.work, Work::Search(search) if search.shows_progress)
    }

    pub(super) fn make(&self, stop: &'static AtomicBool) -> Answer {
        let answer = match &self.work {
            Work::Survey(time) => self.survey(*time, stop),
            Work::Search(search) => self.search(search, stop).map(Answer::Judged),
        };
        answer.unwrap_or_else(|problem| {
            // No such file exists, so its name and its line would only confuse.
            let problem = problem.to_string();
            let after_file =
                problem.strip_prefix(&self.file_name()).and_then(|it| it.split_once(' '));
            let reason = after_file.map_or(&*problem, |(_, reason)| reason).replace("\n  ", "\n");
            Answer::Judged(self.verdict(Status::NotSimulated).because(&reason))
        })
    }

    fn verdict(&self, status: Status) -> Verdict {
        Verdict::new(&self.case.name, status)
    }

    fn file_name(&self) -> String {
        format!("{}.toml", short_name(&self.case.name))
    }

    fn parse(&self) -> Result<(String, Manifest), Problem> {
        let (file, text) = (self.file_name(), self.manifest.as_bytes());
        let manifest = Manifest::parse(file.as_ref(), text, &self.case.project)?;
        Ok((file, manifest))
    }

    fn survey(&self, time: Duration, stop: &'static AtomicBool) -> Result<Answer, Problem> {
        let (_, manifest) = self.parse()?;
        let run = || manifest.transcript(python::MARK);
        let Some(transcript) = Limit::new(stop, Some(time)).scope().run(run).transpose()? else {
            let reason = format!("one run takes more than {} s of real time", time.as_secs());
            let verdict = self.verdict(Status::NotRun);
            let is_stopped = stop.load(Ordering::Relaxed);
            return Ok(Answer::Judged(if is_stopped { verdict } else { verdict.because(&reason) }));
        };
        let Transcript { output, concurrency, before_mark, duration, failure, gaps } = transcript;
        let skips = runners::skips(&self.case.harness, &output);
        if let Some(reason) = skips.whole.filter(|_| failure.is_none()) {
            return Ok(Answer::Judged(self.verdict(Status::Skipped).because(&reason)));
        }
        let (threads_of_harness, has_snapshot) = match (&self.case.harness, before_mark) {
            // Its main thread only waits for that of the test.
            (Harness::Libtest, _) => (1, false),
            (Harness::Pytest(_), Some(_)) => (0, true),
            // An import of a script may be the test itself, which must not run in the warm-up.
            (Harness::Python(_), Some(imports)) => (0, imports == Concurrency::default()),
            _ => (0, false),
        };
        // Only a search can tell which places its faults miss.
        let of_run = gaps.into_iter().filter(|(kind, _)| *kind != GapKind::Unfaulted);
        let of_run = of_run.map(|(kind, text)| Gap::new(kind, text));
        let skipped = |part| Gap::new(GapKind::Unchecked, format!("{part} is skipped"));
        let of_skips = skips.parts.iter().map(skipped);
        Ok(Answer::Surveyed(Survey {
            is_concurrent: concurrency.threads > threads_of_harness || concurrency.has_traffic,
            has_snapshot,
            duration: if failure.is_some() { Duration::ZERO } else { duration },
            failure,
            gaps: of_run.chain(of_skips).collect(),
        }))
    }

    fn search(&self, search: &Search, stop: &'static AtomicBool) -> Result<Verdict, Problem> {
        let manifests = [self.parse()?];
        let [(_, manifest)] = &manifests;
        let mut commands = LogCommands::of(&search.program);
        if !trust::remember(&self.manifest, &self.case.project) {
            commands.add_options(manifest.name(), " --trust-log".to_owned());
        }
        let limit = Limit::new(stop, search.time_limit);
        let campaign = || {
            let (registry, _) = super::super::registry(&manifests)?;
            let scenario = registry.find(manifest.name())?.build(None)?;
            let options = Options {
                time_limit: limit.left(),
                jobs: search.jobs,
                out: search.out.clone(),
                shrink_time: Some(search.shrink_time),
                progress: search.shows_progress,
                stop,
                fail_fast: true,
                ..Options::new(search.seeds.clone())
            };
            let extras = SweepSize::default().extras(&options);
            Ok::<_, Problem>(scenario.campaign_with(&options, extras))
        };
        let Some(report) = limit.scope().run(campaign).transpose()? else {
            return Ok(self.verdict(Status::NotRun));
        };
        let mut verdict = self.verdict_of(&report);
        let failure = |found: &Found| {
            let without_log = Found { log: None, ..found.clone() };
            Failure {
                signature: report.heading(found),
                summary: report.failure_with(&without_log, &commands, Form::default()).to_string(),
                log: found.log.clone(),
                replay: found.log.as_ref().map(|log| commands.line("replay", manifest.name(), log)),
            }
        };
        verdict.failures = report.failures.iter().map(failure).collect();
        if verdict.status == Status::FailsWithoutFaults {
            verdict.natively = search.native_time.and_then(|time| self.run_natively(time, stop));
        }
        Ok(verdict)
    }

    fn verdict_of(&self, report: &Report) -> Verdict {
        let scope = report.scope();
        let (seeds, swept_runs) = (report.seeds_run, scope.sweep.map_or(0, |sweep| sweep.runs));
        let searched = |status| Verdict { seeds, swept_runs, ..self.verdict(status) };
        if report.fails_without_faults() {
            self.verdict(Status::FailsWithoutFaults)
        } else if !report.failures.is_empty() {
            searched(Status::Failed)
        } else if report.passed {
            Verdict { gaps: scope.gaps.iter().map(Gap::from).collect(), ..searched(Status::Passed) }
        } else if seeds == 0 {
            self.verdict(Status::NotRun)
        } else {
            searched(Status::Failed).because(report.verdict().to_string().trim_end())
        }
    }

    fn run_natively(&self, time: Duration, stop: &'static AtomicBool) -> Option<Native> {
        let limit = Limit::new(stop, Some(time));
        match native::run(&mut self.case.command(), limit).ok()?.status {
            Some(status) if status.success() => Some(Native::Passes),
            Some(_) => Some(Native::Fails),
            None => (!stop.load(Ordering::Relaxed)).then_some(Native::DoesNotEnd),
        }
    }
}
