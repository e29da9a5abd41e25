use stormglass_faction::Bug;
use stormglass_simulator::Faults;

use super::ghost::Judged;
use super::oracle::{ending, seen};
use super::plan::Plan;
use super::{planted, setup};

/// A cluster with many crashes and restarts, operators that send every request, and one node that
/// is not a member for all.
///
/// The last node has all others as members, but is not a member for the first two. It is one for
/// the rest, so that it hears from a peer, becomes ready and announces that to all.
///
/// An operator can make a node give up before it is ready. Other nodes may then lack a quorum for
/// ever: they keep asking, and all others conclude.
#[derive(Default)]
pub struct Churn {
    /// The planted bug.
    pub planted: Option<Bug>,
}

impl Churn {
    /// The name of the scenario.
    pub const NAME: &'static str = "faction-churn";
}

pub(crate) const fn plan<S: Judged>() -> Plan<S> {
    Plan {
        name: Churn::NAME,
        about: "Nodes crash and restart, operators send every request, and a non-member reports ready.",
        nodes: 4..=6,
        faults: FAULTS,
        config: |node, count| {
            let members = if node.0 < WITHOUT_LAST { count - 1 } else { count };
            setup::config(node, members, quorum(count))
        },
        ask: |count, rng, asked| setup::operators(&setup::REQUESTS, 16, count, rng, asked),
        properties: || {
            vec![
                ending::nobody_left_behind(),
                seen::straight_to_bootstrapped(),
                seen::latecomer(),
                seen::restart_while_collecting(),
                seen::restart_after_conclusion(),
                seen::stranger(),
                seen::gives_up_although_ready(),
                seen::gives_up_before_it_is_ready(),
            ]
        },
        varies_options: false,
        unreachable: &[],
        bugs: planted::IN_CHURN,
    }
}

/// Number of nodes for which the last one is not a member.
const WITHOUT_LAST: u32 = 2;

/// The number of nodes that the last one can count, itself included.
fn quorum(count: u32) -> usize {
    (count - WITHOUT_LAST) as usize
}

/// Faults of processes rather than links: no cuts, but crashes and the loss of single messages.
const FAULTS: Faults = Faults { cut: false, ..Faults::ALL };
