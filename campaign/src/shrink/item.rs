//! Deviations as items of the shrinker: their common labels and their simpler versions.

use std::hash::{Hash, Hasher};
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_replay::AnyWorld;
use stormglass_shrinker::Item;
use stormglass_simulator::internal::strategy::SiteKind;
use stormglass_simulator::simpler::{fewer, shorter};
use stormglass_simulator::{ClientLink, Deviation, Tuned};

/// A deviation as an item of a list to be shrunk.
#[derive(Clone)]
pub(crate) struct DeviationItem<'w> {
    pub(crate) deviation: Deviation,
    pub(crate) world: &'w (dyn AnyWorld + 'w),
}

impl Hash for DeviationItem<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.deviation.hash(hasher);
    }
}

/// Labels of different kinds differ in their upper half.
const VARIANT: u64 = 1 << 32;
const NODE: u64 = 2 << 32;
const CLIENT: u64 = 3 << 32;
const PLACE: u64 = 4 << 32;

impl Item for DeviationItem<'_> {
    fn is_stepwise(&self) -> bool {
        matches!(self.deviation, Deviation::Request { .. })
            && self.world.scenario().hooks().has_generator()
    }

    fn labels(&self, labels: &mut Vec<u64>) {
        labels.push(VARIANT | u64::from(self.deviation.variant()));
        if let Deviation::Request { client, .. }
        | Deviation::ClientLink(ClientLink { client, .. }) = &self.deviation
        {
            labels.push(CLIENT | u64::from(*client));
        }
        let strategy = self.world.scenario().hooks().strategy();
        if let Some(SiteKind::Preemption(place)) =
            strategy.and_then(|it| it.site_kind(&self.deviation))
        {
            labels.push(PLACE | (place ^ place >> 32) & u64::from(u32::MAX));
        }
        let effect = self.deviation.changed_effect();
        let ends = effect.into_iter().flat_map(|effect| [Some(effect.node), effect.to]);
        let nodes = ends.chain([self.deviation.last_node()]).flatten();
        labels.extend(nodes.map(|node| NODE | u64::from(node.0)));
        labels.sort_unstable();
        labels.dedup();
    }

    fn simpler(&self) -> Vec<Self> {
        let item = |deviation| DeviationItem { deviation, world: self.world };
        simpler(&self.deviation, self.world).into_iter().map(item).collect()
    }

    fn at(&self) -> Option<u64> {
        self.deviation.at().map(|at| at.as_nanos() as u64)
    }

    fn moved_to(&self, at: u64) -> Self {
        let mut moved = self.clone();
        if let Some(time) = moved.deviation.at_mut() {
            *time = Duration::from_nanos(at);
        }
        moved
    }
}

pub(crate) fn simpler(deviation: &Deviation, world: &dyn AnyWorld) -> Vec<Deviation> {
    let scenario = world.scenario();
    match deviation {
        Deviation::Nodes { count } => {
            let fewer = scenario.nodes().start() + 1..*count;
            fewer.map(|count| Deviation::Nodes { count }).collect()
        }
        Deviation::Request { client, nth, at, node, request } => {
            let with = |at, node, request| {
                let (client, nth) = (*client, *nth);
                Deviation::Request { client, nth, at, node, request }
            };
            let simpler = world.simpler(request).into_iter();
            let simpler = simpler.map(|request| with(*at, *node, request));
            // A client that has a node of its own stays there.
            let may_move = scenario.hooks().node_names().node_of(*client) != Some(*node);
            let first = fewer(node.0)
                .filter(|_| may_move)
                .map(|node| with(*at, NodeId(node), request.clone()));
            let earlier = shorter(*at).map(|at| with(at, *node, request.clone()));
            simpler.chain(first).chain(earlier).collect()
        }
        Deviation::Knob(Tuned { name, value }) => {
            let knobs = scenario.knobs().into_iter().filter(|knob| knob.name() == name);
            let values = knobs.flat_map(|knob| knob.simpler(*value));
            values.map(|value| Deviation::Knob(Tuned { name: name.clone(), value })).collect()
        }
        fault => {
            let mut simpler = fault.single_links(*scenario.nodes().end());
            simpler.extend(scenario.hooks().strategy().and_then(|it| it.as_switch(fault)));
            simpler.extend(fault.simpler());
            simpler
        }
    }
}
