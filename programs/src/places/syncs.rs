//! Follows the faults of syncs with a power failure, since the page cache hides their harm until then.

use std::time::Duration;

use stormglass_kernel::internal::Family;
use stormglass_machine::internal::Point;
use stormglass_machine::internal::aims::Aims;

use super::choice::recovery;

/// The slow and failed syncs of a node since its start.
#[derive(Default)]
pub(super) struct Syncs {
    slow_until: Duration,
    /// The place of a failed one.
    failed: Option<u64>,
}

/// True if a fault occurs at each call: one turn in three makes all syncs slow. That costs no processor time, and lets
/// requests overlap.
pub(super) fn is_constant(point: &Point, aims: &Aims) -> bool {
    aims.turn.is_some_and(|turn| turn % 3 == 1)
        && Family::SLOW_SYNC.row().point.shares_family(point)
}

impl Syncs {
    /// Notes a fault of a call.
    pub(super) fn note(&mut self, place: u64, point: &Point, values: [u64; 4], now: Duration) {
        if Family::SLOW_SYNC.row().point.shares_family(point) {
            self.slow_until = self.slow_until.max(now + Duration::from_millis(values[0]));
        } else if Family::FAILING_SYNC.row().point.shares_family(point) {
            self.failed = Some(place);
        }
    }

    /// True while a sync is slow. A message of that time may confirm data that is not durable yet.
    pub(super) fn is_pending(&self, now: Duration) -> bool {
        now < self.slow_until
    }

    /// The place of a failed sync, once near the end of the fault phase. By then the program may have dropped its own copy.
    pub(super) fn take_failed(&mut self, now: Duration, aims: &Aims) -> Option<u64> {
        self.failed.take_if(|_| now + 2 * recovery(aims) >= aims.phase.end)
    }
}
