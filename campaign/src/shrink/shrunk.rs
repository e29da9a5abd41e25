//! The result of shrinking, without the types of a machine.

use serde::{Deserialize, Serialize};
use stormglass_replay::Log;

/// A shrunk run that fails.
pub(crate) struct ShrunkLog {
    pub(crate) log: Log,
    pub(crate) size: ShrunkSize,
}

/// The size of a failing run before and after shrinking.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ShrunkSize {
    /// The run as it was found.
    pub before: Size,
    /// The shrunk run.
    pub after: Size,
    /// Number of runs that shrinking took.
    pub attempts: u64,
    /// Real time.
    pub elapsed_s: f64,
    /// Nothing can be left out or made simpler. If false, the budget ended first.
    pub minimal: bool,
}

/// The size of a failing run.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Size {
    /// Number of deviations.
    pub deviations: usize,
    /// Number of events up to the violation.
    pub events: u64,
}

impl Size {
    pub(crate) fn of(log: &Log) -> Size {
        Size { deviations: log.deviations.len(), events: log.expected.event }
    }
}
