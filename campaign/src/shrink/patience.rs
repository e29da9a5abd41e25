//! Ends the search for replacements soon after its last gain, for a test whose user waits.
//!
//! That search takes most runs of shrinking, and mostly finds nothing. A replacement that exists is often one of
//! many, so the first candidates of each kind find it. Therefore each kind gets a smaller share, and none is left out.

use super::runs::Runs;

/// The share of one kind of replacement is at least its full cost divided by this.
const FLOOR: u64 = 10;
/// A larger share is so many times the cost up to the last gain.
const PER_WORK: u64 = 2;
/// Number of shares after the last gain: one for each kind.
const SHARES: u64 = 4;

/// The last gain of shrinking: a list with fewer deviations than all before.
pub(super) struct Patience<'r> {
    runs: &'r Runs<'r>,
    deviations: usize,
    /// The cost of all runs up to it.
    work: u64,
}

impl<'r> Patience<'r> {
    /// Begins with a list of so many deviations.
    pub(super) fn new(runs: &'r Runs<'r>, deviations: usize) -> Self {
        Patience { runs, deviations, work: runs.spent() }
    }

    /// Notes that a list of so many deviations has just failed.
    pub(super) fn note(&mut self, deviations: usize) {
        if deviations < self.deviations {
            *self = Patience::new(self.runs, deviations);
        }
    }

    /// The cost that one kind of replacement may have, instead of its full cost.
    pub(super) fn share(&self, full: u64) -> u64 {
        if !self.runs.ends_soon {
            return full;
        }
        self.work.saturating_mul(PER_WORK).clamp(full / FLOOR, full)
    }

    /// True if the shares since the last gain are not used up.
    pub(super) fn lasts(&self, full: u64) -> bool {
        !self.runs.ends_soon || self.runs.spent() - self.work < SHARES * self.share(full)
    }
}
