//! The resources of the real computer that a node may use.
//!
//! A node beyond a limit gets no error, since its program might take that for a fault and go on. None of its calls
//! returns any more, and the run fails.

use std::fmt;

use crate::Kernel;

/// The limits of one node, with all its processes. A node that exceeds one fails the run.
///
/// ```
/// # use stormglass_kernel::NodeLimits;
/// let large = NodeLimits::default().memory(8 << 30).threads(10_000);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[must_use]
pub struct NodeLimits {
    pub(crate) memory: u64,
    pub(crate) disk: u64,
    threads: u32,
    processes: u32,
    pub(crate) calls: u32,
}

impl Default for NodeLimits {
    fn default() -> Self {
        NodeLimits {
            memory: 2 << 30,
            disk: 2 << 30,
            threads: 4096,
            processes: 1000,
            calls: 1_000_000,
        }
    }
}

impl NodeLimits {
    /// Sets the bytes that executables may touch, or that a function may allocate. The default is 2 GiB.
    pub fn memory(self, bytes: u64) -> Self {
        NodeLimits { memory: bytes, ..self }
    }

    /// Sets the bytes that the node's files may hold, and that it may write after each start. The default is 2 GiB.
    pub fn disk(self, bytes: u64) -> Self {
        NodeLimits { disk: bytes, ..self }
    }

    /// Sets the number of threads at a time. The default is 4,096.
    pub fn threads(self, count: u32) -> Self {
        NodeLimits { threads: count, ..self }
    }

    /// Sets the number of processes at a time. The default is 1,000.
    pub fn processes(self, count: u32) -> Self {
        NodeLimits { processes: count, ..self }
    }

    /// Sets the number of system calls that a thread may make without a wait. The default is 1,000,000, and the
    /// first 10,000 are always allowed.
    pub fn calls(self, count: u32) -> Self {
        NodeLimits { calls: count, ..self }
    }
}

/// The subject of a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resource {
    Memory,
    Disk,
    Threads,
    Processes,
    Calls,
}

/// A limit that a node has exceeded. Its text names the node and the way to raise the limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excess {
    node: String,
    resource: Resource,
    limits: NodeLimits,
}

impl Excess {
    /// Distinguishes it from other failures.
    pub fn place(&self) -> String {
        format!("limit of {}", self.limit().0)
    }

    /// The name and the value of the limit, and the words before and after that value.
    fn limit(&self) -> (&'static str, u64, &'static str, &'static str) {
        let NodeLimits { memory, disk, threads, processes, calls } = self.limits;
        match self.resource {
            Resource::Memory => ("memory", memory, "uses", "of memory"),
            Resource::Disk => ("disk", disk, "writes", "to its disk"),
            Resource::Threads => ("threads", threads.into(), "has", "threads"),
            Resource::Processes => ("processes", processes.into(), "has", "processes"),
            Resource::Calls => ("calls", calls.into(), "makes", "system calls without a wait"),
        }
    }
}

impl fmt::Display for Excess {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (key, most, verb, noun) = self.limit();
        let [most, in_manifest, in_rust] = match self.resource {
            Resource::Memory | Resource::Disk => {
                let power = (most.trailing_zeros() / 10).min(3);
                let (unit, shift) = (["B", "KiB", "MiB", "GiB"][power as usize], 10 * power);
                let (most, more) = (most >> shift, (most >> shift).saturating_mul(2).max(1));
                [
                    format!("{most} {unit}"),
                    format!("\"{more}{unit}\""),
                    format!("{more} << {shift}"),
                ]
            }
            _ => [most, 2 * most.max(1), 2 * most.max(1)].map(|count| count.to_string()),
        };
        write!(
            formatter,
            "{} {verb} more than {most} {noun}, which is its limit in the simulator. If it needs more, write \
             `limits.{key} = {in_manifest}` in its table of the manifest, or \
             `.limits(NodeLimits::default().{key}({in_rust}))` in Rust",
            self.node
        )
    }
}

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
