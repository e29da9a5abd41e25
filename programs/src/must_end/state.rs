//! The properties of a node that must end, and the marks that its function publishes.

use std::time::Duration;

use stormglass_simulator::internal::strategy::Damage;

/// The property that each node which must end has the status 0.
pub(crate) const SUCCEED: &str = "programs end with success";
/// The property that such a node does not hang.
pub(crate) const IN_TIME: &str = "programs end in time";

pub(crate) const DAMAGES: [(&str, Damage); 2] =
    [(SUCCEED, Damage::Error), (IN_TIME, Damage::Stuck)];

/// The default time after the faults within which a node must end.
pub const USUAL_TIME_TO_END: Duration = Duration::from_mins(10);
/// The longest such time that a manifest can set, and that a hint proposes.
pub const LONGEST_TIME_TO_END: Duration = Duration::from_hours(24 * 100);

/// A function that must end publishes this.
#[derive(Clone, Copy)]
pub(crate) struct MustEnd;

/// The function of [`Programs::new`](crate::Programs::new) publishes this when it has returned, and only its tasks go on.
pub(crate) struct Returned;
