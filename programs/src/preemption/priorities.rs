//! The priorities of threads in seeds and logs.

use std::collections::BTreeMap;
use std::fmt;

use stormglass_kernel::internal::preemption::{HIGHEST_PRIORITY, Priorities, Prioritized};
use stormglass_machine::FaultFamily;

/// The wording of its name is a stored format.
pub(super) const PRIORITY: FaultFamily<1> =
    FaultFamily::new("a new thread has the priority {} of 100", [0..=HIGHEST_PRIORITY as u64]);

/// The priority in a name of a log. `None` if it names another fault.
pub(crate) fn parse(name: &str) -> Option<u8> {
    Some(PRIORITY.point().values_in(name)?[0] as u8)
}

/// The priorities among the listed faults of a node.
pub(super) fn listed<'n>(faults: impl Iterator<Item = (&'n str, u32)>) -> Option<Priorities> {
    let all = BTreeMap::from_iter(faults.filter_map(|(name, nth)| Some((nth, parse(name)?))));
    (!all.is_empty()).then_some(Priorities::Listed(all))
}

/// Describes a priority in a story.
#[derive(Debug)]
pub(super) struct Account(pub(super) Prioritized);

impl fmt::Display for Account {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Prioritized { tid, priority, .. } = self.0;
        let rank = if priority > HIGHEST_PRIORITY / 2 { "high" } else { "low" };
        write!(out, "thread {tid} begins with a {rank} priority ({priority} of {HIGHEST_PRIORITY})")
    }
}
