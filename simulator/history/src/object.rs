//! Deterministic objects, the simple kind of model.

use std::fmt::Debug;
use std::hash::Hash;

use crate::call::Call;
use crate::model::Model;
use crate::monitor::{Monitored, Span};

/// A deterministic object: the state determines the result of an operation and the next state.
///
/// Every object is a [`Model`].
///
/// ```
/// use stormglass_history::Object;
///
/// /// Hands out tickets: 0, 1, 2 and so on.
/// struct Tickets;
///
/// impl Object for Tickets {
///     type Operation = ();
///     type Result = u64;
///     type State = u64;
///     type Key = ();
///
///     fn name(&self) -> &str {
///         "tickets"
///     }
///
///     fn key(&self, _: &()) {}
///
///     fn initial(&self, _: &()) -> u64 {
///         0
///     }
///
///     fn apply(&self, next: &u64, _: &()) -> (u64, u64) {
///         (next + 1, *next)
///     }
/// }
/// ```
pub trait Object {
    /// See [`Model::Operation`].
    type Operation: Clone + Eq + Hash + Debug;
    /// See [`Model::Result`].
    type Result: Clone + PartialEq + Debug;
    /// See [`Model::State`].
    type State: Clone + Eq + Hash + Debug;
    /// See [`Model::Key`].
    type Key: Clone + Ord + Debug;

    /// See [`Model::name`].
    fn name(&self) -> &str;

    /// See [`Model::key`].
    fn key(&self, operation: &Self::Operation) -> Self::Key;

    /// See [`Model::initial`].
    fn initial(&self, key: &Self::Key) -> Self::State;

    /// The state after the operation, and the result of the operation.
    fn apply(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
    ) -> (Self::State, Self::Result);

    /// Like [`apply`](Object::apply), but changes the state. Override it if states are large, see
    /// [`Model::advance_states`].
    fn apply_in_place(&self, state: &mut Self::State, operation: &Self::Operation) -> Self::Result {
        let (after, result) = self.apply(state, operation);
        *state = after;
        result
    }

    /// Decides the calls of a key without a search, see [`Model::monitor`].
    fn monitor(
        &self,
        _key: &Self::Key,
        _calls: &[Span<'_, Self::Operation, Self::Result>],
    ) -> Monitored {
        Monitored::Undecided
    }

    /// Returns true if the operation changes no state, see [`Model::reads_only`].
    fn reads_only(&self, _operation: &Self::Operation, _result: Option<&Self::Result>) -> bool {
        false
    }

    /// Improves the guesses when calls took effect, see [`Model::guess_instants`].
    fn guess_instants(
        &self,
        _calls: &[&Call<Self::Operation, Self::Result>],
        _guesses: &mut [Option<u64>],
    ) {
    }

    /// Describes the operation: "write 3".
    fn describe_operation(&self, operation: &Self::Operation) -> String {
        format!("{operation:?}")
    }

    /// Describes the result. `None` if it only confirms that the operation is done.
    fn describe_result(&self, result: &Self::Result) -> Option<String> {
        Some(format!("{result:?}"))
    }

    /// Describes how a wrong result differs from the expected one: "lacks 3". With `None`, a
    /// violation shows the whole expected result.
    fn describe_difference(
        &self,
        _found: &Self::Result,
        _expected: &Self::Result,
    ) -> Option<String> {
        None
    }

    /// Describes the state.
    fn describe_state(&self, state: &Self::State) -> String {
        format!("{state:?}")
    }

    /// See [`Model::heap_bytes`].
    fn heap_bytes(&self, _state: &Self::State) -> usize {
        0
    }
}

impl<T: Object> Model for T {
    type Operation = T::Operation;
    type Result = T::Result;
    type State = T::State;
    type Key = T::Key;

    fn name(&self) -> &str {
        Object::name(self)
    }

    fn key(&self, operation: &T::Operation) -> T::Key {
        Object::key(self, operation)
    }

    fn initial(&self, key: &T::Key) -> T::State {
        Object::initial(self, key)
    }

    fn step(
        &self,
        state: &T::State,
        operation: &T::Operation,
        result: &T::Result,
    ) -> Option<T::State> {
        let (after, returned) = self.apply(state, operation);
        (returned == *result).then_some(after)
    }

    fn step_unknown(&self, state: &T::State, operation: &T::Operation, after: &mut Vec<T::State>) {
        after.push(self.apply(state, operation).0);
    }

    fn advance_states(
        &self,
        states: &mut Vec<T::State>,
        operation: &T::Operation,
        result: Option<&T::Result>,
    ) {
        states.retain_mut(|state| {
            let returned = self.apply_in_place(state, operation);
            result.is_none_or(|result| *result == returned)
        });
    }

    fn monitor(&self, key: &T::Key, calls: &[Span<'_, T::Operation, T::Result>]) -> Monitored {
        Object::monitor(self, key, calls)
    }

    fn reads_only(&self, operation: &T::Operation, result: Option<&T::Result>) -> bool {
        Object::reads_only(self, operation, result)
    }

    fn guess_instants(
        &self,
        calls: &[&Call<T::Operation, T::Result>],
        guesses: &mut [Option<u64>],
    ) {
        Object::guess_instants(self, calls, guesses);
    }

    fn describe(&self, operation: &T::Operation, result: Option<&T::Result>) -> String {
        let operation = self.describe_operation(operation);
        match result.and_then(|result| self.describe_result(result)) {
            Some(result) => format!("{operation} -> {result}"),
            None => operation,
        }
    }

    fn describe_state(&self, state: &T::State) -> String {
        Object::describe_state(self, state)
    }

    fn describe_refusal(
        &self,
        state: &T::State,
        operation: &T::Operation,
        result: &T::Result,
    ) -> String {
        let returned = self.apply(state, operation).1;
        if let Some(difference) = self.describe_difference(result, &returned) {
            return difference;
        }
        match self.describe_result(&returned) {
            Some(returned) => format!("would return {returned}"),
            None => "would return no value".to_owned(),
        }
    }

    fn heap_bytes(&self, state: &T::State) -> usize {
        Object::heap_bytes(self, state)
    }
}
