//! The results of some seeds, and the state of a search that has them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;

use super::seed_set::SeedSet;
use super::share::{Hit, Share, runs_away};
use super::swept::SweptPart;

/// The results of some seeds of a campaign.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Part {
    pub(crate) elapsed: Duration,
    pub(crate) share: Share,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) swept: Option<SweptPart>,
}

impl Part {
    /// The seeds that were run.
    pub fn seeds(&self) -> &SeedSet {
        &self.share.covered
    }

    /// Real time of the search. Of merged parts, the sum.
    pub fn elapsed(&self) -> Duration {
        self.elapsed
    }

    /// The digest of the run hashes: see [`with_chain`](crate::with_chain).
    pub fn run_hashes(&self) -> u64 {
        self.share.chains
    }

    /// The distinct failures, each with its lowest seed and its number of seeds. Leaves out known defects unless
    /// `strict`.
    pub fn failures(&self, strict: bool) -> impl Iterator<Item = (&Signature, u64, u64)> {
        let of_sweep = self.swept.iter().flat_map(|it| &it.hits);
        let of_sweep = of_sweep.filter(|(signature, _)| !self.share.hits.contains_key(signature));
        let hits =
            self.share.hits.iter().chain(of_sweep).filter(move |(_, hit)| strict || !hit.known);
        hits.map(|(signature, hit)| (signature, hit.seed, hit.count))
    }

    /// True if so many seeds do not end that the search ends early.
    pub fn ends_early(&self) -> bool {
        runs_away(self.share.runaways, self.share.seeds)
    }
}

/// The progress of a search.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Searched {
    pub(crate) part: Part,
    /// All seeds before this one were run.
    pub(crate) next: u64,
    /// Set once the search has ended.
    pub(crate) end: Option<End>,
}

impl Part {
    /// The failures of its seeds and of its sweep. One that only the sweep has found counts as one seed.
    pub(crate) fn hits(&self) -> BTreeMap<Signature, Hit> {
        let mut hits = self.share.hits.clone();
        for (signature, hit) in self.swept.iter().flat_map(|it| it.hits.clone()) {
            let count = (!hits.contains_key(&signature)).into();
            Hit { count, ..hit }.add_to(&mut hits, signature);
        }
        hits
    }
}

/// The reason for which a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum End {
    /// All seeds were run, or the time was over.
    Whole,
    /// The user ended it.
    Interrupted,
    /// Too many seeds did not end.
    Early,
}
