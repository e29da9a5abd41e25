//! The rows of the table of events.

#[path = "../../../../simulator/tests/crowd/mod.rs"]
mod crowd;
#[path = "../../../../simulator/tests/ping_pong/mod.rs"]
mod ping_pong;

use std::sync::LazyLock;
use std::time::Duration;

use stormglass_scenarios::faction::Bootstrap;
use stormglass_scenarios::raft::load::{Load, operations};
use stormglass_scenarios::replica::{Mode, PLANS, Plan, Replication};
use stormglass_simulator::{Faults, Settings};

use self::crowd::Crowd;
pub use self::ping_pong::Game;
use super::Workload;
use super::floor::{self, Floor};
use super::seeds::Seeds;
use super::unchecked::Unchecked;

/// A row in the table of events.
pub struct Row {
    /// Name in the table and on the command line.
    pub name: &'static str,
    /// Number of seeds per round, which take some tenths of a second.
    pub seeds: u64,
    /// Numbers of seeds in the two runs under valgrind.
    pub counted: [u64; 2],
    /// Creates the workload.
    pub make: Make,
}

type Make = fn() -> Box<dyn Workload>;

const fn row(name: &'static str, seeds: u64, counted: [u64; 2], make: Make) -> Row {
    Row { name, seeds, counted, make }
}

/// All rows, in the order of the table; the floor is the first.
pub const ROWS: &[Row] = &[
    row(floor::NAME, 200, [10, 60], || Box::new(Floor::new(5))),
    row("timed ping-pong", 200, [2, 12], || Seeds::of(game(Faults::NONE))),
    row("timed ping-pong, faults", 400, [4, 104], || Seeds::of(game(Faults::ALL))),
    row("timed ping-pong, no properties", 200, [2, 12], || Seeds::unchecked(game(Faults::NONE))),
    row("timed ping-pong, faults, no properties", 400, [4, 104], || {
        Seeds::unchecked(game(Faults::ALL))
    }),
    // About the same number of events per round. Rows with faults need several seeds, since seeds
    // differ in their faults.
    row("gossip, 5 nodes", 1_000, [10, 60], || gossip(5, Faults::NONE)),
    row("gossip, 50 nodes", 100, [2, 7], || gossip(50, Faults::NONE)),
    row("gossip, 500 nodes", 10, [1, 3], || gossip(500, Faults::NONE)),
    row("gossip, 5000 nodes", 1, [1, 2], || gossip(5_000, Faults::NONE)),
    row("gossip, faults, 5 nodes", 1_000, [10, 110], || gossip(5, Faults::ALL)),
    row("gossip, faults, 50 nodes", 100, [2, 22], || gossip(50, Faults::ALL)),
    row("gossip, faults, 500 nodes", 16, [1, 9], || gossip(500, Faults::ALL)),
    row("gossip, faults, 5000 nodes", 4, [1, 3], || gossip(5_000, Faults::ALL)),
    // There is no row with properties and without faults: these properties expect faults.
    row("faction-bootstrap, faults", 400, [10, 210], || Seeds::of(Bootstrap::default())),
    row("faction-bootstrap, faults, no properties", 400, [10, 210], || {
        Seeds::unchecked(Bootstrap::default())
    }),
    row("faction-bootstrap, no properties", 400, [10, 210], || {
        Seeds::of(Unchecked::new(Bootstrap::default()).faults(Faults::NONE))
    }),
    row("replica-failover", 100, [5, 25], || Seeds::of(fault_free_failover())),
    row("replica-failover, faults", 200, [5, 105], || Seeds::of(failover())),
    row(
        "replica-failover, no properties",
        100,
        [5, 25],
        || Seeds::unchecked(fault_free_failover()),
    ),
    row("replica-failover, faults, no properties", 200, [5, 105], || Seeds::unchecked(failover())),
    row("raft-load", 5, [1, 3], || Seeds::with_operations(load(), operations)),
    row("raft-load, no properties", 5, [1, 3], || {
        Seeds::with_operations(Unchecked::new(load()), operations)
    }),
];

/// Ping-pong between five nodes.
pub fn game(faults: Faults) -> Game {
    Game { faults, nodes: 5 }
}

fn gossip(nodes: u32, faults: Faults) -> Box<dyn Workload> {
    Seeds::of(Crowd { nodes, faults, lasts: Duration::from_secs(10) })
}

/// A hardened cluster whose leaders crash.
pub fn failover() -> Replication {
    Replication::new(PLANS[0], Mode::Hardened)
}

/// The same without faults; operators still depose leaders.
fn fault_free_failover() -> Replication {
    static PLAN: LazyLock<Plan> = LazyLock::new(|| Plan {
        nodes: PLANS[0].nodes.clone(),
        settings: || Settings { faults: Faults::NONE, ..(PLANS[0].settings)() },
        tuning: None,
        ..*PLANS[0]
    });
    Replication::new(&PLAN, Mode::Hardened)
}

fn load() -> Load {
    Load::new(Duration::from_secs(20))
}
