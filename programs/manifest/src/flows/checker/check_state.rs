//! The state of a [check](super::check) of the data.

use std::time::Duration;

use stormglass_machine::{RequestId, Time};
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::ledger::Stranded;
use stormglass_oracle::rules::Judgement;
use stormglass_oracle::steps::StepId;

pub(super) struct Check {
    pub(super) id: RequestId,
    /// The time from which the pauses between its rounds grow.
    pub(super) since: Time,
    /// The further time that the data get, if it is early.
    pub(super) head_start: Option<Duration>,
    pub(super) stage: Stage,
    /// Number of the rounds with retries.
    pub(super) attempts: u32,
    /// The step of a user whose retry has found its session ended.
    pub(super) logged_out: Option<StepId>,
    /// The judgement at the end of the usual time, and its data. It counts unless the data heal.
    pub(super) suspicion: Option<(Judgement, Snapshot)>,
}

pub(super) enum Stage {
    CatchesUp,
    /// In the next round, these users repeat the steps at which they have left.
    Retries(Vec<Stranded>),
    HasRetried,
    /// The timers of the application get until this time.
    AwaitsJobs(Time),
}

impl Check {
    pub(super) fn new(id: RequestId, now: Time, head_start: Option<Duration>) -> Check {
        Check {
            id,
            since: now,
            head_start,
            stage: Stage::CatchesUp,
            attempts: 0,
            logged_out: None,
            suspicion: None,
        }
    }

    pub(super) fn retries(&self) -> Option<&[Stranded]> {
        if let Stage::Retries(users) = &self.stage { Some(users) } else { None }
    }
}
