//! The timers of TCP. The times are those of tcp(7).

use std::time::Duration;

use super::*;

const KEEP_ALIVE: (i32, i32) = (1, 9);
const KEEP_IDLE: (i32, i32) = (6, 4);
const KEEP_INTERVAL: (i32, i32) = (6, 5);
const KEEP_COUNT: (i32, i32) = (6, 6);
const SYN_COUNT: (i32, i32) = (6, 7);
const USER_TIMEOUT: (i32, i32) = (6, 18);

const HOUR: Duration = Duration::from_secs(3600);

#[derive(Clone, Copy, PartialEq)]
enum Link {
    Whole,
    Cut,
}

impl Network {
    /// Fires the timers of node 0 for at most an hour. Returns their times in milliseconds.
    fn fire(&mut self, link: Link) -> Vec<u64> {
        let mut times = Vec::new();
        while let Some(now) = self.0[0].deadline().filter(|now| *now < Time::ZERO + HOUR) {
            times.push(now.as_nanos() / 1_000_000);
            self.0[0].begin_step(now, now);
            match link {
                Link::Whole => drop(self.deliver()),
                Link::Cut => drop(self.sent(0)),
            }
        }
        times
    }

    fn set(&mut self, socket: i32, options: &[((i32, i32), i32)]) {
        for (name, value) in options {
            self.0[0].set_option(socket, *name, *value).unwrap();
        }
    }

    fn lose_power(&mut self) {
        self.0[1] = Kernel::new(NodeId(1), 2, Rng::new(8, "node", 1));
    }

    fn error(&mut self, socket: i32) -> Option<Errno> {
        self.0[0].take_error(socket).unwrap()
    }
}

/// A socket whose first packet is lost.
fn connecting(options: &[((i32, i32), i32)]) -> (Network, i32) {
    let mut network = Network::new();
    let socket = network.0[0].stream_socket().unwrap();
    network.set(socket, options);
    assert_eq!(network.0[0].connect(socket, service(80)), Err(Errno::EINPROGRESS));
    network.sent(0);
    (network, socket)
}

fn with_keepalive() -> (Network, i32) {
    let (mut network, client, _) = Network::connected();
    network.set(client, &[(KEEP_ALIVE, 1), (KEEP_IDLE, 600), (KEEP_INTERVAL, 2), (KEEP_COUNT, 3)]);
    (network, client)
}

#[test]
fn a_connect_is_repeated_until_it_times_out() {
    let usual = [1, 3, 7, 15, 31, 63, 127].map(|seconds| seconds * 1000);
    for (options, times) in [
        (&[][..], &usual[..]),
        (&[(SYN_COUNT, 1)], &usual[..2]),
        (&[(USER_TIMEOUT, 1500)], &[1000, 1500]),
    ] {
        let (mut network, socket) = connecting(options);
        assert_eq!(network.fire(Link::Cut), times);
        assert_eq!(network.error(socket), Some(Errno::ETIMEDOUT));
    }
}

#[test]
fn a_repeated_connect_opens_the_connection() {
    let (mut network, socket) = connecting(&[]);
    listen(&mut network.0[1], service(80));
    assert_eq!(network.fire(Link::Whole), [1000]);
    assert_eq!(network.0[0].remote_address(socket), Ok(service(80)));
}

#[test]
fn keepalive_ends_only_a_dead_connection() {
    let (mut network, client) = with_keepalive();
    assert_eq!(network.fire(Link::Whole), [600_000, 1_200_000, 1_800_000, 2_400_000, 3_000_000]);
    assert_eq!(network.error(client), None);

    let (mut network, client) = with_keepalive();
    assert_eq!(network.fire(Link::Cut), [600_000, 602_000, 604_000, 606_000]);
    assert_eq!(network.error(client), Some(Errno::ETIMEDOUT));

    let (mut network, client) = with_keepalive();
    network.lose_power();
    assert_eq!(network.fire(Link::Whole), [600_000]);
    assert_eq!(network.error(client), Some(Errno::ECONNRESET));
}

#[test]
fn data_without_an_answer_times_out() {
    for (timeout, end) in [(0, 924_600), (5000, 5000)] {
        for link in [Link::Whole, Link::Cut] {
            let (mut network, client, _) = Network::connected();
            network.set(client, &[(USER_TIMEOUT, timeout)]);
            network.0[0].write(client, b"request").unwrap();
            let times = network.fire(link);
            let error = network.error(client);
            match link {
                Link::Whole => assert_eq!((times.len(), error), (1, None)),
                Link::Cut => {
                    assert_eq!((times.last(), error), (Some(&end), Some(Errno::ETIMEDOUT)))
                }
            }
        }
    }
}

#[test]
fn probes_of_a_full_window_find_a_dead_peer_and_spare_a_slow_one() {
    let full = || {
        let (mut network, client, _) = Network::connected();
        while network.0[0].write(client, &[0; 65_536]).is_ok() {}
        network.deliver();
        (network, client)
    };
    let (mut network, client) = full();
    let times = network.fire(Link::Whole);
    assert_eq!((&times[..4], network.error(client)), (&[200, 600, 1400, 3000][..], None));
    assert!(times.len() < 50, "{times:?}");

    let (mut network, client) = full();
    network.lose_power();
    assert_eq!(network.fire(Link::Whole), [200]);
    assert_eq!(network.error(client), Some(Errno::ECONNRESET));
}

#[test]
fn an_answered_request_leaves_no_timer() {
    let (mut network, client, server) = Network::connected();
    for (node, socket) in [(0, client), (1, server)] {
        network.0[node].write(socket, b"text").unwrap();
        network.deliver();
    }
    assert_eq!(network.0.each_ref().map(Kernel::deadline), [None; 2]);
}
