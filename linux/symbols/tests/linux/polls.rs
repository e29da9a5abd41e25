//! Waits for several descriptors.

use libc::*;

use super::net::*;
use super::{Seen, same};

fn new_epoll() -> i64 {
    sys!(SYS_epoll_create1, 0)
}

#[test]
fn epoll_checks_its_arguments() {
    same(|seen: &Seen| {
        let (epoll, other, [reader, writer]) = (new_epoll(), new_epoll(), new_pipe());
        let add = |epoll, descriptor| control(epoll, EPOLL_CTL_ADD, descriptor, EPOLLIN, 0);
        see!(
            seen,
            (add(epoll, reader), add(epoll, reader), add(epoll, epoll), add(reader, writer))
        );
        see!(seen, [EPOLL_CTL_MOD, EPOLL_CTL_DEL, 9].map(|it| control(epoll, it, writer, 0, 0)));
        see!(seen, [EPOLL_CTL_MOD, EPOLL_CTL_DEL].map(|it| control(epoll, it, epoll, 0, 0)));
        see!(seen, (add(epoll, other), add(other, epoll), shut(writer), add(epoll, writer)));
        see!(seen, (events(epoll, 0, 0), events(reader, 1, 0), get(epoll, 8)));
        see!(seen, (sys!(SYS_epoll_create, 0), sys!(SYS_epoll_create1, 1)));
    });
}

#[test]
fn an_edge_is_reported_once_for_each_write() {
    same(|seen: &Seen| {
        let counter = sys!(SYS_eventfd2, 0, EFD_NONBLOCK);
        for [reader, writer] in [new_pipe(), pair(SOCK_STREAM), [counter; 2]] {
            let epoll = new_epoll();
            control(epoll, EPOLL_CTL_ADD, reader, EPOLLIN | EPOLLET, 1);
            for _ in 0..2 {
                see!(
                    seen,
                    (put(writer, 1u64.to_le_bytes()), events(epoll, 4, 0), events(epoll, 4, 0))
                );
            }
            see!(
                seen,
                (control(epoll, EPOLL_CTL_MOD, reader, EPOLLIN | EPOLLET, 2), events(epoll, 4, 0))
            );
            see!(seen, (get(reader, 8), events(epoll, 4, 0), shut(writer), events(epoll, 4, 0)));
        }
    });
}

#[test]
fn input_is_no_edge_for_a_writer() {
    same(|seen: &Seen| {
        let datagrams = [(); 2].map(|()| bound(new_socket(AF_INET, SOCK_DGRAM)));
        connect_to(datagrams[1], &name_of(datagrams[0]));
        for [watched, other] in [connection(), datagrams, pair(SOCK_STREAM), pair(SOCK_DGRAM)] {
            let epoll = new_epoll();
            control(epoll, EPOLL_CTL_ADD, watched, EPOLLOUT | EPOLLET, 1);
            see!(seen, (events(epoll, 4, 0), put(other, "a"), ready_for(watched, POLLIN)));
            see!(seen, events(epoll, 4, 0));
        }
    });
}

#[test]
fn ready_descriptors_take_turns() {
    same(|seen: &Seen| {
        let (epoll, outer) = (new_epoll(), new_epoll());
        control(outer, EPOLL_CTL_ADD, epoll, EPOLLIN, 9);
        see!(seen, (events(outer, 1, 10), ready(epoll)));
        for data in 0..3 {
            control(epoll, EPOLL_CTL_ADD, new_pipe()[1], EPOLLOUT, data);
        }
        see!(seen, ([(); 3].map(|()| events(epoll, 2, 0)), events(outer, 1, 0), ready(epoll)));
    });
}

#[test]
fn a_watch_lasts_as_long_as_any_duplicate() {
    same(|seen: &Seen| {
        let (epoll, [_, writer]) = (new_epoll(), new_pipe());
        let copy = sys!(SYS_dup, writer);
        control(epoll, EPOLL_CTL_ADD, writer, EPOLLOUT, 1);
        see!(seen, (shut(writer), events(epoll, 2, 0), shut(copy), events(epoll, 2, 0)));
    });
}

#[test]
fn poll_and_select_know_closed_descriptors_and_timeouts() {
    same(|seen: &Seen| {
        let [reader, writer] = new_pipe();
        let mut list = [reader, -1].map(|it| pollfd { fd: it as i32, events: POLLIN, revents: 7 });
        see!(seen, (sys!(SYS_poll, &raw mut list, 2, 10), list.map(|it| it.revents)));
        let (mut set, mut timeout) = (1u64 << sys!(SYS_dup2, reader, 50), [0i64, 10_000]);
        see!(seen, (sys!(SYS_select, 51, &raw mut set, 0, 0, &raw mut timeout), set, timeout));
        see!(seen, (shut(writer), ready(writer), ready(reader), selected(reader)));
        set = 1 << 50;
        see!(seen, (shut(50), sys!(SYS_select, 51, &raw mut set, 0, 0, &raw mut timeout)));
        see!(seen, sys!(SYS_ppoll, &raw mut list, 2, [0i64, -1].as_ptr(), 0, 8));
    });
}

#[test]
fn a_pipe_takes_small_writes_whole() {
    same(|seen: &Seen| {
        ignore_broken_pipes();
        let [reader, writer] = new_pipe();
        sys!(SYS_fcntl, writer, F_SETPIPE_SZ, 65_536);
        see!(seen, (put(writer, [0; 65_000]), ready(writer), put(writer, [0; 1000])));
        see!(seen, (put(writer, [0; 536]), put(writer, "x"), unread(reader), unread(writer)));
        see!(seen, (get(reader, 4096).0, ready(writer), put(writer, [0; 5000])));
        see!(
            seen,
            (put(reader, "x"), get(writer, 1), shut(reader), ready(writer), put(writer, "x"))
        );
    });
}

#[test]
fn a_counter_has_a_limit() {
    same(|seen: &Seen| {
        let counter = sys!(SYS_eventfd2, 1, EFD_NONBLOCK);
        see!(seen, [u64::MAX, u64::MAX - 2, 1, 0].map(|value| put(counter, value.to_le_bytes())));
        see!(seen, (ready(counter), get(counter, 7), get(counter, 9), get(counter, 8)));
        let epoll = new_epoll();
        control(epoll, EPOLL_CTL_ADD, counter, EPOLLOUT | EPOLLET, 1);
        see!(seen, (put(counter, (u64::MAX - 1).to_le_bytes()), events(epoll, 1, 0)));
        see!(seen, (get(counter, 8), events(epoll, 1, 0)));
    });
}

#[test]
fn duplicates_share_their_status_and_not_their_flags() {
    same(|seen: &Seen| {
        let [reader, writer] = new_pipe();
        let flags = |it: i64| (sys!(SYS_fcntl, it, F_GETFD), sys!(SYS_fcntl, it, F_GETFL));
        see!(
            seen,
            (sys!(SYS_dup3, writer, 50, O_CLOEXEC), flags(50), flags(writer), flags(reader))
        );
        see!(seen, (sys!(SYS_fcntl, 50, F_SETFL, 0), flags(writer), sys!(SYS_dup3, 50, 50, 0)));
        see!(seen, (sys!(SYS_dup2, 50, 50), sys!(SYS_dup2, 51, 50), sys!(SYS_dup2, 50, -1i64)));
        see!(seen, (shut(writer), get(reader, 1), sys!(SYS_dup2, reader, 50), get(50, 1)));
        see!(seen, (sys!(SYS_close_range, 50, 51, 0), shut(50)));
    });
}
