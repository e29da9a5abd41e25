//! The linearizability checker.

mod bounds;
mod configuration;
mod cost;
mod dead_end;
mod explain;
mod interner;
mod key;
mod partition;
mod picture;
mod report;
mod search;
mod unplaced;
mod verdict;
mod violation;
mod visited;
mod witness;

use crate::call::CallId;
use crate::model::{HistoryOf, Model};
use crate::sort::order_by;

pub use bounds::{Bound, Bounds, Effort};
pub use dead_end::{Candidate, DeadEnd, Fate, MAX_DEAD_ENDS};
pub use verdict::{Checked, CheckedOf, GaveUp, Verdict, VerdictOf};
pub use violation::{Violation, ViolationOf};
pub use witness::{Witness, WitnessError, verify};

use key::{KeyCalls, KeyDecision};

/// Decides whether the history is linearizable, and explains the verdict.
///
/// A history is linearizable (Herlihy and Wing 1990) if there is an order of its calls in which
/// every call comes after those that completed before its invocation, and in which the model
/// accepts all results. The order contains all completed calls, no failed ones, and any subset of
/// those of unknown outcome.
///
/// The keys of the model are checked one by one, those with fewer calls first: by its
/// [monitor](Model::monitor) if that can decide them, or else by a search.
pub fn check<M: Model>(model: &M, history: &HistoryOf<M>, bounds: Bounds) -> CheckedOf<M> {
    let (decision, effort) = decide_all(model, history, bounds);
    let verdict = match decision {
        Decision::Linearizable(orders) => Verdict::Linearizable(witness::merge(history, &orders)),
        Decision::GaveUp(gave_up) => Verdict::GaveUp(gave_up),
        Decision::NotLinearizable { key, calls, frontier } => {
            let calls = KeyCalls { model, history, key: &key, calls: &calls };
            Verdict::NotLinearizable(Box::new(explain::explain(calls, frontier, bounds)))
        }
    };
    Checked { verdict, effort }
}

/// The answer of [`decide`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The history is linearizable.
    Linearizable,
    /// The history is not linearizable.
    NotLinearizable,
    /// The search reached a bound without an answer.
    GaveUp,
}

/// Decides whether the history is linearizable, without an explanation.
///
/// The answer is the same as that of [`check`]. For a history that is not linearizable it takes
/// a third of the steps or less.
pub fn decide<M: Model>(model: &M, history: &HistoryOf<M>, bounds: Bounds) -> (Answer, Effort) {
    let (decision, effort) = decide_all(model, history, bounds);
    let answer = match decision {
        Decision::Linearizable(_) => Answer::Linearizable,
        Decision::NotLinearizable { .. } => Answer::NotLinearizable,
        Decision::GaveUp(_) => Answer::GaveUp,
    };
    (answer, effort)
}

enum Decision<K> {
    /// One order of calls for each key.
    Linearizable(Vec<Vec<CallId>>),
    NotLinearizable {
        key: K,
        calls: Vec<CallId>,
        frontier: Option<usize>,
    },
    GaveUp(GaveUp<K>),
}

fn decide_all<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    bounds: Bounds,
) -> (Decision<M::Key>, Effort) {
    let keys: Vec<_> = partition::by_key(model, history).into_iter().collect();
    let order = order_by(keys.iter().map(|(_, calls)| calls.len() as u64));
    let mut effort = Effort::default();
    let mut orders = Vec::new();
    let mut gave_up = None;
    for (key, calls) in order.into_iter().map(|position| &keys[position]) {
        let left = Bounds { steps: bounds.steps - effort.steps, ..bounds };
        let (decided, cost) = KeyCalls { model, history, key, calls }.decide(u32::MAX, left);
        effort.add(cost);
        match decided {
            KeyDecision::Linearizable(order) => orders.push(order),
            KeyDecision::NotLinearizable { frontier } => {
                let (key, calls) = (key.clone(), calls.clone());
                return (Decision::NotLinearizable { key, calls, frontier }, effort);
            }
            // Another key may still have a violation.
            KeyDecision::GaveUp { bound, placed, completed } => {
                gave_up.get_or_insert(GaveUp { key: key.clone(), bound, placed, completed });
            }
        }
    }
    match gave_up {
        Some(gave_up) => (Decision::GaveUp(gave_up), effort),
        None => (Decision::Linearizable(orders), effort),
    }
}
