use stormglass_faction::{Bug, Request};
use stormglass_simulator::Faults;

use super::ghost::Judged;
use super::oracle::{ending, seen};
use super::plan::Plan;
use super::{planted, setup};

/// A cluster without a deadline, under every kind of fault: in the end all nodes have bootstrapped.
///
/// Operators send probes, and complete the local participation of nodes early.
#[derive(Default)]
pub struct Bootstrap {
    /// The planted bug.
    pub planted: Option<Bug>,
}

impl Bootstrap {
    /// The name of the scenario.
    pub const NAME: &'static str = "faction-bootstrap";
}

pub(crate) const fn plan<S: Judged>() -> Plan<S> {
    Plan {
        name: Bootstrap::NAME,
        about: "A cluster without a deadline bootstraps under all faults.",
        nodes: 3..=6,
        faults: Faults::ALL,
        config: |node, count| setup::config(node, count, quorum(count)),
        ask: |count, rng, asked| {
            let kinds = [Request::Probe, Request::CompleteLocalParticipation];
            setup::operators(&kinds, 8, count, rng, asked);
        },
        properties: || {
            vec![
                ending::all_bootstrap(),
                seen::straight_to_bootstrapped(),
                seen::latecomer(),
                seen::window_in_solitude(),
                seen::restart_while_collecting(),
                seen::restart_after_conclusion(),
            ]
        },
        varies_options: false,
        unreachable: &["TimedOut", "DeadlineExpired"],
        bugs: planted::IN_BOOTSTRAP,
    }
}

/// A majority if the number of nodes is odd, all nodes if it is even.
fn quorum(count: u32) -> usize {
    let needed = if count.is_multiple_of(2) { count } else { count / 2 + 1 };
    needed as usize
}
