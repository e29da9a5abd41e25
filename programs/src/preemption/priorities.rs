//! The priorities of threads in seeds and logs.

use std::collections::BTreeMap;
use std::fmt;

use stormglass_kernel::Kernel;
use stormglass_kernel::faults::THREAD_ORDER;
use stormglass_kernel::internal::preemption::{HIGHEST_PRIORITY, Priorities, Prioritized};
use stormglass_machine::{FaultFamily, Rng, Sites};

use super::Preemptor;

/// The wording of its name is a stored format.
const PRIORITY: FaultFamily<1> =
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
struct Account(Prioritized);

impl fmt::Display for Account {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Prioritized { tid, priority, .. } = self.0;
        let rank = if priority > HIGHEST_PRIORITY / 2 { "high" } else { "low" };
        write!(out, "thread {tid} begins with a {rank} priority ({priority} of {HIGHEST_PRIORITY})")
    }
}

impl Preemptor {
    /// Random priorities, if the node may have them.
    pub(super) fn draw_priorities(&self, seed: u64, sites: &Sites) -> Option<Priorities> {
        (self.limits.is_job && sites.allows_on(self.node, THREAD_ORDER.point()))
            .then(|| Priorities::Drawn(Rng::new(seed, "priorities", self.node.0.into()).next_u64()))
    }

    /// Reports a priority that a thread has just got. Returns false if there is none.
    pub(super) fn report_priority(&self, kernel: &mut Kernel, sites: &mut Sites) -> bool {
        let Some(prioritized) = kernel.take_prioritized() else { return false };
        let (points, values) =
            ((THREAD_ORDER.point(), *PRIORITY.point()), [prioritized.priority.into(), 0, 0, 0]);
        let account = Box::leak(Box::new(Account(prioritized)));
        sites.report(points, (self.node, prioritized.nth), values, account);
        true
    }
}
