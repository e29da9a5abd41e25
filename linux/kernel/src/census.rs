//! Counts the resources that the programs of a node hold, for the checker of leaks.

use stormglass_machine::NodeId;

use crate::Kernel;

/// The resources of a node. Each counts in one field only.
pub struct Census {
    /// The peer of each connection that it has opened to another node.
    pub dialed: Vec<NodeId>,
    /// Number of the connections that it has accepted, and that their peers have not closed.
    pub accepted: usize,
    /// Number of all other open files, sockets and pipes.
    pub descriptors: usize,
    /// Number of its processes, with zombies.
    pub processes: usize,
    /// Number of the threads beside the first one of each process.
    pub threads: usize,
}

impl Kernel {
    /// Number of the threads that all processes have had so far, with their first ones.
    #[doc(hidden)]
    pub fn created_threads(&self) -> usize {
        self.threads.created()
    }

    /// Counts its resources.
    #[doc(hidden)]
    pub fn census(&self) -> Census {
        let connections = self.list_connections();
        let dialed =
            Vec::from_iter(connections.iter().filter(|it| !it.is_service).map(|it| it.peer));
        let accepted = connections.iter().filter(|it| it.is_service && !it.is_ended).count();
        let processes = self.processes.listed.iter().map(|id| &self.processes[*id]);
        Census {
            descriptors: self.descriptors.iter().count() - dialed.len() - accepted,
            dialed,
            accepted,
            processes: processes.len(),
            threads: processes.map(|it| it.threads.len().saturating_sub(1)).sum(),
        }
    }
}
