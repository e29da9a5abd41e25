//! The results of a [`Runnable`](crate::Runnable), without the types of its machine.

use serde::Serialize;
use stormglass_replay::{Drift, Timeline};

use crate::shrink::{Proof, ShrunkSize};

/// The run of one seed.
#[derive(Clone, Debug, Serialize)]
pub struct Run {
    /// The scenario.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// Nothing was violated.
    pub passed: bool,
    /// Property and cause.
    pub signature: Option<String>,
    /// The violation in detail, for people.
    pub detail: Option<String>,
    /// A known defect.
    pub known: bool,
    /// Number of events.
    pub events: u64,
    /// Virtual time at the end.
    pub simulated_s: f64,
    /// The run hash, in hexadecimal.
    pub chain: String,
    /// Number of deviations from the fault-free run.
    pub deviations: usize,
    /// The story of the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub story: Vec<String>,
    /// The steps of the run, if its story was wanted.
    #[serde(skip)]
    pub timeline: Option<Timeline>,
}

/// The replay of a log.
#[derive(Clone, Debug, Serialize)]
pub struct Replay {
    /// `exact`, `drifted` or `absent`.
    pub verdict: &'static str,
    /// Property and cause that the log expects.
    pub expected: String,
    /// The violated property, if there is one.
    pub property: Option<String>,
    /// Property and cause.
    pub signature: Option<String>,
    /// Number of events.
    pub events: u64,
    /// The run hash, in hexadecimal.
    pub chain: String,
    /// The first line of the story that is not as the log has it: the line there, the line now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_difference: Option<(String, String)>,
    /// Number of deviations in the log.
    pub deviations: usize,
    /// The differences from the run in the log.
    #[serde(flatten)]
    pub drift: Drift,
    /// In another process it is another run.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub not_deterministic: bool,
    /// The stack of the panic that ended the run, if there was one and `RUST_BACKTRACE` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stack: Option<String>,
    /// The story of the run.
    #[serde(skip)]
    pub story: Vec<String>,
    /// The steps of the run.
    #[serde(skip)]
    pub timeline: Timeline,
}

/// The result of a search near a log for one that fails today.
#[derive(Clone, Debug, Serialize)]
pub struct Repair {
    /// `exact`, `drifted` or `absent`, for the original log.
    pub verdict: &'static str,
    /// A log that fails in the same way was found, and written.
    pub repaired: bool,
    /// Number of runs.
    pub tried: u64,
    /// All logs near the original one were tried.
    pub exhausted: bool,
    /// Number of deviations in the new log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deviations: Option<usize>,
    /// The story of the new log.
    #[serde(skip)]
    pub story: Vec<String>,
}

/// The result of shrinking a log.
#[derive(Clone, Debug, Serialize)]
pub struct Shrink {
    /// The size before and after.
    #[serde(flatten)]
    pub size: ShrunkSize,
    /// The proof about smaller logs, if it was wanted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proof: Option<Proof>,
    /// The story of the shrunk run.
    #[serde(skip)]
    pub story: Vec<String>,
}
