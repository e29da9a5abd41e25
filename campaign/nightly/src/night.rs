//! Compares the reports of a night with the ledger.

mod tracked;

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use stormglass_campaign::internal::{Limit, cancel, with_need_of};
use stormglass_campaign::{Job, Options, Registry, Report, Runnable, Trend, compare, say};
use stormglass_replay::internal::shown_line;
use stormglass_replay::{Form, LogError, RawLog, StoredStory, without_copy, write_new};

use self::tracked::{Tracked, Tracker};
use crate::bisect::{self, Replay, Worktree};
use crate::finding::Now;
use crate::ledger::{Added, LastReport};
use crate::recheck::Recheck;
use crate::{Failure, Ledger, Morning, Origin, Regression, Searched, Subject};

/// Limit of the failures that one night bisects.
const MOST_BISECTED: usize = 10;

/// A campaign that knows the nights before it.
pub struct Night<'n> {
    ledger: Ledger,
    options: &'n Options,
    commit: Option<String>,
    subjects: BTreeMap<Subject, Tracker>,
    warnings: Vec<String>,
    /// The manifests of its scenarios, by their names.
    manifests: BTreeMap<String, PathBuf>,
}

impl<'n> Night<'n> {
    /// Replays the ledger's logs of these jobs, and adds the failures that still happen to [`Job::known`].
    pub fn begin(
        mut ledger: Ledger,
        registry: &Registry,
        jobs: &mut [Job],
        options: &'n Options,
    ) -> Self {
        let (mut subjects, mut warnings) = (BTreeMap::new(), Vec::new());
        // Half of the time is left for the search.
        let scope = Limit::new(options.stop, options.time_limit.map(|time| time / 2)).scope();
        for job in jobs.iter_mut().filter(|job| !job.canary) {
            let Ok(scenario) = job.build(registry) else { continue };
            let subject = Subject::from(&*job);
            let mut findings = Vec::new();
            for mut finding in ledger.take(&subject) {
                let log = finding.log.as_deref().map(|name| ledger.log(name));
                if let Some(log) = log.as_ref().filter(|log| !log.exists()) {
                    warnings.push(format!(
                        "{subject}: {}: its log {} is missing; commit the folder logs with the ledger",
                        finding.signature,
                        log.display()
                    ));
                }
                let recheck = scope
                    .run(|| Recheck::of(&*scenario, log, finding.open, options))
                    .unwrap_or_else(|| {
                        Recheck::Undecided("there was no time to replay its log".to_owned())
                    });
                if let Recheck::Fails { signature, .. } = &recheck {
                    // A replay does not tell the need. Without it, the finding would hide other failures.
                    finding.signature = with_need_of(&finding.signature, signature);
                    if !job.known.contains(&finding.signature) {
                        job.known.push(finding.signature.clone());
                    }
                }
                findings.push(Tracked::earlier(finding, recheck));
            }
            if let Some(Err(error)) = ledger.report(&subject).map(LastReport::earlier) {
                warnings.push(format!("{subject}: not compared with its last report: {error}"));
            }
            subjects.insert(subject, Tracker { scenario, seeds: job.seeds.clone(), findings });
        }
        uncover_canary(registry, jobs);
        let unknown =
            ledger.open_scenarios().into_iter().filter(|name| registry.find(name).is_err());
        let warning =
            |name| format!("{name}: has open findings and is no scenario; rename it in the ledger");
        warnings.extend(unknown.map(warning));
        Night {
            ledger,
            options,
            commit: bisect::head(),
            subjects,
            warnings,
            manifests: BTreeMap::new(),
        }
    }

    /// Names the manifest of a scenario, with which bisections replay its logs.
    #[doc(hidden)]
    pub fn add_manifest(&mut self, scenario: &str, file: &Path) {
        self.manifests.insert(scenario.to_owned(), file.to_owned());
    }

    /// Returns the morning report, and the ledger with this night, which is not saved yet. Writes a log and a page
    /// for each failure to [`Options::out`].
    ///
    /// `bisect_with` is a shell command that builds and starts this program in a checkout of the current folder.
    pub fn end(mut self, reports: &[Report], bisect_with: Option<&str>) -> (Morning, Ledger) {
        let now = Now::read();
        let mut morning = Morning::new(now.date.clone(), self.commit.clone());
        // A later interrupt only ends the bisections.
        morning.interrupted = self.options.stop.load(Ordering::Relaxed);
        morning.warnings.append(&mut self.warnings);
        for report in reports {
            let subject = Subject::from(report);
            let Some(mut tracker) = self.subjects.remove(&subject) else { continue };
            tracker.observe(report, &now);
            for mut failure in tracker.failures(report, &now) {
                if let Err(error) = self.illustrate(&*tracker.scenario, &mut failure) {
                    morning.warnings.push(error.to_string());
                }
                morning.failures.push(failure);
            }
            self.ledger.advance(&tracker.seeds, report);
            tracker.update(&mut self.ledger, &now);
            morning.regressions.extend(self.regressions(report));
            morning.searched.push(Searched::of(report));
        }
        morning.failures.sort_by_key(|failure| failure.status);
        if let Some(command) = bisect_with {
            self.bisect(&mut morning.failures, command);
        }
        reports.iter().for_each(|report| self.remember(report, &now));
        let unsearched = self.subjects.into_values().flat_map(|tracker| tracker.findings);
        unsearched.for_each(|tracked| self.ledger.add(tracked.finding));
        (morning, self.ledger)
    }

