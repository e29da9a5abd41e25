//! The result of one test.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use stormglass_campaign::{GapKind, counted};

use super::step::Survey;

#[derive(Serialize, Deserialize)]
pub(super) struct Verdict {
    pub(super) name: String,
    pub(super) status: Status,
    /// The reason for its status, unless a campaign has reported a failure.
    pub(super) reason: Option<String>,
    pub(super) seeds: u64,
    pub(super) swept_runs: u64,
    pub(super) gaps: Vec<Gap>,
    pub(super) failures: Vec<Failure>,
    /// The end of a test that fails without any fault, outside of the simulator.
    pub(super) natively: Option<Native>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Status {
    Passed,
    Failed,
    FailsWithoutFaults,
    /// The test or its runner has skipped it.
    Skipped,
    /// The simulator cannot start it.
    NotSimulated,
    /// A time limit, Ctrl-C or `--fail-fast` has come before the end of its first run.
    NotRun,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Native {
    Passes,
    Fails,
    DoesNotEnd,
}

/// A gap without its remedy, which would name keys of a manifest.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Gap {
    /// The name of its [`GapKind`].
    pub(super) kind: String,
    pub(super) text: String,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Failure {
    pub(super) signature: String,
    /// The indented lines that a campaign prints for it.
    pub(super) summary: String,
    pub(super) log: Option<PathBuf>,
    /// The command line that replays the log.
    pub(super) replay: Option<String>,
}

impl Gap {
    pub(super) fn new(kind: GapKind, text: String) -> Gap {
        Gap { kind: kind.name().to_owned(), text }
    }

    /// True if more seeds or more time would close it.
    pub(super) fn is_unfinished(&self) -> bool {
        self.kind == GapKind::Unfinished.name()
    }
}

impl From<&stormglass_campaign::Gap> for Gap {
    fn from(gap: &stormglass_campaign::Gap) -> Gap {
        Gap::new(gap.kind, gap.text.clone())
    }
}

impl Verdict {
    pub(super) fn new(name: &str, status: Status) -> Verdict {
        Verdict {
            name: name.to_owned(),
            status,
            reason: None,
            seeds: 0,
            swept_runs: 0,
            gaps: Vec::new(),
            failures: Vec::new(),
            natively: None,
        }
    }

    pub(super) fn because(self, reason: &str) -> Verdict {
        Verdict { reason: Some(reason.to_owned()), ..self }
    }

    /// The verdict that stands unless a search [updates](Verdict::update) it.
    pub(super) fn of_survey(name: &str, survey: &Survey, needs_search: bool) -> Verdict {
        if let Some(failure) = &survey.failure {
            return Verdict::new(name, Status::FailsWithoutFaults).because(failure);
        }
        let unsearched = needs_search.then(|| "only the run without faults was made".to_owned());
        let mut gaps = Vec::from_iter(unsearched.map(|text| Gap::new(GapKind::Unfinished, text)));
        gaps.extend(survey.gaps.iter().cloned());
        Verdict { gaps, ..Verdict::new(name, Status::Passed) }
    }

    /// Takes the result of its search, unless that has made no run.
    pub(super) fn update(&mut self, mut searched: Verdict) {
        // A failure of the survey stays a failure, even if the campaign has not met it.
        if searched.status == Status::NotRun || self.has_failed() && !searched.has_failed() {
            return;
        }
        self.gaps.retain(|gap| !gap.is_unfinished() && !searched.gaps.contains(gap));
        searched.gaps.append(&mut self.gaps);
        *self = searched;
    }

    pub(super) fn has_failed(&self) -> bool {
        matches!(self.status, Status::Failed | Status::FailsWithoutFaults)
    }

    /// Its name with its status.
    pub(super) fn line(&self) -> String {
        let Verdict { name, seeds, swept_runs, .. } = self;
        match self.status {
            Status::Passed => format!("{name}: passed {}", counted(1 + seeds + swept_runs, "run")),
            Status::Failed => format!("{name}: FAILED"),
            Status::FailsWithoutFaults => format!("{name}: FAILED without any fault"),
            Status::Skipped => format!("{name}: skipped"),
            Status::NotSimulated => format!("{name}: not simulated"),
            Status::NotRun => format!("{name}: not run"),
        }
    }
}

impl Native {
    /// A sentence on a test that fails without any fault.
    pub(super) fn text(self) -> &'static str {
        match self {
            Native::Passes => "it passes outside of the simulator",
            Native::Fails => "it also fails outside of the simulator",
            Native::DoesNotEnd => "outside of the simulator, it has not ended in time",
        }
    }
}
