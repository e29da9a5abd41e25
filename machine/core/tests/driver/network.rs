//! Messages, connections, and peers that the test plays itself.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;

use stormglass_machine::NodeId;
use stormglass_machine::driver::MAX_ENCODED_BYTES;

use crate::cluster::{Cluster, ask, connect, wait};
use crate::echo::Request;

#[test]
fn three_nodes_exchange_messages() {
    let cluster = Cluster::new(3);
    let nodes = [0, 1, 2].map(|node| cluster.start(node));
    for node in &nodes {
        ask(node, Request::Greet(3));
    }
    for (id, node) in (0..).zip(&nodes) {
        wait(node, move |echo| {
            let met = |peer| echo.greeted.contains(&peer) && echo.echoed.contains(&peer);
            (0..3).all(|peer| peer == id || met(NodeId(peer)))
        });
        assert!(node.handle().traffic().received >= 4, "two greetings and two echoes");
    }
    for node in nodes {
        node.stop().expect("the node stops cleanly");
    }
}

#[test]
#[ignore = "slow"]
fn peers_reconnect_to_a_restarted_node() {
    let cluster = Cluster::new(2);
    let first = cluster.start(0);
    ask(&first, Request::Greet(2));
    for _ in 0..2 {
        let second = cluster.start(1);
        wait(&second, |echo| echo.greeted.contains(&NodeId(0)));
        second.stop().expect("the node stops cleanly");
    }
}

#[test]
fn a_message_to_the_node_itself_arrives_and_one_to_an_unknown_node_is_lost() {
    let cluster = Cluster::new(1);
    let node = cluster.start(0);
    ask(&node, Request::Send(NodeId(0), 5));
    wait(&node, |echo| echo.received.contains(&5));
    ask(&node, Request::Send(NodeId(9), 5));
    assert_eq!(node.handle().traffic().lost, 1);
}

/// Connects as a node with version 1 of the protocol.
pub fn connect_as(from: u32, to: u32, address: SocketAddr) -> TcpStream {
    let mut stream = connect(address);
    let numbers = [1, from, to].map(u32::to_le_bytes).concat();
    stream.write_all(b"STORMNET").expect("the node reads");
    stream.write_all(&numbers).expect("the node reads");
    stream
}

pub fn framed(encoding: &[u8]) -> Vec<u8> {
    [&(encoding.len() as u32).to_le_bytes(), encoding].concat()
}

/// Waits until the peer closes the connection, possibly after an answer.
pub fn is_closed(mut stream: &TcpStream) -> bool {
    match stream.read_to_end(&mut Vec::new()) {
        Ok(_) => true,
        Err(error) => error.kind() == std::io::ErrorKind::ConnectionReset,
    }
}

/// The encoding of an enum variant with a value below 128.
pub fn encoded(variant: &str, value: u8) -> Vec<u8> {
    // The tags of a map with one field, and of a text with this length.
    [&[0x81, 0xa0 + variant.len() as u8], variant.as_bytes(), &[value]].concat()
}

