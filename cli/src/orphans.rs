//! Adopts the processes that outlive their parents, such as the nodes of a worker that is killed at a time limit.
//!
//! Linux adds the processor time of a process to that of the one that reaps it. So `time` misses all orphans that
//! the command does not reap.

use std::time::Duration;

use rustix::process::{WaitOptions, getpid, set_child_subreaper, wait};

/// The pause between two looks for orphans that have ended.
const PAUSE: Duration = Duration::from_millis(2);
/// Nodes die with their parents. A process that outlasts so many pauses is the daemon of another tool.
const MOST_PAUSES: u32 = 250;

/// Calls `work`, and then reaps all children and orphans. Earlier, other threads may wait for some of them.
pub(crate) fn reaped_after<T>(work: impl FnOnce() -> T) -> T {
    // Without it, only the figure of `time` is too low.
    let _ = set_child_subreaper(Some(getpid()));
    let result = work();
    let mut pauses = 0;
    while pauses < MOST_PAUSES
        && let Ok(ended) = wait(WaitOptions::NOHANG)
    {
        if ended.is_none() {
            pauses += 1;
            std::thread::park_timeout(PAUSE);
        }
    }
    result
}
