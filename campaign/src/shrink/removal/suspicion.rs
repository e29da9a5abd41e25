//! Chooses the deviations whose removal tells the most: those that are all needless with about even odds.
//!
//! Each deviation has a probability that the failure needs it. A run that passes without some of them raises theirs, so
//! the next runs bisect them. That is probabilistic delta debugging, with the first probabilities from the failing run.

/// A removal grows as long as its run fails with this probability.
const EVEN: f64 = 0.45;
/// The highest probability before any run.
const HIGHEST: f64 = 0.8;
const LOWEST: f64 = 1e-6;

/// The knowledge about some deviations of a list, by their positions.
#[derive(Clone, Default)]
pub(super) struct Suspicion {
    /// Each with its first probability. Of equal ones, the first is removed first.
    suspects: Vec<(usize, f64)>,
    /// Sets of which the failure needs at least one, the smallest first.
    needed: Vec<Vec<usize>>,
    /// Number of the latest removals in a row with which the run has failed.
    streak: i32,
}

impl Suspicion {
    /// Adds similar deviations, of which the failure is expected to need so many. The last ones are removed first.
    pub(super) fn add(&mut self, group: &[usize], expected: f64) {
        let each = (expected / group.len() as f64).min(HIGHEST);
        self.suspects.extend(group.iter().rev().map(|position| (*position, each)));
    }

    /// Forgets the deviations that the list no longer has.
    pub(super) fn retain(&mut self, is_kept: impl Fn(usize) -> bool) {
        self.suspects.retain(|it| is_kept(it.0));
        self.needed.iter_mut().for_each(|set| set.retain(|it| is_kept(*it)));
        self.needed.retain(|set| !set.is_empty());
        self.needed.sort_by_key(Vec::len);
    }

    /// Lets deviations that have had no effect go with the next removal.
    pub(super) fn clear(&mut self, unused: &[usize]) -> &Self {
        self.suspects.iter_mut().filter(|it| unused.contains(&it.0)).for_each(|it| it.1 = LOWEST);
        self
    }

    /// Notes that the run passes without these deviations.
    pub(super) fn passes_without(&mut self, set: Vec<usize>) {
        self.needed.push(set);
        self.needed.sort_by_key(Vec::len);
        self.streak = 0;
    }

    /// Notes that the run fails without the latest removal.
    pub(super) fn fails_without_some(&mut self) {
        self.streak += 1;
    }

    /// The next deviations to remove. `None` if each is known to be needed.
    pub(super) fn next_removal(&self) -> Option<Vec<usize>> {
        let (mut removal, mut fails) = (Vec::new(), 1.0);
        for (position, chance) in self.chances() {
            let is_covered =
                |set: &Vec<usize>| set.iter().all(|it| *it == position || removal.contains(it));
            if self.needed.iter().any(is_covered) {
                continue;
            }
            // If the removed ones of a set are needless, the others are more suspect. So the chances add up.
            fails -= chance;
            if fails < EVEN && !removal.is_empty() {
                break;
            }
            removal.push(position);
        }
        (!removal.is_empty()).then_some(removal)
    }

    /// The deviations with their probabilities after all runs, the lowest first.
    fn chances(&self) -> Vec<(usize, f64)> {
        // A failure that needs many probably needs more.
        let scale = (self.needed.iter().filter(|set| set.len() == 1).count() as f64 / 2.0).max(1.0);
        // If several removals in a row succeed, the first probabilities were too high.
        let scale = scale / 2.0_f64.powi((self.streak - 1).max(0));
        let mut all = Vec::from_iter(
            self.suspects.iter().map(|&(it, chance)| (it, (chance * scale).min(HIGHEST))),
        );
        for set in &self.needed {
            let sum: f64 = all.iter().filter(|it| set.contains(&it.0)).map(|it| it.1).sum();
            all.iter_mut().filter(|it| set.contains(&it.0)).for_each(|it| it.1 /= sum.min(1.0));
        }
        all.sort_by(|one, other| one.1.total_cmp(&other.1));
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removals_grow_while_they_succeed() {
        let (mut suspicion, mut sizes) = (Suspicion::default(), Vec::new());
        suspicion.add(&Vec::from_iter(0..20), 10.0);
        while let Some(removal) = suspicion.next_removal() {
            suspicion.retain(|it| !removal.contains(&it));
            suspicion.fails_without_some();
            sizes.push(removal.len());
        }
        assert_eq!(sizes, [1, 1, 2, 4, 8, 4]);
    }

    #[test]
    fn the_last_one_of_a_needed_set_costs_no_run() {
        let mut suspicion = Suspicion::default();
        suspicion.add(&[0, 1], 0.1);
        suspicion.passes_without(vec![0, 1]);
        assert_eq!(suspicion.next_removal(), Some(vec![1]));
        suspicion.retain(|it| it == 0);
        assert_eq!(suspicion.next_removal(), None);
    }
}
