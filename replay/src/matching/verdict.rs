use stormglass_simulator::Outcome;

use crate::log::format::Expected;

/// Result of replaying a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The same violation in an identical run.
    Exact,
    /// The same violation in a different run, because the code has changed.
    Drifted,
    /// The violation does not happen.
    Absent,
}

impl Verdict {
    /// `"exact"`, `"drifted"` or `"absent"`.
    pub const fn name(self) -> &'static str {
        match self {
            Verdict::Exact => "exact",
            Verdict::Drifted => "drifted",
            Verdict::Absent => "absent",
        }
    }
}

/// Compares the outcome of a run with the failure of a log.
pub(crate) fn verdict(expected: &Expected, outcome: &Outcome) -> Verdict {
    match &outcome.failure {
        Some(failure) if expected.is_of(failure) => {
            let same_run = outcome.chain == expected.chain && failure.event == expected.event;
            if same_run { Verdict::Exact } else { Verdict::Drifted }
        }
        _ => Verdict::Absent,
    }
}
