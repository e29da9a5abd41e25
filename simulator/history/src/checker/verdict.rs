//! The result of a check.

use std::fmt;

use crate::model::Model;

use super::bounds::{Bound, Effort};
use super::violation::Violation;
use super::witness::Witness;

/// The verdict on a history of a model.
pub type VerdictOf<M> = Verdict<<M as Model>::Key, <M as Model>::State>;

/// A checked history of a model.
pub type CheckedOf<M> = Checked<<M as Model>::Key, <M as Model>::State>;

/// The verdict on a history, for a model with keys `K` and states `S`.
#[derive(Clone, Debug)]
pub enum Verdict<K, S> {
    /// The history is linearizable in this order.
    Linearizable(Witness),
    /// The history is not linearizable.
    NotLinearizable(Box<Violation<K, S>>),
    /// The search reached a bound without an answer. A larger bound may give one.
    GaveUp(GaveUp<K>),
}

impl<K, S> Verdict<K, S> {
    /// The order, if the history is linearizable.
    pub fn witness(&self) -> Option<&Witness> {
        match self {
            Verdict::Linearizable(witness) => Some(witness),
            Verdict::NotLinearizable(_) | Verdict::GaveUp(_) => None,
        }
    }

    /// The violation, if the history is not linearizable.
    pub fn violation(&self) -> Option<&Violation<K, S>> {
        match self {
            Verdict::NotLinearizable(violation) => Some(violation),
            Verdict::Linearizable(_) | Verdict::GaveUp(_) => None,
        }
    }
}

/// The state of a search that reached a bound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GaveUp<K> {
    /// The first key without an answer.
    pub key: K,
    /// The bound that was reached.
    pub bound: Bound,
    /// Number of completions of this key that the search could put in order.
    pub placed: usize,
    /// Number of completed calls of this key.
    pub completed: usize,
}

impl<K> GaveUp<K> {
    /// Like the text of `Display`, with the key as the model describes it.
    pub fn describe<M: Model<Key = K>>(&self, model: &M) -> String {
        self.with_key(model.describe_key(&self.key))
    }

    fn with_key(&self, key: Option<String>) -> String {
        let GaveUp { bound, placed, completed, .. } = self;
        let key = key.map(|key| format!(" key {key},")).unwrap_or_default();
        format!("gave up at {bound},{key} {placed} of {completed} completions in order")
    }
}

impl<K: fmt::Debug> fmt::Display for GaveUp<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.with_key(Some(format!("{:?}", self.key)).filter(|key| key != "()")))
    }
}

/// A verdict with its cost.
#[derive(Clone, Debug)]
pub struct Checked<K, S> {
    /// The verdict.
    pub verdict: Verdict<K, S>,
    /// The cost of the verdict, without that of [explaining a violation](Violation::effort).
    pub effort: Effort,
}
