//! Today's machines start with data files of the first release.

use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_fabric::Planted;
use stormglass_fabric::attestation::Signer;
use stormglass_fabric::content::ContentHash;
use stormglass_fabric::membership::{Capacity, NodeRecord};
use stormglass_fabric::node::{FabricNode, FabricOptions};
use stormglass_fabric::reconciliation::Topology;
use stormglass_fabric::roles::WorkloadId;
use stormglass_fabric::strategy::FabricStrategy;
use stormglass_machine::driver::Driver;
use stormglass_machine::{Machine, NodeId};
use stormglass_raft::{CorruptSnapshot, Options, Raft, StateMachine};
use stormglass_replica::{Config, Replica, Storage};

/// Starts a machine of today with a data file of the first release. Returns it once this is true.
#[track_caller]
fn opened<M>(data: &[u8], machine: M, is_restored: fn(&M) -> bool) -> M
where
    M: Machine + Send + 'static,
    M::Message: Serialize + DeserializeOwned + Send,
    M::Record: Serialize + DeserializeOwned,
    M::Request: Send,
    M::Response: Send,
{
    let folder = tempfile::tempdir().expect("there is room for a folder");
    let path = folder.path().join("node.data");
    std::fs::write(&path, data).expect("the file can be written");
    let address = "127.0.0.1:0".parse().expect("it is an address");
    let driver = Driver::bind(NodeId(0), address, path).expect("loopback has a free port");
    let node = driver.start(machine).expect("the file can be read");
    let restored = node.handle().wait_until(Duration::from_secs(30), is_restored);
    assert_eq!(restored, Ok(true));
    node.stop().expect("the node stops cleanly")
}

/// The list of all commands.
#[derive(Default)]
struct Numbers(Vec<u64>);

impl StateMachine for Numbers {
    type Command = u64;
    type Query = ();
    type Response = u64;
    type Observer = ();

    fn apply(&mut self, command: &u64) -> u64 {
        self.0.push(*command);
        *command
    }

    fn query(&self, (): &()) -> u64 {
        self.0.len() as u64
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.iter().flat_map(|number| number.to_le_bytes()).collect()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        let (numbers, _) = snapshot.as_chunks();
        self.0 = numbers.iter().map(|number| u64::from_le_bytes(*number)).collect();
        Ok(())
    }
}

/// It has a snapshot and later entries, of a group of one.
#[test]
#[ignore = "slow"]
fn raft_reads_its_file() {
    let options = Options::new(NodeId(0), vec![NodeId(0)]);
    let raft = Raft::new(options, Numbers::default());
    let is_restored = |raft: &Raft<Numbers>| raft.state_machine().0.len() == 10;
    let raft = opened(include_bytes!("data/raft.data"), raft, is_restored);
    assert_eq!(raft.state_machine().0, Vec::from_iter(1..=10));
}

#[test]
fn the_replica_reads_its_file() {
    let config = Config::hardened(NodeId(0), (0..3).map(NodeId).collect());
    let replica = Replica::new(Config { storage: Storage::Persistent, ..config });
    let is_restored = |replica: &Replica| replica.log().len() == 5;
    let replica = opened(include_bytes!("data/replica.data"), replica, is_restored);
    let payloads = replica.log().entries().map(|entry| entry.bytes.clone());
    let expected = (1..=5_u64).map(|number| number.to_le_bytes().to_vec());
    assert!(payloads.eq(expected), "{:?}", replica.log());
}

/// The only node of a cluster, with a real key.
fn fabric() -> FabricNode {
    let (node, signer) = (NodeId(0), Signer::from_seed([1; 32]));
    let record = NodeRecord {
        node_id: signer.id(),
        gossip_addr: node,
        raft_addr: Some(node),
        roles: [].into(),
        capacity: Capacity { pods: 4, ..Capacity::default() },
        k8s_version: "1.34".into(),
        zone: None,
        rack: None,
        p99_ms: None,
    };
    FabricNode::new(FabricOptions {
        strategy: FabricStrategy::homelab(),
        cluster: "test".into(),
        directory: [(node, signer.id())].into(),
        signer,
        record,
        voters: vec![node],
        seeds: vec![node],
        operators: [].into(),
        topology: Some(Topology::Solo),
        target: None,
        entries_per_message: 64,
        blob_bytes_max: 1_000,
        grace: Duration::from_secs(60),
        planted: Planted::default(),
    })
}

/// It has an incarnation, a workload with its blob, and a sealed chain of signed blocks.
#[test]
fn the_fabric_reads_its_file() {
    let is_restored = |node: &FabricNode| node.shape().workloads.contains_key(&WorkloadId(7));
    let node = opened(include_bytes!("data/fabric.data"), fabric(), is_restored);
    assert_eq!(node.membership().incarnation(), 2);
    let blob = node.content().blobs().get(ContentHash::of(b"image"));
    assert_eq!(blob.map(|bytes| &bytes[..]), Some(&b"image"[..]));
    let (owner, ledger) = (node.options().signer.id(), node.ledger());
    assert!(!ledger.seals().all().is_empty());
    assert_eq!(node.verifier(owner).verify(ledger.chain()), Ok(()));
    assert_eq!(ledger.seals().verify(ledger.chain(), owner), Ok(()));
}
