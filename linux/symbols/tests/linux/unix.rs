//! Unix sockets.

use libc::*;

use super::net::*;
use super::{Seen, same};

fn unix(kind: i32) -> i64 {
    new_socket(AF_UNIX, kind | SOCK_NONBLOCK)
}

#[test]
fn a_socket_is_found_by_its_file() {
    same(|seen: &Seen| {
        let (listener, client, name) = (unix(SOCK_STREAM), unix(SOCK_STREAM), Address::unix("s"));
        see!(seen, (connect_to(client, &name), sys!(SYS_listen, listener, 1), name_of(listener)));
        see!(seen, (bind_to(listener, &name), bind_to(client, &name), connect_to(client, &name)));
        let mut status: stat = unsafe { std::mem::zeroed() };
        see!(seen, (sys!(SYS_stat, c"s".as_ptr(), &raw mut status), status.st_mode));
        see!(seen, (connect_to(unix(SOCK_DGRAM), &name_of(listening(listener))), take(listener)));
        see!(seen, sys!(SYS_rename, c"s".as_ptr(), c"t".as_ptr()));
        let name = Address::unix("t");
        see!(seen, (connect_to(client, &name), connect_to(client, &name), put(client, "early")));
        let server = take(listener);
        see!(seen, (get(server, 9), name_of(server), peer_of(server), peer_of(client)));
        let own = [sys!(SYS_getpid), sys!(SYS_geteuid), sys!(SYS_getegid)].map(|id| id as i32);
        see!(seen, [client, server].map(|end| option(end, SOL_SOCKET, SO_PEERCRED) == Ok(own)));
        shut(listener);
        see!(seen, (connect_to(unix(SOCK_STREAM), &name), bind_to(unix(SOCK_STREAM), &name)));
    });
}

#[test]
fn a_listener_has_an_abstract_name_and_a_backlog() {
    same(|seen: &Seen| {
        let listener = unix(SOCK_SEQPACKET);
        bind_to(listener, &Address::unix(""));
        let name = name_of(listener);
        see!(seen, (name.0.len(), name.0[2], bind_to(unix(SOCK_SEQPACKET), &name)));
        sys!(SYS_listen, listener, 1);
        let clients = [(); 3].map(|()| unix(SOCK_SEQPACKET));
        see!(seen, (clients.map(|client| connect_to(client, &name)), ready(listener)));
        see!(seen, (take(listener) > 0, connect_to(clients[2], &name), shut(listener)));
        see!(seen, clients.map(|client| (ready(client), get(client, 1), get(client, 1))));
    });
}

#[test]
fn datagrams_name_their_sender() {
    same(|seen: &Seen| {
        let [named, unnamed, receiver] = [(); 3].map(|()| unix(SOCK_DGRAM));
        let (from, to) = (Address::unix("from"), Address::unix("to"));
        see!(seen, (bind_to(named, &from), bind_to(receiver, &to), put(named, "x")));
        see!(seen, (put_to(named, "a", &to), put_to(unnamed, "b", &to)));
        see!(seen, (sender(receiver), sender(receiver), sender(receiver)));
        see!(seen, (connect_to(receiver, &from), put_to(unnamed, "c", &to), shut(named)));
        see!(seen, (put(receiver, "x"), put(receiver, "x")));
    });
}

#[test]
fn descriptors_travel_with_messages() {
    same(|seen: &Seen| {
        for kind in [SOCK_STREAM, SOCK_DGRAM] {
            let ([from, to], [reader, writer]) = (pair(kind), new_pipe());
            let rights = [(SOL_SOCKET, SCM_RIGHTS, (writer as i32).to_le_bytes().to_vec())];
            see!(seen, ["ab", "cd", "ef"].map(|text| send_message(from, text, &rights)));
            see!(seen, (shut(writer), send_message(from, "gh", &rights)));
            let (received, controls) = receive_message(to, 64);
            let passed = i32::from_le_bytes(controls[0].2[..].try_into().unwrap()).into();
            see!(seen, (received, put(passed, "x"), shut(passed), get(reader, 9)));
            see!(seen, (receive_message(to, 0), get(reader, 9), shut(to), get(reader, 9)));
        }
    });
}

#[test]
fn a_full_socket_is_reported_when_it_has_room() {
    same(|seen: &Seen| {
        for kind in [SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET] {
            let ([from, to], epoll) = (pair(kind | SOCK_NONBLOCK), sys!(SYS_epoll_create1, 0));
            control(epoll, EPOLL_CTL_ADD, from, EPOLLOUT | EPOLLET, 1);
            while put(from, [0; 1000]) > 0 {}
            see!(seen, (put(from, "x"), ready(from), events(epoll, 1, 0)));
            while get(to, 1000).0 > 0 {}
            see!(seen, (events(epoll, 1, 0), put(from, "x")));
        }
    });
}
