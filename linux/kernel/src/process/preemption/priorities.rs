//! Priorities of threads, as in PCT (Burckhardt and others, ASPLOS 2010).
//!
//! Of the threads that can run, one with the highest priority does. A thread that gives way waits for all others, so such
//! preemptions are the points at which PCT lowers a priority. A thread that yields gets the lowest priority, so it starves no other one.

use std::collections::BTreeMap;

/// The highest priority. The lowest is 0.
pub const HIGHEST_PRIORITY: u8 = 100;
/// The priority of a thread that has got none.
pub(super) const USUAL: u8 = HIGHEST_PRIORITY / 2;
/// Most threads of a node for which a seed draws a priority.
pub(super) const MOST_DRAWN: u32 = 128;

/// The priorities of new threads.
#[derive(Clone, Debug)]
pub enum Priorities {
    /// Those of a replay, by the number of threads that the node has created before.
    Listed(BTreeMap<u32, u8>),
    /// This seed draws them.
    Drawn(u64),
}

/// The priority of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Priority(pub(super) u8);

impl Priority {
    pub(crate) const LOWEST: Priority = Priority(0);
}

impl Default for Priority {
    fn default() -> Self {
        Priority(USUAL)
    }
}

/// A new thread that has got a priority.
#[derive(Clone, Copy, Debug)]
pub struct Prioritized {
    /// Its number in its node.
    pub tid: i32,
    /// Number of the threads that the node has created before, in the fault phase.
    pub nth: u32,
    /// Its priority.
    pub priority: u8,
}
