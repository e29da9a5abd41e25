use stormglass_replay::{AnyWorld, Log, most_events};

use crate::tested::Tested;

/// The run that is explained.
pub(crate) struct FailingLog<'w> {
    pub(crate) scenario: Tested<'w>,
    pub(crate) world: &'w (dyn AnyWorld + 'w),
    pub(crate) log: &'w Log,
    /// Maximum number of events of a run that must fail in the same way.
    pub(crate) most: u64,
    /// Called often. If it returns false, the explanation has only the results so far.
    pub(crate) keep_going: &'w (dyn Fn() -> bool + Sync),
}

impl<'w> FailingLog<'w> {
    pub(crate) fn new(
        scenario: Tested<'w>,
        world: &'w dyn AnyWorld,
        log: &'w Log,
        keep_going: &'w (dyn Fn() -> bool + Sync),
    ) -> Self {
        FailingLog { scenario, world, log, most: most_events(log.expected.event), keep_going }
    }
}
