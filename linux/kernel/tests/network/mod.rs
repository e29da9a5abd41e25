//! Sockets of two nodes, with a network between them that this file plays.

mod faults;
mod timers;

use std::net::{Ipv4Addr, SocketAddrV4};

use stormglass_kernel::{Action, Errno, Interest, Kernel, Packet, Readiness, address_of};
use stormglass_machine::{Kind as _, NodeId, Rng, Time};

/// Two nodes.
struct Network([Kernel; 2]);

impl Network {
    fn new() -> Self {
        Network([0, 1].map(|node| Kernel::new(NodeId(node), 2, Rng::new(7, "node", node.into()))))
    }

    /// Takes the packets that a node has sent.
    fn sent(&mut self, node: usize) -> Vec<Packet> {
        let packet = |action| match action {
            Action::Send { packet, .. } => Some(packet),
            Action::Write(_) | Action::Flush => None,
        };
        self.0[node].actions().filter_map(packet).collect()
    }

    /// Delivers all packets until there are none. Returns their kinds.
    fn deliver(&mut self) -> Vec<&'static str> {
        let mut kinds = Vec::new();
        loop {
            let before = kinds.len();
            for node in [0, 1] {
                for packet in self.sent(node) {
                    kinds.push(packet.kind());
                    self.0[1 - node].deliver(NodeId(node as u32), packet);
                }
                self.0[node].begin_step(Time::ZERO, Time::ZERO);
            }
            if kinds.len() == before {
                return kinds;
            }
        }
    }

    /// Node 0 has begun to connect to port 80 of node 1. Returns its socket, and the listener.
    fn connecting() -> (Self, i32, i32) {
        let mut network = Network::new();
        let listener = listen(&mut network.0[1], SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 80));
        let socket = connect(&mut network.0[0], service(80));
        (network, socket, listener)
    }

    /// A connection from node 0 to port 80 of node 1: the descriptors of both sides.
    fn connected() -> (Self, i32, i32) {
        let (mut network, socket, listener) = Network::connecting();
        assert!(network.0[0].readiness(socket).is_none());
        assert_eq!(network.deliver(), ["connect to 80", "accept from 80", "confirm to 80"]);
        let (accepted, remote) = network.0[1].accept(listener).unwrap();
        assert_eq!(network.0[0].local_address(socket), Ok(remote));
        assert_eq!(network.0[1].accept(listener), Err(Errno::EAGAIN));
        (network, socket, accepted)
    }
}

fn service(port: u16) -> SocketAddrV4 {
    SocketAddrV4::new(address_of(NodeId(1)), port)
}

fn listen(kernel: &mut Kernel, address: SocketAddrV4) -> i32 {
    let listener = kernel.stream_socket().unwrap();
    kernel.bind(listener, address).unwrap();
    kernel.listen(listener).unwrap();
    listener
}

fn connect(kernel: &mut Kernel, address: SocketAddrV4) -> i32 {
    let socket = kernel.stream_socket().unwrap();
    assert_eq!(kernel.connect(socket, address), Err(Errno::EINPROGRESS));
    socket
}

fn read(kernel: &mut Kernel, descriptor: i32) -> Result<Vec<u8>, Errno> {
    let mut bytes = [0; 100];
    let count = kernel.read(descriptor, &mut bytes, false)?;
    Ok(bytes[..count].to_vec())
}

#[test]
fn all_that_is_written_in_a_step_arrives_as_one_segment() {
    let (mut network, client, server) = Network::connected();
    for part in ["GET /orders/", "17 HTTP/1.1\r\n"] {
        assert_eq!(network.0[0].write(client, part.as_bytes()), Ok(part.len()));
    }
    assert_eq!(network.deliver().len(), 1);
    assert_eq!(read(&mut network.0[1], server), Ok(b"GET /orders/17 HTTP/1.1\r\n".to_vec()));
    assert_eq!(read(&mut network.0[1], server), Err(Errno::EAGAIN));
    network.0[1].write(server, b"HTTP/1.1 200 OK\r\n").unwrap();
    assert_eq!(network.deliver(), ["HTTP 200"]);
}

#[test]
fn a_response_is_named_with_its_request() {
    let (mut network, client, server) = Network::connected();
    for route in ["GET /health", "POST /orders"] {
        for part in [&format!("{route} HTTP/1.1\r\n\r\n"), "a late body"] {
            network.0[0].write(client, part.as_bytes()).unwrap();
            network.deliver();
        }
        network.0[1].write(server, b"HTTP/1.1 200 OK\r\n").unwrap();
        assert_eq!(network.deliver(), [format!("HTTP 200 for {route}")]);
    }
}