#[test]
#[ignore = "slow"]
fn invalid_data_closes_only_its_own_connection() {
    let cluster = Cluster::new(2);
    let node = cluster.start(0);
    let address = cluster.address(0);
    let greeting = encoded("Greeting", 5);
    let message = framed(&greeting);

    let mut refused = 0;
    let mut send_invalid = |mut stream: TcpStream, bytes: &[u8]| {
        // The node may already have closed the connection.
        let _ = stream.write_all(bytes);
        assert!(is_closed(&stream), "{bytes:?} is accepted");
        refused += 1;
    };
    send_invalid(connect(address), b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
    send_invalid(connect(address), b"STORMNET\x02\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\0");
    send_invalid(connect_as(7, 0, address), &message);
    send_invalid(connect_as(1, 1, address), &message);
    send_invalid(connect_as(0, 0, address), &message);
    send_invalid(connect_as(1, 0, address), &u32::MAX.to_le_bytes());
    send_invalid(connect_as(1, 0, address), &(MAX_ENCODED_BYTES as u32 + 1).to_le_bytes());
    send_invalid(connect_as(1, 0, address), &framed(&[]));
    send_invalid(connect_as(1, 0, address), &framed(&[&greeting[..], &[0]].concat()));
    send_invalid(connect_as(1, 0, address), &framed(&encoded("Goodbye", 5)));
    // A text with an announced length of 2^32 - 1 bytes.
    let mut text = encoded("Text", 0xdb);
    text.extend([255; 4]);
    send_invalid(connect_as(1, 0, address), &framed(&text));

    let traffic = node.handle().traffic();
    assert_eq!((traffic.refused, traffic.received), (refused, 0));

    let mut truncated = connect_as(1, 0, address);
    truncated.write_all(&message[..5]).expect("the node reads");
    drop(truncated);
    let mut valid = connect_as(1, 0, address);
    valid.write_all(&message).expect("the node reads");
    wait(&node, |echo| echo.received == [5]);
}

#[test]
fn silent_connections_are_limited_and_do_not_delay_a_stop() {
    let cluster = Cluster::new(2);
    let node = cluster.start(0);
    let silent: Vec<_> = (0..100).map(|_| connect(cluster.address(0))).collect();
    assert!(is_closed(&silent[99]));
    let refused = node.handle().traffic().refused;
    assert!(refused < 100, "all {refused} had a thread until their timeout");
    node.stop().expect("the node stops cleanly");
}

/// Reads a greeting with a value below 128, and returns the value.
fn receive_greeting(stream: &mut TcpStream) -> u8 {
    let mut length = [0; 4];
    stream.read_exact(&mut length).expect("a message arrives");
    let mut encoding = vec![0; u32::from_le_bytes(length) as usize];
    stream.read_exact(&mut encoding).expect("a message arrives");
    let value = *encoding.last().expect("it is not empty");
    assert_eq!(encoding, encoded("Greeting", value));
    value
}

/// The first write to a connection that the peer has closed would succeed, and the message be lost.
#[test]
#[ignore = "slow"]
fn a_closed_connection_is_detected_before_the_next_message() {
    let cluster = Cluster::new(2);
    let node = cluster.start(0);
    ask(&node, Request::Send(NodeId(1), 1));
    assert_eq!(receive_greeting(&mut cluster.accept_as(1)), 1);
    for value in 2..20 {
        ask(&node, Request::Send(NodeId(1), value));
    }
    assert_eq!(receive_greeting(&mut cluster.accept_as(1)), 2);
}

/// The test plays the receiver, and reads the data file as soon as a message arrives.
#[test]
#[ignore = "slow"]
fn a_record_is_in_the_file_before_the_message_after_its_flush_is_sent() {
    let cluster = Cluster::new(2);
    let node = cluster.start(0);
    ask(&node, Request::PersistAndSend { rounds: 50, to: NodeId(1) });

    let mut stream = cluster.accept_as(1);
    for _ in 0..50 {
        let value = receive_greeting(&mut stream);
        assert!(records(&cluster.data(0)).contains(&value), "{value} was sent too early");
    }
}

/// Reads the values in a data file without the driver. Each record is a value below 128 behind
/// twenty bytes, which include the number of durable bytes at the time of the write.
fn records(path: &Path) -> Vec<u8> {
    let bytes = fs::read(path).expect("the file can be read");
    let mut records = Vec::new();
    let length = 20 + encoded("Value", 0).len();
    let mut offset = 28;
    while offset + length <= bytes.len() {
        let durable = u64::from_le_bytes(bytes[offset + 4..offset + 12].try_into().expect("8"));
        assert_eq!(durable, offset as u64, "the previous record was not flushed");
        offset += length;
        records.push(bytes[offset - 1]);
    }
    records
}

#[test]
fn a_message_beyond_the_maximum_length_is_counted() {
    let cluster = Cluster::new(2);
    let node = cluster.start(0);
    ask(&node, Request::SendText(NodeId(1), MAX_ENCODED_BYTES));
    assert_eq!(node.handle().traffic().too_long, 1);
}

/// The test plays a peer that accepts a connection but never reads.
#[test]
#[ignore = "slow"]
fn the_queue_of_a_peer_is_bounded_in_bytes() {
    let mut cluster = Cluster::new(2);
    let node = cluster.start(0);
    for _ in 0..6 {
        ask(&node, Request::SendText(NodeId(1), MAX_ENCODED_BYTES - 100));
    }
    assert!(node.handle().traffic().lost > 0, "all messages are queued");
    // Closes the peer's listener, so that the node does not wait for it when it stops.
    cluster.listeners.truncate(1);
}
