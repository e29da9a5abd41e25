//! UDP on the loopback device.

use libc::*;

use super::net::*;
use super::{Seen, same};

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
