//! The state of the [check of the last requests](super::recovery).

use stormglass_machine::Time;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::rules::Observation;
use stormglass_oracle::steps::StepId;

pub(super) struct Recovery {
    /// The requests and the data at the end of the check.
    pub(super) earlier: Observation,
    /// No earlier work is open, so only the last requests change the data.
    pub(super) is_settled: bool,
    /// The step at which a user has left who will come back.
    pub(super) dead_end: Option<StepId>,
    pub(super) since: Time,
    pub(super) stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// The last requests have not begun.
    Idle,
    Busy,
    /// They have ended with a further whole replay, and without a further failed step.
    Served,
    /// Each round looks for their effect.
    Compares,
    /// Each round repeats the step of the user who has come back.
    Returns,
}

impl Recovery {
    pub(super) fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Idle | Stage::Busy | Stage::Served)
    }

    pub(super) fn observe(&mut self, ledger: &Ledger) {
        let earlier = &self.earlier.ledger;
        self.stage = if ledger.whole.len() > earlier.whole.len()
            && ledger.unanswered() == earlier.unanswered()
        {
            Stage::Served
        } else if ledger.begun > earlier.begun {
            Stage::Busy
        } else {
            Stage::Idle
        };
    }
}
