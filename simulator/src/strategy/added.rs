//! The start date and the faults that a seed has on top of those of its kind.
//!
//! They have random numbers of their own, so they change no other fault of the seed.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{FaultSwitch, Rng, Time};

use super::times::time_in;
use super::{Profile, SeedKind, Strategy, Theme};
use crate::faults::Episodes;
use crate::{Deviation, Tuned};

const MILLION: u64 = 1_000_000;

/// A moment of the calendar shortly before which some runs start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Occasion {
    /// The time since the Unix epoch.
    pub at: Duration,
    /// Its name in stories, such as "the end of summer time in Europe/Berlin".
    pub name: String,
}

impl Occasion {
    /// The start date of a run that reaches it after about so much time.
    pub fn start_before(&self, lead: Duration) -> Tuned {
        let lead = Duration::from_secs(lead.as_millis().div_ceil(1_000) as u64);
        let date = Time::ZERO + self.at.saturating_sub(lead);
        Tuned::starting_before(date, &self.name)
    }
}

impl Strategy {
    /// The probabilities of the [added](Theme::Added) and the [constant](Theme::Constant) families in a seed, in a million.
    pub(crate) fn added(
        &self,
        seed: u64,
        profile: &Profile,
    ) -> impl Iterator<Item = (FaultSwitch, u32)> {
        let may_crash = matches!(self.plan(seed).kind, SeedKind::Few { .. } | SeedKind::Storm);
        let mut rng = Rng::new(seed, "added families", 0);
        self.families.iter().zip(&profile.calls).filter_map(move |(&(family, theme), calls)| {
            let odds = match theme {
                // A pool of workers hides the loss of one, so most of these seeds have several faults.
                Theme::Added if rng.below(3) == 0 && may_crash => {
                    (MILLION << rng.below(4)).checked_div(*calls).unwrap_or(0).min(MILLION / 2)
                }
                Theme::Added => 0,
                Theme::Constant => MILLION * rng.below(2),
                _ => return None,
            };
            Some((family, odds as u32))
        })
    }

    /// The time that a node has for its start.
    pub fn time_to_start(&self, warm_up: Duration) -> Duration {
        warm_up.saturating_sub(self.age)
    }
}

impl Episodes<'_> {
    /// Lets every second start come shortly before one of these occasions, in turn. The first start has the usual date,
    /// like the fault-free run.
    pub(super) fn start_date(&mut self, occasions: &[Occasion]) {
        let start = self.seed / u64::from(self.scenario.hooks().seeds_per_start().max(1));
        let Some(nth) = (start / 2).checked_rem(occasions.len() as u64).filter(|_| start % 2 == 1)
        else {
            return;
        };
        let warm_up = self.scenario.warm_up();
        // Some requests come before it, and most of them after it.
        let phase = self.settings.storm - warm_up;
        let early = warm_up + phase / 10..warm_up + phase / 2;
        let lead = time_in(&mut Rng::new(self.seed, "start date", 0), &early);
        self.plan.push(Deviation::Knob(occasions[nth as usize].start_before(lead)));
    }
}
