//! The surroundings of a preparation, and its result.

use std::sync::Arc;
use std::time::Duration;

use stormglass_host::Scans;
use stormglass_kernel::files::{FileOrder, Layout};
use stormglass_machine::Time;
use stormglass_simulator::Settings;

use super::measurements::{Measurements, StartFacts};
use super::study::Study;
use crate::boot::Common;
use crate::cache::{Key, Moment, Sources};
use crate::files::Given;
use crate::groups::{Names, Versions};
use crate::isolation::Mix;
use crate::node::Tunables;
use crate::startup::Dependencies;

/// The results that all runs share.
pub(crate) struct Prepared {
    pub(crate) names: Names,
    /// For each node of a group.
    pub(super) bases: Vec<Base>,
    pub(super) dependencies: Vec<Dependencies>,
    /// The files of clients' nodes.
    pub(crate) of_clients: Layout,
    pub(super) start: StartFacts,
    /// Those of the rehearsal. Each run has a new process, and would repeat them.
    pub(super) scans: Scans,
    /// The result of the [`Study`].
    pub(crate) studied: Option<String>,
    pub(super) inputs: Inputs,
}

/// The files of a node before its first start.
#[derive(Clone)]
pub(super) struct Base {
    pub(super) layout: Layout,
    /// The order of the files that any node mounts.
    pub(super) order: FileOrder,
    /// The lines that the SDKs of its commands have reported.
    pub(super) reports: Arc<str>,
    /// Those that its first version gives, with the usual knobs.
    pub(super) given: Given,
}

/// The surroundings of the nodes.
pub(crate) struct Stage<'s> {
    pub(crate) scenario: &'s str,
    /// Number of nodes, with those of clients.
    pub(crate) nodes: u32,
    pub(crate) common: &'s Common,
    pub(crate) knobs: &'s Tunables,
    pub(crate) date: Time,
    pub(crate) settings: &'s Settings,
    pub(crate) step_limit: Duration,
    pub(crate) mix: Mix,
    /// The warm-up for which the test asks.
    pub(crate) least_warm_up: Duration,
    pub(crate) study: Option<&'s dyn Study>,
    /// A worker has these in place of a rehearsal.
    pub(super) inherited: Option<&'s Measurements>,
}

/// All that a system is made of: its nodes with their programs, their surroundings, and the real files that they read.
pub(crate) struct Inputs {
    /// The name and the directory of the scenario. It has one entry of each kind, which each change of the project replaces.
    pub(super) owner: Key,
    pub(super) nodes: Vec<Versions>,
    /// `None` if a node is a function, which may depend on any data of its test.
    pub(super) surroundings: Option<Key>,
    /// Only a process that has the result of a rehearsal knows it.
    pub(super) started: Option<Started>,
    /// The moment before any of its nodes has read a file.
    pub(crate) began: Moment,
}

/// The inputs that a rehearsal shows.
pub(super) struct Started {
    /// The key of the start, with the results of the preparation. `None` if a node is a function.
    pub(super) key: Option<Key>,
    /// The key of the start and of its study. The other results also follow the files that no start reads.
    pub(super) key_of_study: Option<Key>,
    /// The paths at which the nodes have looked.
    pub(super) read: Sources,
}
