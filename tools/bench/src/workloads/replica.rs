use std::sync::LazyLock;

use stormglass_scenarios::replica::{Mode, PLANS, Plan, Replication};
use stormglass_simulator::{Faults, Settings};

use super::Row;
use super::seeds::Seeds;
use super::unchecked::Unchecked;

/// The first plan, in which leaders crash.
static FAILOVER: &Plan = PLANS[0];

/// The same plan without faults; operators still depose leaders.
static WITHOUT_FAULTS: LazyLock<Plan> = LazyLock::new(|| Plan {
    names: FAILOVER.names,
    about: FAILOVER.about,
    nodes: FAILOVER.nodes.clone(),
    settings: || Settings { faults: Faults::NONE, ..(FAILOVER.settings)() },
    configure: FAILOVER.configure,
    tuning: None,
    ask: FAILOVER.ask,
    sometimes: FAILOVER.sometimes,
    bugs: FAILOVER.bugs,
});

/// A hardened cluster whose leaders crash.
pub fn failover() -> Replication {
    Replication::new(FAILOVER, Mode::Hardened)
}

fn without_faults() -> Replication {
    Replication::new(&WITHOUT_FAULTS, Mode::Hardened)
}

pub const ROWS: &[Row] = &[
    Row {
        name: "replica-failover",
        seeds: 100,
        counted: [5, 25],
        make: || Seeds::of(without_faults()),
    },
    Row {
        name: "replica-failover, faults",
        seeds: 200,
        counted: [5, 105],
        make: || Seeds::of(failover()),
    },
    Row {
        name: "replica-failover, no properties",
        seeds: 100,
        counted: [5, 25],
        make: || Seeds::of(Unchecked::new(without_faults())),
    },
    Row {
        name: "replica-failover, faults, no properties",
        seeds: 200,
        counted: [5, 105],
        make: || Seeds::of(Unchecked::new(failover())),
    },
];
