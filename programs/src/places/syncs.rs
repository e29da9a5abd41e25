//! Follows the faults of syncs with a power failure, since the page cache hides their harm until then.

use std::time::Duration;

use stormglass_kernel::internal::Family;
use stormglass_machine::NodeId;
use stormglass_machine::internal::{Point, hash_of};
use stormglass_simulator::internal::strategy::places::{Aims, Harm, recovery};

use super::kinds::FileKind;

/// The slow and failed syncs of a node since its start.
#[derive(Default)]
pub(super) struct Syncs {
    slow_until: Duration,
    failed: Option<Failed>,
}

/// A failed sync that no power failure has followed yet.
struct Failed {
    place: u64,
    /// The hash of the kind of its file.
    file: u64,
    /// The power fails soon after its retry, and not near the end of the fault phase.
    awaits_retry: bool,
    /// Such a file has been synced since.
    is_retried: bool,
}

/// A call that asks for a fault.
#[derive(Clone, Copy)]
pub(super) struct Call<'a> {
    pub(super) node: NodeId,
    pub(super) now: Duration,
    pub(super) point: &'a Point,
    pub(super) file: Option<&'a [u8]>,
}

impl Call<'_> {
    /// The hash of the kind of its file, if it asks whether a sync fails.
    fn synced_file(self) -> Option<u64> {
        let is_sync = Family::FAILING_SYNC.row().point.shares_family(self.point);
        is_sync.then(|| hash_of(self.file.map(FileKind)))
    }
}

/// True if a fault occurs at each call of this seed.
pub(super) fn is_constant(point: &Point, aims: &Aims) -> bool {
    aims.plan.is_some_and(|plan| plan.slows_syncs)
        && Family::SLOW_SYNC.row().point.shares_family(point)
}

impl Syncs {
    /// Notes a fault of a call.
    pub(super) fn note_fault(&mut self, place: u64, call: Call<'_>, values: [u64; 4], aims: &Aims) {
        if Family::SLOW_SYNC.row().point.shares_family(call.point) {
            self.slow_until = self.slow_until.max(call.now + Duration::from_millis(values[0]));
        } else if let Some(file) = call.synced_file() {
            let awaits_retry = aims.allows(call.node, Harm::POWER_FAILURE)
                && !hash_of((aims.seed, aims.tries, file)).is_multiple_of(4);
            self.failed = Some(Failed { place, file, awaits_retry, is_retried: false });
        }
    }

    /// Notes that a call does not get a fault.
    pub(super) fn note_success(&mut self, call: Call<'_>) {
        if let Some(failed) = &mut self.failed {
            failed.is_retried |= call.synced_file() == Some(failed.file);
        }
    }

    /// True while the node must get no other fault. A recovery from its log would write the lost data again.
    ///
    /// Only [the end of the fault phase](Syncs::take_failed) bounds the wait: PostgreSQL, for example, retries at its next
    /// checkpoint. One failed sync in four does not wait, so a node that never retries gets further faults, too.
    pub(super) fn awaits_retry(&self) -> bool {
        self.failed.as_ref().is_some_and(|it| it.awaits_retry)
    }

    /// True while a sync is slow. A message of that time may confirm data that is not durable yet.
    pub(super) fn is_pending(&self, now: Duration) -> bool {
        now < self.slow_until
    }

    /// The place of a failed sync whose retry has just succeeded, and the delay of its power failure in a swept run.
    pub(super) fn take_retried(&mut self, aims: &Aims) -> Option<(u64, Duration)> {
        Some((self.failed.take_if(|it| it.is_retried)?.place, recovery(aims) / 4))
    }

    /// The place of a failed sync and the delay of its power failure, once that is due.
    ///
    /// An early one precedes the next write to the lost page. By a late one, the program may have dropped its own copy.
    pub(super) fn take_failed(
        &mut self,
        now: Duration,
        aims: &mut Aims,
    ) -> Option<(u64, Duration)> {
        let is_late = now + 2 * recovery(aims) >= aims.phase.end;
        let failed = self.failed.take_if(|it| is_late || (it.awaits_retry && it.is_retried))?;
        let delay =
            if is_late { Duration::ZERO } else { recovery(aims) / *aims.rng.pick(&[1, 4, 16]) };
        Some((failed.place, delay))
    }
}
