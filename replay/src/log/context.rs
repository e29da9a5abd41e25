//! The places of a log's deviations in the run that it was made from. With them the deviations are
//! found again in a run of code that has changed since.
//!
//! Deviations are named by numbers and times, which are exact and easy to shrink, but shift when
//! the code changes. So a replay takes these at their word first, and uses the context only if that
//! does not reproduce the violation.

use serde::{Deserialize, Serialize};

use crate::log::name::{Distance, EffectName, Sort, StepName};

/// The run that a log was made from, as far as its deviations need it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Context {
    /// Number of nodes of the scenario's smallest cluster.
    pub fewest: u32,
    /// The kinds of messages, timers and records of the run, in the order of their first
    /// appearance.
    pub kinds: Vec<Known>,
    /// For each deviation, its place in the run.
    pub places: Vec<Place>,
    /// Four hexadecimal digits for each step: a digest of its time, its node, its input and its
    /// effects.
    pub steps: String,
}

/// A kind of message, timer or record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Known {
    /// The sort of effect.
    pub sort: Sort,
    /// Its name.
    pub name: String,
    /// Number of effects of this kind.
    pub count: u32,
}

/// The place of a deviation in a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// Its beginning, as the distance from the nearest steps: first those of the nodes that it
    /// affects, then any, and the nearer one first.
    pub begins: Vec<Distance>,
    /// Its end, likewise.
    pub ends: Vec<Distance>,
    /// The step with the effect that it changes, if it changes one. For a fault in a call of an executable, this names
    /// the input of the step by its first words, and counts the calls in such steps.
    pub step: Option<StepName>,
    /// The effect. Of a crash between two effects, the first that was not carried out.
    pub effect: Option<EffectName>,
}
