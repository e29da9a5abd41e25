//! A brute-force reference checker: tries all subsets of the calls of unknown outcome, and all
//! orders.
//!
//! It shares only the model with the real checker, and uses neither keys nor a cache nor hints.

use std::collections::BTreeMap;

use stormglass_history::{Call, HistoryOf, Model, Outcome};

/// The definition of linearizability, and plausible mistakes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rules {
    Correct,
    /// Calls may be in any order.
    NoRealTime,
    /// Only the calls of one client keep their order: sequential consistency.
    ProgramOrder,
    /// A call that timed out did not take effect.
    UnknownFailed,
    /// A call that timed out took effect before the timeout.
    UnknownCompleted,
    /// A call that timed out took effect before the timeout, or never.
    UnknownUntilTimeout,
    /// A failed call may have taken effect.
    FailedUnknown,
    /// A call that completes one event before another is invoked counts as concurrent.
    OffByOne,
}

type Calls<'a, M> = Vec<&'a Call<<M as Model>::Operation, <M as Model>::Result>>;

pub fn is_linearizable<M: Model>(model: &M, history: &HistoryOf<M>, rules: Rules) -> bool {
    let calls = || history.calls().iter();
    let known: Calls<'_, M> = calls().filter(|call| must_happen(call, rules)).collect();
    let unknown: Calls<'_, M> = calls().filter(|call| may_happen(call, rules)).collect();
    (0..1_u32 << unknown.len()).any(|subset| {
        let chosen = unknown.iter().enumerate().filter(|(place, _)| subset >> place & 1 == 1);
        let mut remaining = known.clone();
        remaining.extend(chosen.map(|(_, call)| *call));
        has_order(model, rules, &mut remaining, &BTreeMap::new())
    })
}

fn must_happen<O, R>(call: &Call<O, R>, rules: Rules) -> bool {
    match call.outcome {
        Outcome::Completed { .. } => true,
        Outcome::Failed { .. } => false,
        Outcome::Unknown { at } => rules == Rules::UnknownCompleted && at.is_some(),
    }
}

fn may_happen<O, R>(call: &Call<O, R>, rules: Rules) -> bool {
    match call.outcome {
        Outcome::Completed { .. } => false,
        Outcome::Failed { .. } => rules == Rules::FailedUnknown,
        Outcome::Unknown { at } => match rules {
            Rules::UnknownFailed => false,
            Rules::UnknownCompleted => at.is_none(),
            _ => true,
        },
    }
}

/// Returns true if the first call must come before the second.
fn precedes<O, R>(first: &Call<O, R>, second: &Call<O, R>, rules: Rules) -> bool {
    let end = match (&first.outcome, rules) {
        (Outcome::Completed { at, .. }, _) => Some(at.event),
        (Outcome::Unknown { at }, Rules::UnknownCompleted | Rules::UnknownUntilTimeout) => {
            at.map(|at| at.event)
        }
        _ => None,
    };
    let over = end.is_some_and(|end| end < second.invoked.event);
    match rules {
        Rules::NoRealTime => false,
        Rules::ProgramOrder => over && first.client == second.client,
        Rules::OffByOne => end.is_some_and(|end| end + 1 < second.invoked.event),
        _ => over,
    }
}

/// Tries to place the remaining calls in any order, starting from these states of the keys.
fn has_order<M: Model>(
    model: &M,
    rules: Rules,
    remaining: &mut Calls<'_, M>,
    states: &BTreeMap<M::Key, M::State>,
) -> bool {
    if remaining.is_empty() {
        return true;
    }
    (0..remaining.len()).any(|place| {
        let call = remaining[place];
        if remaining.iter().any(|other| precedes(other, call, rules)) {
            return false;
        }
        let key = model.key(&call.operation);
        let state = states.get(&key).cloned().unwrap_or_else(|| model.initial(&key));
        let mut after = Vec::new();
        match call.result() {
            Some(result) => after.extend(model.step(&state, &call.operation, result)),
            None => model.step_unknown(&state, &call.operation, &mut after),
        }
        remaining.remove(place);
        let found = after.into_iter().any(|after| {
            let mut states = states.clone();
            states.insert(key.clone(), after);
            has_order(model, rules, remaining, &states)
        });
        remaining.insert(place, call);
        found
    })
}
