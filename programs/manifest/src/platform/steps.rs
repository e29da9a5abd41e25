//! The times and the name of a step that is under way.

use stormglass_machine::Time;

use super::Step;
use crate::Manifest;

/// The times of a replacement.
#[derive(Clone, Copy)]
pub(super) struct Schedule {
    /// The last moment at which a request reaches the node before both the signal and the removal.
    pub(super) cue: Time,
    pub(super) signal: Time,
    pub(super) removal: Time,
    pub(super) kill: Time,
}

impl Step {
    /// A noun for stories and violations.
    pub(super) fn in_words(self, manifest: &Manifest) -> String {
        let host = self.node().map(|node| manifest.host(node)).unwrap_or_default();
        match self {
            Step::Replace { runs_once: true, .. } => format!("the new run of {host}"),
            Step::Replace { .. } => format!("the replacement of {host}"),
            Step::Demote { .. } => format!("the switch of {host} to read-only"),
            Step::HandOver { .. } => format!("the move of the name and the data away from {host}"),
            Step::TakeOver { .. } | Step::Promote { .. } => format!("the promotion of {host}"),
            Step::Wait(_) => "the time after the last step".to_owned(),
        }
    }
}
