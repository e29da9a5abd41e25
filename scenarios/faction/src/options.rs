use std::time::Duration;

use stormglass_faction::{Bug, Config, NodeConfig, PeerId, QuorumPolicy};
use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Knob, Knobs};

use super::ghost::Judged;
use super::oracle::{ending, messages, seen, timers};
use super::plan::Plan;
use super::{planted, setup};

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

pub(crate) const fn plan<S: Judged>() -> Plan<S> {
    Plan {
        name: Options::NAME,
        about: "Members, quorum and timeouts vary; each message and timer is checked.",
        nodes: 1..=5,
        faults: Faults::ALL,
        config: |node, count| setup::config(node, count, count as usize / 2 + 1),
        ask: |count, rng, asked| setup::operators(&setup::REQUESTS, 8, count, rng, asked),
        properties: || {
            vec![
                messages::property(),
                timers::property(),
                ending::nobody_left_behind(),
                seen::restart_while_collecting(),
                seen::restart_after_conclusion(),
                seen::stranger(),
            ]
        },
        varies_options: true,
        unreachable: &[],
        bugs: planted::IN_OPTIONS,
    }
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

pub fn knobs() -> Vec<Knob> {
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

/// The configuration of a node with these values of the knobs.
pub fn tuned(node: NodeId, count: u32, knobs: &Knobs) -> NodeConfig {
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
