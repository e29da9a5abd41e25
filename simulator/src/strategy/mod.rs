//! The search of programs, whose seeds are expensive. Not a stable API.
//!
//! A [`Strategy`] follows from the description of a scenario, and replays may depend on it. A [`Profile`] is learned from
//! a run without faults. Only seeds read it, and they turn it into ordinary deviations.

mod baseline;
pub mod effort;
mod limits;
mod profile;
pub(crate) mod times;
pub(crate) mod timing;
mod trials;

use std::time::Duration;

use stormglass_machine::{FaultSwitch, Rng};

pub use self::baseline::{Baseline, QuietRun, WARNING};
pub use self::limits::{Bound, Limits, NodeFaults, Outage};
pub use self::profile::{Observations, Profile};
pub use self::times::leaves_room;
use crate::Deviation;

/// Number of the first seeds, which have no storm. A multiple of [`CYCLE`].
const OPENING: u64 = 36;
/// After the opening, so many successive seeds have each turn twice.
const CYCLE: u64 = 6;
/// Without a learned plan, this is the first seed that may try places.
const FIRST_PLACE: u64 = 100;
/// The first seed with the families of [`Theme::Masking`].
const FIRST_MASKING: u64 = 100;

/// The rules by which the seeds of a scenario choose their faults.
#[derive(Clone, Debug, Default)]
pub struct Strategy {
    /// Seeds use a [`Profile`].
    pub learns: bool,
    /// Some seeds are a [`Turn::Place`].
    pub tries_places: bool,
    /// The test has aims of its own, which all seeds follow.
    pub has_aims: bool,
    /// The faults of single nodes.
    pub limits: Limits,
    /// The fault families of the nodes' operating system.
    pub families: Vec<(FaultSwitch, Theme)>,
    /// The part of the recovery phase that back-offs and retransmissions may use up.
    pub slack: Duration,
    /// A seed may lengthen its fault phase.
    pub extends: bool,
    /// Requests of the fault phase may move towards the faults.
    pub moves_requests: bool,
    /// Last requests may begin right after the faults, and a run ends as soon as they have passed.
    pub is_prompt: bool,
    /// The user has set the number of seeds per start.
    pub has_chosen_sharing: bool,
    /// The properties that a correct system may violate if it gets too little time after the faults.
    pub properties_of_recovery: Vec<&'static str>,
    /// The test lists known defects, and its seeds continue after them.
    pub lists_defects: bool,
    /// Reads the text that a log has for a fault of the nodes' operating system.
    pub read_site: Option<fn(&str) -> Option<SiteKind>>,
}

/// The faults of the nodes' operating system that a campaign tells from all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SiteKind {
    /// A node is stopped gracefully.
    Stop,
    /// A connection is reset.
    Reset,
    /// A connection stays silent for ever.
    Forgotten,
    /// No fault, but a random choice of the workload.
    Choice,
}

/// The use that a seed with few faults makes of a fault family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Theme {
    /// It ends a connection, a few times in a run.
    Reset,
    /// It changes the order of threads or the portions of data. All such families occur together, and often.
    Order,
    /// It takes effect at a crash, and comes with one.
    Crash,
    /// It occurs alone, a few times in a run.
    Single,
    /// So many programs fail by it that it would hide their other failures. The first seeds do without it.
    Masking,
}

/// The job of a seed. A number counts the seeds with that job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Random faults of all nodes, without a profile.
    Blind,
    /// One or two faults.
    Few(u64),
    /// Many faults of many families.
    Storm,
    /// No random faults, but some at places of the programs.
    Place(u64),
}

impl Strategy {
    /// The kind of a deviation, if it has one.
    pub fn kind_of(&self, deviation: &Deviation) -> Option<SiteKind> {
        let Deviation::Site(fault) = deviation else { return None };
        self.read_site?(&fault.site)
    }

    /// False for the workload and the configuration of a run.
    pub fn is_fault(&self, deviation: &Deviation) -> bool {
        use Deviation::{Knob, KnownFailure, Nodes, Request};
        !matches!(deviation, Request { .. } | Nodes { .. } | Knob(_) | KnownFailure(_))
            && self.kind_of(deviation) != Some(SiteKind::Choice)
    }

    /// The job of a seed.
    pub fn turn(&self, seed: u64) -> Turn {
        let first_place = if self.learns { 0 } else { FIRST_PLACE };
        match seed % CYCLE {
            1 | 4 if self.tries_places && seed >= first_place => {
                Turn::Place((seed - first_place) / 3)
            }
            _ if !self.learns => Turn::Blind,
            _ if seed < OPENING && !self.tries_places => Turn::Few(seed),
            _ if seed < OPENING => Turn::Few(seed - (seed + 1) / 3),
            0 | 3 => Turn::Few(seed / 3 + OPENING / 3),
            _ => Turn::Storm,
        }
    }

    /// The highest probabilities of families in a seed, in a million. A storm in which servers only restart, or lose
    /// each connection, is expensive and shows little.
    pub(crate) fn ceilings(
        &self,
        seed: u64,
        profile: &Profile,
    ) -> impl Iterator<Item = (FaultSwitch, u32)> {
        let times = 2 << Rng::new(seed, "ceilings", 0).below(4);
        self.families.iter().zip(&profile.calls).filter_map(move |(&(family, theme), calls)| {
            let times: u64 = match theme {
                Theme::Masking if seed < FIRST_MASKING => return Some((family, 0)),
                Theme::Masking | Theme::Single => times,
                Theme::Reset => times * 8,
                Theme::Order | Theme::Crash => return None,
            };
            Some((family, (times * 1_000_000).checked_div(*calls)?.max(1) as u32))
        })
    }

    /// Further families for the seeds that are no storms. If no node talks or writes, outages show little,
    /// and most bugs are races of threads.
    pub(crate) fn background(&self, profile: &Profile) -> impl Iterator<Item = FaultSwitch> {
        let only_computes = profile.pairs.is_empty() && profile.writers.is_empty();
        self.families.iter().filter(move |it| only_computes && it.1 == Theme::Order).map(|it| it.0)
    }

    /// The longest outage from `at` on, if the faults end at `end`. An exponential back-off, like that of TCP, may wait
    /// as long again as the outage has lasted.
    pub fn room(&self, at: Duration, end: Duration) -> Duration {
        let left = end.saturating_sub(at);
        left.min((left + self.slack) / 2)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_of_each_job_are_numbered_without_gaps() {
        let strategy = Strategy { learns: true, tries_places: true, ..Strategy::default() };
        let (mut few, mut places) = (0.., 0..);
        for seed in 0..100 {
            match strategy.turn(seed) {
                Turn::Few(nth) => assert_eq!(Some(nth), few.next()),
                Turn::Place(nth) => assert_eq!(Some(nth), places.next()),
                turn => assert!(turn == Turn::Storm && seed >= OPENING),
            }
        }
    }
}