    /// Puts the log of a failure beside the report, and adds its page and its summary.
    fn illustrate(&self, scenario: &dyn Runnable, failure: &mut Failure) -> Result<(), LogError> {
        for log in failure
            .related
            .iter_mut()
            .filter_map(|related| related.log.as_mut())
            .chain(&mut failure.log)
        {
            if log.parent() != Some(&self.options.out) {
                let content = std::fs::read(&*log)
                    .map_err(|source| LogError::File { path: log.clone(), source })?;
                *log = self.write(log, &content)?;
            }
        }
        let Some(path) = &failure.log else { return Ok(()) };
        let log = RawLog::open(path)?;
        // A step that never returns has a story, but no picture. So has a run for which no time is left.
        let page = match cancel::catch(|| scenario.picture(&log)) {
            Some(Ok(picture)) => picture.html(),
            _ => StoredStory::read(&log)?.html(),
        };
        failure.page = Some(self.write(&path.with_extension("html"), page.as_bytes())?);
        if failure.status.is_worse() && failure.summary.is_empty() {
            failure.summary = cancel::catch(|| scenario.summary(&log))
                .unwrap_or(Ok(None))?
                .map(|summary| summary.lines(Form::default()))
                .unwrap_or_default();
        }
        Ok(())
    }

    /// Writes a file with the name of another one to the folder of the report.
    fn write(&self, like: &Path, content: &[u8]) -> Result<PathBuf, LogError> {
        let path = self.options.out.join(like.file_name().unwrap_or_default());
        write_new(&path, content).map(|written| without_copy(&path, written))
    }

    /// The expectations that a campaign has missed, and its losses against the night before.
    fn regressions(&self, report: &Report) -> Vec<Regression> {
        let subject = Subject::from(report);
        let earlier = self.ledger.report(&subject).and_then(|last| last.earlier().ok());
        let changes = earlier
            .into_iter()
            .flat_map(|earlier| compare(&earlier, &without_failures(report)).changes);
        let mut all: Vec<_> = changes
            .filter(|change| change.trend == Trend::Worse)
            .map(|change| change.what)
            .collect();
        for name in report.missed() {
            if !all.iter().any(|change| change.ends_with(&format!(": {name}"))) {
                all.push(format!("never seen: {name}"));
            }
        }
        all.extend(report.unjudged().map(str::to_owned));
        all.extend(
            report
                .mostly_undecided()
                .map(|seeds| format!("the histories of {seeds} seeds could not be checked")),
        );
        all.into_iter()
            .map(|description| Regression { subject: subject.clone(), description })
            .collect()
    }

    fn bisect(&self, failures: &mut [Failure], command: &str) {
        let worktree = LazyCell::new(|| Worktree::add(command, self.options.stop));
        let keep_going = || !self.options.stop.load(Ordering::Relaxed);
        let fresh = failures.iter_mut().filter(|failure| failure.status.is_fresh());
        for failure in fresh.take(MOST_BISECTED).take_while(|_| keep_going()) {
            let Some(log) = &failure.log else { continue };
            let good = self.ledger.report(&failure.subject).and_then(|last| last.commit.as_ref());
            let good = good.ok_or_else(|| "no earlier night has a commit".to_owned());
            let origin = good.and_then(|good| {
                if self.options.progress {
                    say(&shown_line(&format!(
                        "{}: bisects: {}",
                        failure.subject, failure.signature
                    )));
                }
                let manifest = self.manifests.get(&failure.subject.scenario).map(PathBuf::as_path);
                worktree.as_ref().map_err(String::clone)?.bisect(good, Replay { log, manifest })
            });
            failure.origin = Some(origin.unwrap_or_else(Origin::Unknown));
        }
    }

    /// Keeps a report for the next comparison, unless it is incomplete or much smaller than the last one.
    fn remember(&mut self, report: &Report, now: &Now) {
        let earlier = self.ledger.report(&report.into()).and_then(|last| last.earlier().ok());
        if report.seeds_run == 0
            || Searched::of(report).gap().is_some()
            || earlier.is_some_and(|earlier| report.seeds_run < earlier.seeds_run / 4)
        {
            return;
        }
        let (subject, updated, commit) =
            (Subject::from(report), now.time.clone(), self.commit.clone());
        let report = serde_json::to_value(without_failures(report)).expect("a report is JSON");
        self.ledger.set_report(LastReport {
            subject,
            updated,
            commit,
            report,
            added: Added::default(),
        });
    }
}

/// Lets the runs of the canary continue after the known failures of its scenario, which would hide it.
fn uncover_canary(registry: &Registry, jobs: &mut [Job]) {
    let (canaries, others): (Vec<_>, Vec<_>) = jobs.iter_mut().partition(|job| job.canary);
    for canary in canaries {
        let property = canary.caught_by(registry);
        let same =
            others.iter().filter(|job| job.scenario == canary.scenario && job.planted.is_none());
        canary.known = same
            .flat_map(|job| &job.known)
            .filter(|known| Some(&*known.property) != property)
            .cloned()
            .collect();
    }
}

fn without_failures(report: &Report) -> Report {
    Report { failures: Vec::new(), known: Vec::new(), ..report.clone() }
}
