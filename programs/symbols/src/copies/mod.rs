//! Copies of the real process: forked, waiting as snapshots, or rewound.

pub(crate) mod fork;
#[cfg(target_arch = "x86_64")]
pub(crate) mod rewind;
pub(crate) mod snapshot;
