//! The simulated nodes, unchanged, over TCP and files.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use stormglass_fabric::Planted;
use stormglass_fabric::content::{ContentHash, ContentRequest};
use stormglass_fabric::node::{FabricNode, FabricRequest};
use stormglass_fabric::roles::{Command, NodeRole, Workload, WorkloadId};
use stormglass_machine::NodeId;
use stormglass_machine::driver::{Driver, Running};
use stormglass_raft::Role;

use super::node::options;

const COUNT: u32 = 3;
/// Long enough for a busy computer.
const PATIENCE: Duration = Duration::from_secs(60);

fn bind(node: u32, address: SocketAddr, folder: &Path) -> Driver {
    let data = folder.join(format!("node-{node}.data"));
    Driver::bind(NodeId(node), address, data).expect("a port and a file")
}

fn start(node: u32, driver: Driver, peers: &BTreeMap<NodeId, SocketAddr>) -> Running<FabricNode> {
    let machine = FabricNode::new(options(node as usize, COUNT as usize, Planted::default()));
    driver.peers(peers.clone()).start(machine).expect("the node starts")
}

fn until(
    node: &Running<FabricNode>,
    what: &str,
    so: impl FnMut(&FabricNode) -> bool + Send + 'static,
) {
    assert_eq!(node.handle().wait_until(PATIENCE, so), Ok(true), "{what}");
}

#[test]
#[ignore = "slow"]
fn a_cluster_over_tcp_forms_and_keeps_its_state_across_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    let any = "127.0.0.1:0".parse().expect("an address");
    let drivers: Vec<_> = (0..COUNT).map(|node| bind(node, any, folder.path())).collect();
    let address = |driver: &Driver| driver.address().expect("it listens");
    let peers: BTreeMap<_, _> = (0..).map(NodeId).zip(drivers.iter().map(address)).collect();
    let mut nodes: Vec<_> =
        (0..COUNT).zip(drivers).map(|(node, driver)| start(node, driver, &peers)).collect();

    let are_masters = |node: &FabricNode| node.shape().holders(NodeRole::Etcd).len() == 3;
    nodes.iter().for_each(|node| until(node, "three masters", are_masters));

    let blob: &[u8] = b"what the workload needs";
    let content = [ContentHash::of(blob)].into();
    let workload = Workload { id: WorkloadId(7), replicas: 3, content };
    let leads = |node: &&Running<FabricNode>| {
        node.handle().inspect(|node| node.raft().role() == Role::Leader) == Ok(true)
    };
    let leader = nodes.iter().find(leads).expect("masters were made by a leader");
    for request in [
        FabricRequest::Content(ContentRequest::Put(blob.into())),
        FabricRequest::Propose(Command::Submit { workload }),
    ] {
        let answer = leader.handle().request(request).expect("it runs");
        answer.recv_timeout(PATIENCE).expect("an answer");
    }
    let has_blob = |node: &FabricNode| {
        node.shape().placements.len() == 1 && !node.content().blobs().held().is_empty()
    };
    nodes.iter().for_each(|node| until(node, "a placement, and its blob", has_blob));

    let before = nodes.remove(1).stop().expect("it ends well");
    let again = start(1, bind(1, peers[&NodeId(1)], folder.path()), &BTreeMap::new());
    assert!(again.recovery().records > 0);
    let (shape, blocks) = (before.shape().clone(), before.ledger().chain().blocks().len());
    until(&again, "all that was committed and is on its disk", move |node| {
        node.ledger().chain().blocks().len() >= blocks
            && node.content().blobs().held().len() == 1
            && node.raft().log().last_index() >= shape.last_applied.index
    });
}
