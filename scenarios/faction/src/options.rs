use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_faction::{Bug, Config, FactionNode, NodeConfig, PeerId, QuorumPolicy, Request};
use stormglass_machine::{Dice, NodeId};
use stormglass_simulator::{
    Asked, Cluster, Event, Facts, Faults, Knob, Knobs, MachineInfo, Property, Scenario, Settings,
    World,
};

use super::ghost::Ghost;
use super::oracle::{self, cells, ending, messages, seen, timers};
use super::setup;

/// A cluster of one to five nodes, in which knobs vary every option: the members, the quorum and
/// all durations. Each message and each timer is checked.
#[derive(Default)]
pub struct Options {
    /// The planted bug.
    pub planted: Option<Bug>,
}

impl Options {
    /// The name of the scenario.
    pub const NAME: &'static str = "faction-options";
}

const QUORUM: &str = "quorum percent";
/// Number of nodes, from the first on, for which the last is no member. It may be among them.
const WITHOUT_LAST: &str = "nodes without the last";
const COPIES: &str = "copies of each member";
const RETRY: &str = "retry ms";
const RETRY_LIMIT: &str = "retry limit ms";
/// Zero stands for none.
const WINDOW: &str = "window ms";
/// Zero stands for none.
const DEADLINE: &str = "deadline ms";
/// Number of nodes, from the first on, whose durations the knobs do not change.
const USUAL: &str = "nodes with usual durations";

fn config(node: NodeId, count: u32, knobs: &Knobs) -> NodeConfig {
    let (id, count) = (PeerId::from(node.0), PeerId::from(count));
    let members = 0..count - u64::from(id < knobs.get(WITHOUT_LAST));
    let members = (0..knobs.get(COPIES)).flat_map(|_| members.clone()).collect();
    let quorum = (count * knobs.get(QUORUM)).div_ceil(100) as usize;
    let cluster = Config::new(id, members, QuorumPolicy::new(quorum));
    if id < knobs.get(USUAL) {
        return NodeConfig { cluster, ..setup::config(node, 0, 0) };
    }
    let duration = |knob| Duration::from_millis(knobs.get(knob));
    let optional = |knob| Some(duration(knob)).filter(|duration| !duration.is_zero());
    NodeConfig {
        cluster,
        retry_interval: duration(RETRY),
        retry_interval_limit: duration(RETRY_LIMIT),
        collection_window: optional(WINDOW),
        deadline: optional(DEADLINE),
    }
}

impl Scenario for Options {
    type Machine = FactionNode;
    type Ghost = Ghost;

    fn name(&self) -> &str {
        Options::NAME
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        1..=5
    }

    fn machine(&self, node: NodeId, count: u32) -> FactionNode {
        setup::node(setup::config(node, count, count as usize / 2 + 1), self.planted)
    }

    fn knobs(&self) -> Vec<Knob> {
        vec![
            Knob::one_of(QUORUM, 51, [100, 1, 0, 101]),
            Knob::one_of(WITHOUT_LAST, 0, [1, 2, 5]),
            Knob::one_of(COPIES, 1, [2]),
            Knob::one_of(RETRY, 500, [100, 5]),
            Knob::one_of(RETRY_LIMIT, 900, [300, 100]),
            Knob::one_of(WINDOW, 300, [0, 600, 5]),
            Knob::one_of(DEADLINE, 0, [450, 900, 5]),
            Knob::one_of(USUAL, 0, [1, 2]),
        ]
    }

    fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> FactionNode {
        setup::node(config(node, count, knobs), self.planted)
    }

    fn settings(&self) -> Settings {
        setup::settings(Faults::ALL)
    }

    fn requests(&self, count: u32, rng: &mut Dice, asked: &mut Vec<Asked<Request>>) {
        let kinds = [Request::Probe, Request::CompleteLocalParticipation, Request::ExpireDeadline];
        setup::operators(&kinds, 8, count, rng, asked);
    }

    fn machine_info(&self) -> MachineInfo<Self> {
        setup::machine_info()
    }

    fn observe(
        &self,
        ghost: &mut Ghost,
        cluster: &Cluster<FactionNode>,
        event: Event<'_, FactionNode>,
    ) {
        ghost.observe(cluster, event);
        if let Event::Stepped { node, effects } = event {
            ghost.check_effects(cluster, node, effects);
        }
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = oracle::safety();
        properties.extend([
            messages::property(),
            timers::property(),
            ending::nobody_left_behind(),
            seen::restart_while_collecting(),
            seen::restart_after_conclusion(),
            seen::stranger(),
        ]);
        properties
    }

    fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
        setup::facts(world, facts);
    }

    fn expected_facts(&self) -> Vec<String> {
        cells::expected(&[])
    }

    fn planted(&self) -> Option<&str> {
        self.planted.map(Bug::name)
    }
}
