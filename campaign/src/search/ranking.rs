//! Orders the failures of executables by their importance.

use std::cmp::Reverse;

use stormglass_replay::{AnyWorld, RawLog};
use stormglass_simulator::internal::DEADLOCK;
use stormglass_simulator::internal::strategy::Damage;
use stormglass_simulator::{
    NO_INTERNAL_PANIC, NO_PANIC, NOT_DETERMINISTIC, SIMULATED_CALLS, STEP_RETURNS, Signature,
    bounds_events,
};

use crate::needs::{Need, Severity, strip_need};
use crate::report::Found;
use crate::tested::Tested;

/// Sorts failures: the worst damage first, then the mildest faults in their logs, then the most frequent. Those of
/// scenarios without a learned plan keep their order, apart from tests with the attribute, whose draws are dense.
pub(super) fn rank<T>(scenario: Tested<'_>, failures: &mut [T], found: impl Fn(&T) -> &Found) {
    if !scenario
        .hooks()
        .strategy()
        .is_some_and(|it| (it.learns || it.is_dense) && failures.len() > 1)
    {
        return;
    }
    let world = &*scenario.scenario().world(false);
    failures.sort_by_cached_key(|failure| {
        let found = found(failure);
        let forgets = Need::of_printed(&found.signature) == Some(Need::Forgotten);
        (
            damage_of(scenario, found),
            forgets,
            harshest(world, found).unwrap_or(Severity::Crash),
            Reverse(found.count),
        )
    });
}

/// The damage that a failure shows.
pub fn damage_of(scenario: Tested<'_>, Found { property, signature, .. }: &Found) -> Damage {
    let deadlock =
        Signature { property: NO_PANIC.to_owned(), cause: DEADLOCK.to_owned() }.to_string();
    match &**property {
        _ if *strip_need(signature).as_ref().unwrap_or(signature) == deadlock => Damage::Stuck,
        property if property == STEP_RETURNS || bounds_events(property) => Damage::Stuck,
        NO_PANIC | NO_INTERNAL_PANIC | SIMULATED_CALLS | NOT_DETERMINISTIC => Damage::Error,
        property => scenario
            .hooks()
            .strategy()
            .into_iter()
            .flat_map(|it| &it.damages)
            .find(|it| it.0 == property)
            .map_or(Damage::WrongData, |it| it.1),
    }
}

/// The harshest deviation in the log of a failure. `None` if it has no log.
fn harshest(world: &dyn AnyWorld, found: &Found) -> Option<Severity> {
    let log = world.read(&RawLog::open(found.log.as_ref()?).ok()?).ok()?;
    Some(log.deviations.iter().map(|it| Severity::of(world, it)).max().unwrap_or(Severity::NoFault))
}