#[test]
fn a_killed_process_closes_its_connections_and_a_new_one_does_not_know_them() {
    let (mut network, client, _) = Network::connected();
    network.0[1].kill();
    assert_eq!(network.deliver(), ["end from 80"]);
    assert_eq!(read(&mut network.0[0], client), Ok(Vec::new()));
    network.0[1] = Kernel::new(NodeId(1), 2, Rng::new(8, "node", 1));
    network.0[0].write(client, b"hello?").unwrap();
    network.deliver();
    assert_eq!(network.0[0].take_error(client), Ok(Some(Errno::EPIPE)));
}

#[test]
fn a_process_that_crashes_before_it_has_sent_closes_its_connections_after_the_last_segment() {
    let (mut network, client, server) = Network::connected();
    network.0[1].write(server, b"sent").unwrap();
    network.deliver();
    network.0[1].write(server, b"not sent").unwrap();
    for packet in network.sent(1) {
        network.0[1].take_back(NodeId(0), &packet);
    }
    network.0[1].kill();
    network.deliver();
    assert_eq!(read(&mut network.0[0], client), Ok(b"sent".to_vec()));
    assert_eq!(read(&mut network.0[0], client), Ok(Vec::new()));
}

#[test]
fn datagrams_keep_their_borders_and_their_sender() {
    let mut network = Network::new();
    let [client, server] = &mut network.0;
    let (from, to) = (client.datagram_socket().unwrap(), server.datagram_socket().unwrap());
    server.bind(to, service(53)).unwrap();
    client.send_to(from, b"first", Some(service(53))).unwrap();
    client.send_to(from, b"second", Some(service(53))).unwrap();
    assert_eq!(client.send_to(from, &[0; 65_508], Some(service(53))), Err(Errno::EMSGSIZE));
    assert_eq!(network.deliver(), ["to 53", "to 53"]);
    let mut bytes = [0; 3];
    let (length, sender) = network.0[1].read_from(to, &mut bytes, false).unwrap();
    assert_eq!((length, &bytes), (5, b"fir"));
    assert_eq!(sender.unwrap().ip(), &address_of(NodeId(0)));
    assert_eq!(read(&mut network.0[1], to), Ok(b"second".to_vec()));
}

#[test]
fn a_watched_socket_is_reported_once_for_each_change() {
    const EDGES: u32 = 1 << 31;
    let (mut network, client, server) = Network::connected();
    let kernel = &mut network.0[1];
    let epoll = kernel.epoll().unwrap();
    kernel.watch(epoll, server, Interest { events: 0x2005 | EDGES, data: 9 }).unwrap();
    let ready = |kernel: &mut Kernel| {
        let mut reported = Vec::new();
        kernel.ready_of(epoll, 10, &mut reported).unwrap();
        reported.iter().map(|ready| (ready.readiness, ready.data)).collect::<Vec<_>>()
    };
    assert_eq!(ready(kernel), [(Readiness::OUT, 9)]);
    assert_eq!(ready(kernel), []);
    network.0[0].write(client, b"a").unwrap();
    network.deliver();
    assert_eq!(ready(&mut network.0[1]), [(Readiness::IN | Readiness::OUT, 9)]);
    assert_eq!(ready(&mut network.0[1]), []);
    network.0[1].unwatch(epoll, server).unwrap();
    network.0[0].write(client, b"a").unwrap();
    network.deliver();
    assert_eq!(ready(&mut network.0[1]), []);
}

#[test]
fn a_node_talks_to_itself_without_the_network() {
    let mut kernel = Network::new().0.into_iter().next().unwrap();
    let listener = listen(&mut kernel, SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0));
    let local = kernel.local_address(listener).unwrap();
    assert_ne!(local.port(), 0);
    let client = connect(&mut kernel, local);
    let (server, _) = kernel.accept(listener).unwrap();
    kernel.write(server, b"hello").unwrap();
    assert_eq!(read(&mut kernel, client), Ok(b"hello".to_vec()));
    assert_eq!(kernel.actions().count(), 0);
}

#[test]
fn a_client_that_starts_again_with_its_old_port_breaks_the_old_connection_only() {
    let (mut network, _, old) = Network::connected();
    network.0[0] = Kernel::new(NodeId(0), 2, Rng::new(8, "node", 0));
    let socket = connect(&mut network.0[0], service(80));
    network.deliver();
    assert_eq!(read(&mut network.0[1], old), Err(Errno::ECONNRESET));
    network.0[1].close(old).unwrap();
    network.deliver();
    assert_eq!(network.0[0].write(socket, b"again"), Ok(5));
}

#[test]
fn writes_to_a_local_connection_and_to_a_remote_one_are_not_mixed() {
    let (mut network, remote, server) = Network::connected();
    let node = &mut network.0[0];
    let listener = listen(node, SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 81));
    let local = connect(node, SocketAddrV4::new(Ipv4Addr::LOCALHOST, 81));
    let (accepted, _) = node.accept(listener).unwrap();
    for (descriptor, byte) in [(local, b"a"), (remote, b"b"), (local, b"c")] {
        assert_eq!(node.write(descriptor, byte), Ok(1));
    }
    assert_eq!(read(node, accepted), Ok(b"ac".to_vec()));
    network.deliver();
    assert_eq!(read(&mut network.0[1], server), Ok(b"b".to_vec()));
}

