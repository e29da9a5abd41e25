//! The bound of the time for which a search lets a thread, a node or a disk stand still.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::internal::Family;
use stormglass_machine::internal::Point;
use stormglass_machine::{Kind, Sites};
use stormglass_simulator::{Checker, LoggedRequest};

use crate::{Program, Programs};

/// The families whose parameter is the length of a stall, each with its most milliseconds.
const STALLS: [(Family, u64); 2] = [(Family::LATE_WAKE, 200), (Family::SLOW_SYNC, 100)];

/// The point whose stalls and delays a search draws up to the longest ones. `None` if even the shortest is too long. A list keeps its lengths.
pub(crate) fn bounded(
    point: &Point,
    (longest, delay): (Duration, Option<Duration>),
    sites: &Sites,
) -> Option<Point> {
    let is_delay = !sites.is_listed() && Family::SLOW_SEGMENT.row().point.shares_family(point);
    if let Some(delay) = delay.filter(|_| is_delay) {
        return Some(point.at_most(1, delay.as_millis() as u64));
    }
    let most = longest.as_millis() as u64;
    let exceeds =
        |(family, usual): &(Family, u64)| family.row().point.shares_family(point) && *usual > most;
    if sites.is_listed() || !STALLS.iter().any(exceeds) {
        return Some(*point);
    }
    let mut bounded = point.aimed_with(most).aimed_if(false);
    bounded.lowest = point.lowest;
    (point.lowest[0] <= most).then_some(bounded)
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Sets the longest time for which a search holds a thread, pauses a node or stalls a disk. Use it for programs with
    /// timeouts that a healthy computer always meets. With zero, threads only give way to each other. Replay logs keep
    /// their stalls.
    ///
    /// Successive holds of one thread share this time, and a thread is held for at most a tenth of a longer time.
    #[must_use]
    pub fn longest_stall(mut self, longest: Duration) -> Self {
        self.servers.common.longest_stall = Some(longest);
        self.changed()
    }
}
