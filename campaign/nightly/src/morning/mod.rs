//! The morning report as data. [`outline`] puts it in words, and the other modules in formats.

mod github;
mod html;
mod junit;
mod outline;
mod overview;

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use stormglass_campaign::{Report, SeedSet, rarest_failure};

pub use self::overview::Overview;
pub(crate) use self::overview::Totals;
use crate::{Origin, Subject};

/// The changes of a night against those before it.
#[derive(Clone, Debug, Serialize)]
pub struct Morning {
    /// The day on which the night ended, in UTC.
    pub date: String,
    /// The commit of the current folder.
    pub commit: Option<String>,
    /// The user ended the night early.
    pub interrupted: bool,
    /// One failure for each probable cause, in the order of their status.
    pub failures: Vec<Failure>,
    /// States that are no longer reached, and slower recoveries.
    pub regressions: Vec<Regression>,
    /// The campaigns.
    pub searched: Vec<Searched>,
    /// The planted bug that the night had to find.
    pub canary: Option<Canary>,
    /// Sentences on trouble with workers and files.
    pub warnings: Vec<String>,
}

/// The change of a failure since the night before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// No earlier night had it.
    New,
    /// It was gone, and happens again.
    Back,
    /// It is known, and its date has passed.
    Overdue,
    /// Its log and similar ones pass, and chance does not explain that no seed fails.
    Gone,
    /// It did not happen, which may be chance.
    NotSeen,
    /// It is known, and fewer than ten seeds show it.
    Rare,
    /// It is known.
    AsBefore,
}

impl Status {
    /// True if it fails the night.
    pub fn is_worse(self) -> bool {
        self.is_fresh() || self == Status::Overdue
    }

    /// True if the night before did not have it.
    pub(crate) fn is_fresh(self) -> bool {
        matches!(self, Status::New | Status::Back)
    }

    /// True if this night does not have it.
    pub(crate) fn is_absent(self) -> bool {
        matches!(self, Status::Gone | Status::NotSeen)
    }
}

/// A failure in the morning report.
#[derive(Clone, Debug, Serialize)]
pub struct Failure {
    /// Its change.
    pub status: Status,
    /// Its scenario.
    #[serde(flatten)]
    pub subject: Subject,
    /// Property and cause.
    pub signature: String,
    /// Its frequency in this night.
    pub tonight: Frequency,
    /// Its frequency in the last night that had it.
    pub before: Option<Frequency>,
    /// Number of runs that it or its consequences ended, hiding later failures. The others continued after it.
    pub ended: u64,
    /// The seed of its log, if that is from this night.
    pub seed: Option<u64>,
    /// The day of the first night that had it.
    pub first_seen: String,
    /// The last day on which it counts as known.
    pub until: String,
    /// The note in the ledger.
    pub issue: Option<String>,
    /// The summary of its log.
    pub summary: Vec<String>,
    /// The known failure that comes first in its log.
    pub after: Option<String>,
    /// Trouble with its log.
    pub note: Option<String>,
    /// A log that fails today.
    pub log: Option<PathBuf>,
    /// The page of that log.
    pub page: Option<PathBuf>,
    /// The commit that introduced it.
    pub origin: Option<Origin>,
    /// Other failures that probably have the same cause.
    pub related: Vec<Related>,
}

/// The share of the seeds of a night that fail.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frequency {
    /// Number of failing seeds.
    pub count: u64,
    /// Number of all seeds.
    pub seeds: u64,
}

/// A failure that probably has the cause of another.
#[derive(Clone, Debug, Serialize)]
pub struct Related {
    /// Property and cause.
    pub signature: String,
    /// Number of seeds.
    pub count: u64,
    /// Its log.
    pub log: Option<PathBuf>,
    /// It happens only in runs that continue after the other.
    pub follows: bool,
}

/// A loss of coverage, or a slower recovery.
#[derive(Clone, Debug, Serialize)]
pub struct Regression {
    /// Its scenario.
    #[serde(flatten)]
    pub subject: Subject,
    /// One sentence.
    pub description: String,
}

/// The size of a campaign.
#[derive(Clone, Debug, Serialize)]
pub struct Searched {
    /// Its scenario.
    #[serde(flatten)]
    pub subject: Subject,
    /// Number of seeds with a result.
    pub seeds_run: u64,
    /// The seeds without a result.
    pub missing: SeedSet,
    /// The search ended early, since too many runs did not end.
    pub ended_early: bool,
    /// At 95 % confidence, fewer than one seed in this number fails in another way.
    pub rarest: u64,
}

impl Searched {
    pub(crate) fn of(report: &Report) -> Searched {
        let (seeds_run, mut missing) = (report.seeds_run, report.missing.clone());
        // A sweep may take all the time of a night, but a campaign without any run owes its first seed.
        if seeds_run + report.swept_runs() == 0 && missing.is_empty() {
            missing = SeedSet::from(report.first_seed..report.first_seed + 1);
        }
        Searched {
            subject: report.into(),
            seeds_run,
            missing,
            ended_early: report.ended_early,
            rarest: rarest_failure(seeds_run),
        }
    }
}

/// A planted bug that shows whether a night can find failures at all.
#[derive(Clone, Debug, Serialize)]
pub struct Canary {
    /// Its scenario, with the bug.
    #[serde(flatten)]
    pub subject: Subject,
    /// The property that must catch it has done so.
    pub found: bool,
}

impl Morning {
    #[doc(hidden)]
    pub fn new(date: String, commit: Option<String>) -> Morning {
        let (failures, regressions, searched, warnings) = Default::default();
        Morning {
            date,
            commit,
            interrupted: false,
            failures,
            regressions,
            searched,
            canary: None,
            warnings,
        }
    }

    /// True unless the night was interrupted or has missed its canary. Only a valid night may change the ledger.
    pub fn is_valid(&self) -> bool {
        !self.interrupted && self.canary.as_ref().is_none_or(|canary| canary.found)
    }

    /// True if the night is valid and complete, and nothing is worse than before.
    pub fn has_passed(&self) -> bool {
        self.is_valid()
            && self.regressions.is_empty()
            && self.searched.iter().all(|searched| searched.gap().is_none())
            && !self.failures.iter().any(|failure| failure.status.is_worse())
    }
}
