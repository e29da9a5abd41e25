//! The waves of a searcher whose runs make many trials each.
//!
//! A run ends at its first failure, but only its last checks see the damage of most trials. So one frequent failure would hide
//! the other bugs of its system. Therefore a run that fails within its fault phase is repeated, and then continues after that failure.
//! The other runs do not depend on any result, so the parts of a campaign agree on them.

use std::mem::take;

use stormglass_machine::Time;
use stormglass_simulator::internal::execution::{Plan, RunSpec};
use stormglass_simulator::{
    NO_INTERNAL_PANIC, NO_PANIC, Outcome, SIMULATED_CALLS, STEP_RETURNS, bounds_events,
};

use crate::{Proposal, System, Target};

/// The smallest and the largest number of the new runs of a wave.
const WAVES: (u64, u64) = (2, 64);
/// No run continues after a violation of these properties.
const FINAL: [&str; 4] = [NO_PANIC, NO_INTERNAL_PANIC, SIMULATED_CALLS, STEP_RETURNS];

/// The size of the wave after so many runs. The first waves are short, so that their repetitions fit into a short campaign.
pub(super) fn size_of_wave(earlier_runs: u64) -> u64 {
    (earlier_runs / 2).clamp(WAVES.0, WAVES.1)
}

#[derive(Default)]
pub(super) struct Samples {
    /// The runs of the latest wave.
    wave: Vec<RunSpec>,
    /// The repetitions of those that have ended early.
    repetitions: Vec<RunSpec>,
}

impl Samples {
    /// The next wave: the repetitions, and then the new runs.
    pub(super) fn begin_wave(
        &mut self,
        new: Vec<RunSpec>,
        target: Option<Target>,
    ) -> Vec<Proposal> {
        let repeated = self.repetitions.len();
        self.wave = take(&mut self.repetitions).into_iter().chain(new).collect();
        let proposal = |(nth, run): (usize, &RunSpec)| Proposal {
            is_follow_up: nth < repeated,
            ..Proposal::sample(run.clone(), target.clone())
        };
        self.wave.iter().enumerate().map(proposal).collect()
    }

    /// Takes the outcome of the run at a position of that wave.
    pub(super) fn observe(&mut self, system: &System, position: usize, outcome: &Outcome) {
        let Some(failure) = &outcome.failure else { return };
        let (mut run, signature) = (self.wave[position].clone(), failure.signature());
        let Plan::Scheduled(schedule) = &mut run.plan else { return };
        let is_early = outcome.time.since(Time::ZERO) < system.settings.storm + schedule.extension;
        let is_final = FINAL.contains(&&*failure.property) || bounds_events(&failure.property);
        // The scenario has its own rule for a known defect.
        if is_early && !is_final && !failure.violation.known && !schedule.known.contains(&signature)
        {
            schedule.known.push(signature);
            self.repetitions.push(run);
        }
    }
}
