//! Random sequences of calls on sockets, pipes, counters and epoll sets.

use std::collections::BTreeMap;

use libc::*;
use stormglass_machine::Rng;

use super::net::*;
use super::{Seen, for_each_seed, same_in_some_run};

const CALLS: usize = 60;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Tcp,
    Listener,
    Udp,
    Unix(i32),
    Pipe,
    Counter,
}

impl Kind {
    /// True if Linux also reports an edge to these flags without news: after it has freed a sent packet, or on a
    /// timer of TCP. The simulator leaves those out.
    fn repeats_edges(self, flags: i32, has_shut_down: bool) -> bool {
        match self {
            Kind::Tcp => has_shut_down,
            Kind::Udp | Kind::Unix(_) => flags & EPOLLOUT != 0,
            Kind::Listener | Kind::Pipe | Kind::Counter => false,
        }
    }
}

struct Open {
    descriptor: i64,
    kind: Kind,
    /// The flags whose edges are watched.
    flags: i32,
    /// The readiness and the number of unread bytes after the last call.
    state: (i16, i32),
}

/// The open descriptors of a sequence. None of them blocks.
struct Sequence<'a> {
    seen: &'a Seen,
    rng: &'a mut Rng,
    name: &'a str,
    open: Vec<Open>,
    epoll: i64,
    /// A second set, which watches the edges of all descriptors. It is read after each call.
    edges: i64,
    has_shut_down: bool,
    /// Keep the ports of UDP in use, so that no datagram reaches another program.
    held: Vec<i64>,
}

