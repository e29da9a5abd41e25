//! The main function of a member.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::time::Duration;

use chitchat::transport::UdpTransport;
use chitchat::{
    Chitchat, ChitchatConfig, ChitchatId, FailureDetectorConfig, NodeState, ProtocolVersion,
    spawn_chitchat,
};
use stormglass_process::{Members, Node, publish};

pub const PORT: u16 = 7280;
/// Time between two rounds of gossip.
const ROUND: Duration = Duration::from_millis(500);
/// A member changes a key in each of its first rounds.
const CHANGES: u32 = 6;

/// The keys that a member knows.
pub struct View {
    /// Keys and values of the latest generation of each node.
    pub keys: BTreeMap<u32, Vec<(String, String)>>,
    /// This member has made all its changes.
    pub is_final: bool,
}

pub async fn run(node: Node, counts_starts: bool) {
    let generation = if counts_starts { count_start().unwrap() } else { 0 };
    let server = spawn_chitchat(config(node, generation), Vec::new(), &UdpTransport).await.unwrap();
    for round in 0.. {
        let work = |chitchat: &mut Chitchat| {
            if round < CHANGES {
                change(chitchat.self_node_state());
            }
            publish_view(chitchat, round >= CHANGES);
        };
        server.with_chitchat(work).await;
        let ended = tokio::time::timeout(ROUND, server.termination_watcher()).await;
        assert!(ended.is_err(), "chitchat has stopped: {ended:?}");
    }
}

/// Returns a larger number at each start. The wall clock would not do, since it may be set back.
fn count_start() -> io::Result<u64> {
    let mut starts = File::options().create(true).append(true).open("starts")?;
    starts.write_all(b".")?;
    starts.sync_all()?;
    File::open(".")?.sync_all()?;
    Ok(starts.metadata()?.len())
}

fn config(node: Node, generation: u64) -> ChitchatConfig {
    let address = node.port(PORT).into();
    ChitchatConfig {
        chitchat_id: ChitchatId::new(node.id().to_string(), generation, address),
        cluster_id: "group".to_owned(),
        gossip_interval: ROUND,
        listen_addr: address,
        // Each core of three nodes has one of them.
        seed_nodes: node.all().take(3).map(|seed| seed.port(PORT).to_string()).collect(),
        failure_detector_config: FailureDetectorConfig {
            initial_interval: ROUND,
            max_interval: 2 * ROUND,
            ..FailureDetectorConfig::default()
        },
        // Shorter than many partitions, so that members miss deletions and are reset.
        marked_for_deletion_grace_period: 2 * ROUND,
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    }
}

fn change(state: &mut NodeState) {
    let key = ["a", "b", "c"][rand::random_range(0..3)];
    if rand::random() && state.contains_key(key) {
        state.delete(key);
    } else {
        state.set(key, rand::random::<u16>());
    }
}

fn publish_view(chitchat: &Chitchat, is_final: bool) {
    let number = |id: &ChitchatId| id.node_id.parse().unwrap();
    publish(Members(chitchat.live_nodes().map(number).collect()));
    let mut keys = BTreeMap::new();
    // Later generations come last.
    for (id, state) in chitchat.node_states() {
        let pairs = state.key_values().map(|(key, value)| (key.to_owned(), value.to_owned()));
        keys.insert(number(id), pairs.collect());
    }
    publish(View { keys, is_final });
}
