//! Small buffers, and data that arrives in parts.

use std::time::Duration;

use stormglass_kernel::faults::{CONNECTION_CLOSED, SHORT_READ, SLOW_SEGMENT, SMALL_BUFFERS};
use stormglass_kernel::internal::Families;
use stormglass_kernel::{Errno, Kernel, Packet};
use stormglass_machine::{FaultFamily, NodeId, Rng, Time};

use super::{Network, read};

impl Network {
    fn allow<const N: usize>(&mut self, node: usize, family: &FaultFamily<N>) {
        let kernel =
            std::mem::replace(&mut self.0[node], Kernel::new(NodeId(0), 2, Rng::new(0, "", 0)));
        self.0[node] = kernel.with_faults(Families::of(&[family.on()], |_| false));
    }

    /// Delivers the only packet of node 0 with a fault.
    fn deliver_with<const N: usize>(&mut self, family: FaultFamily<N>, values: [u64; 4]) {
        let [packet] = <[Packet; 1]>::try_from(self.sent(0)).unwrap();
        self.allow(1, &family);
        self.0[1].deliver_with_faults(NodeId(0), packet, &mut |point| {
            point.description.ends_with(family.name()).then_some(values)
        });
    }

    /// Like [`connected`](Network::connected), with buffers of 4 KiB.
    fn with_small_buffers() -> (Network, i32, i32) {
        let (mut network, socket, listener) = Network::connecting();
        network.deliver_with(SMALL_BUFFERS, [32, 0, 0, 0]);
        network.deliver();
        let accepted = network.0[1].accept(listener).unwrap().0;
        (network, socket, accepted)
    }
}

#[test]
fn small_buffers_hold_in_both_directions_and_grow() {
    let (mut network, client, server) = Network::with_small_buffers();
    let mut bytes = vec![0; 300_000];
    for (writer, from, to) in [(0, client, server), (1, server, client)] {
        let mut taken = Vec::new();
        for _ in 0..33 {
            taken.push(network.0[writer].write(from, &bytes).unwrap() / 1024);
            assert_eq!(network.0[writer].write(from, &bytes), Err(Errno::EAGAIN));
            network.deliver();
            network.0[1 - writer].read(to, &mut bytes, false).unwrap();
            network.deliver();
        }
        assert_eq!(taken, [&[8; 32][..], &[256]].concat());
    }
}

#[test]
fn a_report_of_reads_does_not_reset_the_data_of_a_closed_socket() {
    let (mut network, client, server) = Network::with_small_buffers();
    network.0[0].shut_down(client, false, true).unwrap();
    network.0[1].write(server, &[0; 5_000]).unwrap();
    network.deliver();
    network.0[1].write(server, b"end").unwrap();
    network.0[1].close(server).unwrap();
    let delayed = network.sent(1);
    assert_eq!(network.0[0].read(client, &mut [0; 5_000], false), Ok(5_000));
    assert_eq!(network.deliver(), ["window of 80"]);
    delayed.into_iter().for_each(|packet| network.0[0].deliver(NodeId(1), packet));
    assert_eq!(read(&mut network.0[0], client), Ok(b"end".to_vec()));
}

#[test]
fn a_late_confirmation_does_not_reset_the_data_of_a_closed_socket() {
    let (mut network, socket, listener) = Network::connecting();
    for (from, to) in [(0, 1), (1, 0)] {
        let packet = network.sent(from).remove(0);
        network.0[to].deliver(NodeId(from as u32), packet);
    }
    let confirmation = network.sent(0).remove(0);
    network.0[0].shut_down(socket, false, true).unwrap();
    network.deliver();
    let accepted = network.0[1].accept(listener).unwrap().0;
    network.0[1].write(accepted, b"answer").unwrap();
    network.0[1].close(accepted).unwrap();
    let delayed = network.sent(1);
    network.0[1].deliver(NodeId(0), confirmation);
    network.deliver();
    delayed.into_iter().for_each(|packet| network.0[0].deliver(NodeId(1), packet));
    assert_eq!(read(&mut network.0[0], socket), Ok(b"answer".to_vec()));
}

#[test]
fn a_close_resets_the_connection_while_a_fault_holds_data_back() {
    for is_slow in [false, true] {
        let (mut network, client, server) = Network::connected();
        network.0[0].write(client, b"abcd").unwrap();
        match is_slow {
            true => network.deliver_with(SLOW_SEGMENT, [50, 7, 0, 0]),
            false => network.deliver_with(SHORT_READ, [2, 0, 0, 0]),
        }
        assert_eq!(read(&mut network.0[1], server), Ok(b"ab".to_vec()));
        network.0[1].close(server).unwrap();
        assert_eq!(network.deliver(), ["reset of 80"]);
    }
}

#[test]
fn a_connection_is_closed_within_an_answer_of_any_length() {
    for (answer, part) in [("abcd", "ab"), ("a", "")] {
        let (mut network, client, server) = Network::connected();
        network.0[1].write(server, answer.as_bytes()).unwrap();
        let mut packet = network.sent(1).remove(0);
        network.allow(0, &CONNECTION_CLOSED);
        let node = &mut network.0[0];
        node.decide_close(NodeId(1), &mut packet, &mut |_| Some([50, 0, 0, 0]));
        node.deliver(NodeId(1), packet);
        assert_eq!([read(node, client), read(node, client)], [Ok(part.into()), Ok(Vec::new())]);
    }
}

#[test]
fn data_arrives_in_at_most_64_parts() {
    let (mut network, client, server) = Network::connected();
    let sent = Vec::from_iter(0..200);
    network.0[0].write(client, &sent).unwrap();
    network.deliver_with(SHORT_READ, [2, 0, 0, 0]);
    let node = &mut network.0[1];
    let mut parts = vec![read(node, server).unwrap()];
    while node.deliver_rest() {
        parts.push(read(node, server).unwrap());
    }
    assert_eq!((parts.len(), parts[62].len(), parts.concat()), (64, 2, sent));
}

#[test]
fn later_segments_wait_for_the_end_of_a_slow_one() {
    let (mut network, client, server) = Network::connected();

    network.0[0].write(client, b"abcd").unwrap();
    network.deliver_with(SLOW_SEGMENT, [25, 7, 0, 0]);
    network.deliver();
    network.0[0].write(client, b"e").unwrap();
    network.0[0].close(client).unwrap();
    network.deliver();
    let (node, due) = (&mut network.0[1], Time::ZERO + Duration::from_millis(7));
    assert_eq!([read(node, server), read(node, server)], [Ok(b"abc".into()), Err(Errno::EAGAIN)]);
    assert_eq!(node.deadline(), Some(due));
    node.begin_step(due, due);
    assert_eq!([read(node, server), read(node, server)], [Ok(b"de".into()), Ok(Vec::new())]);
}
