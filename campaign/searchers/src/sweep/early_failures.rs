//! Lets samples continue after a failure that has ended one of them early.
//!
//! A run ends at its first failure. A sample makes many trials, and its last checks see the damage of all of them. So one frequent
//! failure within the fault phase would hide most other bugs of its system.

use std::collections::BTreeSet;
use std::mem::take;

use stormglass_machine::Time;
use stormglass_simulator::internal::execution::{Plan, RunSpec};
use stormglass_simulator::{Outcome, Signature};

use crate::{Proposal, System, Target};

/// The smallest and the largest number of the new runs of a wave.
const WAVES: (u64, u64) = (2, 64);

/// The size of the wave after so many runs. The first waves are short, so that the next ones soon learn from their failures.
pub(super) fn size_of_wave(earlier_runs: u64) -> u64 {
    (earlier_runs / 2).clamp(WAVES.0, WAVES.1)
}

/// The failures that have ended the runs of one searcher before their last checks.
#[derive(Default)]
pub(super) struct EarlyFailures {
    known: BTreeSet<Signature>,
    /// The runs of the latest wave.
    wave: Vec<RunSpec>,
    /// Those of them that have ended early.
    unfinished: Vec<RunSpec>,
}

impl EarlyFailures {
    /// The next wave: the unfinished runs of the last one, and then the new runs. All continue after the failures so far.
    pub(super) fn begin_wave(
        &mut self,
        new: Vec<RunSpec>,
        target: Option<Target>,
    ) -> Vec<Proposal> {
        let repeated = self.unfinished.len();
        self.wave = take(&mut self.unfinished).into_iter().chain(new).collect();
        for run in &mut self.wave {
            if let Plan::Scheduled(schedule) = &mut run.plan {
                schedule.known = self.known.iter().cloned().collect();
            }
        }
        let proposal = |(nth, run): (usize, &RunSpec)| Proposal {
            is_follow_up: nth < repeated,
            ..Proposal::sample(run.clone(), target.clone())
        };
        self.wave.iter().enumerate().map(proposal).collect()
    }

    /// Takes the outcome of the run at a position of that wave.
    pub(super) fn observe(&mut self, system: &System, position: usize, outcome: &Outcome) {
        let run = &self.wave[position];
        let Some((failure, schedule)) = outcome.failure.as_ref().zip(run.schedule()) else {
            return;
        };
        let is_early = outcome.time.since(Time::ZERO) < system.settings.storm + schedule.extension;
        // A panic ends a run all the same, and the scenario has its own rule for a known defect.
        if is_early && !schedule.known.contains(&failure.signature()) && !failure.violation.known {
            self.known.insert(failure.signature());
            self.unfinished.push(run.clone());
        }
    }
}
