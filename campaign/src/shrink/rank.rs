//! The order of failing lists: the shrinker looks for the simplest.

use stormglass_replay::{AnyWorld, TypedWorld};
use stormglass_simulator::{Deviation, RequestOf, Scenario, Size};

use super::candidates::closure;
use super::item::simpler;

/// The rank of a list: the lower, the simpler. `docs/reference/shrinking.md` describes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    deviations: usize,
    events: u64,
    values: Size,
    text: String,
}

/// The rank of a list that fails after this number of events.
pub fn rank<S: Scenario>(
    scenario: &S,
    deviations: &[Deviation<RequestOf<S>>],
    events: u64,
) -> Rank {
    let world = TypedWorld::new(scenario);
    rank_plan(&world, &world.plan(deviations), events)
}

/// [`rank`] without types.
pub(crate) fn rank_plan(world: &dyn AnyWorld, deviations: &[Deviation], events: u64) -> Rank {
    let mut values = Size::default();
    deviations.iter().for_each(|deviation| measure(deviation, world, &mut values));
    let text = world.debug(deviations);
    Rank { deviations: deviations.len(), events, values, text }
}

/// The most simpler versions of a request or a knob that are counted.
const MOST_VERSIONS: usize = 1_000;

/// Adds the values of a deviation. A request or a knob counts as the number of its simpler
/// versions.
fn measure(deviation: &Deviation, world: &dyn AnyWorld, size: &mut Size) {
    deviation.measure(size);
    match deviation {
        Deviation::Nodes { count } => size.number(*count),
        Deviation::Request { node, request, .. } => {
            size.number(node.0);
            let mut versions = vec![request.clone()];
            closure(&mut versions, MOST_VERSIONS, |request| world.simpler(request));
            size.number(versions.len() as u32);
        }
        Deviation::Knob(_) => {
            let mut versions = vec![deviation.clone()];
            closure(&mut versions, MOST_VERSIONS, |knob| simpler(knob, world));
            size.number(versions.len() as u32);
        }
        _ => {}
    }
}
