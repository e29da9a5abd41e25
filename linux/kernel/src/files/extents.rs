//! Sets of pages whose size depends on the number of their ranges.

use std::hash::{Hash, Hasher};
use std::ops::Range;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Extents {
    /// In ascending order, with gaps between them. None is empty.
    ranges: Vec<Range<u64>>,
    /// Number of members.
    pub(super) total: u64,
}

impl Hash for Extents {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.ranges.hash(hasher);
    }
}

impl Extents {
    pub(super) fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    /// Number of members within a range.
    pub(super) fn count(&self, within: &Range<u64>) -> u64 {
        let overlap = |it: &Range<u64>| it.end.min(within.end) - it.start.max(within.start);
        self.ranges[self.overlapping(within)].iter().map(overlap).sum()
    }

    pub(super) fn insert(&mut self, range: Range<u64>) {
        if range.is_empty() {
            return;
        }
        self.total += range.end - range.start - self.count(&range);
        let touching = self.overlapping(&(range.start.saturating_sub(1)..range.end + 1));
        let join = |all: Range<u64>, it: &Range<u64>| all.start.min(it.start)..all.end.max(it.end);
        let joined = self.ranges[touching.clone()].iter().fold(range, join);
        self.ranges.splice(touching, [joined]);
    }

    pub(super) fn remove(&mut self, range: &Range<u64>) {
        let places = self.overlapping(range);
        if !places.is_empty() {
            self.total -= self.count(range);
            let rests = [
                self.ranges[places.start].start..range.start,
                range.end..self.ranges[places.end - 1].end,
            ];
            self.ranges.splice(places, rests.into_iter().filter(|rest| !rest.is_empty()));
        }
    }

    /// The positions of the ranges that have members within this one.
    fn overlapping(&self, range: &Range<u64>) -> Range<usize> {
        if range.is_empty() {
            return 0..0;
        }
        self.ranges.partition_point(|it| it.end <= range.start)
            ..self.ranges.partition_point(|it| it.start < range.end)
    }
}

#[cfg(test)]
mod tests {
    use stormglass_machine::Rng;

    use super::*;

    #[test]
    fn extents_agree_with_a_list_of_pages() {
        let mut rng = Rng::new(1, "extents", 0);
        let (mut extents, mut pages) = (Extents::default(), [false; 40]);
        for _ in 0..2000 {
            let start = rng.below(32);
            let (range, is_added) = (start..start + rng.below(8), rng.below(2) == 0);
            let part = &mut pages[start as usize..range.end as usize];
            assert_eq!(extents.count(&range), part.iter().filter(|page| **page).count() as u64);
            part.fill(is_added);
            if is_added {
                extents.insert(range)
            } else {
                extents.remove(&range)
            }
            let runs = pages.split(|page| !page).filter(|run| !run.is_empty());
            assert_eq!(extents.ranges.len(), runs.count());
            assert_eq!(extents.total, extents.count(&(0..40)));
        }
    }
}
