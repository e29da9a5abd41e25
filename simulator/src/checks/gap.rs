//! The kinds of gaps: the places at which a search or a checker gives up.

use serde::{Serialize, Serializer};

use super::counter_kind::{CounterKind, ScopePart};

/// The reason why a passing test has not checked a part of its system. The largest kind is the first one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum GapKind {
    /// The run has ended before a program, and only the end of that program could have failed the test.
    CutOff,
    /// The workload tests little. For example, no request changes anything.
    Workload,
    /// A time limit or a signal has ended the search before its planned runs.
    Unfinished,
    /// No client sends a recorded request or message.
    Unreplayed,
    /// The search cannot put a fault at some place, or lacks a kind of faults.
    Unfaulted,
    /// Some data or outside calls are not compared.
    Uncompared,
    /// The messages of a connection cannot be read, for example behind TLS.
    Undecoded,
    /// The reference runs of a flow have failed, so the checks that need them are missing.
    Unstudied,
    /// A checker has used up its budget without a result.
    Undecided,
    /// No run has checked a promise.
    Unchecked,
    /// A program has asked for a feature that is not simulated, and got an error.
    Unsimulated,
    /// A checker has accepted a difference that it cannot judge.
    Excused,
    /// A gap that fits no other kind, or that an earlier release has stored.
    Other,
}

impl GapKind {
    pub(super) const NAMES: [(Self, &str); 13] = [
        (Self::CutOff, "cut_off"),
        (Self::Workload, "workload"),
        (Self::Unfinished, "unfinished"),
        (Self::Unreplayed, "unreplayed"),
        (Self::Unfaulted, "unfaulted"),
        (Self::Uncompared, "uncompared"),
        (Self::Undecoded, "undecoded"),
        (Self::Unstudied, "unstudied"),
        (Self::Undecided, "undecided"),
        (Self::Unchecked, "unchecked"),
        (Self::Unsimulated, "unsimulated"),
        (Self::Excused, "excused"),
        (Self::Other, "other"),
    ];

    /// Its name in JSON, JUnit and SARIF, such as `cut_off`.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].1
    }

    /// The counter of a gap. A report has the gap if any seed or swept run raises the counter.
    ///
    /// The text continues "passed, but". The remedy is an imperative, or empty.
    #[doc(hidden)]
    pub fn of<'n>(self, text: &'n str, remedy: &'n str) -> CounterKind<'n> {
        ScopePart::Gap(self).of(text, remedy)
    }
}

impl Serialize for GapKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
