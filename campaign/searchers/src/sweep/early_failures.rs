//! Lets samples continue after a failure that they meet again and again.
//!
//! A run ends at its first failure. A sample makes many trials, and its last checks see the damage of all of them. So one frequent
//! failure within the fault phase would hide most other bugs of its system.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::Time;
use stormglass_simulator::internal::execution::{Plan, RunSpec};
use stormglass_simulator::{Outcome, Signature};

use crate::System;

/// A failure ends so many runs of a searcher. The second one may have another cause.
const MOST_ENDED: u32 = 2;
/// The smallest and the largest number of the runs of a wave.
const WAVES: (u64, u64) = (4, 64);

/// The size of the wave after so many runs. The first waves are short, so that the next ones soon learn from their failures.
pub(super) fn size_of_wave(earlier_runs: u64) -> u64 {
    (earlier_runs / 2).clamp(WAVES.0, WAVES.1)
}

/// The failures that have ended the runs of one searcher before their last checks.
#[derive(Default)]
pub(super) struct EarlyFailures {
    counts: BTreeMap<Signature, u32>,
    /// The ends of the fault phases in the latest wave.
    ends: Vec<Duration>,
}

impl EarlyFailures {
    /// Lets the runs of a new wave continue after the frequent failures.
    pub(super) fn begin_wave(
        &mut self,
        system: &System,
        mut runs: Vec<RunSpec>,
    ) -> impl Iterator<Item = RunSpec> + use<> {
        let frequent = self.counts.iter().filter(|(_, count)| **count >= MOST_ENDED);
        self.ends.clear();
        for run in &mut runs {
            let Plan::Scheduled(schedule) = &mut run.plan else {
                unreachable!("samples have schedules")
            };
            schedule.known.extend(frequent.clone().map(|(it, _)| it.clone()));
            self.ends.push(system.settings.storm + schedule.extension);
        }
        runs.into_iter()
    }

    /// Takes the outcome of the run at a position of that wave.
    pub(super) fn observe(&mut self, position: usize, outcome: &Outcome) {
        let is_early = outcome.time.since(Time::ZERO) < self.ends[position];
        // The scenario has its own rule for a known defect.
        if let Some(failure) = outcome.failure.as_ref().filter(|it| is_early && !it.violation.known)
        {
            *self.counts.entry(failure.signature()).or_default() += 1;
        }
    }
}
