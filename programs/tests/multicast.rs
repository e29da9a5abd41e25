//! Discovery between nodes by multicast and broadcast.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use stormglass_machine::NodeId;
use stormglass_process::{Executable, Node, Programs, publish};
use stormglass_replay::script;
use stormglass_simulator::{Faults, Settings, ensure};
use tokio::net::UdpSocket;

use crate::bugs::ms;
use crate::{any_fails, forked, search, with};

const PORT: u16 = 5353;
const GROUP: IpAddr = IpAddr::V4(Ipv4Addr::new(239, 0, 0, 1));
const GROUP_V6: IpAddr = IpAddr::V6(Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 0xfb));
const BROADCAST: IpAddr = IpAddr::V4(Ipv4Addr::BROADCAST);

/// The nodes that a node has heard, including itself.
struct Heard(BTreeSet<u8>);

async fn member_of(group: IpAddr) -> UdpSocket {
    let any = if group.is_ipv4() { "0.0.0.0" } else { "::" };
    let socket = UdpSocket::bind((any, PORT)).await.unwrap();
    match group {
        BROADCAST => socket.set_broadcast(true).unwrap(),
        IpAddr::V4(group) => socket.join_multicast_v4(group, Ipv4Addr::UNSPECIFIED).unwrap(),
        IpAddr::V6(group) => socket.join_multicast_v6(&group, 0).unwrap(),
    }
    socket
}

/// Announces its node so many times, five times a second.
async fn discover(node: Node, socket: UdpSocket, group: IpAddr, announcements: u32) {
    let announce = async {
        for _ in 0..announcements {
            tokio::time::sleep(ms(200)).await;
            socket.send_to(&[node.id() as u8], (group, PORT)).await.unwrap();
        }
    };
    let listen = async {
        let (mut heard, mut name) = (BTreeSet::new(), [0; 64]);
        loop {
            publish(Heard(heard.clone()));
            let (length, sender) = socket.recv_from(&mut name).await.unwrap();
            assert_eq!((length, sender.port()), (1, PORT));
            assert!(sender.is_ipv6() || sender.ip() == Ipv4Addr::new(10, 0, 0, name[0] + 1));
            heard.insert(name[0]);
        }
    };
    tokio::join!(announce, listen);
}

fn discovery(group: IpAddr, announcements: u32) -> Programs {
    let main = move |node| async move {
        discover(node, member_of(group).await, group, announcements).await;
    };
    Programs::new("discovery", 3, main).finally_published("each node knows all", |published| {
        ensure(published.all::<Heard>().all(|(_, heard)| heard.0.len() == 3), || "one is unknown")
    })
}

/// The nodes that each one has heard, while node 2 is cut off and after the partition has healed.
fn heard_around_partition(programs: &Programs) -> [[Vec<u8>; 3]; 2] {
    forked(0, || {
        let mut run = script(programs, 3);
        run.isolate(NodeId(2));
        [true, false].map(|is_cut| {
            run.run_for(ms(500));
            if is_cut {
                run.heal();
            }
            let heard = |node| run.machine(NodeId(node)).published::<Heard>().unwrap().0.clone();
            [0, 1, 2].map(|node| Vec::from_iter(heard(node)))
        })
    })
}

#[test]
fn a_partition_hides_a_node_until_it_heals() {
    for group in [GROUP, GROUP_V6, BROADCAST] {
        let [cut, healed] = heard_around_partition(&discovery(group, u32::MAX));
        assert_eq!(cut, [vec![0, 1], vec![0, 1], vec![2]], "{group}");
        assert_eq!(healed, [[0, 1, 2]; 3], "{group}");
    }
}

#[test]
fn a_datagram_reaches_only_members_on_its_network_and_within_its_hop_limit() {
    let heard = |change: fn(Node, &UdpSocket), network_of_last: &'static str| {
        let programs = Programs::executables("discovery", 3, move |node| {
            let main = move || async move {
                let socket = member_of(GROUP).await;
                change(node, &socket);
                discover(node, socket, GROUP, u32::MAX).await;
            };
            Executable::from_async(main).network(if node.id() == 2 { network_of_last } else { "a" })
        });
        let [_, healed] = heard_around_partition(&programs);
        healed
    };
    assert_eq!(heard(|_, _| {}, "b"), [vec![0, 1], vec![0, 1], vec![2]]);
    let first_leaves = |node: Node, socket: &UdpSocket| {
        if node.id() == 0 {
            socket.leave_multicast_v4([239, 0, 0, 1].into(), Ipv4Addr::UNSPECIFIED).unwrap();
        }
    };
    assert_eq!(heard(first_leaves, "a"), [vec![], vec![0, 1, 2], vec![0, 1, 2]]);
    assert_eq!(heard(|_, it| it.set_multicast_ttl_v4(0).unwrap(), "a"), [[0], [1], [2]]);
    assert_eq!(
        heard(|_, it| it.set_multicast_loop_v4(false).unwrap(), "a"),
        [[1, 2], [0, 2], [0, 1]]
    );
}

#[test]
fn a_node_that_announces_itself_once_stays_unknown_after_a_loss() {
    let short = |faults| Settings { storm: ms(1_000), calm: ms(1_000), ..with(faults) };
    let once = |faults| discovery(GROUP, 1).settings(short(faults));
    assert_eq!(search(&once(Faults::NONE), 2), []);
    assert!(any_fails(&once(Faults { drop: true, ..Faults::NONE }), 200));
    assert_eq!(search(&discovery(GROUP, u32::MAX).settings(short(Faults::ALL)), 30), []);
}
