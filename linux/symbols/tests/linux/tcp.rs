//! TCP on the loopback device.

use libc::*;

use super::net::*;
use super::{Seen, as_node, same};

#[test]
fn a_socket_without_a_connection_has_its_errors() {
    same(|seen: &Seen| {
        ignore_broken_pipes();
        let (socket, listener) = (tcp(), nonblocking(listening(bound(tcp()))));
        for socket in [socket, listener] {
            see!(seen, (get(socket, 4), put(socket, "x"), peer_of(socket), ready(socket)));
            see!(
                seen,
                (take(socket), unread(socket), option::<i32>(socket, SOL_SOCKET, SO_ACCEPTCONN))
            );
        }
        see!(seen, (connect_to(listener, &name_of(listener)), name_of(socket)));
        see!(seen, [SHUT_RD, SHUT_WR, 7].map(|how| sys!(SYS_shutdown, tcp(), how)));
        see!(
            seen,
            (bind_to(new_pipe()[0], &name_of(listener)), bind_to(socket, &Address::unix("a")))
        );
        see!(seen, bind_to(listener, &Address::ip("127.0.0.1", 0)));
    });
}

#[test]
fn connect_reports_its_result_once() {
    same(|seen: &Seen| {
        let (server, client) = (bound(tcp()), nonblocking(tcp()));
        let (address, blocking) = (name_of(server), tcp());
        see!(seen, connect_to(blocking, &address));
        see!(seen, (connect_to(client, &address), ready_for(client, POLLOUT), peer_of(client)));
        see!(seen, (connect_to(client, &address), connect_to(client, &address)));
        see!(
            seen,
            (ready_for(client, POLLOUT), pending_error(client), connect_to(client, &address))
        );
        listening(server);
        see!(seen, (connect_to(client, &address), ready_for(client, POLLOUT)));
        see!(seen, (connect_to(client, &address), connect_to(client, &address)));
        see!(seen, peer_of(take(server)) == Ok(name_of(client)));
        see!(seen, connect_to(blocking, &address));
    });
}

#[test]
fn a_full_backlog_delays_a_connect() {
    same(|seen: &Seen| {
        let server = bound(tcp());
        sys!(SYS_listen, server, 0);
        see!(seen, (connect_to(tcp(), &name_of(server)), ready_for(server, POLLIN)));
        let (late, hasty) = (nonblocking(tcp()), tcp());
        set(hasty, SOL_SOCKET, SO_SNDTIMEO, [0i64, 20_000]);
        see!(seen, (connect_to(hasty, &name_of(server)), shut(hasty)));
        see!(seen, (connect_to(late, &name_of(server)), connect_to(late, &name_of(server))));
        see!(seen, (ready(late), put(late, "x"), get(late, 1)));
        take(server);
        see!(seen, ready_for(late, POLLOUT));
    });
}

#[test]
fn each_direction_ends_by_itself() {
    same(|seen: &Seen| {
        ignore_broken_pipes();
        let [client, server] = connection();
        see!(seen, (put(client, "last"), sys!(SYS_shutdown, client, SHUT_WR), put(client, "x")));
        see!(seen, (ready_for(server, POLLRDHUP), unread(server), receive(server, 2, MSG_PEEK)));
        see!(seen, (receive(server, 9, MSG_WAITALL), get(server, 9), put(server, "answer")));
        see!(seen, (shut(server), ready_for(client, POLLRDHUP), get(client, 9), peer_of(client)));
        see!(seen, sys!(SYS_shutdown, client, SHUT_RDWR));
        let idle = nonblocking(connection()[0]);
        see!(seen, (get(idle, 1), sys!(SYS_shutdown, idle, SHUT_RD), ready(idle), get(idle, 1)));
    });
}

#[test]
fn unread_data_and_a_linger_of_zero_reset() {
    same(|seen: &Seen| {
        ignore_broken_pipes();
        for lingers in [false, true] {
            let [client, server] = connection();
            if lingers {
                set(server, SOL_SOCKET, SO_LINGER, [1, 0]);
            } else {
                put(client, "unread");
                ready_for(server, POLLIN);
            }
            see!(seen, (option::<[i32; 2]>(server, SOL_SOCKET, SO_LINGER), put(server, "a")));
            see!(seen, (shut(server), ready_for(client, 0), peer_of(client)));
            see!(seen, (get(client, 4), get(client, 4), get(client, 4), put(client, "x")));
        }
    });
}

