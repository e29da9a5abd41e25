//! The allowed values that many keys share.

use std::ops::RangeInclusive;
use std::time::Duration;

/// Most nodes, with those of clients and checks.
pub(super) const MOST_NODES: u32 = 100;

pub(super) const TIMES: RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_hours(1);

/// The times that a run may spend in waiting.
pub(super) const LONG_TIMES: RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_hours(24 * 100);

pub(super) const LATENCIES: RangeInclusive<Duration> =
    Duration::from_micros(1)..=Duration::from_secs(1);
