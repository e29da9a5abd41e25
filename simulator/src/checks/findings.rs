//! What judges have found wrong.

use crate::{Verdict, Violation};

/// What was found, by who has found it. The first finding of each judge stays, the others are
/// counted.
///
/// Judges look at a step when it happens, and properties look at what they have found: so a property
/// that holds costs a comparison.
#[derive(Clone, Debug)]
pub struct Findings<J>(Vec<Finding<J>>);

#[derive(Clone, Debug)]
struct Finding<J> {
    judge: J,
    cause: &'static str,
    detail: String,
    times: u64,
}

impl<J> Default for Findings<J> {
    fn default() -> Self {
        Findings(Vec::new())
    }
}

impl<J: Copy + PartialEq> Findings<J> {
    /// Takes note of what is wrong, unless it holds.
    #[inline]
    pub fn expect(&mut self, judge: J, holds: bool, detail: impl FnOnce() -> String) {
        if !holds {
            self.add(judge, "", detail);
        }
    }

    /// Takes note of something, and of what distinguishes its cause. The detail is made only for the
    /// first finding of a judge.
    #[cold]
    pub fn add(&mut self, judge: J, cause: &'static str, detail: impl FnOnce() -> String) {
        if !self.count_again(judge) {
            self.add_first(judge, cause, detail());
        }
    }

    /// Counts a finding if it is not the judge's first. Like `add_first`, it is not compiled for each closure.
    #[inline(never)]
    fn count_again(&mut self, judge: J) -> bool {
        let earlier = self.0.iter_mut().find(|finding| finding.judge == judge);
        earlier.map(|finding| finding.times += 1).is_some()
    }

    #[inline(never)]
    fn add_first(&mut self, judge: J, cause: &'static str, detail: String) {
        self.0.push(Finding { judge, cause, detail, times: 1 });
    }

    /// Takes over what others have found.
    #[cold]
    pub fn append(&mut self, others: &mut Findings<J>) {
        for other in others.0.drain(..) {
            match self.0.iter_mut().find(|finding| finding.judge == other.judge) {
                Some(finding) => finding.times += other.times,
                None => self.0.push(other),
            }
        }
    }

    /// True while nothing was found.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What a judge says.
    #[inline]
    pub fn verdict(&self, judge: J) -> Verdict {
        if self.0.is_empty() { Ok(()) } else { self.first(judge) }
    }

    /// How often a judge has found something.
    pub fn count(&self, judge: J) -> u64 {
        self.of(judge).map_or(0, |finding| finding.times)
    }

    #[cold]
    fn first(&self, judge: J) -> Verdict {
        self.of(judge).map_or(Ok(()), |finding| {
            Err(Violation::new(finding.detail.clone()).because(finding.cause))
        })
    }

    fn of(&self, judge: J) -> Option<&Finding<J>> {
        self.0.iter().find(|finding| finding.judge == judge)
    }
}
