//! The servers of the log as a queue: the leader is the broker, and a follower is the consumer.

use stormglass_checkers::{MessageQueue, Queue};
use stormglass_machine::NodeId;
use stormglass_simulator::Reply;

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

#[test]
#[ignore = "slow"]
fn a_healthy_queue_passes() {
    assert_healthy(&Queue::scenario("broker", 3, |node| Server::new(Bug::None, node)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let servers = |machine| Queue::scenario::<Server>("broker", 3, machine);
    assert_only_finds(Queue::SENT, &servers(|node| Server::new(Bug::Invented, node)));
    assert_only_finds(Queue::ONCE, &servers(|node| Server::new(Bug::Repeated, node)));
    assert_only_finds(Queue::ORDERED, &servers(|node| Server::new(Bug::Reversed, node)));
    assert_only_finds(Queue::DELIVERED, &servers(|node| Server::new(Bug::Hasty, node)));
    assert_only_finds(Queue::PROGRESS, &servers(|node| Server::new(Bug::Refusing, node)));
}
