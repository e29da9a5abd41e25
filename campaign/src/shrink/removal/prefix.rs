//! Finds the shortest failing prefix of the faults, and keeps the faults near its end.
//!
//! The removal of an early fault changes all that follows, so a race vanishes although it does not need that fault. The removal
//! of all faults after some moment changes nothing before it. Such runs also continue from the snapshots of each other.

use std::collections::BTreeMap;
use std::iter::empty;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::guesses::{Item, List};
use super::{FEW_REQUESTS, Removal, without};
use crate::needs::Severity;
use crate::shrink::helper::Mode;

/// With so few faults, removing each is quicker than a bisection.
const FEW_FAULTS: usize = 3;
/// The numbers of the last faults that are tried without the earlier ones.
const NEAREST: [usize; 3] = [1, 4, 16];

/// A fault by its position, with the probability that it is the decisive one.
type Weighted = (usize, f64);

/// The number of faults at the beginning whose weight is nearest to half of all. At least one is left.
fn middle(faults: &[Weighted]) -> usize {
    let half = faults.iter().map(|it| it.1).sum::<f64>() / 2.0;
    let mut sum = 0.0;
    let is_in_half = |(_, weight): &&Weighted| {
        sum += weight;
        sum - weight / 2.0 <= half
    };
    faults.iter().take_while(is_in_half).count().clamp(1, faults.len() - 1)
}

/// Bisects for the shortest prefix of some faults with which a run fails. `fails_without` gets the faults after a prefix.
fn shortest_prefix(
    mut faults: &[Weighted],
    mut fails_without: impl FnMut(&[usize]) -> bool,
) -> Vec<usize> {
    let positions = |faults: &[Weighted]| Vec::from_iter(faults.iter().map(|it| it.0));
    let mut too_few = 0;
    while too_few + 1 < faults.len() {
        let kept = too_few + middle(&faults[too_few..]);
        match fails_without(&positions(&faults[kept..])) {
            true => faults = &faults[..kept],
            false => too_few = kept,
        }
    }
    positions(faults)
}

/// The counted faults keep their numbers, and get new anchors.
fn by_numbers(list: &List) -> Mode {
    Mode::Anchored(vec![None; list.len()])
}

impl Removal<'_> {
    /// Removes the faults after the prefix, and those long before its end. Returns the last fault that is left.
    pub(super) fn keep_failing_prefix(&mut self) -> Option<usize> {
        let faults = Some(self.faults_in_order()).filter(|it| it.len() > FEW_FAULTS)?;
        let faults =
            shortest_prefix(&faults, |later| self.remove_end(&[later, &self.unused].concat()));
        self.remove_later_requests();
        for nearest in NEAREST.into_iter().filter(|it| it * 2 <= faults.len()) {
            let mut earlier = faults[..faults.len() - nearest].to_vec();
            // A crash also harms the requests long before it.
            let is_crash =
                |it: &usize| self.best.get(it).is_some_and(|it| it.severity == Severity::Crash);
            earlier.retain(|it| nearest == 1 || !is_crash(it));
            if self.remove(&earlier) || self.remove_by_numbers(&earlier) {
                break;
            }
        }
        faults.last().copied()
    }

    /// The requests of the fault phase that begin at certain times, the earliest first. The violation names none of them.
    fn plain_requests(&self, is_meant: impl Fn(Duration) -> bool) -> Vec<usize> {
        let (end, begins) = (self.end_of_faults(), |it: &Item| it.span().map(|it| *it.start()));
        let is_plain = |it: &Item| it.is_request() && !it.is_named() && !it.is_last(end);
        let mut all = self.positions(|it| is_plain(it) && begins(it).is_some_and(&is_meant));
        all.sort_by_key(|it| begins(&self.best[it]));
        all
    }

    /// The time from the beginning of the first fault to the end of the last one.
    pub(super) fn time_of_faults(&self) -> Option<RangeInclusive<Duration>> {
        let spans = self.best.values().filter(|it| !it.is_request()).filter_map(Item::span);
        spans.reduce(|all, it| *all.start().min(it.start())..=*all.end().max(it.end()))
    }

    /// Removes the requests after the last fault, which changes nothing before them.
    fn remove_later_requests(&mut self) {
        let Some(faults) = self.time_of_faults() else { return };
        let later = self.plain_requests(|at| at > *faults.end());
        if later.len() > FEW_REQUESTS {
            self.remove_end(&later);
        }
    }

    /// Removes the requests long before the first fault.
    pub(super) fn remove_earlier_requests(&mut self) {
        let Some(faults) = self.time_of_faults() else { return };
        let earlier = self.plain_requests(|at| at <= *faults.start());
        for nearest in NEAREST.into_iter().skip(1).filter(|it| it * 2 <= earlier.len()) {
            if self.remove(&earlier[..earlier.len() - nearest]) {
                break;
            }
        }
    }

    /// The faults that have had an effect at a known time, the earliest first.
    fn faults_in_order(&self) -> Vec<Weighted> {
        let kinds = self.kinds_of_faults();
        let weighted =
            kinds.iter().flat_map(|all| all.iter().map(|it| (*it, 1.0 / all.len() as f64)));
        let timed =
            |(position, weight)| Some(((*self.best[&position].span()?.start(), position), weight));
        let used = weighted.filter(|it| !self.unused.contains(&it.0));
        let all = BTreeMap::from_iter(used.filter_map(timed));
        all.into_iter().map(|((_, position), weight)| (position, weight)).collect()
    }

    /// Removes deviations that follow all kept faults. Those keep their numbers, and need no anchors, which would prevent snapshots.
    fn remove_end(&mut self, positions: &[usize]) -> bool {
        self.adopt_in(|_| Mode::Plain, without(&self.best, positions), &mut empty())
    }

    /// Removes faults that have delayed the steps of later ones. With the same requests, these steps often keep their numbers.
    fn remove_by_numbers(&mut self, positions: &[usize]) -> bool {
        let mut list = without(&self.best, positions);
        let has_anchors = list.values_mut().filter_map(|it| it.anchor.take()).count() > 0;
        has_anchors && self.adopt_in(by_numbers, list, &mut empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The faults that are left if one of them decides, and the number of runs.
    fn bisect(weights: &[f64], decisive: usize) -> (Vec<usize>, u32) {
        let (faults, mut runs) = (Vec::from_iter(weights.iter().copied().enumerate()), 0);
        let kept = shortest_prefix(&faults, |later| {
            runs += 1;
            !later.contains(&decisive)
        });
        (kept, runs)
    }

    #[test]
    fn the_faults_up_to_the_decisive_one_stay() {
        for decisive in 0..64 {
            assert_eq!(bisect(&[1.0; 64], decisive), (Vec::from_iter(0..=decisive), 6));
        }
    }

    #[test]
    fn a_crash_among_many_late_packets_takes_few_runs() {
        for crash in [0, 100, 700, 1_000] {
            let mut weights = [0.001; 1_001];
            weights[crash] = 1.0;
            let (kept, runs) = bisect(&weights, crash);
            assert!(kept.last() == Some(&crash) && runs <= 3, "{crash}: {runs} runs");
        }
    }
}
