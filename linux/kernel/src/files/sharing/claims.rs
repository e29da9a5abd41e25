//! The use that the processes of a node make of shared volumes between its steps.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;

use super::State;
use crate::Kernel;
use crate::files::Ino;
use crate::files::locks::Locks;
use crate::files::mounts::VolumeId;
use crate::files::watches::Watch;
use crate::internal::Reason;
use crate::network::local::Bound;

/// All that the neighbours of a node must respect.
#[derive(Debug)]
pub(crate) struct Claims {
    pub(crate) node: NodeId,
    pub(super) volumes: Vec<VolumeId>,
    /// The inodes that must outlive their last name.
    pub(in crate::files) used: Vec<Ino>,
    pub(in crate::files) locks: BTreeMap<Ino, Locks>,
    pub(super) waits_for_lock: bool,
    pub(in crate::files) watches: Vec<Watch>,
    pub(crate) mapped: Vec<Ino>,
    pub(crate) sockets: Vec<Bound>,
    /// The numbers of its readers and writers of each named pipe.
    pub(crate) pipes: BTreeMap<Ino, [usize; 2]>,
}

impl Kernel {
    pub(super) fn claims(&self) -> Claims {
        let files = &self.files;
        let open = files.open.values().map(|open| &open.handle);
        let handles = open.chain(files.processes().map(|process| &process.working_folder));
        let used = handles.map(|handle| handle.inode()).chain(files.held.iter().copied());
        let locks = files.locks.iter().filter(|(inode, _)| inode.is_shared());
        Claims {
            node: self.node(),
            volumes: files.tree.shared_volumes().collect(),
            used: used.filter(|inode| inode.is_shared()).collect(),
            locks: locks.map(|(inode, locks)| (*inode, locks.clone())).collect(),
            waits_for_lock: self.threads.waiting_for(Reason::FileLock).next().is_some(),
            watches: files.watches.lend(self.node()),
            mapped: files.mapped.keys().copied().filter(|inode| inode.is_shared()).collect(),
            sockets: self.shared_sockets(),
            pipes: self.ends_of_shared_pipes(),
        }
    }
}

impl State {
    pub(super) fn forget_closed_pipes(&mut self) {
        let members = self.members.values();
        self.pipes.retain(|inode, _| members.clone().any(|it| it.claims.pipes.contains_key(inode)));
    }
}
