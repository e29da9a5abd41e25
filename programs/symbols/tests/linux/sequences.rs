//! Random sequences of calls on sockets, pipes, counters and epoll sets.

use std::panic::catch_unwind;

use libc::*;
use stormglass_machine::Rng;

use super::net::*;
use super::{Seen, same};

const SEQUENCES: u64 = 100;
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

/// The open descriptors of a sequence. None of them blocks.
struct Sequence<'a> {
    seen: &'a Seen,
    rng: Rng,
    name: String,
    open: Vec<(i64, Kind)>,
    epoll: i64,
    /// Keep the ports of UDP in use, so that no datagram reaches another program.
    held: Vec<i64>,
}

impl Sequence<'_> {
    fn add(&mut self, kind: Kind, descriptors: &[i64]) {
        for descriptor in descriptors {
            if kind == Kind::Tcp {
                set(*descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
            }
            self.open.push((nonblocking(*descriptor), kind));
        }
        self.seen.note(&self.name, ("opens", kind, descriptors.len()));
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
        macro_rules! shown {
            ($call:expr $(, $argument:ident)*) => {
                format!("{} {:?} = {:?}", stringify!($call), ($($argument,)*), $call)
            };
        }
        let (it, kind) = self.open[nth];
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
                shown!(sys!(SYS_shutdown, it, how), how)
            }
            (10, Kind::Udp) => shown!(connect_to(it, &name_of(it))),
            (10 | 11, _) => shown!(shut(self.open.remove(nth).0)),
            (12, _) => {
                self.add(kind, &[sys!(SYS_dup, it)]);
                shown!(sys!(SYS_fcntl, it, F_GETFL))
            }
            (13, _) => shown!((unread(it), peer_of(it).map(drop))),
            (14, _) => shown!(pending_error(it)),
            (15, _) => shown!(selected(it)),
            (16 | 17, _) => {
                let (epoll, operation) = (self.epoll, 1 + self.rng.below(3) as i32);
                let all = [EPOLLIN, EPOLLOUT, EPOLLRDHUP, EPOLLONESHOT];
                let flags = all.into_iter().filter(|_| self.rng.below(2) == 0).sum();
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
}

fn run(seen: &Seen, seed: u64) {
    let (rng, epoll) = (Rng::new(seed, "calls", 0), sys!(SYS_epoll_create1, 0));
    let name = format!("seed {seed}");
    let mut sequence = Sequence { seen, rng, name, open: Vec::new(), epoll, held: Vec::new() };
    for _ in 0..CALLS {
        if sequence.open.is_empty() || sequence.rng.below(25) == 0 {
            sequence.create();
        }
        let nth = sequence.rng.below(sequence.open.len() as u64) as usize;
        let (kind, call) = (sequence.open[nth].1, sequence.call(nth));
        let all: Vec<_> = sequence.open.iter().map(|(descriptor, _)| ready(*descriptor)).collect();
        seen.note(&sequence.name, format_args!("{nth} {kind:?}: {call}, then {all:?}"));
    }
    let open = sequence.open.into_iter().map(|(descriptor, _)| descriptor);
    assert!(open.chain(sequence.held).chain([epoll]).all(|descriptor| shut(descriptor) == 0));
}

fn compare(first: u64, count: u64) {
    let once = || {
        same(move |seen: &Seen| {
            ignore_broken_pipes();
            (first..first + count).for_each(|seed| run(seen, seed));
        });
    };
    // Under load, Linux may deliver a packet only after its call has returned. A true difference repeats.
    if (0..2).all(|_| catch_unwind(once).is_err()) {
        once();
    }
}

#[test]
fn random_calls_have_the_results_of_linux() {
    compare(0, SEQUENCES);
}

#[test]
#[ignore = "slow"]
fn many_random_calls_have_the_results_of_linux() {
    compare(7_001_000, 10 * SEQUENCES);
}
