//! The bug of benchmarks/published/README.md, with the crate and its default settings alone. The test fails once it is
//! mended.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use quinn_proto::{Connection, ConnectionError, DatagramEvent, Dir, Endpoint, Event};

#[path = "../src/tls.rs"]
mod tls;

const CLIENT: usize = 0;
const SERVER: usize = 1;
const LATENCY: Duration = Duration::from_millis(600);

fn address(host: usize) -> SocketAddr {
    ([192, 0, 2, host as u8 + 1], 443).into()
}

/// A client connects, and writes `size` bytes at once. The network loses these datagrams with
/// handshake packets, each given by its sender and its number from 1. Returns the server's result.
fn handshake(size: usize, lost: &[(usize, u32)]) -> Result<(), ConnectionError> {
    #[expect(clippy::disallowed_methods, reason = "only differences to it are used")]
    let mut now = Instant::now();
    let mut endpoints = [None, Some(Arc::new(tls::server()))]
        .map(|server| Endpoint::new(Arc::default(), server, true, Some([1; 32])));
    let client = endpoints[CLIENT].connect(now, tls::client(), address(SERVER), tls::NAME);
    let mut connections = vec![client.expect("the configuration is valid").1];
    let (mut wire, mut sent) = (VecDeque::new(), [0, 0]);
    loop {
        for (host, connection) in connections.iter_mut().enumerate() {
            connection.handle_timeout(now);
            while let Some(event) = connection.poll() {
                match (host, event) {
                    (CLIENT, Event::Connected) => write(connection, size),
                    (SERVER, Event::Connected) => return Ok(()),
                    (SERVER, Event::ConnectionLost { reason }) => return Err(reason),
                    _ => {}
                }
            }
            let mut bytes = Vec::new();
            while connection.poll_transmit(now, 1, &mut bytes).is_some() {
                let is_handshake = bytes[0] & 0x80 != 0;
                sent[host] += u32::from(is_handshake);
                if !(is_handshake && lost.contains(&(host, sent[host]))) {
                    wire.push_back((now + LATENCY, 1 - host, bytes.clone()));
                }
                bytes.clear();
            }
        }
        now += Duration::from_millis(1);
        while let Some((_, to, bytes)) = wire.pop_front_if(|(arrival, ..)| *arrival <= now) {
            let (endpoint, reply) = (&mut endpoints[to], &mut Vec::new());
            match endpoint.handle(now, address(1 - to), None, None, bytes[..].into(), reply) {
                Some(DatagramEvent::NewConnection(incoming)) => {
                    let server = endpoint.accept(incoming, now, reply, None);
                    connections.push(server.expect("the client is valid").1);
                }
                Some(DatagramEvent::ConnectionEvent(_, event)) => {
                    connections[to].handle_event(event)
                }
                _ => panic!("each datagram belongs to the connection"),
            }
        }
    }
}

fn write(connection: &mut Connection, size: usize) {
    let id = connection.streams().open(Dir::Uni).expect("the server allows streams");
    assert_eq!(connection.send_stream(id).write(&vec![7; size]), Ok(size));
}

#[test]
fn a_full_congestion_window_blocks_the_handshake() {
    let lost = [(CLIENT, 4), (SERVER, 5)];
    assert_eq!(handshake(20_000, &[]), Ok(()));
    assert_eq!(handshake(100, &lost), Ok(()));
    assert_eq!(handshake(20_000, &lost), Err(ConnectionError::TimedOut));
}
