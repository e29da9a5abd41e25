//! Published bugs of replication protocols, in small state machines.
//!
//! They measure the search on code as users write it. Each scenario is a [`Plain`] with the default
//! settings and faults, a few random requests, and properties that state only the promises of its
//! protocol. Timeouts and workloads are not tuned towards a bug, and no machine has a buggify point.
//!
//! Each machine is correct unless it is created with a `Flaw`, whose documentation names the source.
//!
//! ```console
//! $ cargo run --release -p stormglass-bench -- hunts 'protocol-*'
//! ```

#![forbid(unsafe_code)]

mod agreement;
mod kafka;
mod paxos;
mod raft;
mod zab;

use std::time::Duration;

use stormglass_machine::{Dice, Env, Machine, NodeId};
use stormglass_simulator::{AIMED_FAULTS, Checker, LoggedRequest, Plain, Scenario};

use crate::agreement::{Agreement, Replica};

/// A scenario, and the bugs that can be planted in it.
pub struct Protocol<S: Scenario + 'static> {
    /// Name of the scenario.
    pub name: &'static str,
    /// Description in one sentence.
    pub about: &'static str,
    /// Its bugs.
    pub bugs: &'static [Bug<S::Machine>],
    healthy: Create<S::Machine>,
    scenario: fn(&'static str, Create<S::Machine>) -> S,
}

/// A published bug.
pub struct Bug<M> {
    /// Name of the bug in command lines.
    pub name: &'static str,
    /// Description in one sentence.
    pub about: &'static str,
    /// The property that finds it.
    pub caught_by: &'static str,
    machine: Create<M>,
}

type Create<M> = fn(NodeId) -> M;

impl<S: Scenario> Protocol<S> {
    /// Creates the scenario with the bug of this name, or without a bug.
    ///
    /// # Panics
    ///
    /// If it has no such bug.
    pub fn scenario(&self, bug: Option<&str>) -> S {
        let machine = bug.map_or(self.healthy, |name| {
            let bug = self.bugs.iter().find(|bug| bug.name == name);
            bug.unwrap_or_else(|| panic!("{} has no bug {name:?}", self.name)).machine
        });
        (self.scenario)(self.name, machine)
    }
}

/// The scenario of a protocol.
pub trait Aimed: Scenario {
    /// Turns its aimed faults off.
    #[must_use]
    fn unaimed(self) -> Self;
}

impl<M: Machine<Request: LoggedRequest>, C: Checker<M>> Aimed for Plain<M, C> {
    fn unaimed(self) -> Self {
        self.switch(AIMED_FAULTS.off())
    }
}

/// Receives the protocols, whose scenarios have different types.
pub trait Visitor {
    /// Called once for each protocol.
    fn visit<S: Aimed>(&mut self, protocol: Protocol<S>);
}

/// Passes each protocol to the visitor.
pub fn visit_all(visitor: &mut impl Visitor) {
    visitor.visit(raft::FIXED);
    visitor.visit(raft::CHANGING);
    visitor.visit(paxos::PAXOS);
    visitor.visit(zab::ZAB);
    visitor.visit(kafka::KAFKA);
}

/// A scenario of a replicated log.
type Replicated<M> = Plain<M, Agreement<M>>;

/// Creates a scenario with the workload that all protocols share: 20 requests in the fault phase,
/// and 3 after it.
fn replicated<M: Replica>(
    name: &'static str,
    nodes: u32,
    machine: Create<M>,
    request: fn(u64, &mut Dice) -> M::Request,
) -> Replicated<M> {
    Plain::checked(name, nodes, machine).ask_numbered(20, request).ask_later(3)
}

/// Interval between heartbeats.
const HEARTBEAT: Duration = Duration::from_millis(100);

/// Draws a timeout of three to six heartbeats.
fn timeout(env: &mut Env<'_, impl Machine>) -> Duration {
    Duration::from_millis(env.rng().within(300..=600))
}

/// The nodes of a cluster of this size, except one.
fn others(nodes: u32, own: NodeId) -> impl Iterator<Item = NodeId> {
    (0..nodes).map(NodeId).filter(move |node| *node != own)
}
