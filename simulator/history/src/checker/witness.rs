//! A witness of linearizability, and an independent check of it.

use std::collections::{BTreeMap, BTreeSet};

use crate::call::CallId;
use crate::history::History;
use crate::model::{HistoryOf, Model};
use crate::sort::order_by;

use super::picture;

/// An order of calls that proves a history linearizable.
///
/// It contains all completed calls, and those of unknown outcome that must have taken effect to
/// explain the others. [`verify`] checks it, independently of the search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The calls in a possible order of their effects.
    pub order: Vec<CallId>,
}

/// Limits of [`Witness::describe`]: calls of one key, and keys.
const MAX_CALLS: usize = 12;
const MAX_KEYS: usize = 8;

impl Witness {
    /// Draws the first calls of each key, one row for each client, like
    /// [`Violation::picture`](super::Violation::picture). The number of a call is its place in the
    /// order.
    pub fn describe<M: Model>(&self, model: &M, history: &HistoryOf<M>) -> String {
        let mut keys: BTreeMap<M::Key, Vec<CallId>> = BTreeMap::new();
        for &id in &self.order {
            keys.entry(model.key(&history.call(id).operation)).or_default().push(id);
        }
        let mut text = format!("{}: linearizable, in this order\n", model.name());
        for (key, order) in keys.iter().take(MAX_KEYS) {
            let key = model.describe_key(key).map(|key| format!("key {key}\n"));
            text.push_str(&key.unwrap_or_default());
            let drawn = order.len().min(MAX_CALLS);
            text.push_str(&picture::draw_order(model, history, &order[..drawn]));
            if order.len() > drawn {
                text.push_str(&format!("... and {} more\n", order.len() - drawn));
            }
        }
        if keys.len() > MAX_KEYS {
            text.push_str(&format!("keys that are not shown: {}\n", keys.len() - MAX_KEYS));
        }
        text
    }
}

/// Merges the orders of the keys into one.
///
/// Each call gets the earliest instant that its order allows: the latest invocation of the calls up
/// to it. That is before its own completion, since no call before it in the order was invoked
/// later. So an order by these instants respects real time. Calls of different keys have different
/// instants, since an instant is the event of an invocation.
pub(crate) fn merge<O, R>(history: &History<O, R>, orders: &[Vec<CallId>]) -> Witness {
    let mut instants: Vec<(u32, CallId)> = Vec::new();
    for order in orders {
        let mut instant = 0;
        for &call in order {
            instant = history.call(call).invoked.event.max(instant);
            instants.push((instant, call));
        }
    }
    let order = order_by(instants.iter().map(|(instant, _)| u64::from(*instant)));
    Witness { order: order.into_iter().map(|position| instants[position].1).collect() }
}

/// A defect of a [`Witness`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WitnessError {
    /// The history has no such call.
    #[error("there is no call {0}")]
    NoSuchCall(CallId),
    /// The order contains a call twice.
    #[error("the order contains call {0} twice")]
    Twice(CallId),
    /// The order contains a failed call.
    #[error("the order contains call {0}, which failed")]
    Failed(CallId),
    /// The order lacks a completed call.
    #[error("the order lacks call {0}, which completed")]
    Missing(CallId),
    /// The order contradicts real time.
    #[error("call {first} completed before {second} was invoked, and comes after it")]
    RealTime {
        /// The call that completed.
        first: CallId,
        /// The call that was invoked later.
        second: CallId,
    },
    /// The model does not accept the result of the call.
    #[error("call {0} cannot return its result at its place")]
    Refused(CallId),
}

/// Checks that the order proves the history linearizable. Follows the definition and shares no code
/// with the search.
///
/// # Errors
///
/// The first defect of the order.
pub fn verify<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    witness: &Witness,
) -> Result<(), WitnessError> {
    verify_calls(history, witness)?;
    verify_real_time(history, witness)?;
    verify_results(model, history, witness)
}

fn verify_calls<O, R>(history: &History<O, R>, witness: &Witness) -> Result<(), WitnessError> {
    let mut seen = BTreeSet::new();
    for &id in &witness.order {
        let call = history.calls().get(id.index()).ok_or(WitnessError::NoSuchCall(id))?;
        if !seen.insert(id) {
            return Err(WitnessError::Twice(id));
        }
        if !call.may_have_happened() {
            return Err(WitnessError::Failed(id));
        }
    }
    let missing = history
        .numbered()
        .find(|(id, call)| call.completion().is_some() && !seen.contains(id))
        .map(|(id, _)| WitnessError::Missing(id));
    missing.map_or(Ok(()), Err)
}

/// Checks that no call completed before the invocation of an earlier call in the order.
fn verify_real_time<O, R>(history: &History<O, R>, witness: &Witness) -> Result<(), WitnessError> {
    let mut latest: Option<CallId> = None;
    for &id in &witness.order {
        let call = history.call(id);
        if let Some(second) = latest.filter(|&second| call.precedes(history.call(second))) {
            return Err(WitnessError::RealTime { first: id, second });
        }
        // Calls are numbered in the order of their invocations.
        latest = latest.max(Some(id));
    }
    Ok(())
}

fn verify_results<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    witness: &Witness,
) -> Result<(), WitnessError> {
    let mut parts: BTreeMap<M::Key, Vec<M::State>> = BTreeMap::new();
    for &id in &witness.order {
        let call = history.call(id);
        let key = model.key(&call.operation);
        let states = parts.entry(key.clone()).or_insert_with(|| vec![model.initial(&key)]);
        model.advance_states(states, &call.operation, call.result());
        if states.is_empty() {
            return Err(WitnessError::Refused(id));
        }
    }
    Ok(())
}
