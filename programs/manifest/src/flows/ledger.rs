//! The requests that the steps of flows have sent, by their outcomes.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The positions of a flow and of one of its steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct StepId {
    pub(crate) flow: usize,
    pub(crate) step: usize,
}

/// The requests of one step, in all replays of its flow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    /// Number of the replays in which it has succeeded.
    pub(crate) answered: u32,
    /// Number of those in which it was sent, and has not succeeded. It may have taken effect.
    pub(crate) unanswered: u32,
    /// Number of all further attempts. Each may have taken effect.
    pub(crate) repeated: u32,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// Number of the replays that have begun.
    pub(crate) begun: usize,
    tallies: BTreeMap<StepId, Tally>,
    /// The steps with a success of an unusual form.
    pub(crate) unusual: BTreeMap<StepId, Mishap>,
    /// The first error that each step has met after it was sent.
    pub(crate) errors: BTreeMap<StepId, Mishap>,
}

/// A bad answer, and the number of the replay that has got it.
#[derive(Clone, Debug)]
pub(crate) struct Mishap {
    pub(crate) replay: u64,
    pub(crate) text: String,
}

impl Ledger {
    /// The ledger of steps that have succeeded at their first attempts.
    pub(crate) fn of_answered(steps: impl IntoIterator<Item = StepId>) -> Ledger {
        let mut ledger = Ledger::default();
        steps.into_iter().for_each(|step| ledger.tally(step).answered += 1);
        ledger
    }

    pub(crate) fn of(&self, step: StepId) -> Tally {
        self.tallies.get(&step).copied().unwrap_or_default()
    }

    pub(super) fn tally(&mut self, step: StepId) -> &mut Tally {
        self.tallies.entry(step).or_default()
    }

    pub(crate) fn add(&mut self, other: &Ledger) {
        self.begun += other.begun;
        self.unusual.extend(other.unusual.clone());
        self.errors.extend(other.errors.clone());
        for (step, its) in &other.tallies {
            let own = self.tally(*step);
            own.answered += its.answered;
            own.unanswered += its.unanswered;
            own.repeated += its.repeated;
        }
    }
}
