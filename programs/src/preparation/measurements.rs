//! The results of the trial runs, which a command passes to its workers.
//!
//! Each trial starts the whole system. So the command makes them once, and all its workers draw from the same profile.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_host::Scans;
use stormglass_simulator::internal::measurements;
use stormglass_simulator::internal::strategy::Profile;

/// The results of the rehearsal, and of the run without faults if that was made.
#[derive(Serialize, Deserialize)]
pub(crate) struct Measurements {
    pub(super) scenario: String,
    pub(super) instance: u64,
    pub(super) warm_up: Duration,
    pub(super) calls: u64,
    /// A list, since the keys of JSON are strings.
    pub(super) scans: Vec<<Scans as IntoIterator>::Item>,
    pub(super) studied: Option<String>,
    pub(super) profile: Option<Profile>,
}

impl Measurements {
    /// Those of the parent, if this process is a worker for a scenario of this name.
    pub(super) fn inherited(scenario: &str) -> Option<Measurements> {
        let all: Measurements = serde_json::from_str(&measurements::inherited()).ok()?;
        (all.scenario == scenario).then_some(all)
    }

    pub(crate) fn encoded(&self) -> Option<String> {
        serde_json::to_string(self).ok()
    }
}