#[test]
fn a_port_is_shared_only_by_agreement() {
    same(|seen: &Seen| {
        let with = |name| {
            let socket = tcp();
            set(socket, SOL_SOCKET, name, 1);
            socket
        };
        for name in [SO_KEEPALIVE, SO_REUSEADDR, SO_REUSEPORT] {
            let (first, second) = (bound(with(name)), with(name));
            let address = name_of(first);
            see!(seen, (bind_to(tcp(), &address), bind_to(second, &address)));
            see!(seen, (bind_to(with(name), &name_of(listening(first))), name));
            if name_of(second) == address {
                see!(seen, sys!(SYS_listen, second, 1));
            }
            see!(seen, bind_to(tcp(), &Address::ip("127.0.0.2", address.port())));

            // The server closes first, and so its address is in `TIME_WAIT`.
            let (listener, client) = (listening(bound(with(name))), tcp());
            let address = name_of(listener);
            connect_to(client, &address);
            shut(take(listener));
            ready_for(client, POLLRDHUP);
            see!(seen, (shut(client), shut(listener), bind_to(with(name), &address)));
        }
    });
}

#[test]
fn listeners_on_one_port_share_the_connections() {
    same(|seen: &Seen| {
        let [first, second] = [(); 2].map(|()| tcp());
        see!(seen, [first, second].map(|socket| set(socket, SOL_SOCKET, SO_REUSEPORT, 1)));
        bind_to(second, &name_of(bound(first)));
        see!(seen, [first, second].map(|socket| sys!(SYS_listen, socket, 64)));
        assert!((0..64).all(|_| connect_to(tcp(), &name_of(first)) == 0));
        see!(seen, [first, second].map(|socket| ready_for(socket, POLLIN)));
    });
}

#[test]
fn the_info_of_a_socket_begins_with_its_state() {
    same(|seen: &Seen| {
        let state = |socket| option::<u8>(socket, IPPROTO_TCP, TCP_INFO);
        let [client, server] = connection();
        see!(seen, [tcp(), listening(bound(tcp())), client, server].map(state));
        sys!(SYS_shutdown, client, SHUT_WR);
        see!(seen, (get(server, 1), state(server)));
        sys!(SYS_shutdown, server, SHUT_WR);
        see!(seen, (get(client, 1), state(client)));
    });
}

#[test]
fn options_are_checked_and_read_back() {
    same(|seen: &Seen| {
        let listener = listening(bound(tcp()));
        let tcp_names =
            [TCP_NODELAY, TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_SYNCNT, TCP_USER_TIMEOUT];
        let names = tcp_names.map(|name| (IPPROTO_TCP, name)).into_iter();
        let names = names.chain([(SOL_SOCKET, SO_KEEPALIVE), (IPPROTO_IP, IP_TTL)]);
        for (level, name) in names.clone() {
            see!(seen, (name, [-2, 0, 40_000, 9].map(|value| set(listener, level, name, value))));
        }
        connect_to(tcp(), &name_of(listener));
        let accepted = take(listener);
        see!(
            seen,
            names.map(|(level, name)| option::<i32>(accepted, level, name)).collect::<Vec<_>>()
        );
        let (client, nodelay) = (connection()[0], |it| option::<i32>(it, IPPROTO_TCP, TCP_NODELAY));
        see!(seen, (nodelay(client), set(client, IPPROTO_TCP, TCP_NODELAY, 1), nodelay(client)));
        for name in [SO_SNDBUF, SO_RCVBUF] {
            for size in [1, 10_000] {
                see!(
                    seen,
                    (
                        set(accepted, SOL_SOCKET, name, size),
                        option::<i32>(accepted, SOL_SOCKET, name)
                    )
                );
            }
        }
        see!(
            seen,
            [SO_TYPE, SO_DOMAIN, SO_PROTOCOL].map(|name| option::<i32>(accepted, SOL_SOCKET, name))
        );
        see!(
            seen,
            (
                set(accepted, SOL_SOCKET, SO_KEEPALIVE, 1u8),
                set(accepted, IPPROTO_IPV6, IPV6_V6ONLY, 1)
            )
        );
        see!(seen, set(accepted, SOL_SOCKET, SO_RCVTIMEO, [0i64, 1_000_000]));
        see!(seen, (set(accepted, SOL_SOCKET, SO_RCVTIMEO, [0i64, 20_000]), get(accepted, 1)));
        see!(seen, option::<[i64; 2]>(accepted, SOL_SOCKET, SO_RCVTIMEO));
    });
}

