//! The results of the trial runs, which a command passes to its workers.
//!
//! Each trial starts the whole system. So the command makes them once, and all its workers draw from the same profile.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_host::Scans;
use stormglass_simulator::internal::measurements;
use stormglass_simulator::internal::strategy::Profile;

/// The facts of the system's start. A worker whose runs are copies of a kept start needs no other part of the preparation.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct StartFacts {
    /// Tells the snapshots of this scenario from those of others. No run depends on it.
    pub(crate) instance: u64,
    /// The time in which all nodes get ready, with a margin for other seeds.
    pub(crate) warm_up: Duration,
    /// The most system calls that a node makes until all are ready.
    pub(crate) calls: u64,
}

/// The results of the rehearsal, and of the run without faults if that was made.
#[derive(Serialize, Deserialize)]
pub(crate) struct Measurements {
    pub(super) scenario: String,
    pub(crate) start: StartFacts,
    /// A list, since the keys of JSON are strings.
    pub(super) scans: Vec<<Scans as IntoIterator>::Item>,
    pub(super) studied: Option<String>,
    pub(crate) profile: Option<Profile>,
}

impl Measurements {
    /// Those of the parent, if this process is a worker for a scenario of this name.
    pub(crate) fn inherited(scenario: &str) -> Option<Measurements> {
        let all: Measurements = serde_json::from_str(&measurements::inherited()).ok()?;
        (all.scenario == scenario).then_some(all)
    }

    pub(crate) fn encoded(&self) -> Option<String> {
        serde_json::to_string(self).ok()
    }
}
