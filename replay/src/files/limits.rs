//! Limits of the size of logs.

/// Maximum size of a log in bytes. A log with 10,000 deviations has about 2 MB.
pub(crate) const LARGEST: u64 = 32 << 20;

/// The most deviations a log may have.
pub(crate) const MOST_DEVIATIONS: usize = 100_000;
