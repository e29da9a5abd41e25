//! The sequential specification of an object.

use std::fmt::Debug;
use std::hash::Hash;

use crate::call::Call;
use crate::history::History;
use crate::monitor::{Monitored, Span};

/// A history of the operations and results of a model.
pub type HistoryOf<M> = History<<M as Model>::Operation, <M as Model>::Result>;

/// A call of an operation of a model.
pub type CallOf<M> = Call<<M as Model>::Operation, <M as Model>::Result>;

/// A sequential specification: the results that an operation can return in each state, and the
/// state after it.
///
/// For deterministic objects implement [`Object`](crate::Object) instead, which is shorter: every
/// object is a model. Implement this trait if operations are nondeterministic.
///
/// All methods are pure functions of their arguments.
pub trait Model {
    /// An operation with its arguments. Equal operations have the same meaning.
    type Operation: Clone + Eq + Hash + Debug;
    /// The result of an operation.
    type Result: Clone + Debug;
    /// The state of one part of the object, see [`key`](Model::key). Equal states behave the same.
    type State: Clone + Eq + Hash + Debug;
    /// Identifies an independent part of the object. `()` if the object has only one.
    type Key: Clone + Ord + Debug;

    /// Name of the object, for reports.
    fn name(&self) -> &str;

    /// The part of the object that the operation uses.
    ///
    /// Parts must be independent: an operation on one part neither sees nor changes another. Then
    /// the history of each part can be checked separately (locality, Herlihy and Wing 1990;
    /// P-compositionality, Horn and Kroening 2015), which makes most large histories feasible.
    fn key(&self, operation: &Self::Operation) -> Self::Key;

    /// The initial state of a part.
    fn initial(&self, key: &Self::Key) -> Self::State;

    /// The state after the operation, or `None` if it cannot return this result in this state.
    fn step(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
        result: &Self::Result,
    ) -> Option<Self::State>;

    /// Adds all possible states after an operation of unknown result to `after`.
    fn step_unknown(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
        after: &mut Vec<Self::State>,
    );

    /// Replaces `states` by all possible states after the operation, with its result if that is
    /// known.
    ///
    /// The checker replays orders with it. A model with large states can override it to change them
    /// without a copy.
    fn advance_states(
        &self,
        states: &mut Vec<Self::State>,
        operation: &Self::Operation,
        result: Option<&Self::Result>,
    ) {
        for state in std::mem::take(states) {
            match result {
                Some(result) => states.extend(self.step(&state, operation, result)),
                None => self.step_unknown(&state, operation, states),
            }
        }
    }

    /// Decides the calls of a key without a search, if the model has an algorithm for them.
    ///
    /// The calls are in the order of their invocations; those that failed are left out. An answer
    /// other than [`Undecided`](Monitored::Undecided) becomes the verdict, so it must be exact. To
    /// explain a violation, the checker also asks about a logarithmic number of prefixes.
    fn monitor(
        &self,
        _key: &Self::Key,
        _calls: &[Span<'_, Self::Operation, Self::Result>],
    ) -> Monitored {
        Monitored::Undecided
    }

    /// Returns true if the operation changes no state in which it can return this result. Without a
    /// result: if it never changes any state.
    ///
    /// This hint saves much work: the checker places a read as soon as it fits and tries no other
    /// place for it. `false` is always correct.
    fn reads_only(&self, _operation: &Self::Operation, _result: Option<&Self::Result>) -> bool {
        false
    }

    /// Improves the guesses at which event each call of a key took effect, to speed up the search.
    ///
    /// A guess is twice the number of an event, or `None` for a call of unknown outcome. The
    /// initial guess is half way between invocation and completion. Among the calls that could be
    /// next, the search tries the one with the earliest guess first, and those without one last.
    /// Wrong guesses cost time but do not change the verdict.
    ///
    /// Results often reveal the order of changes: the values of a list are in the order in which
    /// they were appended.
    fn guess_instants(
        &self,
        _calls: &[&Call<Self::Operation, Self::Result>],
        _guesses: &mut [Option<u64>],
    ) {
    }

    /// Describes the operation and, if known, its result: "read -> 3".
    fn describe(&self, operation: &Self::Operation, result: Option<&Self::Result>) -> String {
        match result {
            Some(result) => format!("{operation:?} -> {result:?}"),
            None => format!("{operation:?}"),
        }
    }

    /// Describes the state.
    fn describe_state(&self, state: &Self::State) -> String {
        format!("{state:?}")
    }

    /// Describes the key. `None` if the object has only one.
    fn describe_key(&self, key: &Self::Key) -> Option<String> {
        Some(format!("{key:?}")).filter(|key| key != "()")
    }

    /// Explains why the operation cannot return this result in this state. Called only if
    /// [`step`](Model::step) returned `None`.
    fn describe_refusal(
        &self,
        _state: &Self::State,
        _operation: &Self::Operation,
        _result: &Self::Result,
    ) -> String {
        "cannot return that".to_owned()
    }

    /// Number of heap bytes that the state owns, for the bounds. The checker assumes at least as
    /// many as the `Hash` of the state reads.
    fn heap_bytes(&self, _state: &Self::State) -> usize {
        0
    }
}
