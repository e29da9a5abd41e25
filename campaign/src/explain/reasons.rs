//! The summary of a failing run, and the signs by which a report groups it with others.

use serde::{Deserialize, Serialize};
use stormglass_replay::Summary;

use super::symptoms::Symptoms;

/// The reasons of a failure, as far as they are known.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Reasons {
    pub(crate) summary: Option<Summary>,
    /// Signatures of the properties that are violated next if the run continues.
    pub(crate) next: Vec<String>,
    pub(crate) symptoms: Symptoms,
}
