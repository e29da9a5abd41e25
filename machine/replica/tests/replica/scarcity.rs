//! The fixes for little budget, little room and short lanes, against the original's behaviour.

use stormglass_machine::{Input, NodeId};
use stormglass_replica::{Config, Hardening, Message, Role, SyncRequest};

use super::node::{Node, config, hardened, heartbeat, request, response};

/// A leader with two entries, and with a budget for one response per second.
fn poor_leader(config: Config) -> Node {
    let mut leader = Node::leader(Config { network_bytes_per_second: 100, ..config });
    leader.append(2);
    leader
}

fn is_served(leader: &mut Node, peer: u32, since_seq: u64) -> bool {
    let last = leader.replica.log().stamp_before(since_seq).expect("the leader has it");
    let request = SyncRequest { chunk_max: 1, last, ..request(since_seq) };
    !leader.hear(peer, Message::SyncRequest(request)).responses().is_empty()
}

/// The responses to two peers in ten seconds. The second always asks just after the first.
fn shares(config: Config) -> [u32; 2] {
    let (mut leader, mut served) = (poor_leader(config), [0; 2]);
    for _ in 0..100 {
        served[0] += u32::from(is_served(&mut leader, 0, 0));
        served[1] += u32::from(is_served(&mut leader, 2, 0));
        leader.next_tick();
    }
    served
}

#[test]
fn repeated_requests_take_turns() {
    assert_eq!(shares(config()), [10, 0]);
    assert_eq!(shares(hardened()), [5, 5]);
}

#[test]
fn a_request_for_new_entries_does_not_wait_for_its_turn() {
    let mut leader = poor_leader(hardened());
    assert!(is_served(&mut leader, 0, 0));
    leader.pass(900);
    assert!(!is_served(&mut leader, 2, 0));
    leader.pass(100);
    assert!(!is_served(&mut leader, 0, 0));
    assert!(is_served(&mut leader, 0, 1));
}

#[test]
fn a_peer_that_stops_asking_holds_up_no_other() {
    let mut leader = poor_leader(hardened());
    assert!(is_served(&mut leader, 0, 0));
    leader.pass(900);
    assert!(!is_served(&mut leader, 2, 0));
    leader.pass(299);
    assert!(!is_served(&mut leader, 0, 0));
    leader.pass(1);
    assert!(is_served(&mut leader, 0, 0));
}

/// Each entry has 7 bytes.
#[test]
fn a_replica_stores_the_entries_of_a_response_that_fit() {
    let cases = [(config(), 14, 0), (hardened(), 14, 2), (hardened(), 13, 1), (hardened(), 6, 0)];
    for (config, segment_bytes, tail) in cases {
        let (mut node, id) = Node::lagging(Config { segment_bytes, ..config }, 3);
        node.hear(0, Message::SyncResponse(response(id, 0..3)));
        assert_eq!(node.replica.tail(), tail, "{segment_bytes} bytes");
        assert_eq!(node.replica.metrics().under_capacity, u64::from(tail == 0));
    }
}

#[test]
fn a_full_lane_loses_no_heartbeat() {
    for (hardening, heard) in [(Hardening::NONE, 1), (Hardening::ALL, 2)] {
        let mut node = Node::replica(Config { low_lane_capacity: 1, hardening, ..config() });
        let message = heartbeat(Role::Replica, 0, node.wall);
        node.step(Input::Message { from: NodeId(0), message: message.clone() });
        node.hear(2, message);
        assert_eq!(node.replica.tracker().peers().len(), heard);
    }
}
