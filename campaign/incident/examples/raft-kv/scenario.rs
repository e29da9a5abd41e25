//! The key-value store `raft-kv` as a scenario.

use std::time::Duration;

use stormglass_campaign::{Planted, Registry};
use stormglass_incident::reader;
use stormglass_machine::NodeId;
use stormglass_raft::{Bug, Options, Raft, Request};
use stormglass_simulator::{Faults, Plain, Settings, Verdict, World, ensure};

use crate::server::options;
use crate::store::{Command, Store};

type Node = Raft<Store>;

/// Three nodes with the numbers 1 to 3, as in production. Number 0 is no voter, and stays idle.
fn raft_kv(planted: Option<&str>) -> Plain<Node> {
    let machine: fn(NodeId) -> Node = match planted {
        None => |node| Raft::new(of(node), Store::default()),
        Some(_) => |node| Raft::new(of(node).with_bug(BUG), Store::default()),
    };
    Plain::new("raft-kv", 4, machine)
        .settings(Settings {
            latency: Duration::from_millis(1),
            flush: Duration::from_millis(1),
            faults: Faults { crash: true, cut: true, delay: true, ..Faults::NONE },
            ..Settings::default()
        })
        .ask(10, |rng| {
            let (key, amount) = (rng.below(3).to_string(), rng.below(100) as i64);
            Request::ClientCommand { command: Command::Add { key, amount }, session: None }
        })
        .describe(|node| format!("term {}, applied {}", node.current_term(), node.last_applied()))
        .always(EQUAL, equal)
}

fn of(node: NodeId) -> Options {
    options(node, [1, 2, 3].map(NodeId).to_vec(), 1_000)
}

fn equal(world: &World<'_, Plain<Node>>, node: NodeId) -> Verdict {
    let raft = world.machine(node);
    let index = raft.last_applied();
    let mut others = world.live().filter(|(_, other)| other.last_applied() == index);
    let other = others.find(|(_, other)| other.state_machine() != raft.state_machine());
    ensure(other.is_none(), || {
        format!(
            "after entry {index}, node {node} differs from node {}",
            other.map_or(node, |(other, _)| other)
        )
    })
}

/// Nodes that have applied the same entries store the same values.
const EQUAL: &str = "equal values";

/// The bug of the nodes.
pub const BUG: Bug = Bug::AppliedBeforeEffect;

/// The scenario, and the reader of its recordings.
pub fn registry() -> Registry {
    let bug = Planted { name: BUG.name(), about: BUG.description(), caught_by: EQUAL };
    Registry::new()
        .with_planted("raft-kv", "a replicated key-value store", vec![bug], raft_kv)
        .with_recordings("raft-kv", reader(raft_kv))
}
