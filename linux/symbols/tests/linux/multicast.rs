//! Multicast and broadcast.
//!
//! On real Linux, these tests send and join only on the loopback device. The tests of `eth0` compare a node with
//! observations of Linux in `multicast.txt`, which `multicast.sh` makes in a network namespace of its own.

use std::net::{Ipv4Addr, Ipv6Addr};

use libc::*;

use super::net::*;
use super::{Seen, as_node, same};

/// Linux delivers a group to all sockets once any process has joined it. So a test that counts copies has a group of its own.
const GROUP: &str = "239.1.2.3";
const OTHER_GROUP: &str = "239.1.2.4";
const GROUP_V6: &str = "ff05::123";
const LOCALHOST: &str = "127.0.0.1";
const ANY: &str = "0.0.0.0";
const IPV6_MULTICAST_ALL: i32 = 29;

fn octets(ip: &str) -> [u8; 4] {
    ip.parse::<Ipv4Addr>().unwrap().octets()
}

/// An `ip_mreqn`.
fn by_index(group: &str, index: i32) -> [[u8; 4]; 3] {
    [octets(group), [0; 4], index.to_ne_bytes()]
}

/// Sets an option to an `ip_mreq`.
fn change(socket: i64, name: i32, group: &str, interface: &str) -> i64 {
    set(socket, IPPROTO_IP, name, [group, interface].map(octets))
}

fn join(socket: i64, group: &str, interface: &str) -> i64 {
    change(socket, IP_ADD_MEMBERSHIP, group, interface)
}

fn change_v6(socket: i64, name: i32, group: &str, index: u32) -> i64 {
    let group = in6_addr { s6_addr: group.parse::<Ipv6Addr>().unwrap().octets() };
    set(socket, IPPROTO_IPV6, name, ipv6_mreq { ipv6mr_multiaddr: group, ipv6mr_interface: index })
}

/// Sets an option to a `group_req`.
fn change_any(socket: i64, (level, name): (i32, i32), group: &str, index: u64) -> i64 {
    let mut request = [&index.to_le_bytes()[..], &Address::ip(group, 0).0].concat();
    request.resize(136, 0);
    set(socket, level, name, <[u8; 136]>::try_from(request).unwrap())
}

fn udp() -> i64 {
    new_socket(AF_INET, SOCK_DGRAM)
}

/// A socket that shares its address by an option.
fn sharing(option: i32, ip: &str, port: u16) -> i64 {
    let address = Address::ip(ip, port);
    let socket = nonblocking(new_socket(address.0[0].into(), SOCK_DGRAM));
    set(socket, SOL_SOCKET, option, 1);
    assert_eq!(bind_to(socket, &address), 0, "{ip}");
    socket
}

/// Sockets at these addresses, and their common port.
fn receivers<const N: usize>(option: i32, ips: [&str; N]) -> ([i64; N], u16) {
    // Linux may give a socket that shares its address the port of another test.
    let probe = bound(udp());
    let port = name_of(probe).port();
    shut(probe);
    (ips.map(|ip| sharing(option, ip, port)), port)
}

/// A socket whose multicast stays on the loopback device.
fn on_loopback() -> i64 {
    let socket = udp();
    assert_eq!(set(socket, IPPROTO_IP, IP_MULTICAST_IF, octets(LOCALHOST)), 0);
    socket
}

/// Sends a datagram. Returns the result, and the number of copies that each socket gets.
fn copies<const N: usize>(from: i64, (to, port): (&str, u16), all: [i64; N]) -> (i64, [usize; N]) {
    let sent = put_to(from, "x", &Address::ip(to, port));
    // A busy Linux may deliver it after the call.
    sys!(SYS_poll, 0, 0, 20);
    (sent, all.map(|socket| (0..9).take_while(|_| get(socket, 1).0 == 1).count()))
}

