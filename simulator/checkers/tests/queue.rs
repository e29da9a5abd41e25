//! The servers of the log as a queue: the leader is the broker, and a follower is the consumer.

use stormglass_checkers::{MessageQueue, Queue};
use stormglass_machine::NodeId;
use stormglass_simulator::{Plain, Reply};

use crate::log::{Append, Bug, LEADER, Response, Server};
use crate::{assert_healthy, assert_only_finds};

const CONSUMER: NodeId = NodeId(1);

impl MessageQueue for Server {
    fn delivered(&self) -> u64 {
        if self.node == CONSUMER { self.log.len() as u64 } else { 0 }
    }

    fn delivery(&self, position: u64) -> u64 {
        self.log[position as usize]
    }

    fn send(number: u64) -> Append {
        Append(number)
    }

    fn sent(&Append(number): &Append) -> Option<u64> {
        Some(number)
    }

    fn reply(response: &Response) -> Reply {
        match response {
            Response::Appended => Reply::Done,
            Response::NotLeader => Reply::Elsewhere(Some(LEADER)),
        }
    }
}

fn servers(machine: fn(NodeId) -> Server) -> Plain<Server, Queue> {
    Queue::scenario("broker", 3, machine)
}

#[test]
fn a_healthy_queue_passes() {
    assert_healthy(&servers(|node| Server::new(Bug::None, node)));
}

#[test]
fn each_property_finds_a_bug_that_no_other_finds() {
    let only_finds = |property, machine| assert_only_finds(property, &servers(machine));
    only_finds(Queue::SENT, |node| Server::new(Bug::Invented, node));
    only_finds(Queue::ONCE, |node| Server::new(Bug::Repeated, node));
    only_finds(Queue::ORDERED, |node| Server::new(Bug::Reversed, node));
    only_finds(Queue::DELIVERED, |node| Server::new(Bug::Hasty, node));
    only_finds(Queue::PROGRESS, |node| Server::new(Bug::Refusing, node));
}