impl Sequence<'_> {
    fn add(&mut self, kind: Kind, descriptors: &[i64]) {
        for &descriptor in descriptors {
            if kind == Kind::Tcp {
                set(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
            }
            let flags = *self.rng.pick(&[EPOLLIN, EPOLLOUT, EPOLLIN | EPOLLOUT | EPOLLRDHUP]);
            control(self.edges, EPOLL_CTL_ADD, descriptor, flags | EPOLLET, descriptor as u64);
            self.open.push(Open {
                descriptor: nonblocking(descriptor),
                kind,
                flags,
                state: (0, 0),
            });
            self.seen.note(self.name, ("opens", kind, flags));
        }
    }

    fn create(&mut self) {
        match self.rng.below(9) {
            0 | 1 => self.add(Kind::Tcp, &connection()),
            2 => self.add(Kind::Listener, &[listening(bound(tcp()))]),
            3 => {
                let ends = [(); 2].map(|()| bound(new_socket(AF_INET, SOCK_DGRAM)));
                for (from, to) in [(ends[0], ends[1]), (ends[1], ends[0])] {
                    connect_to(from, &name_of(to));
                    self.held.push(sys!(SYS_dup, from));
                }
                self.add(Kind::Udp, &ends);
            }
            4 => self.add(Kind::Pipe, &new_pipe()),
            5 => {
                let flags = *self.rng.pick(&[0, EFD_SEMAPHORE]);
                self.add(Kind::Counter, &[sys!(SYS_eventfd2, 2, flags)]);
            }
            _ => {
                let kind = *self.rng.pick(&[SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET]);
                self.add(Kind::Unix(kind), &pair(kind));
            }
        }
    }

    /// Makes one call. Returns its name and its result.
    fn call(&mut self, nth: usize) -> String {
        let Open { descriptor: it, kind, .. } = self.open[nth];
        let length = *self.rng.pick(&[0, 1, 3, 8, 20]);
        match (self.rng.below(20), kind) {
            (0..4, Kind::Listener) => {
                let client = tcp();
                set(client, SOL_SOCKET, SO_SNDTIMEO, [1i64, 0]);
                let result = connect_to(client, &name_of(it));
                self.add(Kind::Tcp, &[client]);
                format!("connect = {result}")
            }
            (4..7, Kind::Listener) => {
                let accepted = take(it);
                self.add(Kind::Tcp, &[accepted][..usize::from(accepted >= 0)]);
                format!("accept = {}", accepted.min(0))
            }
            (0..4, Kind::Counter) => {
                shown!(put(it, &[3, 0, 0, 0, 0, 0, 0, 0][..length.min(8)]), length)
            }
            // Versions of Linux differ in whether an empty packet counts as unread.
            (0..4, Kind::Unix(SOCK_SEQPACKET)) if length == 0 => shown!(put(it, "packet")),
            // They also differ in the error of a socket that is shut down and has lost its peer.
            (0..4, Kind::Unix(SOCK_DGRAM)) => {
                let sent = put(it, &"abcdefghijklmnopqrst"[..length]);
                let is_closed = [libc::ENOTCONN, libc::EPIPE].contains(&(-sent as i32));
                format!("put {length} = {:?}", (!is_closed).then_some(sent))
            }
            (0..4, _) => shown!(put(it, &"abcdefghijklmnopqrst"[..length]), length),
            (4..7, _) => shown!(get(it, length), length),
            (7, _) => {
                let flags = *self.rng.pick(&[0, MSG_PEEK, MSG_WAITALL]);
                shown!(receive(it, length + 1, flags), length, flags)
            }
            // Its port would be free for other programs.
            (8 | 9, Kind::Listener) => shown!(ready(it)),
            (8 | 9, _) => {
                let how = self.rng.below(3);
                self.has_shut_down |= kind == Kind::Tcp;
                shown!(sys!(SYS_shutdown, it, how), how)
            }
            (10, Kind::Udp) => shown!(connect_to(it, &name_of(it))),
            (10 | 11, _) => {
                self.open.remove(nth);
                shown!((control(self.edges, EPOLL_CTL_DEL, it, 0, 0), shut(it)))
            }
            (12, _) => {
                self.add(kind, &[sys!(SYS_dup, it)]);
                shown!(sys!(SYS_fcntl, it, F_GETFL))
            }
            (13, _) => shown!((unread(it), peer_of(it).map(drop))),
            (14, _) => shown!(pending_error(it)),
            (15, _) => shown!(selected(it)),
            (16 | 17, _) => {
                let (epoll, operation) = (self.epoll, 1 + self.rng.below(3) as i32);
                let all = [EPOLLIN, EPOLLOUT, EPOLLRDHUP, EPOLLONESHOT, EPOLLET];
                let mut flags = all.into_iter().filter(|_| self.rng.below(2) == 0).sum();
                if kind.repeats_edges(flags, true) {
                    flags &= !EPOLLET;
                }
                let data = self.rng.below(1000);
                shown!(control(epoll, operation, it, flags, data), operation, flags, data)
            }
            _ => {
                let mut all = events(self.epoll, 64, 0).unwrap();
                all.sort_unstable();
                shown!(all)
            }
        }
    }

    /// The readiness of each descriptor, and its edge since the last call.
    fn observe(&mut self) -> Vec<(i16, Option<u32>)> {
        let edges = BTreeMap::from_iter(events(self.edges, 128, 0).unwrap());
        let observe = |open: &mut Open| {
            let state = (ready(open.descriptor), unread(open.descriptor).unwrap_or(0));
            let before = std::mem::replace(&mut open.state, state);
            let has_input = state.1 > before.1 && open.flags & EPOLLIN != 0;
            let is_certain = has_input || !open.kind.repeats_edges(open.flags, self.has_shut_down);
            let edge = edges.get(&(open.descriptor as u64)).copied();
            (state.0, edge.filter(|flags| is_certain || flags & !(before.0 as u32) != 0))
        };
        self.open.iter_mut().map(observe).collect()
    }
}

fn run(seen: &Seen, name: &str, rng: &mut Rng) {
    ignore_broken_pipes();
    let [epoll, edges] = [(); 2].map(|()| sys!(SYS_epoll_create1, 0));
    let (open, held) = (Vec::new(), Vec::new());
    let mut sequence = Sequence { seen, rng, name, open, epoll, edges, has_shut_down: false, held };
    for _ in 0..CALLS {
        if sequence.open.is_empty() || sequence.rng.below(25) == 0 {
            sequence.create();
        }
        let nth = sequence.rng.below(sequence.open.len() as u64) as usize;
        let (kind, call) = (sequence.open[nth].kind, sequence.call(nth));
        seen.note(name, format_args!("{nth} {kind:?}: {call}, then {:?}", sequence.observe()));
    }
    let open = sequence.open.into_iter().map(|open| open.descriptor);
    assert!(
        open.chain(sequence.held).chain([epoll, edges]).all(|descriptor| shut(descriptor) == 0)
    );
}

#[test]
fn random_calls_have_the_results_of_linux() {
    same_in_some_run(for_each_seed(0..100, run));
}

#[test]
#[ignore = "slow"]
fn many_random_calls_have_the_results_of_linux() {
    same_in_some_run(for_each_seed(7_001_000..7_002_000, run));
}