/// Waits for a datagram. Returns its sender and its control messages.
fn arrival(socket: i64) -> impl std::fmt::Debug {
    ready_for(socket, POLLIN);
    let (mut from, mut length) = (Address(vec![0; 28]), 28u32);
    let into = from.0.as_mut_ptr();
    sys!(SYS_recvfrom, socket, [0u8; 1].as_mut_ptr(), 1, MSG_PEEK, into, &raw mut length);
    (from.host(), receive_message(socket, 128).1)
}

#[test]
fn memberships_are_checked() {
    same(|seen: &Seen| {
        let (socket, ip) = (udp(), IPPROTO_IP);
        see!(seen, [GROUP, GROUP, "10.1.2.3"].map(|group| join(socket, group, LOCALHOST)));
        see!(seen, [1, 9999].map(|it| set(socket, ip, IP_ADD_MEMBERSHIP, by_index(GROUP, it))));
        see!(seen, (join(socket, GROUP, "192.0.2.77"), join(tcp(), GROUP, LOCALHOST)));
        see!(seen, set(socket, ip, IP_ADD_MEMBERSHIP, octets(GROUP)));
        see!(seen, option::<i32>(socket, ip, IP_ADD_MEMBERSHIP));
        let leave = |group| change(socket, IP_DROP_MEMBERSHIP, group, LOCALHOST);
        see!(seen, [OTHER_GROUP, "10.1.2.3", GROUP, GROUP].map(leave));
        for name in [MCAST_JOIN_GROUP, MCAST_JOIN_GROUP, MCAST_LEAVE_GROUP, MCAST_LEAVE_GROUP] {
            see!(seen, [GROUP, GROUP_V6].map(|group| change_any(socket, (ip, name), group, 1)));
        }
        see!(seen, (0..22).position(|nth| join(socket, &format!("239.0.0.{nth}"), LOCALHOST) != 0));

        let socket = new_socket(AF_INET6, SOCK_DGRAM);
        for name in [IPV6_ADD_MEMBERSHIP, IPV6_DROP_MEMBERSHIP] {
            let all = [(GROUP_V6, 9999), (GROUP_V6, 1), (GROUP_V6, 1), ("fd00::7", 1)];
            see!(seen, all.map(|(group, index)| change_v6(socket, name, group, index)));
        }
        for name in [MCAST_JOIN_GROUP, MCAST_LEAVE_GROUP, MCAST_LEAVE_GROUP] {
            see!(seen, [GROUP, GROUP_V6].map(|it| change_any(socket, (IPPROTO_IPV6, name), it, 1)));
        }
    });
}

#[test]
fn the_choice_of_an_interface_is_checked() {
    same(|seen: &Seen| {
        let (socket, ip) = (udp(), IPPROTO_IP);
        let chosen = || option::<[u8; 4]>(socket, ip, IP_MULTICAST_IF);
        for address in [LOCALHOST, "192.0.2.77", ANY] {
            see!(seen, (set(socket, ip, IP_MULTICAST_IF, octets(address)), chosen()));
        }
        see!(seen, (change(socket, IP_MULTICAST_IF, GROUP, LOCALHOST), chosen()));
        for index in [9999, 1] {
            see!(seen, (set(socket, ip, IP_MULTICAST_IF, by_index(GROUP, index)), chosen()));
        }
        see!(seen, (set(socket, ip, IP_MULTICAST_IF, 0u8), set(tcp(), ip, IP_MULTICAST_IF, 0)));
        let six = new_socket(AF_INET6, SOCK_DGRAM);
        see!(seen, [1, 9999].map(|index| set(six, IPPROTO_IPV6, IPV6_MULTICAST_IF, index)));
        see!(seen, option::<i32>(six, IPPROTO_IPV6, IPV6_MULTICAST_IF));
        see!(seen, [socket, six].map(|it| option::<i32>(it, ip, IP_MULTICAST_ALL)));
    });
}

