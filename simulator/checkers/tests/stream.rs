//! A stream on one node, which sends new events to its watches in batches. It is also the machine of
//! the set.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_checkers::{EventStream, Stream};
use stormglass_machine::{Env, Input, Kind, Machine, RequestId};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
pub enum Bug {
    None,
    /// A watch begins with the next new event.
    OnlyNew,
    /// A batch has its newest event first.
    Reversed,
    /// A batch has at most two events. The others are dropped.
    Overflows,
    /// Events are sent before they are on disk.
    Hasty,
    /// After a restart, the node does not answer.
    Silent,
    /// A restart takes its own marker for a number.
    Invents,
}

pub struct Broker {
    bug: Bug,
    numbers: Vec<u64>,
    /// The watches, each with its next position.
    watches: Vec<(RequestId, usize)>,
    restarted: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
pub enum Request {
    Publish(u64),
    Watch(u64),
    Read,
}

impl Broker {
    pub fn new(bug: Bug) -> Self {
        Broker { bug, numbers: Vec::new(), watches: Vec::new(), restarted: false }
    }

    fn send_batches(&mut self, env: &mut Env<'_, Self>) {
        for (id, next) in self.watches.iter_mut().filter(|(_, next)| *next < self.numbers.len()) {
            let mut batch: Vec<_> = (0..).zip(self.numbers.iter().copied()).skip(*next).collect();
            *next = self.numbers.len();
            match self.bug {
                Bug::Reversed => batch.reverse(),
                Bug::Overflows => batch.truncate(2),
                _ => {}
            }
            env.respond(*id, batch);
        }
    }
}

impl Machine for Broker {
    type Message = ();
    type Request = Request;
    type Response = Vec<(u64, u64)>;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, number: u64) {
        self.numbers.push(number);
        if !self.restarted && self.bug == Bug::Invents {
            self.numbers.push(0);
        }
        self.restarted = true;
    }

    fn state(&self) -> &'static str {
        "Streaming"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let Input::Request { id, request } = input else { return self.send_batches(env) };
        match request {
            _ if self.restarted && self.bug == Bug::Silent => return,
            Request::Read => return env.respond(id, (0..).zip(self.numbers.clone()).collect()),
            Request::Publish(number) => {
                self.numbers.push(number);
                if self.bug == Bug::Hasty { env.write(number) } else { env.persist(number) }
            }
            Request::Watch(from) => {
                let oldest = if self.bug == Bug::OnlyNew { self.numbers.len() } else { 0 };
                self.watches.push((id, oldest.max(from as usize)));
            }
        }
        env.respond(id, Vec::new());
        env.set_timer((), Duration::from_millis(50));
    }
}

impl EventStream for Broker {
    fn publish(number: u64) -> Request {
        Request::Publish(number)
    }

    fn watch(from: u64) -> Request {
        Request::Watch(from)
    }

    fn watched(request: &Request) -> Option<u64> {
        if let Request::Watch(from) = request { Some(*from) } else { None }
    }

    fn reply(_: &Self::Response) -> Reply {
        Reply::Done
    }

    fn events(batch: &Self::Response) -> Vec<(u64, u64)> {
        batch.clone()
    }
}

#[test]
fn a_healthy_stream_passes() {
    assert_healthy(&Stream::scenario("stream", 1, |_| Broker::new(Bug::None)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let stream = |machine| Stream::scenario::<Broker>("stream", 1, machine);
    assert_only_finds(Stream::RESUMED, &stream(|_| Broker::new(Bug::OnlyNew)));
    assert_only_finds(Stream::ORDERED, &stream(|_| Broker::new(Bug::Reversed)));
    assert_only_finds(Stream::COMPLETE, &stream(|_| Broker::new(Bug::Overflows)));
    assert_only_finds(Stream::AGREED, &stream(|_| Broker::new(Bug::Hasty)));
    assert_only_finds(Stream::PROGRESS, &stream(|_| Broker::new(Bug::Silent)));
}
