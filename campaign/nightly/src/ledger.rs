//! The memory of nightly campaigns, in a folder that is committed.
//!
//! Git merges two ledgers without conflicts. It keeps the lines of both sides (`merge=union`), and the reader
//! reconciles those of one finding. Logs are named after their content, and never change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_campaign::{Earlier, Signature};
use stormglass_replay::{EMPTY_FILE, LogError, read_text, write_whole};

use crate::finding::{Finding, Subject};

const FINDINGS: &str = "findings.jsonl";
const REPORTS: &str = "reports.jsonl";
const LOGS: &str = "logs";
const ATTRIBUTES: &str = "*.jsonl merge=union\n";

/// The version of the format, which each line has.
const FORMAT: u32 = 1;
/// Limit of the size of a file, in bytes.
const LARGEST: u64 = 256 << 20;

/// The failures of earlier nights with their logs, and the latest report of each scenario.
pub struct Ledger {
    folder: PathBuf,
    findings: BTreeMap<(Subject, Signature), Finding>,
    pub(crate) reports: BTreeMap<Subject, LastReport>,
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
}

impl LastReport {
    pub(crate) fn earlier(&self) -> Option<Earlier> {
        Earlier::deserialize(&self.report).ok()
    }
}

#[derive(Serialize, Deserialize)]
#[serde(expecting = "an object")]
struct Line<T> {
    format: u32,
    #[serde(flatten)]
    entry: T,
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
        let mut reports: Vec<LastReport> = read_lines(&folder.join(REPORTS))?;
        reports.sort_by(|one, other| one.updated.cmp(&other.updated));
        let mut ledger = Ledger {
            folder: folder.to_owned(),
            findings: BTreeMap::new(),
            reports: BTreeMap::new(),
            new_logs: BTreeMap::new(),
        };
        ledger.reports.extend(reports.into_iter().map(|last| (last.subject.clone(), last)));
        read_lines(&folder.join(FINDINGS))?.into_iter().for_each(|finding| ledger.add(finding));
        Ok(ledger)
    }

    /// Writes it to its folder.
    ///
    /// # Errors
    ///
    /// If a file cannot be written. Each file is replaced as a whole, and logs before the lines that name them.
    pub fn save(&self) -> Result<(), LedgerError> {
        let attributes = self.folder.join(".gitattributes");
        if !attributes.exists() {
            write_whole(&attributes, ATTRIBUTES.as_bytes())?;
        }
        for (name, log) in &self.new_logs {
            write_whole(&self.log(name), log)?;
        }
        write_lines(&self.folder.join(FINDINGS), self.findings.values())?;
        write_lines(&self.folder.join(REPORTS), self.reports.values())
    }

    pub(crate) fn add(&mut self, finding: Finding) {
        let key = (finding.subject.clone(), finding.signature.clone());
        let merged = match self.findings.remove(&key) {
            Some(other) => other.merge(finding),
            None => finding,
        };
        self.findings.insert(key, merged);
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

fn read_lines<T: DeserializeOwned>(path: &Path) -> Result<Vec<T>, LedgerError> {
    if !path.exists() {
        return Ok(Vec::new());
    }
    let text = match read_text(path, "a ledger", LARGEST) {
        Err(LogError::Foreign { found: EMPTY_FILE, .. }) => String::new(),
        text => text?,
    };
    let lines = text.lines().zip(1..).filter(|(text, _)| !text.trim().is_empty());
    let read = |(text, line)| {
        parse(text).map_err(|problem| LedgerError::Line { path: path.to_owned(), line, problem })
    };
    lines.map(read).collect()
}

fn parse<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    let invalid = |error: serde_json::Error| {
        let text = error.to_string();
        let problem = text.rsplit_once(" at line ").map_or(&*text, |(problem, _)| problem);
        format!("{problem}; correct or remove this line")
    };
    match serde_json::from_str::<Line<Value>>(line).map_err(invalid)? {
        Line { format: FORMAT, entry } => T::deserialize(entry).map_err(invalid),
        Line { format, .. } => {
            Err(format!("format {format}, and this program reads {FORMAT}; use a newer one"))
        }
    }
}

fn write_lines(
    path: &Path,
    entries: impl Iterator<Item = impl Serialize>,
) -> Result<(), LedgerError> {
    let line = |entry| {
        serde_json::to_string(&Line { format: FORMAT, entry }).expect("its keys are strings") + "\n"
    };
    Ok(write_whole(path, entries.map(line).collect::<String>().as_bytes())?)
}