#[test]
fn each_socket_of_a_group_gets_a_copy() {
    const GROUP: &str = "239.1.3.1";
    same(|seen: &Seen| {
        for option in [SO_REUSEADDR, SO_REUSEPORT] {
            let (all, port) = receivers(option, [ANY, ANY, GROUP, OTHER_GROUP, LOCALHOST, "::"]);
            let (from, to) = (on_loopback(), (GROUP, port));
            see!(seen, (copies(from, to, all), copies(from, ("224.0.0.1", port), all)));
            see!(seen, (join(all[0], GROUP, LOCALHOST), copies(from, to, all)));
            see!(seen, (join(all[5], GROUP, LOCALHOST), copies(from, to, all)));
            all.iter().for_each(|socket| _ = set(*socket, IPPROTO_IP, IP_MULTICAST_ALL, 0));
            see!(seen, copies(from, to, all));
            // Neither keeps a datagram from the loopback device.
            see!(
                seen,
                [IP_MULTICAST_LOOP, IP_MULTICAST_TTL].map(|it| set(from, IPPROTO_IP, it, 0))
            );
            see!(seen, copies(from, to, all));
            set(all[1], IPPROTO_IP, IP_MULTICAST_ALL, 1);
            see!(seen, change(all[0], IP_DROP_MEMBERSHIP, GROUP, LOCALHOST));
            see!(seen, (copies(from, to, all), shut(all[5]), copies(from, to, all)));
            all[..5].iter().for_each(|socket| _ = shut(*socket));
        }
    });
}

#[test]
fn connected_sockets_send_to_a_group_and_hear_one_sender() {
    const GROUP: &str = "239.1.3.2";
    same(|seen: &Seen| {
        let (all, port) = receivers(SO_REUSEADDR, [GROUP, ANY]);
        let [from, other] = [(); 2].map(|()| bound(on_loopback()));
        // No error comes back from a group without members.
        see!(seen, (connect_to(from, &Address::ip(GROUP, port)), put(from, "x"), put(from, "x")));
        see!(seen, (pending_error(from), peer_of(from).map(|it| it.host())));
        join(all[0], GROUP, LOCALHOST);
        see!(seen, all.map(|it| (connect_to(it, &name_of(from)), name_of(it).host())));
        see!(seen, [from, other].map(|from| copies(from, (GROUP, port), all)));
    });
}

#[test]
fn control_messages_name_the_group_and_the_hop_limit() {
    same(|seen: &Seen| {
        let (([to], port), from) = (receivers(SO_REUSEADDR, [ANY]), on_loopback());
        join(to, GROUP, LOCALHOST);
        see!(seen, [IP_PKTINFO, IP_RECVTTL].map(|name| set(to, IPPROTO_IP, name, 1)));
        set(from, IPPROTO_IP, IP_TTL, 9);
        see!(seen, (put_to(from, "x", &Address::ip(GROUP, port)), arrival(to)));
        set(from, IPPROTO_IP, IP_MULTICAST_TTL, 7);
        see!(seen, (put_to(from, "x", &Address::ip(GROUP, port)), arrival(to)));
    });
}

#[test]
fn a_broadcast_needs_its_option_and_reaches_each_socket() {
    const ALL: &str = "127.255.255.255";
    same(|seen: &Seen| {
        let (all, port) = receivers(SO_REUSEADDR, [ANY, ANY, ALL, LOCALHOST, "::"]);
        let (from, to) = (udp(), Address::ip(ALL, port));
        see!(seen, (copies(from, (ALL, port), all), connect_to(from, &to), connect_to(tcp(), &to)));
        set(from, SOL_SOCKET, SO_BROADCAST, 1);
        see!(seen, copies(from, (ALL, port), all));
        see!(seen, [IP_PKTINFO, IP_RECVTTL].map(|name| set(all[0], IPPROTO_IP, name, 1)));
        see!(seen, (connect_to(from, &to), put(from, "x"), arrival(all[0])));
    });
}

