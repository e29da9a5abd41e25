//! The outcomes of clients' requests and of the answers to them.

use std::time::Duration;

use super::disk::Chance;
use super::{Table, long_tailed};
use crate::faults::{ClientLink, Fate, Way};
use crate::world::clients::Attempt;

/// A request of a client, or the answer to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Passage {
    pub(crate) attempt: Attempt,
    pub(crate) way: Way,
}

impl Passage {
    pub(crate) fn with(self, fate: Fate) -> ClientLink {
        let Passage { attempt: Attempt { client, nth, attempt }, way } = self;
        ClientLink { client, nth, attempt, way, fate }
    }
}

/// Draws the outcomes.
#[derive(Default)]
pub(crate) struct ClientChances {
    chance: Chance,
    longest: Duration,
}

impl ClientChances {
    /// For clients with this timeout.
    pub(crate) fn new(seed: u64, timeout: Duration) -> Self {
        let chance = Chance::new(seed, "client-links", true);
        ClientChances { chance, longest: timeout.saturating_mul(4) }
    }

    /// With these odds.
    #[cfg(test)]
    pub(super) fn of(seed: u64, per_million: u32) -> Self {
        let chance = Chance::of(seed, "client-links", per_million);
        ClientChances { chance, longest: Duration::from_secs(4) }
    }

    pub(super) fn fate(&mut self) -> Fate {
        let Some(rng) = self.chance.strike() else { return Fate::Dull };
        match rng.per_million(500_000) {
            true => Fate::Dropped,
            false => Fate::Delayed { by: long_tailed(rng, self.longest) },
        }
    }
}

/// The outcomes according to a list, each with the position of its deviation.
#[derive(Clone, Default)]
pub(super) struct ClientOutcomes {
    fates: Table<Passage, (usize, Fate)>,
}

impl ClientOutcomes {
    pub(super) fn add(&mut self, position: usize, passage: Passage, fate: Fate) {
        self.fates.insert(passage, (position, fate));
    }

    pub(super) fn fate(&self, passage: Passage, matched: &mut [bool]) -> Fate {
        let Some((position, fate)) = self.fates.get(&passage) else { return Fate::Dull };
        matched[*position] = true;
        *fate
    }
}
