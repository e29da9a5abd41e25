//! The best list so far, and the only function that calls the test.

use std::collections::BTreeSet;

use crate::fingerprint::Fingerprint;
use crate::list::{Edit, List};
use crate::next::Next;
use crate::{Budget, Item, Verdict};

/// Maximum number of edits that one attempt looks ahead. Late in a search most were rejected before.
const MOST_AHEAD: usize = 256;

/// The test of a list. Also gets the lists that are tried next if this one is rejected.
pub(crate) type Test<'t, T> = dyn FnMut(&[T], &mut dyn Iterator<Item = Vec<T>>) -> Verdict + 't;

/// The budget is used up.
#[derive(Debug)]
pub(crate) struct Ended;

/// A search for a better list that fails.
///
/// The test is a trait object, so that this code is compiled once for each type of item and not
/// once for each test. The dynamic call costs nothing compared with a run of the test.
pub(crate) struct Search<'a, T> {
    test: &'a mut Test<'a, T>,
    budget: Budget<'a>,
    attempts: u64,
    best: List<T>,
    /// Cost of the best list.
    cost: u64,
    /// Number of times that a better list was found.
    improvements: u64,
    /// Lists that did not fail or cost too much. The best list only improves, so a rejected list
    /// stays rejected.
    rejected: BTreeSet<Fingerprint>,
}

impl<'a, T: Item> Search<'a, T> {
    pub(crate) fn new(
        items: Vec<T>,
        budget: Budget<'a>,
        test: &'a mut Test<'a, T>,
    ) -> Search<'a, T> {
        Search {
            test,
            budget,
            attempts: 0,
            best: List::new(items),
            cost: u64::MAX,
            improvements: 0,
            rejected: BTreeSet::new(),
        }
    }

    pub(crate) fn best(&self) -> &List<T> {
        &self.best
    }

    pub(crate) fn into_best(self) -> Vec<T> {
        self.best.into_items()
    }

    pub(crate) fn attempts(&self) -> u64 {
        self.attempts
    }

    pub(crate) fn improvements(&self) -> u64 {
        self.improvements
    }

    /// Tries the best list as it is. A failure counts as an improvement.
    ///
    /// # Errors
    ///
    /// If the budget ended, as for all attempts.
    pub(crate) fn unchanged(&mut self) -> Result<bool, Ended> {
        self.consider(Edit::Keep((0..self.best.items.len()).collect()), Next::NOTHING)
    }

    /// Tries the best list without the items from these ascending places. True if they are gone
    /// now, or were removed before.
    pub(crate) fn without(&mut self, places: &[usize], next: Next<'_, T>) -> Result<bool, Ended> {
        self.best.without(places).map_or(Ok(true), |edit| self.consider(edit, next))
    }

    /// Tries an edit of the best list. False if there is none.
    pub(crate) fn with(&mut self, edit: Option<Edit<T>>, next: Next<'_, T>) -> Result<bool, Ended> {
        edit.map_or(Ok(false), |edit| self.consider(edit, next))
    }

    /// Calls the test with a candidate, and with the new lists among the next edits.
    fn test(&mut self, candidate: &[T], fingerprint: Fingerprint, next: Next<'_, T>) -> Verdict {
        let Search { test, best, rejected, .. } = self;
        let mut listed = BTreeSet::new();
        let is_new = |edit: &Edit<T>| {
            let other = best.fingerprint_after(edit);
            other != fingerprint && !rejected.contains(&other) && listed.insert(other)
        };
        let edits = next.edits(best).take(MOST_AHEAD).filter(is_new);
        test(candidate, &mut edits.map(|edit| best.after(edit).items))
    }

    /// Tries an edit of the best list. The edited list becomes the best one if it fails and is
    /// shorter or costs no more. Then tries to keep only the items that the test reports as used.
    ///
    /// No attempt is made anywhere else.
    fn consider(&mut self, mut edit: Edit<T>, mut next: Next<'_, T>) -> Result<bool, Ended> {
        let mut improved = false;
        loop {
            let fingerprint = self.best.fingerprint_after(&edit);
            if self.rejected.contains(&fingerprint) {
                return Ok(improved);
            }
            if !self.budget.allows(self.attempts) {
                return Err(Ended);
            }
            self.attempts += 1;
            let candidate = self.best.after(edit);
            let is_shorter = candidate.items.len() < self.best.items.len();
            let failure = self.test(&candidate.items, fingerprint, next).into_failure();
            let Some((cost, used)) = failure.filter(|(cost, _)| is_shorter || *cost <= self.cost)
            else {
                self.rejected.insert(fingerprint);
                return Ok(improved);
            };
            improved = true;
            self.improvements += 1;
            (self.best, self.cost) = (candidate, cost);
            let Some(used) = used else {
                return Ok(true);
            };
            assert!(
                used.is_sorted_by(|one, next| one < next)
                    && used.last().is_none_or(|&last| last < self.best.items.len()),
                "the test must name the items it used by ascending indices of the list it got"
            );
            if used.len() == self.best.items.len() {
                return Ok(true);
            }
            (edit, next) = (Edit::Keep(used), Next::NOTHING);
        }
    }
}