#[test]
fn a_missing_option_fails_and_the_program_goes_on() {
    let seen = as_node(|_| assert!(set(tcp(), SOL_SOCKET, SO_BINDTODEVICE, *b"eth0") < 0));
    assert_eq!(seen, "returns\n");
}

#[test]
fn small_buffers_take_a_part_of_a_write() {
    same(|seen: &Seen| {
        let (listener, client) = (bound(tcp()), tcp());
        set(listener, SOL_SOCKET, SO_RCVBUF, 4096);
        set(client, SOL_SOCKET, SO_SNDBUF, 4096);
        connect_to(client, &name_of(listening(listener)));
        let server = take(listener);
        let written = put(nonblocking(client), [7; 100_000]);
        see!(seen, (1..100_000).contains(&written));
        see!(seen, receive(server, written as usize, MSG_WAITALL).0 == written);
        see!(seen, ready_for(client, POLLOUT));
    });
}

#[test]
fn ipv6_sockets_reach_ipv4_unless_they_are_limited() {
    // Some containers have no IPv6.
    if std::net::UdpSocket::bind("[::1]:0").is_err() {
        return;
    }
    same(|seen: &Seen| {
        let six = || new_socket(AF_INET6, SOCK_STREAM);
        let listener = six();
        see!(seen, (name_of(listener), bind_to(listener, &Address::ip("::1", 0))));
        see!(
            seen,
            (
                connect_to(six(), &name_of(listening(listener))),
                set(listener, IPPROTO_IPV6, IPV6_V6ONLY, 1)
            )
        );
        see!(seen, peer_of(take(listener)).map(|peer| peer.host()));

        let listener = listening(bound(tcp()));
        let mapped = Address::ip("::ffff:127.0.0.1", name_of(listener).port());
        for is_limited in [0, 1] {
            let client = six();
            set(client, IPPROTO_IPV6, IPV6_V6ONLY, is_limited);
            see!(seen, (connect_to(client, &mapped), name_of(client).host()));
        }
    });
}

/// A real socket on all addresses would be open to other computers.
#[test]
fn a_listener_on_all_addresses_takes_both_families() {
    let seen = as_node(|_| {
        for is_limited in [false, true] {
            let listener = new_socket(AF_INET6, SOCK_STREAM);
            set(listener, IPPROTO_IPV6, IPV6_V6ONLY, i32::from(is_limited));
            bind_to(listener, &Address::ip("::", 0));
            let port = name_of(listening(listener)).port();
            assert_eq!(
                connect_to(new_socket(AF_INET6, SOCK_STREAM), &Address::ip("fd00::1", port)),
                0
            );
            assert_eq!(name_of(take(listener)).host().to_string(), "fd00::1");
            assert_eq!(connect_to(tcp(), &Address::ip("127.0.0.1", port)) < 0, is_limited);
            assert_eq!(bind_to(tcp(), &Address::ip("0.0.0.0", port)) == 0, is_limited);
            if !is_limited {
                assert_eq!(peer_of(take(listener)).unwrap().host().to_string(), "::ffff:127.0.0.1");
            }
        }
    });
    assert_eq!(seen, "returns\n");
}

#[test]
fn the_interfaces_are_those_of_the_node() {
    let seen = as_node(|seen| unsafe {
        let (mut entry, mut found) = (std::ptr::null_mut(), Vec::new());
        assert_eq!(getifaddrs(&raw mut entry), 0);
        while let Some(ifaddrs { ifa_next, ifa_name, ifa_addr, .. }) = entry.as_ref() {
            if [AF_INET, AF_INET6].contains(&(**ifa_addr).sa_family.into()) {
                let address = Address(ifa_addr.cast::<[u8; 24]>().read().to_vec());
                found.push(format!("{} {}", if_nametoindex(*ifa_name), address.host()));
            }
            entry = *ifa_next;
        }
        seen.note("found", found.join(", "));
    });
    assert_eq!(seen, "found = \"1 127.0.0.1, 2 10.0.0.1, 1 ::1, 2 fd00::1\"\nreturns\n");
}