/// Uses `eth0`. On real Linux, it may run only in the namespace of `multicast.sh`.
fn on_ethernet(seen: &Seen) {
    let (all, port) = receivers(SO_REUSEADDR, [ANY, GROUP, "10.255.255.255", "255.255.255.255"]);
    let (from, to, ip) = (udp(), (GROUP, port), IPPROTO_IP);
    seen.note("join", [ANY, "10.0.0.1"].map(|interface| join(all[1], GROUP, interface)));
    seen.note("by default", copies(from, to, all));
    seen.note("on another interface", copies(on_loopback(), to, all));
    seen.note("from a loopback address", copies(bound(udp()), to, all));
    seen.note("no hops", (set(from, ip, IP_MULTICAST_TTL, 0), copies(from, to, all)));
    seen.note("no loop", (set(from, ip, IP_MULTICAST_LOOP, 0), copies(from, to, all)));
    set(from, SOL_SOCKET, SO_BROADCAST, 1);
    for address in ["10.255.255.255", "255.255.255.255"] {
        seen.note(address, copies(from, (address, port), all));
    }
    set(all[1], ip, IP_PKTINFO, 1);
    join(all[1], GROUP, LOCALHOST);
    seen.note("from a group", (put_to(all[1], "x", &Address::ip(GROUP, port)), arrival(all[1])));
    for index in [1, 2] {
        let from = udp();
        set(from, ip, IP_MULTICAST_IF, by_index(ANY, index));
        seen.note("by index", (connect_to(from, &Address::ip(GROUP, port)), name_of(from).host()));
        seen.note("arrival", (put(from, "x"), arrival(all[1])));
        let other = [3 - index, 0, 0].map(i32::to_ne_bytes).concat();
        seen.note(
            "by message",
            (send_message(from, "x", &[(ip, IP_PKTINFO, other)]), arrival(all[1])),
        );
    }
    let from = bound(udp());
    set(from, ip, IP_MULTICAST_IF, by_index(ANY, 2));
    seen.note("loopback address on eth0", put_to(from, "x", &Address::ip(GROUP, port)));
    seen.note("leave", [ANY; 2].map(|it| change(all[1], IP_DROP_MEMBERSHIP, GROUP, it)));

    let (all, port) = receivers(SO_REUSEADDR, ["::", "::", GROUP_V6, ANY]);
    let (from, to, ip) = (new_socket(AF_INET6, SOCK_DGRAM), (GROUP_V6, port), IPPROTO_IPV6);
    seen.note("no member", (copies(from, to, all), copies(from, ("ff02::1", port), all)));
    seen.note("join", [0, 0, 2].map(|it| change_v6(all[0], IPV6_ADD_MEMBERSHIP, GROUP_V6, it)));
    seen.note("by default", copies(from, to, all));
    seen.note("only members", (set(all[1], ip, IPV6_MULTICAST_ALL, 0), copies(from, to, all)));
    seen.note("no loop", (set(from, ip, IPV6_MULTICAST_LOOP, 0), copies(from, to, all)));
    seen.note("on lo", (set(from, ip, IPV6_MULTICAST_IF, 1), copies(from, to, all)));
    seen.note("ask", [IPV6_RECVPKTINFO, IPV6_RECVHOPLIMIT].map(|it| set(all[0], ip, it, 1)));
    seen.note("arrival", (put_to(all[2], "x", &Address::ip(GROUP_V6, port)), arrival(all[0])));
    seen.note("leave", [0; 2].map(|it| change_v6(all[0], IPV6_DROP_MEMBERSHIP, GROUP_V6, it)));
    let stream = new_socket(AF_INET6, SOCK_STREAM);
    seen.note(
        "TCP",
        [(tcp(), GROUP), (stream, GROUP_V6)].map(|it| bind_to(it.0, &Address::ip(it.1, 0))),
    );

    for request in [SIOCGIFFLAGS, SIOCGIFBRDADDR] {
        let mut value = [0u8; 40];
        value[..4].copy_from_slice(b"eth0");
        seen.note("ioctl", (sys!(SYS_ioctl, udp(), request, &raw mut value), &value[16..24]));
    }
}

#[test]
fn the_ethernet_interface_has_the_groups_of_linux() {
    if let Some(file) = std::env::var_os("STORMGLASS_RECORD_MULTICAST") {
        return std::fs::write(file, super::harness::on_linux(on_ethernet)).unwrap();
    }
    assert_eq!(as_node(on_ethernet), include_str!("multicast.txt"));
}
