//! The order of failing lists: the shrinker looks for the simplest.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::{AnyWorld, TypedWorld};
use stormglass_simulator::{Deviation, RequestNumber, RequestOf, Scenario, Size, Tuned};

use super::candidates::closure;
use super::plain::Burden;

/// The rank of a list: the lower, the simpler. `docs/reference/shrinking.md` describes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    deviations: usize,
    holds: usize,
    burden: Burden,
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
    let length = |it: &Deviation| world.scenario().hooks().strategy()?.length_of_hold(it);
    let holds = deviations.iter().filter_map(length).count();
    Rank {
        deviations: deviations.len(),
        holds,
        burden: Burden::of(deviations),
        events,
        values,
        text,
    }
}

/// The most simpler versions of a request that are counted.
const MOST_VERSIONS: usize = 1_000;

/// Adds the values of a deviation.
fn measure(deviation: &Deviation, world: &dyn AnyWorld, size: &mut Size) {
    deviation.measure(size);
    match deviation {
        Deviation::Nodes { count } => size.number(*count),
        Deviation::Request { node, request, .. } => {
            size.number(node.0);
            size.value(complexity(request, world) as u64);
        }
        Deviation::Knob(Tuned { name, value }) => {
            let knob = world.scenario().knobs().into_iter().find(|knob| knob.name() == name);
            size.value(knob.map_or(0, |knob| knob.distance(*value)));
        }
        _ => {}
    }
}

/// The number of the simpler versions of a request. If they are too many, the length of its text is added.
///
/// Those of a generator are never counted: each has a shorter text or one that sorts earlier, and listing them
/// would change the generator's path.
fn complexity(request: &RequestNumber, world: &dyn AnyWorld) -> usize {
    if !world.scenario().hooks().has_generator() {
        let mut versions = vec![request.clone()];
        closure(&mut versions, MOST_VERSIONS, |request| world.simpler(request));
        if versions.len() < MOST_VERSIONS {
            return versions.len();
        }
    }
    let (at, node, request) = (Duration::ZERO, NodeId(0), request.clone());
    MOST_VERSIONS
        + world.debug(&[Deviation::Request { client: 0, nth: 0, at, node, request }]).len()
}
