//! Identifiers that consist of a counter and the number of the node.

use stormglass_checkers::{IdentifierSource, Identifiers};
use stormglass_machine::{Env, Input, Machine};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// A node responds before its counter is on disk.
    Hasty,
    /// After a restart, a node does not answer.
    Silent,
}

struct Counter {
    bug: Bug,
    count: u64,
    restarted: bool,
}

impl Counter {
    fn new(bug: Bug) -> Self {
        Counter { bug, count: 0, restarted: false }
    }
}

impl Machine for Counter {
    type Message = ();
    type Request = ();
    type Response = u64;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, count: u64) {
        (self.count, self.restarted) = (count, true);
    }

    fn state(&self) -> &'static str {
        "Counting"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, .. } = input else { return };
        if self.restarted && self.bug == Bug::Silent {
            return;
        }
        self.count += 1;
        if self.bug == Bug::Hasty {
            env.write(self.count)
        } else {
            env.persist(self.count)
        }
        env.respond(id, self.count * 10 + u64::from(env.node().0));
    }
}

impl IdentifierSource for Counter {
    fn generate() {}

    fn reply(_: &u64) -> Reply {
        Reply::Done
    }

    fn identifier(response: &u64) -> Option<u128> {
        Some((*response).into())
    }
}

#[test]
fn healthy_counters_pass() {
    assert_healthy(&Identifiers::scenario("counters", 3, |_| Counter::new(Bug::None)));
}

#[test]
fn each_property_finds_a_bug_that_no_other_finds() {
    let counters = |machine| Identifiers::scenario::<Counter>("counters", 3, machine);
    assert_only_finds(Identifiers::UNIQUE, &counters(|_| Counter::new(Bug::Hasty)));
    assert_only_finds(Identifiers::PROGRESS, &counters(|_| Counter::new(Bug::Silent)));
}