#[test]
fn a_reset_is_an_error_on_both_sides() {
    let (mut network, client, server) = Network::connected();
    network.0[0].write(client, b"GET /").unwrap();
    let packet = network.sent(0).remove(0);
    network.0[1].reset(NodeId(0), &packet);
    network.deliver();
    for (node, socket) in [(0, client), (1, server)] {
        assert_eq!(read(&mut network.0[node], socket), Err(Errno::ECONNRESET));
    }
}

#[test]
fn a_reset_reaches_the_sender_if_the_receiver_has_lost_the_connection() {
    let (mut network, client, _) = Network::connected();
    network.0[1] = Kernel::new(NodeId(1), 2, Rng::new(7, "node", 1));
    network.0[0].write(client, b"GET /").unwrap();
    let packet = network.sent(0).remove(0);
    network.0[1].reset(NodeId(0), &packet);
    network.deliver();
    assert_eq!(read(&mut network.0[0], client), Err(Errno::ECONNRESET));
}

#[test]
fn a_forgotten_connection_is_silent_for_ever() {
    let (mut network, client, server) = Network::connected();
    network.0[0].write(client, b"one").unwrap();
    let packet = network.sent(0).remove(0);
    network.0[1].forget(NodeId(0), &packet);
    network.0[0].write(client, b"two").unwrap();
    assert_eq!(network.0[1].write(server, b"three"), Ok(5));
    assert_eq!(network.deliver(), ["to 80"], "the answer is lost");
    for (node, socket) in [(0, client), (1, server)] {
        assert_eq!(read(&mut network.0[node], socket), Err(Errno::EAGAIN));
    }
}

#[test]
fn data_can_arrive_in_two_parts() {
    let (mut network, client, server) = Network::connected();
    network.0[0].write(client, b"request").unwrap();
    let packet = network.sent(0).remove(0);
    let node = &mut network.0[1];
    node.deliver_part(NodeId(0), packet);
    assert_eq!([read(node, server), read(node, server)], [Ok(b"req".into()), Err(Errno::EAGAIN)]);
    assert!(node.deliver_rest() && !node.deliver_rest());
    assert_eq!(read(node, server), Ok(b"uest".to_vec()));
}

#[test]
fn a_listener_that_closes_during_the_handshake_resets_the_connection() {
    let (mut network, socket, listener) = Network::connecting();
    let connect = network.sent(0).remove(0);
    network.0[1].deliver(NodeId(0), connect);
    network.0[1].close(listener).unwrap();
    assert_eq!(network.deliver(), ["accept from 80", "confirm to 80", "reset of 80"]);
    assert_eq!(read(&mut network.0[0], socket), Err(Errno::ECONNRESET));
}

#[test]
fn a_connected_socket_learns_that_its_datagram_is_refused() {
    let mut network = Network::new();
    let [connected, other] = [(); 2].map(|()| network.0[0].datagram_socket().unwrap());
    network.0[0].send_to(other, b"x", Some(service(53))).unwrap();
    assert_eq!(network.deliver(), ["to 53"]);
    network.0[0].connect(connected, service(53)).unwrap();
    network.0[0].write(connected, b"x").unwrap();
    assert_eq!(network.deliver(), ["to 53", "no socket at 53"]);
    assert_eq!(read(&mut network.0[0], connected), Err(Errno::ECONNREFUSED));

    // The operating system of a node without a process answers, too.
    network.0[0].write(connected, b"x").unwrap();
    let packet = network.sent(0).remove(0);
    assert_eq!(format!("{packet:?}"), "to 53 \"x\"");
    network.0[0].deliver(NodeId(1), packet.refusal().unwrap());
    assert_eq!(read(&mut network.0[0], connected), Err(Errno::ECONNREFUSED));
}

#[test]
fn names_of_the_test_resolve() {
    let [kernel, _] = Network::new().0;
    let kernel = kernel.with_names(vec![("db".to_owned(), NodeId(1))]);
    for (name, ip) in kernel.hosts() {
        assert_eq!(kernel.look_up(&name), Some(ip), "{name}");
    }
    assert_eq!(kernel.look_up("DB"), Some(address_of(NodeId(1)).into()));
    assert_eq!(kernel.look_up("web"), None);
}

#[test]
fn data_does_not_overtake_a_change_of_files() {
    let (mut network, socket, _) = Network::connected();
    let kernel = &mut network.0[0];
    kernel.write(socket, b"before").unwrap();
    kernel.files(|files| files.mkdir("/folder".into(), 0o755)).unwrap();
    kernel.write(socket, b"after").unwrap();
    let are_writes = kernel.actions().map(|action| matches!(action, Action::Write(_)));
    assert_eq!(Vec::from_iter(are_writes), [false, true, false]);
}
