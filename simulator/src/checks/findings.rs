//! What checkers have found wrong.

use crate::{Verdict, Violation};

/// What was found, by who has found it. The first finding of each checker stays, the others are
/// counted.
///
/// Checkers look at a step when it happens, and properties look at what they have found: so a property
/// that holds costs a comparison.
#[derive(Clone, Debug)]
pub struct Findings<J>(Vec<Finding<J>>);

#[derive(Clone, Debug)]
struct Finding<J> {
    checker: J,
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
    pub fn expect(&mut self, checker: J, holds: bool, detail: impl FnOnce() -> String) {
        if !holds {
            self.add(checker, "", detail);
        }
    }

    /// Takes note of something, and of what distinguishes its cause. The detail is made only for the
    /// first finding of a checker.
    #[cold]
    pub fn add(&mut self, checker: J, cause: &'static str, detail: impl FnOnce() -> String) {
        if !self.count_again(checker) {
            self.add_first(checker, cause, detail());
        }
    }

    /// Counts a finding if it is not the checker's first. Like `add_first`, it is not compiled for each closure.
    #[inline(never)]
    fn count_again(&mut self, checker: J) -> bool {
        let earlier = self.0.iter_mut().find(|finding| finding.checker == checker);
        earlier.map(|finding| finding.times += 1).is_some()
    }

    #[inline(never)]
    fn add_first(&mut self, checker: J, cause: &'static str, detail: String) {
        self.0.push(Finding { checker, cause, detail, times: 1 });
    }

    /// Takes over what others have found.
    #[cold]
    pub fn append(&mut self, others: &mut Findings<J>) {
        for other in others.0.drain(..) {
            match self.0.iter_mut().find(|finding| finding.checker == other.checker) {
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

    /// What a checker says.
    #[inline]
    pub fn verdict(&self, checker: J) -> Verdict {
        if self.0.is_empty() { Ok(()) } else { self.first(checker) }
    }

    /// How often a checker has found something.
    pub fn count(&self, checker: J) -> u64 {
        self.of(checker).map_or(0, |finding| finding.times)
    }

    #[cold]
    fn first(&self, checker: J) -> Verdict {
        self.of(checker).map_or(Ok(()), |finding| {
            Err(Violation::new(finding.detail.clone()).because(finding.cause))
        })
    }

    fn of(&self, checker: J) -> Option<&Finding<J>> {
        self.0.iter().find(|finding| finding.checker == checker)
    }
}
