//! The memory of nightly campaigns, in a folder that is committed.
//!
//! Git merges two ledgers without conflicts. It keeps the lines of both sides (`merge=union`), and the reader
//! reconciles those of one finding. Logs are named after their content, and never change.

mod added;
mod lines;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_campaign::{Earlier, Job, Report, Signature};
use stormglass_replay::LogError;
use stormglass_replay::internal::WholeFiles;

pub(crate) use self::added::Added;
use crate::finding::{Finding, Subject};
use crate::morning::Totals;

const FINDINGS: &str = "findings.jsonl";
const REPORTS: &str = "reports.jsonl";
const SEEDS: &str = "seeds.jsonl";
const NIGHTS: &str = "nights.jsonl";
const LOGS: &str = "logs";
const ATTRIBUTES: &str = "*.jsonl merge=union\n";

/// Number of nights whose totals are kept.
const MOST_NIGHTS: usize = 365;

type Findings = BTreeMap<(Subject, Signature), Finding>;

/// The failures of earlier nights with their logs, and the latest report and the next seed of each scenario.
pub struct Ledger {
    folder: PathBuf,
    findings: Findings,
    /// The findings as they were read, by which later edits of the file are recognised.
    opened: Findings,
    reports: BTreeMap<Subject, LastReport>,
    seeds: BTreeMap<Subject, NextSeed>,
    /// By the times of their ends.
    nights: BTreeMap<String, (Totals, Added)>,
    /// The logs that are not saved yet, by name.
    new_logs: BTreeMap<String, Vec<u8>>,
}

/// The latest report of a subject.
#[derive(Serialize, Deserialize)]
pub(crate) struct LastReport {
    #[serde(flatten)]
    pub(crate) subject: Subject,
    pub(crate) updated: String,
    pub(crate) commit: Option<String>,
    /// Without its failures.
    pub(crate) report: Value,
    #[serde(skip)]
    pub(crate) added: Added,
}

impl LastReport {
    /// Its figures, or the error in them.
    pub(crate) fn earlier(&self) -> Result<Earlier, String> {
        lines::typed(&self.report)
    }
}

/// The seed with which the next night of a subject begins.
#[derive(Serialize, Deserialize)]
struct NextSeed {
    #[serde(flatten)]
    subject: Subject,
    next_seed: u64,
    #[serde(skip)]
    added: Added,
}

/// A ledger that cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LedgerError {
    /// A file cannot be read or written.
    #[error("{0}; check the folder of the ledger")]
    File(#[from] LogError),
    /// A line is invalid.
    #[error("{path}: line {line}: {problem}", path = path.display())]
    Line {
        /// The file.
        path: PathBuf,
        /// The number of the line, from 1.
        line: usize,
        /// The error, and what to do.
        problem: String,
    },
}

impl Ledger {
    /// Reads a ledger. It is empty if the folder does not exist.
    ///
    /// # Errors
    ///
    /// If one of its files cannot be read, or has an invalid line.
    pub fn open(folder: &Path) -> Result<Ledger, LedgerError> {
        let findings = read_findings(folder)?;
        let mut ledger = Ledger {
            folder: folder.to_owned(),
            opened: findings.clone(),
            findings,
            reports: BTreeMap::new(),
            seeds: BTreeMap::new(),
            nights: BTreeMap::new(),
            new_logs: BTreeMap::new(),
        };
        let mut reports = lines::read::<LastReport>(&folder.join(REPORTS))?;
        reports.sort_by(|(one, _), (other, _)| one.updated.cmp(&other.updated));
        for (last, added) in reports {
            ledger.set_report(LastReport { added, ..last });
        }
        for (next, added) in lines::read::<NextSeed>(&folder.join(SEEDS))? {
            ledger.raise_seed(NextSeed { added, ..next });
        }
        for (night, added) in lines::read::<Totals>(&folder.join(NIGHTS))? {
            ledger.nights.insert(night.ended.clone(), (night, added));
        }
        Ok(ledger)
    }

    /// Moves the seeds of each job, so that they begin where the last night of its scenario has ended. A job
    /// keeps its number of seeds, or its end if that is `u64::MAX`. A canary keeps its seeds.
    pub fn continue_seeds(&self, jobs: &mut [Job]) {
        for job in jobs.iter_mut().filter(|job| !job.canary) {
            let start = self.next_seed(&Subject::from(&*job));
            let end = match job.seeds.end {
                u64::MAX => u64::MAX,
                end => start.saturating_add(end.saturating_sub(job.seeds.start)),
            };
            job.seeds = start.min(u64::MAX - 1)..end;
        }
    }

    /// Writes it to its folder. Keeps the edits of findings that people have made since it was read.
    ///
    /// # Errors
    ///
    /// If a file cannot be written, or if an edit has made a finding invalid. No file changes before all are
    /// written, and logs take their places before the lines that name them.
    pub fn save(&self) -> Result<(), LedgerError> {
        let findings = self.with_edits(read_findings(&self.folder)?);
        let (attributes, mut files) = (self.folder.join(".gitattributes"), WholeFiles::default());
        if !attributes.exists() {
            files.replace(&attributes, ATTRIBUTES.as_bytes())?;
        }
        for (name, log) in &self.new_logs {
            files.replace(&self.log(name), log)?;
        }
        for (name, text) in [
            (FINDINGS, lines::text(findings.values().map(|it| (it, &it.added)))),
            (REPORTS, lines::text(self.reports.values().map(|it| (it, &it.added)))),
            (NIGHTS, lines::text(self.nights.values().map(|(it, added)| (it, added)))),
            (SEEDS, lines::text(self.seeds.values().map(|it| (it, &it.added)))),
        ] {
            files.replace(&self.folder.join(name), text.as_bytes())?;
        }
        Ok(files.commit()?)
    }

