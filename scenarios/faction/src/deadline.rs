use std::time::Duration;

use stormglass_faction::{Bug, NodeConfig, Request};
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Asked, Faults};

use super::ghost::Judged;
use super::oracle::{ending, seen};
use super::plan::Plan;
use super::{planted, setup};

/// A cluster with a short deadline: in the end all nodes have bootstrapped or timed out.
///
/// The quorum is all nodes, and the last node has no collection window. In three of four seeds an
/// operator completes its local participation, in time or too late; otherwise all nodes time out.
#[derive(Default)]
pub struct Deadline {
    /// The planted bug.
    pub planted: Option<Bug>,
}

impl Deadline {
    /// The name of the scenario.
    pub const NAME: &'static str = "faction-deadline";
}

pub(crate) const fn plan<S: Judged>() -> Plan<S> {
    Plan {
        name: Deadline::NAME,
        about: "With a short deadline, each node either bootstraps or times out, and the result is final.",
        nodes: 3..=5,
        faults: Faults::ALL,
        config,
        ask,
        properties: || {
            vec![
                ending::all_conclude(),
                seen::restart_while_collecting(),
                seen::restart_after_conclusion(),
                seen::gives_up_although_ready(),
                seen::gives_up_before_it_is_ready(),
                seen::deadline_in_solitude(),
            ]
        },
        varies_options: false,
        unreachable: &[],
        bugs: planted::IN_DEADLINE,
    }
}

/// One and a half times the duration of a fault-free bootstrap, and less than the first retry: a
/// node whose first messages were lost has not heard from any peer by then.
const DEADLINE: Duration = Duration::from_millis(450);

fn config(node: NodeId, count: u32) -> NodeConfig {
    let mut config = setup::config(node, count, count as usize);
    config.deadline = Some(DEADLINE);
    if node.0 + 1 == count {
        config.collection_window = None;
    }
    config
}

fn ask(count: u32, rng: &mut Rng, asked: &mut Vec<Asked<Request>>) {
    setup::operators(&setup::REQUESTS, 8, count, rng, asked);
    if rng.per_million(750_000) {
        let (node, request) = (NodeId(count - 1), Request::CompleteLocalParticipation);
        asked.push(Asked { client: 1, at: setup::moment(rng), node, request });
    }
}
