//! The linearizability checker.

mod bounds;
mod configuration;
mod dead_end;
mod explain;
mod interner;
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

use partition::Partition;
use search::{Ended, Next, Search};

/// Decides whether the history is linearizable, and explains the verdict.
///
/// A history is linearizable (Herlihy and Wing 1990) if there is an order of its calls in which
/// every call comes after those that completed before its invocation, and in which the model
/// accepts all results. The order contains all completed calls, no failed ones, and any subset of
/// those of unknown outcome.
///
/// The keys of the model are checked one by one, those with fewer calls first.
pub fn check<M: Model>(model: &M, history: &HistoryOf<M>, bounds: Bounds) -> CheckedOf<M> {
    let (decision, effort) = decide_all(model, history, bounds);
    let verdict = match decision {
        Decision::Linearizable(orders) => Verdict::Linearizable(witness::merge(history, &orders)),
        Decision::GaveUp(gave_up) => Verdict::GaveUp(gave_up),
        Decision::NotLinearizable { key, calls, frontier } => {
            let failure = explain::Failure { key, calls: &calls, frontier };
            Verdict::NotLinearizable(Box::new(explain::explain(model, history, failure, bounds)))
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
/// about a third of the steps.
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
        frontier: usize,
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
        let partition = Partition::new(model, history, calls, u32::MAX, None);
        let left = Bounds { steps: bounds.steps - effort.steps, ..bounds };
        let (decided, cost) = decide_key(model, history, key, &partition, left);
        effort.add(cost);
        match decided {
            KeyDecision::Linearizable(order) => orders.push(order),
            KeyDecision::NotLinearizable { frontier } => {
                let (key, calls) = (key.clone(), calls.clone());
                return (Decision::NotLinearizable { key, calls, frontier }, effort);
            }
            // Another key may still have a violation.
            KeyDecision::GaveUp { bound, placed } => {
                let completed = partition.completed.len();
                gave_up.get_or_insert(GaveUp { key: key.clone(), bound, placed, completed });
            }
        }
    }
    match gave_up {
        Some(gave_up) => (Decision::GaveUp(gave_up), effort),
        None => (Decision::Linearizable(orders), effort),
    }
}

/// The result of [`decide_key`].
enum KeyDecision {
    Linearizable(Vec<CallId>),
    /// No order includes the calls of more completions than this.
    NotLinearizable {
        frontier: usize,
    },
    GaveUp {
        bound: Bound,
        placed: usize,
    },
}

fn decide_key<M: Model>(
    model: &M,
    history: &HistoryOf<M>,
    key: &M::Key,
    partition: &Partition,
    bounds: Bounds,
) -> (KeyDecision, Effort) {
    let mut search = Search::new(model, history, partition, bounds);
    let all = partition.completions.len();
    let mut farthest = 0;
    let ended = search.run(model.initial(key), &mut |search| {
        farthest = farthest.max(search.current.frontier);
        if search.current.frontier == all { Next::Stop } else { Next::Continue }
    });
    let decided = match ended {
        Ended::Stopped => KeyDecision::Linearizable(search.current.order().collect()),
        Ended::Exhausted => KeyDecision::NotLinearizable { frontier: farthest },
        Ended::OutOf(bound) => KeyDecision::GaveUp { bound, placed: farthest },
    };
    (decided, search.effort)
}