    /// The findings, with the notes and the new lines of those that the file has now.
    fn with_edits(&self, in_file: Findings) -> Findings {
        let mut findings = self.findings.clone();
        for (key, edited) in in_file {
            match (self.opened.get(&key), findings.get_mut(&key)) {
                (None, _) => insert(&mut findings, edited),
                (Some(opened), Some(finding)) => finding.take_edits(opened, edited),
                (Some(_), None) => {}
            }
        }
        findings
    }

    /// Adds the totals of a night. Returns those of all nights in their order, with these as the last.
    pub(crate) fn add_night(&mut self, tonight: Totals) -> Vec<Totals> {
        while self.nights.len() >= MOST_NIGHTS {
            self.nights.pop_first();
        }
        let earlier = self.nights.values().map(|(night, _)| night.clone());
        let all = earlier.chain([tonight.clone()]).collect();
        self.nights.insert(tonight.ended.clone(), (tonight, Added::default()));
        all
    }

    /// The latest report of a subject.
    pub(crate) fn report(&self, subject: &Subject) -> Option<&LastReport> {
        self.reports.get(subject)
    }

    /// Replaces the report of a subject, and keeps the fields that were added to it.
    pub(crate) fn set_report(&mut self, mut last: LastReport) {
        if let Some(older) = self.reports.get(&last.subject) {
            Added::of_report(&older.report, &last.report).restore(&mut last.report);
            last.added = last.added.or(&older.added);
        }
        self.reports.insert(last.subject.clone(), last);
    }

    /// The first seed of the next night. A ledger without the file of seeds continues after its report.
    fn next_seed(&self, subject: &Subject) -> u64 {
        let after_report = || {
            let earlier = self.report(subject)?.earlier().ok()?;
            Some(earlier.first_seed?.saturating_add(earlier.seeds_run))
        };
        self.seeds.get(subject).map(|it| it.next_seed).or_else(after_report).unwrap_or(0)
    }

    /// Lets the next night begin after the seeds of this one, if they include the seed that was next.
    pub(crate) fn advance(&mut self, seeds: &Range<u64>, report: &Report) {
        let subject = Subject::from(report);
        let end = match seeds.end {
            u64::MAX => {
                seeds.start.saturating_add(report.seeds_run).saturating_add(report.missing.len())
            }
            end if report.missing.is_empty() => end,
            // The missing parts can still be run.
            _ => seeds.start,
        };
        let next = self.next_seed(&subject);
        let next_seed = if (seeds.start..end).contains(&next) { end } else { next };
        self.raise_seed(NextSeed { subject, next_seed, added: Added::default() });
    }

    /// Of two next seeds of a subject, keeps the higher.
    fn raise_seed(&mut self, mut next: NextSeed) {
        if let Some(other) = self.seeds.get(&next.subject) {
            next.next_seed = next.next_seed.max(other.next_seed);
            next.added = next.added.or(&other.added);
        }
        self.seeds.insert(next.subject.clone(), next);
    }

    pub(crate) fn add(&mut self, finding: Finding) {
        insert(&mut self.findings, finding);
    }

    /// Removes and returns the findings of a subject.
    pub(crate) fn take(&mut self, subject: &Subject) -> Vec<Finding> {
        self.findings
            .extract_if(.., |key, _| key.0 == *subject)
            .map(|(_, finding)| finding)
            .collect()
    }

    /// The scenarios of the open findings.
    pub(crate) fn open_scenarios(&self) -> BTreeSet<&str> {
        self.findings
            .values()
            .filter(|finding| finding.open)
            .map(|finding| &*finding.subject.scenario)
            .collect()
    }

    /// The path of a log with this name.
    pub(crate) fn log(&self, name: &str) -> PathBuf {
        self.folder.join(LOGS).join(name)
    }

    /// Adds a copy of a log, and returns its name.
    pub(crate) fn keep_log(&mut self, path: &Path) -> Option<String> {
        let (log, stem) = (std::fs::read(path).ok()?, path.file_stem()?.to_str()?);
        // Without the checksum of an earlier version.
        let stem = stem.split('.').next()?;
        let name = format!("{stem}.{:08x}.json", crc32fast::hash(&log));
        self.new_logs.insert(name.clone(), log);
        Some(name)
    }
}

fn read_findings(folder: &Path) -> Result<Findings, LedgerError> {
    let mut findings = Findings::new();
    for (finding, added) in lines::read::<Finding>(&folder.join(FINDINGS))? {
        insert(&mut findings, Finding { added, ..finding });
    }
    Ok(findings)
}

/// Adds a finding, or merges it with another line of the same failure.
fn insert(findings: &mut Findings, finding: Finding) {
    let key = (finding.subject.clone(), finding.signature.clone());
    let merged = match findings.remove(&key) {
        Some(other) => other.merge(finding),
        None => finding,
    };
    findings.insert(key, merged);
}
