//! The identities of processes and threads.

/// The pid of the first process of a node. Programs treat 1 as special.
pub(crate) const FIRST_PID: i32 = 100;
/// The pid of the parent of the first process and of orphans. It runs no program.
pub(crate) const INIT: i32 = 1;
/// The user and the group of all processes in a node without users.
pub(crate) const USER: u32 = 1000;

/// A process of a node, by the order of creation. Its pid is another number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProcessId(pub(super) u32);

impl ProcessId {
    /// The process with which a node starts.
    pub const FIRST: ProcessId = ProcessId(0);
}

/// A thread of a node, by the order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ThreadId(pub u32);

/// The owner of a clock of processor time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consumer {
    Process(ProcessId),
    Thread(ThreadId),
}
