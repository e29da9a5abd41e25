//! Copies of the real process: forked, waiting as snapshots, or rewound.

pub(crate) mod fork;
pub(crate) mod fork_server;
#[cfg(target_arch = "x86_64")]
pub(crate) mod rewind;
pub(crate) mod snapshot;
