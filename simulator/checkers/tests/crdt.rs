//! A set that only grows, whose replicas send it to each other.

use std::time::Duration;

use stormglass_checkers::{Crdt, Replica, digest};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// Users see the numbers in the order in which they have arrived.
    Unsorted,
    /// A restart adds a number that is not sent.
    Hidden,
    /// A replica responds before the number is on disk.
    Hasty,
}

struct Set {
    bug: Bug,
    node: NodeId,
    numbers: Vec<u64>,
}

const NODES: u32 = 3;

#[derive(Clone, Hash, Debug, Kind)]
struct Numbers(Vec<u64>);

impl Set {
    fn new(bug: Bug, node: NodeId) -> Self {
        Set { bug, node, numbers: Vec::new() }
    }

    fn sorted(&self) -> Vec<u64> {
        let mut numbers = self.numbers.clone();
        numbers.sort();
        numbers
    }

    fn merge(&mut self, numbers: &[u64], env: &mut Env<'_, Self>) {
        for number in numbers {
            if !self.numbers.contains(number) {
                self.numbers.push(*number);
                env.write(*number);
            }
        }
        env.flush();
    }
}

impl Machine for Set {
    type Message = Numbers;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, number: u64) {
        self.numbers.push(number);
    }

    fn state(&self) -> &'static str {
        "Merging"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { id, request: number } => {
                if self.bug == Bug::Hasty {
                    env.respond(id, ());
                }
                self.merge(&[number], env);
                env.respond(id, ());
            }
            Input::Message { message: Numbers(numbers), .. } => self.merge(&numbers, env),
            Input::Start | Input::Timer(()) => {
                let hidden = 1_000 + u64::from(self.node.0);
                let restarted = matches!(input, Input::Start) && !self.numbers.is_empty();
                if self.bug == Bug::Hidden && restarted {
                    self.merge(&[hidden], env);
                }
                let numbers = self.numbers.iter().copied().filter(|number| *number < 1_000);
                let next = NodeId((self.node.0 + 1) % NODES);
                env.send(next, Numbers(numbers.collect()));
                env.set_timer((), Duration::from_millis(200));
            }
        }
    }
}

impl Replica for Set {
    fn version(&self) -> u64 {
        digest(self.sorted())
    }

    fn value(&self) -> u64 {
        if self.bug == Bug::Unsorted { digest(&self.numbers) } else { digest(self.sorted()) }
    }

    fn contains(&self, number: u64) -> bool {
        self.numbers.contains(&number)
    }

    fn add(number: u64) -> u64 {
        number
    }

    fn added(request: &u64) -> Option<u64> {
        Some(*request)
    }
}

#[test]
#[ignore = "slow"]
fn a_healthy_set_passes() {
    assert_healthy(&Crdt::scenario("sets", NODES, |node| Set::new(Bug::None, node)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let sets = |machine| Crdt::scenario::<Set>("sets", NODES, machine);
    assert_only_finds(Crdt::EQUAL, &sets(|node| Set::new(Bug::Unsorted, node)));
    assert_only_finds(Crdt::CONVERGED, &sets(|node| Set::new(Bug::Hidden, node)));
    assert_only_finds(Crdt::COMPLETE, &sets(|node| Set::new(Bug::Hasty, node)));
}
