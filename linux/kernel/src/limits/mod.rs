//! The resources of the real computer that a node may use.
//!
//! A node beyond a limit gets no error, since its program might take that for a fault and go on. None of its calls
//! returns any more, and the run fails.

mod state;

pub(crate) use self::state::Resource;
pub use self::state::{Excess, NodeLimits};
use crate::Kernel;

impl Kernel {
    /// Sets the limits, after the [files](Kernel::with_files).
    #[doc(hidden)]
    #[must_use]
    pub fn with_limits(mut self, limits: NodeLimits) -> Self {
        self.limits = limits;
        self.files.budget = Some(limits.disk);
        // The limit comes before `ENOSPC`.
        self.files.set_capacity(self.files.capacity().max(limits.disk.saturating_mul(2)));
        self
    }

    /// The first limit that the node has exceeded. Its threads must not run again.
    #[doc(hidden)]
    #[inline]
    pub fn excess(&self) -> Option<&Excess> {
        self.excess.as_deref()
    }

    #[cold]
    pub(crate) fn exceed(&mut self, resource: Resource) {
        let (node, limits) = (self.launch().host_name.clone(), self.limits);
        self.excess.get_or_insert_with(|| Excess { node, resource, limits }.into());
    }

    /// Bytes of private memory that the processes may have, beside shared memory and `/dev/shm`.
    #[doc(hidden)]
    #[inline]
    pub fn memory_for_processes(&self) -> u64 {
        let left = self.memory_beside_files();
        #[cfg(system_calls)]
        let left = left.saturating_sub(self.maps.size());
        left
    }

    /// Bytes that the processes and their shared memory may have together.
    #[doc(hidden)]
    #[inline]
    pub fn memory_beside_files(&self) -> u64 {
        self.limits.memory.saturating_sub(self.files.size_in_memory())
    }

    /// Notes that the processes have more than [their share](Kernel::memory_for_processes).
    #[doc(hidden)]
    pub fn exceed_memory(&mut self) {
        self.exceed(Resource::Memory);
    }

    pub(crate) fn check_files(&mut self) {
        if self.files.budget.is_none() || self.files.size_on_disk() > self.limits.disk {
            self.exceed(Resource::Disk);
        } else if self.files.size_in_memory() > self.limits.memory {
            self.exceed(Resource::Memory);
        }
    }

    pub(crate) fn check_threads(&mut self) {
        let counts = self.processes.listed.iter().map(|id| self.processes[*id].threads.len());
        if counts.clone().filter(|threads| *threads > 0).count() > self.limits.processes as usize {
            self.exceed(Resource::Processes);
        } else if counts.sum::<usize>() > self.limits.threads as usize {
            self.exceed(Resource::Threads);
        }
    }
}
