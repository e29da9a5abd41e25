//! Incidents: failures of real nodes, as their recordings show them. The interface between the
//! command and the package that reads recordings.

use std::path::{Path, PathBuf};

use serde::Serialize;
use stormglass_replay::{LogError, Timeline};
use stormglass_shrinker::Budget;
use stormglass_simulator::Signature;

use crate::shrink::ShrunkSize;

/// Reads the recordings of real nodes for a scenario; see [`Registry::with_recordings`].
///
/// [`Registry::with_recordings`]: crate::Registry::with_recordings
pub trait Recordings: Send + Sync {
    /// Replays the recordings in these folders exactly. `planted` is the bug of the simulated
    /// cluster; the machines of the recordings have their own.
    ///
    /// # Errors
    ///
    /// If a recording cannot be read, with the file, the place and the remedy.
    fn open(
        &self,
        planted: Option<&'static str>,
        folders: &[PathBuf],
    ) -> Result<Box<dyn Incident>, String>;
}

/// The recordings of an incident.
pub trait Incident {
    /// The exact replay.
    fn replay(&self) -> &IncidentReplay;

    /// Repeats what was recorded, and lets the simulated cluster run on with the faults and requests
    /// of a seed. Returns the violation, if there is one.
    fn run_on(&self, seed: u64) -> Option<Signature>;

    /// Searches for a run of the simulator alone that fails in the same way, shrinks it, and writes
    /// its log. Returns the number of runs, and the size of the log if there is one.
    ///
    /// # Errors
    ///
    /// If the log cannot be written.
    fn find_log(
        &self,
        budget: Budget<'_>,
        out: &Path,
    ) -> Result<(u64, Option<ShrunkSize>), LogError>;
}

/// The exact replay of recordings.
#[derive(Clone, Debug, Serialize)]
pub struct IncidentReplay {
    /// The recorded nodes.
    pub nodes: Vec<RecordedNode>,
    /// Number of steps of all nodes.
    pub steps: u64,
    /// Time from the first step to the last.
    pub duration_s: f64,
    /// The first step whose effects differ from the recorded ones. The replay ends before it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub diverges: Option<OtherPath>,
    /// Property and cause of the violation, if there is one.
    pub signature: Option<String>,
    /// The violation was not recorded: it came while the simulated cluster ran on without faults.
    pub later: bool,
    /// The violation in detail.
    pub detail: Option<String>,
    /// The steps in words.
    #[serde(skip)]
    pub timeline: Option<Timeline>,
}

/// The recording of a node.
#[derive(Clone, Debug, Serialize)]
pub struct RecordedNode {
    /// The node.
    pub node: u32,
    /// Number of steps.
    pub steps: u64,
    /// Number of processes.
    pub processes: u64,
    /// The recording begins with the start of a process.
    pub from_start: bool,
    /// The file of the last entry, and the number of bytes after it that are no whole entry.
    pub torn: Option<(PathBuf, usize)>,
}

/// A step in which the code of today does not do what was recorded.
#[derive(Clone, Debug, Serialize)]
pub struct OtherPath {
    /// The node.
    pub node: u32,
    /// Number of the step in the recording of the node, from 1.
    pub step: u64,
    /// The input.
    pub input: String,
    /// The effects with the code of today, or its panic.
    pub effects: Vec<String>,
}
