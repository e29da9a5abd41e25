//! A set on one node.

use serde::{Deserialize, Serialize};
use stormglass_checkers::{Set, SetStore};
use stormglass_machine::{Env, Input, Kind, Machine};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// The node responds before the number is on disk.
    Hasty,
    /// A restart takes its own marker for a number.
    Invents,
    /// After a restart, the node does not answer.
    Silent,
}

struct Numbers {
    bug: Bug,
    numbers: Vec<u64>,
    restarted: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
enum Request {
    Add(u64),
    Read,
}

impl Numbers {
    fn new(bug: Bug) -> Self {
        Numbers { bug, numbers: Vec::new(), restarted: false }
    }
}

impl Machine for Numbers {
    type Message = ();
    type Request = Request;
    type Response = Vec<u64>;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, number: u64) {
        self.numbers.push(number);
        self.restarted = true;
    }

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start if self.restarted && self.bug == Bug::Invents => self.numbers.push(0),
            Input::Request { .. } if self.restarted && self.bug == Bug::Silent => {}
            Input::Request { id, request: Request::Add(number) } => {
                self.numbers.push(number);
                if self.bug == Bug::Hasty {
                    env.write(number)
                } else {
                    env.persist(number)
                }
                env.respond(id, Vec::new());
            }
            Input::Request { id, request: Request::Read } => env.respond(id, self.numbers.clone()),
            _ => {}
        }
    }
}

impl SetStore for Numbers {
    fn add(number: u64) -> Request {
        Request::Add(number)
    }

    fn added(request: &Request) -> Option<u64> {
        if let Request::Add(number) = request { Some(*number) } else { None }
    }

    fn read() -> Request {
        Request::Read
    }

    fn reply(_: &Vec<u64>) -> Reply {
        Reply::Done
    }

    fn numbers(response: &Vec<u64>) -> Vec<u64> {
        response.clone()
    }
}

#[test]
fn a_healthy_set_passes() {
    assert_healthy(&Set::scenario("set", 1, |_| Numbers::new(Bug::None)));
}

#[test]
fn each_property_finds_a_bug_that_no_other_finds() {
    let set = |machine| Set::scenario::<Numbers>("set", 1, machine);
    assert_only_finds(Set::KEPT, &set(|_| Numbers::new(Bug::Hasty)));
    assert_only_finds(Set::ADDED, &set(|_| Numbers::new(Bug::Invents)));
    assert_only_finds(Set::PROGRESS, &set(|_| Numbers::new(Bug::Silent)));
}
