//! A bug of chitchat, without Stormglass.

use std::net::SocketAddr;
use std::time::Duration;

use chitchat::transport::UdpTransport;
use chitchat::{
    ChitchatConfig, ChitchatHandle, ChitchatId, FailureDetectorConfig, NodeState, ProtocolVersion,
    spawn_chitchat,
};
use tokio::net::UdpSocket;

/// Starts a member. It advertises a socket that is never read, so that only the test connects members.
async fn member(name: &str, unread: SocketAddr) -> ChitchatHandle {
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(name, 0, unread),
        cluster_id: "group".to_owned(),
        gossip_interval: Duration::from_millis(10),
        listen_addr: ([127, 0, 0, 1], 0).into(),
        seed_nodes: Vec::new(),
        failure_detector_config: FailureDetectorConfig::default(),
        marked_for_deletion_grace_period: Duration::ZERO,
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V0,
    };
    spawn_chitchat(config, Vec::new(), &UdpTransport).await.unwrap()
}

/// Relays the `Syn` of a member and the `SynAck` of another, and waits for the `Ack`.
async fn learn(member: &ChitchatHandle, other: &ChitchatHandle) {
    let (relay, mut bytes) = (UdpSocket::bind("127.0.0.1:0").await.unwrap(), [0; 4096]);
    // The first datagram only reveals the port.
    other.gossip(relay.local_addr().unwrap()).unwrap();
    let (_, mut to) = relay.recv_from(&mut bytes).await.unwrap();
    member.gossip(relay.local_addr().unwrap()).unwrap();
    for _ in 0..2 {
        let (length, from) = relay.recv_from(&mut bytes).await.unwrap();
        relay.send_to(&bytes[..length], to).await.unwrap();
        to = from;
    }
    relay.recv(&mut bytes).await.unwrap();
}

async fn view(member: &ChitchatHandle, of: &ChitchatHandle) -> NodeState {
    member.with_chitchat(|all| all.node_state(of.chitchat_id()).unwrap().clone()).await
}

#[tokio::test]
async fn a_deleted_key_comes_back_after_a_reset_and_stays() {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let start = |name| member(name, socket.local_addr().unwrap());
    let (owner, stale, reset) = (start("owner").await, start("stale").await, start("reset").await);
    for key in ["kept", "deleted"] {
        owner.with_chitchat(|all| all.self_node_state().set(key, "value")).await;
    }
    learn(&stale, &owner).await;
    owner.with_chitchat(|all| all.self_node_state().delete("deleted")).await;
    while view(&owner, &owner).await.last_gc_version() == 0 {
        tokio::task::yield_now().await;
    }

    learn(&reset, &owner).await;
    assert_eq!(view(&reset, &owner).await.get("deleted"), None);
    learn(&reset, &stale).await;
    for _ in 0..10 {
        learn(&reset, &owner).await;
    }
    let (truth, known) = (view(&owner, &owner).await, view(&reset, &owner).await);
    // With equal versions, no further gossip changes the keys.
    assert_eq!(truth.monotonic_property(), known.monotonic_property());
    assert_eq!((truth.get("deleted"), known.get("deleted")), (None, Some("value")));
}
