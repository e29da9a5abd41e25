//! The part of the shared volumes that a node has during its step.

use std::sync::Arc;

use super::claims::Claims;
use crate::disk::order::Scope;
use crate::files::Change;
use crate::files::ids::VolumeId;
use crate::files::watches::Notice;

/// An operation on a shared volume.
#[derive(Clone, Debug)]
pub(crate) enum Operation {
    Change(Change),
    Sync(Scope),
    /// No kill can cut the step, for example since it has stored to a mapping, used a pipe or met a watch.
    Irrevocable,
}

/// The part of the shared state that a node has during its step.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sharing {
    pub(super) neighbours: Vec<Arc<Claims>>,
    pub(super) operations: Vec<(VolumeId, Operation)>,
    /// The events for the watches of neighbours.
    pub(crate) notices: Vec<Notice>,
    /// See [`State::connections`](super::State::connections).
    pub(crate) connections: u32,
}

impl Sharing {
    pub(crate) fn has_operations(&self) -> bool {
        !self.operations.is_empty()
    }
}
