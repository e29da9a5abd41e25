//! The use that the processes of a node make of shared volumes between its steps.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;

use crate::files::Ino;
use crate::files::ids::VolumeId;
use crate::files::locks::Locks;
use crate::files::watches::Watch;
use crate::network::local::Bound;

/// All that the neighbours of a node must respect.
#[derive(Debug)]
pub(crate) struct Claims {
    pub(crate) node: NodeId,
    pub(super) volumes: Vec<VolumeId>,
    /// The inodes that must outlive their last name.
    pub(crate) used: Vec<Ino>,
    pub(crate) locks: BTreeMap<Ino, Locks>,
    pub(super) waits_for_lock: bool,
    pub(crate) watches: Vec<Watch>,
    pub(crate) mapped: Vec<Ino>,
    pub(crate) sockets: Vec<Bound>,
    /// The numbers of its readers and writers of each named pipe.
    pub(crate) pipes: BTreeMap<Ino, [usize; 2]>,
}
