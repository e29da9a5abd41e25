//! The bound of the time for which a search lets a thread, a node or a disk stand still.

use std::time::Duration;

use stormglass_kernel::internal::Family;
use stormglass_machine::Sites;
use stormglass_machine::internal::Point;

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
