//! The beginnings that swept runs share, so that a snapshot of one serves the others.

use std::time::Duration;

use super::tracker::NOTICE;
use super::{Break, Sequel, SweptRun, Way};

impl Break {
    /// The time before which a run is the same without it.
    fn beginning(self) -> Duration {
        if self.way == Way::Stop { self.at.saturating_sub(NOTICE) } else { self.at }
    }
}

impl SweptRun {
    /// The beginnings of its faults at listed steps, in their order.
    pub(crate) fn beginnings(self) -> impl Iterator<Item = Duration> {
        let second = if let Sequel::Fault(second) = self.sequel { Some(second) } else { None };
        self.fault.into_iter().chain(second).map(Break::beginning)
    }

    /// Number of the requests with which the first client begins: its own, and those before it.
    pub(crate) fn requests(&self) -> usize {
        self.request.map_or(0, |_| self.earlier as usize + 1)
    }

    /// True if both runs differ only in their second faults.
    pub(crate) fn has_plan_of(&self, other: &SweptRun) -> bool {
        matches!((self.sequel, other.sequel), (Sequel::Fault(_), Sequel::Fault(_)))
            && SweptRun { sequel: other.sequel, ..*self } == *other
    }

    /// The time before which both runs are the same, if that is after their warm-up.
    pub(crate) fn parts_from(&self, other: &SweptRun) -> Option<Duration> {
        let start = |it: &SweptRun| (it.request, it.earlier, it.counts_calls());
        let nth = usize::from(self.has_plan_of(other));
        let (own, its) = (self.beginnings().nth(nth)?, other.beginnings().nth(nth)?);
        (start(self) == start(other)).then_some(own.min(its))
    }
}
