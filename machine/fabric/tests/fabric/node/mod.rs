//! The composed node: a cluster forms, keeps its roles, places workloads, fetches their blobs, and
//! attests all of it.

mod chains;
mod forming;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_fabric::attestation::Attested;
use stormglass_fabric::content::{
    ContentError, ContentHash, ContentRecord, ContentRequest, ContentResponse,
};
use stormglass_fabric::membership::{Capacity, NodeRecord};
use stormglass_fabric::node::{
    FabricMessage, FabricNode, FabricOptions, FabricRecord, FabricRequest, FabricResponse,
    FabricTimer,
};
use stormglass_fabric::placement::{Shortage, Unplaceable};
use stormglass_fabric::reconciliation::{Target, Topology};
use stormglass_fabric::roles::{Command, JOURNAL_MAX, NodeRole, Reason, Workload, WorkloadId};
use stormglass_fabric::strategy::{
    ConsensusKind, FabricStrategy, PlacementPolicy, ReconciliationCadence,
};
use stormglass_fabric::{Bug, MemberId, Planted};
use stormglass_machine::{
    AfterGap, Effect, Gap, Input, Kind as _, Machine as _, NodeId, RequestId,
};
use stormglass_raft::{Entry, Message, Payload, ReadError, Record, Response, Role};

use super::keys::{address, id, key, record, signer};
use super::nodes::{Nodes, start, step_alone};

type Cluster = Nodes<FabricNode>;

const VOTERS: u32 = 3;

/// The home strategy with elections that are slow compared to 5 ms, and frequent snapshots.
fn strategy() -> FabricStrategy {
    let mut strategy = FabricStrategy::homelab();
    strategy.consensus.kind = ConsensusKind::OpenRaft {
        quorum_size: VOTERS,
        election_timeout_ms: 300,
        snapshot_interval_entries: 20,
    };
    strategy.placement = PlacementPolicy::ZoneAware { min_zones: 2 };
    strategy
}

pub fn options(node: usize, count: usize, planted: Planted) -> FabricOptions {
    let zone = if node.is_multiple_of(2) { "even" } else { "odd" };
    FabricOptions {
        strategy: strategy(),
        cluster: Arc::from("test"),
        signer: key(node),
        record: NodeRecord {
            raft_addr: Some(address(node)),
            capacity: Capacity { pods: 4, ..Capacity::default() },
            zone: Some(zone.into()),
            ..record(node)
        },
        directory: (0..count).map(|node| (address(node), id(node))).collect(),
        voters: (0..VOTERS).map(NodeId).collect(),
        seeds: vec![NodeId(0), NodeId(1)],
        operators: BTreeSet::new(),
        topology: Some(Topology::Quorum3m),
        target: None,
        entries_per_message: 64,
        blob_bytes_max: 1_000,
        grace: Duration::from_secs(60),
        planted,
    }
}

fn cluster(count: usize, planted: Planted) -> Cluster {
    start(count, move |node| FabricNode::new(options(node, count, planted)))
}

fn leader(nodes: &Cluster) -> Option<usize> {
    nodes.running().find(|node| nodes.node(*node).raft().role() == Role::Leader)
}

fn until(nodes: &mut Cluster, seconds: u64, what: &str, so: impl Fn(&Cluster) -> bool) {
    for _ in 0..seconds * 100 {
        if so(nodes) {
            return;
        }
        nodes.run(10);
    }
    panic!("not within {seconds} s: {what}");
}

/// True if all nodes know these masters as the only holders of the control plane.
fn formed(nodes: &Cluster, count: usize, masters: &[usize]) -> bool {
    let masters: BTreeSet<_> = masters.iter().map(|node| id(*node)).collect();
    nodes.running().filter(|node| *node < count).all(|node| {
        let shape = nodes.node(node).shape();
        NodeRole::CONTROL_PLANE.iter().all(|role| shape.holders(*role) == masters)
    })
}

/// The masters, by number, as a node knows them.
fn masters(nodes: &Cluster, count: usize, node: usize) -> Vec<usize> {
    let holders = nodes.node(node).shape().holders(NodeRole::Etcd);
    (0..count).filter(|other| holders.contains(&id(*other))).collect()
}

/// Checks all chains by the knowledge of every other node.
fn verify(nodes: &Cluster) {
    for owner in nodes.running() {
        let ledger = nodes.node(owner).ledger();
        for judge in nodes.running() {
            let verdict = nodes.node(judge).verifier(id(owner)).verify(ledger.chain());
            assert_eq!(verdict, Ok(()), "node {judge} of the chain of {owner}");
        }
        assert_eq!(ledger.seals().verify(ledger.chain(), id(owner)), Ok(()));
    }
}

/// The commands in a chain by index, with their terms.
fn attested(nodes: &Cluster, node: usize) -> BTreeMap<u64, (u64, Command)> {
    let blocks = nodes.node(node).ledger().chain().blocks().iter();
    let commands = blocks.filter_map(|block| match &block.assignment {
        Attested::Command(command) => {
            Some((block.raft_log_index, (block.raft_term, command.clone())))
        }
        _ => None,
    });
    commands.collect()
}

fn all_agree(nodes: &Cluster) {
    let chains: Vec<_> = nodes.running().map(|node| attested(nodes, node)).collect();
    for chain in &chains {
        for (index, entry) in chain {
            assert!(chains.iter().all(|other| other.get(index).is_none_or(|one| one == entry)));
        }
    }
}

fn propose(nodes: &mut Cluster, command: Command) {
    let leader = leader(nodes).expect("there is a leader");
    nodes.ask(leader, FabricRequest::Propose(command));
}

const IMAGE: &[u8] = b"an image";

fn workload(id: u64, replicas: u32) -> Workload {
    Workload { id: WorkloadId(id), replicas, content: BTreeSet::from([ContentHash::of(IMAGE)]) }
}

/// Submits workload 1, which needs the image.
fn submit(replicas: u32) -> Command {
    Command::Submit { workload: workload(1, replicas) }
}
