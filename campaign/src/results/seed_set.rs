//! Sets of seeds, as sorted ranges.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::words::counted;

/// Number of ranges that are printed.
const LISTED: usize = 8;

/// A set of seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<Range<u64>>")]
pub struct SeedSet(Vec<Range<u64>>);

impl SeedSet {
    /// Its ranges in order. None is empty, and none touches another.
    pub fn ranges(&self) -> &[Range<u64>] {
        &self.0
    }

    /// Number of seeds.
    pub fn len(&self) -> u64 {
        self.0.iter().map(|range| range.end - range.start).sum()
    }

    /// True if it has no seed.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The seeds of either set.
    #[must_use]
    pub fn union(&self, other: &SeedSet) -> SeedSet {
        self.0.iter().chain(&other.0).cloned().collect()
    }

    /// The seeds that the other set lacks.
    #[must_use]
    pub fn without(&self, other: &SeedSet) -> SeedSet {
        let mut rest = Vec::new();
        for Range { mut start, end } in self.0.iter().cloned() {
            let first = other.0.partition_point(|hole| hole.end <= start);
            for hole in other.0[first..].iter().take_while(|hole| hole.start < end) {
                rest.push(start..hole.start);
                start = hole.end;
            }
            rest.push(start..end);
        }
        rest.into()
    }

    /// The seeds of both sets.
    #[must_use]
    pub fn intersection(&self, other: &SeedSet) -> SeedSet {
        self.without(&self.without(other))
    }

    /// Adds a seed, in constant time if it is the highest.
    pub(crate) fn insert(&mut self, seed: u64) {
        match self.0.last_mut() {
            Some(last) if last.end == seed => last.end += 1,
            Some(last) if last.end > seed => *self = self.union(&(seed..seed + 1).into()),
            _ => self.0.push(seed..seed + 1),
        }
    }
}

impl From<Vec<Range<u64>>> for SeedSet {
    fn from(mut ranges: Vec<Range<u64>>) -> SeedSet {
        ranges.retain(|range| !range.is_empty());
        ranges.sort_by_key(|range| range.start);
        ranges.dedup_by(|next, last| {
            let touches = next.start <= last.end;
            if touches {
                last.end = last.end.max(next.end);
            }
            touches
        });
        SeedSet(ranges)
    }
}

impl From<Range<u64>> for SeedSet {
    fn from(range: Range<u64>) -> SeedSet {
        std::iter::once(range).collect()
    }
}

impl FromIterator<Range<u64>> for SeedSet {
    fn from_iter<I: IntoIterator<Item = Range<u64>>>(ranges: I) -> SeedSet {
        Vec::from_iter(ranges).into()
    }
}

/// The first ranges, such as `0..100, 300..400`.
impl fmt::Display for SeedSet {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let listed: Vec<_> = self.0.iter().take(LISTED).map(|range| format!("{range:?}")).collect();
        out.write_str(&listed.join(", "))?;
        match self.0.len() - listed.len() {
            0 => Ok(()),
            more => write!(out, " and {}", counted(more as u64, "more range")),
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::Rng;

    use super::*;

    fn of(bits: u64) -> SeedSet {
        (0..64).rev().filter(|bit| bits >> bit & 1 == 1).map(|bit| bit..bit + 1).collect()
    }

    #[test]
    fn operations_agree_with_those_of_bit_sets() {
        let mut rng = Rng::new(0, "sets", 0);
        for _ in 0..500 {
            let (one, other) = (rng.next_u64() >> rng.below(64), rng.next_u64() | rng.next_u64());
            assert_eq!(of(one).len(), u64::from(one.count_ones()));
            assert_eq!(of(one).union(&of(other)), of(one | other));
            assert_eq!(of(other).without(&of(one)), of(other & !one));
            assert_eq!(of(one).intersection(&of(other)), of(one & other));
            let (mut set, seed) = (of(one), rng.below(64));
            set.insert(seed);
            assert_eq!(set, of(one | 1 << seed));
        }
    }

    #[test]
    fn only_the_first_ranges_are_printed() {
        assert_eq!(of(0b11_0111).to_string(), "0..3, 4..6");
        assert!(of(0x5_5555).to_string().ends_with("14..15 and 2 more ranges"));
    }
}
