//! UDP on the loopback device.

use libc::*;

use super::net::*;
use super::{Seen, as_node, same};

const UDP_SEGMENT: i32 = 103;

fn udp() -> i64 {
    bound(new_socket(AF_INET, SOCK_DGRAM))
}

/// A socket, and the one to which it is connected.
fn connected() -> [i64; 2] {
    let [from, to] = [udp(), udp()];
    assert_eq!(connect_to(from, &name_of(to)), 0);
    [from, to]
}

#[test]
fn datagrams_keep_their_borders() {
    same(|seen: &Seen| {
        let [from, to] = connected();
        see!(seen, (put(to, "x"), put(from, [0; 65_508]), receive(to, 1, MSG_DONTWAIT)));
        see!(seen, ["first", "", "a longer one", "last"].map(|text| put(from, text)));
        see!(seen, (receive(to, 2, MSG_PEEK | MSG_TRUNC), unread(to), get(to, 0), get(to, 2)));
        see!(seen, (receive(to, 9, 0), receive_message(to, 0), sender(to) == Ok(name_of(from))));
    });
}

#[test]
fn each_call_checks_the_family_and_the_length_of_an_address() {
    same(|seen: &Seen| {
        let (four, six) = (udp(), new_socket(AF_INET6, SOCK_DGRAM));
        bind_to(six, &Address::ip("::1", 0));
        for (own, receiver) in [(AF_INET, four), (AF_INET6, four), (AF_INET6, six)] {
            let layout = name_of(receiver);
            for family in [i32::from(layout.0[0]), AF_UNSPEC, AF_UNIX] {
                for length in [8, 16, 24, 28] {
                    let mut to = layout.clone();
                    to.0[0] = family as u8;
                    to.0.resize(length, 0);
                    let mut local = to.clone();
                    local.0[2..4].fill(0);
                    let results = [0, 1].map(|is_v6_only| {
                        let socket = |kind| {
                            let socket = new_socket(own, kind);
                            set(socket, IPPROTO_IPV6, IPV6_V6ONLY, is_v6_only);
                            socket
                        };
                        let bound = [SOCK_STREAM, SOCK_DGRAM].map(|it| bind_to(socket(it), &local));
                        (
                            bound,
                            connect_to(socket(SOCK_DGRAM), &to),
                            put_to(socket(SOCK_DGRAM), "x", &to),
                        )
                    });
                    seen.note(&format!("{own}, {}, {family}, {length}", layout.host()), results);
                }
            }
        }
    });
}

#[test]
fn a_connected_socket_learns_of_a_refusal() {
    same(|seen: &Seen| {
        let [from, to] = connected();
        // The port stays in use, and takes no datagram of another socket.
        connect_to(to, &name_of(to));
        see!(seen, (put(from, "x"), ready_for(from, 0), get(from, 1), ready(from)));
        see!(seen, (put(from, "x"), ready_for(from, 0), put(from, "x"), pending_error(from)));
        see!(seen, (connect_to(from, &Address(vec![0; 16])), peer_of(from), put(from, "x")));
    });
}

/// A socket with `IP_RECVERR`, and an address that takes none of its datagrams.
fn with_queue_of_errors() -> (i64, Address) {
    let [from, to] = [udp(), udp()];
    connect_to(to, &name_of(to));
    set(from, IPPROTO_IP, IP_RECVERR, 1);
    (from, name_of(to))
}

#[test]
fn with_a_queue_of_errors_any_socket_learns_of_a_refusal() {
    same(|seen: &Seen| {
        let (from, to) = with_queue_of_errors();
        see!(seen, receive(from, 1, MSG_ERRQUEUE));
        see!(seen, (put_to(from, "x", &to), ready_for(from, 0), get(from, 1), ready(from)));
        see!(seen, (receive(from, 1, MSG_DONTWAIT), pending_error(from), ready(from)));
        see!(seen, (set(from, IPPROTO_IP, IP_RECVERR, 0), ready(from)));
        see!(seen, (put_to(from, "x", &to), receive(from, 1, MSG_DONTWAIT | MSG_ERRQUEUE)));
    });
}

#[test]
fn the_entries_of_a_queue_of_errors_are_refused_by_name() {
    let seen = as_node(|_| {
        let (from, to) = with_queue_of_errors();
        put_to(from, "x", &to);
        receive(from, 1, MSG_ERRQUEUE);
    });
    assert!(seen.contains("Escaped") && seen.contains("MSG_ERRQUEUE"), "{seen}");
}

#[test]
fn a_shutdown_ends_a_read_that_would_wait() {
    same(|seen: &Seen| {
        ignore_broken_pipes();
        for socket in [udp(), connected()[0]] {
            see!(seen, (sys!(SYS_shutdown, socket, SHUT_RDWR), ready(socket)));
            see!(seen, (get(socket, 1), receive(socket, 1, 0), receive(socket, 1, MSG_DONTWAIT)));
            see!(seen, put_to(socket, "x", &name_of(socket)));
        }
    });
}

#[test]
fn control_messages_carry_class_address_and_segments() {
    same(|seen: &Seen| {
        let [from, to] = connected();
        see!(seen, [IP_RECVTOS, IP_PKTINFO].map(|name| set(to, IPPROTO_IP, name, 1)));
        let class = (IPPROTO_IP, IP_TOS, 2i32.to_le_bytes().to_vec());
        let segments = (IPPROTO_UDP, UDP_SEGMENT, 4u16.to_le_bytes().to_vec());
        see!(seen, send_message(from, "abcdefghij", &[class, segments]));
        see!(seen, [128, 24, 0].map(|room| receive_message(to, room)));
    });
}

#[test]
fn one_call_sends_and_receives_several_datagrams() {
    same(|seen: &Seen| {
        let [from, to] = connected();
        let mut bytes = [*b"one", *b"two", *b"six"];
        let mut parts = bytes.each_mut().map(|bytes| [part(bytes)]);
        let mut list = parts.each_mut().map(|parts| mmsghdr { msg_hdr: header(parts), msg_len: 0 });
        see!(seen, (sys!(SYS_sendmmsg, from, &raw mut list, 3, 0), list.map(|it| it.msg_len)));
        see!(seen, sys!(SYS_recvmmsg, to, &raw mut list[1], 2, 0, 0));
        see!(seen, sys!(SYS_recvmmsg, to, &raw mut list, 3, MSG_WAITFORONE, 0));
        see!(seen, (sys!(SYS_recvmmsg, to, &raw mut list, 3, MSG_DONTWAIT, 0), bytes));
    });
}

#[test]
fn small_datagrams_overflow_the_receive_buffer() {
    same(|seen: &Seen| {
        let [from, to] = connected();
        set(to, SOL_SOCKET, SO_RCVBUF, 20_000);
        assert!((0..200).all(|_| put(from, "x") == 1));
        ready_for(to, POLLIN);
        see!(seen, (0..200).all(|_| receive(to, 1, MSG_DONTWAIT).0 == 1));
    });
}

#[test]
fn a_connect_to_an_outside_address_shows_the_own_one() {
    let seen = as_node(|seen| {
        let socket = std::net::UdpSocket::bind("0.0.0.0:0").unwrap();
        socket.connect("192.0.2.1:80").unwrap();
        seen.note(
            "own",
            (socket.local_addr().unwrap().ip(), socket.send(b"x").unwrap_err().kind()),
        );
    });
    assert_eq!(seen, "own = (10.0.0.1, NetworkUnreachable)\nreturns\n");
}
