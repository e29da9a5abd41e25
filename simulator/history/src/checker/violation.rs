//! The explanation why a history is not linearizable.

use std::fmt::Debug;

use crate::call::{CallId, Moment};
use crate::model::{HistoryOf, Model};

use super::bounds::Effort;
use super::dead_end::DeadEnd;
use super::picture;
use super::report::Report;

/// The violation in a history of a model.
pub type ViolationOf<M> = Violation<<M as Model>::Key, <M as Model>::State>;

/// Maximum number of calls in a picture.
const MAX_IN_PICTURE: usize = 12;

/// The explanation why a history is not linearizable, for a model with keys `K` and states `S`.
#[derive(Clone, Debug)]
pub struct Violation<K, S> {
    /// The affected part of the object.
    pub key: K,
    /// The violating call: the history can be explained up to its completion, but not its result.
    pub call: CallId,
    /// The violation is proven to be the earliest: the history before the completion of the call is
    /// linearizable if the calls that are open then are of unknown outcome. False only if a bound
    /// was reached during that proof; then `call` is the one at which the check ended.
    pub shortest: bool,
    /// An order of the calls of this key before the violation: the longest linearizable prefix.
    pub prefix: Vec<CallId>,
    /// The possible states before the call, and why no call fits there. At most
    /// [`MAX_DEAD_ENDS`](super::MAX_DEAD_ENDS). Empty, like `prefix`, only if a
    /// [monitor](Model::monitor) has found the violation and `shortest` is false.
    pub dead_ends: Vec<DeadEnd<S>>,
    /// All dead ends are listed. If several orders lead to the same state, only one is.
    pub all_dead_ends: bool,
    /// The cost of the explanation, without that of the verdict.
    pub effort: Effort,
}

impl<K: Debug, S> Violation<K, S> {
    /// Describes the violation as text, with its [picture](Violation::picture). Expects the model
    /// and the history of the check.
    pub fn describe<M>(&self, model: &M, history: &HistoryOf<M>) -> String
    where
        M: Model<Key = K, State = S>,
    {
        self.describe_timed(model, history, |at| {
            format!("{} ns (event {})", at.nanoseconds, at.event)
        })
    }

    /// Like [`describe`](Violation::describe), with times formatted by `moment`.
    pub fn describe_timed<M>(
        &self,
        model: &M,
        history: &HistoryOf<M>,
        moment: impl Fn(Moment) -> String,
    ) -> String
    where
        M: Model<Key = K, State = S>,
    {
        let mut text = String::new();
        let report = Report { model, history, violation: self, moment: &moment };
        report.write(&mut text).expect("writing to a string does not fail");
        text.push('\n');
        text.push_str(&self.picture(model, history));
        text
    }

    /// Draws the violating call, the possible alternatives, and the last calls before it, one row
    /// for each client. Time runs from left to right, in the order of events and not to scale.
    ///
    /// `|-- read -> 3 --|` is a call from its invocation to its completion. `|-- write 1 ...` is
    /// one of unknown outcome, which may take effect even after the next call of its client. The
    /// violating call is underlined.
    pub fn picture<M>(&self, model: &M, history: &HistoryOf<M>) -> String
    where
        M: Model<Key = K, State = S>,
    {
        picture::draw(model, history, &self.concerned(), self.call)
    }

    /// The violating call and those that explain it, in the order of their invocations. At most 12.
    pub fn concerned(&self) -> Vec<CallId> {
        let candidates = self.dead_ends.iter().flat_map(|end| &end.candidates).map(|it| it.call);
        let after = self.dead_ends.iter().flat_map(|end| end.after.iter().copied());
        let before = self.dead_ends.iter().flat_map(|end| end.before.iter().rev().copied());
        let mut calls = vec![self.call];
        for call in candidates.chain(after).chain(before) {
            if calls.len() < MAX_IN_PICTURE && !calls.contains(&call) {
                calls.push(call);
            }
        }
        calls.sort();
        calls
    }
}
