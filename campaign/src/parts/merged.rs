use std::collections::BTreeMap;

use crate::results::{Part, SeedSet};

/// Limit of a merged counter. A hundred times as much still fits into 64 bits, for percentiles.
const MOST: u64 = 1 << 56;

/// The sum of parts of one job, in which each seed counts once.
#[derive(Clone, Default)]
pub struct Merged {
    sum: Part,
    /// The seeds and the run hashes of each part, by its first seed.
    parts: BTreeMap<u64, (SeedSet, u64)>,
    /// No counter of the sum is larger.
    bound: u64,
}

/// A part that cannot be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MergeError {
    /// Other parts have some of its seeds.
    #[error("the seeds {0} are in another part, too")]
    Overlap(SeedSet),
    /// Another part has the same seeds with other run hashes.
    #[error(
        "the seeds {0} have other run hashes in another part, so the scenario is not deterministic"
    )]
    OtherRuns(SeedSet),
    /// No search has these results.
    #[error("its figures contradict each other")]
    Damaged,
}

impl Merged {
    /// Adds a part. Ignores a copy of an earlier one.
    ///
    /// # Errors
    ///
    /// If the part is damaged, or does not fit the others. The sum is unchanged then.
    pub fn add(&mut self, mut part: Part) -> Result<(), MergeError> {
        let swept = part.swept.take();
        self.add_seeds(part)?;
        swept.into_iter().for_each(|it| self.sum.swept.get_or_insert_default().merge(it));
        Ok(())
    }

    fn add_seeds(&mut self, part: Part) -> Result<(), MergeError> {
        let seeds = part.seeds();
        let Some(first) = seeds.ranges().first().map(|range| range.start) else { return Ok(()) };
        if let Some((_, hashes)) = self.parts.get(&first).filter(|(others, _)| others == seeds) {
            let is_copy = *hashes == part.run_hashes();
            return if is_copy { Ok(()) } else { Err(MergeError::OtherRuns(seeds.clone())) };
        }
        let overlap = seeds.intersection(self.sum.seeds());
        if !overlap.is_empty() {
            return Err(MergeError::Overlap(overlap));
        }
        let bound = self.bound.saturating_add(part.share.largest_counter());
        if bound > MOST || !part.share.is_consistent() {
            return Err(MergeError::Damaged);
        }
        self.bound = bound;
        self.parts.insert(first, (seeds.clone(), part.run_hashes()));
        self.sum.elapsed = self.sum.elapsed.saturating_add(part.elapsed);
        self.sum.share.merge(part.share);
        Ok(())
    }

    /// All parts as one.
    pub fn sum(&self) -> &Part {
        &self.sum
    }
}
