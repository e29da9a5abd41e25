//! A lease that node 0 grants to all nodes.

use std::time::Duration;

use stormglass_checkers::{Lock, LockHolder};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, RequestId, Time};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// The holder keeps the lease for too long.
    TooLong,
    /// The tokens begin again after a restart.
    ForgottenToken,
    /// After a restart, nobody gets the lease.
    HeldForEver,
}

struct Server {
    bug: Bug,
    /// The latest token that node 0 has granted, and the end of its lease.
    granted: (u64, Time),
    /// The request of this node, and when it has asked for the lease.
    asked: Option<(RequestId, Time)>,
    /// The token of this node, and the end of its lease.
    held: Option<(u64, Time)>,
}

const GRANTS: NodeId = NodeId(0);
const LEASE: Duration = Duration::from_millis(300);
/// The holder stops earlier, since its clock may be slower.
const MARGIN: Duration = Duration::from_millis(10);

#[derive(Clone, Hash, Debug, Kind)]
enum Message {
    Ask(RequestId),
    Grant(RequestId, u64),
    Busy(RequestId),
}

impl Server {
    fn new(bug: Bug) -> Self {
        Server { bug, granted: (0, Time::ZERO), asked: None, held: None }
    }
}

impl Machine for Server {
    type Message = Message;
    type Request = ();
    type Response = bool;
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, token: u64) {
        self.granted.0 = token;
    }

    fn state(&self) -> &'static str {
        if self.held.is_some() { "Holding" } else { "Waiting" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let now = env.now();
        match input {
            Input::Start => {
                let restarted = self.granted.0 > 0;
                self.granted.1 = now + LEASE;
                if restarted && self.bug == Bug::HeldForEver {
                    self.granted.1 = Time::MAX;
                }
                if self.bug == Bug::ForgottenToken {
                    self.granted.0 = 0;
                }
            }
            Input::Timer(()) => {}
            Input::Request { id, .. } => {
                self.asked = Some((id, now));
                env.send(GRANTS, Message::Ask(id));
            }
            Input::Message { from, message: Message::Ask(id) } => {
                if now < self.granted.1 {
                    return env.send(from, Message::Busy(id));
                }
                self.granted = (self.granted.0 + 1, now + LEASE);
                env.persist(self.granted.0);
                env.send(from, Message::Grant(id, self.granted.0));
            }
            Input::Message { message: Message::Busy(id), .. } => {
                if self.asked.take_if(|(asked, _)| *asked == id).is_some() {
                    env.respond(id, false);
                }
            }
            Input::Message { message: Message::Grant(id, token), .. } => {
                if let Some((_, asked)) = self.asked.take_if(|(asked, _)| *asked == id) {
                    let end = asked + (LEASE - MARGIN);
                    let too_long = self.bug == Bug::TooLong && now < end;
                    self.held = Some((token, if too_long { end + LEASE } else { end }));
                    env.respond(id, true);
                }
            }
        }
    }
}

impl LockHolder for Server {
    fn token(&self, now: Time) -> Option<u64> {
        self.held.filter(|(_, end)| now < *end).map(|(token, _)| token)
    }

    fn acquire() {}

    fn reply(granted: &bool) -> Reply {
        if *granted { Reply::Done } else { Reply::Elsewhere(None) }
    }
}

#[test]
fn a_healthy_lease_passes() {
    assert_healthy(&Lock::scenario("leases", 3, |_| Server::new(Bug::None)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let servers = |machine| Lock::scenario::<Server>("leases", 3, machine);
    assert_only_finds(Lock::EXCLUSIVE, &servers(|_| Server::new(Bug::TooLong)));
    assert_only_finds(Lock::FENCED, &servers(|_| Server::new(Bug::ForgottenToken)));
    assert_only_finds(Lock::PROGRESS, &servers(|_| Server::new(Bug::HeldForEver)));
}
