//! The limits of a node, and the report of one that it has exceeded.

use std::fmt;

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
    pub(super) threads: u32,
    pub(super) processes: u32,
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
    pub(super) node: String,
    pub(super) resource: Resource,
    pub(super) limits: NodeLimits,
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
