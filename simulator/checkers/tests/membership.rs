//! Nodes that know each other by their heartbeats, and a view that node 0 decides on.

use std::time::Duration;

use stormglass_checkers::{Member, Membership};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Time};
use stormglass_simulator::Plain;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// A node that was taken for dead is never heard again.
    Expelled,
    /// A silent node stays a member.
    Kept,
}

const NODES: u32 = 3;
const BEAT: Duration = Duration::from_millis(200);
const SILENCE: Duration = Duration::from_secs(1);

/// Sends heartbeats to all others.
struct Peer {
    bug: Bug,
    node: NodeId,
    /// When each node was heard last. `None` if it is no member.
    heard: Vec<Option<Time>>,
    expelled: Vec<NodeId>,
}

impl Peer {
    fn new(bug: Bug, node: NodeId) -> Self {
        Peer { bug, node, heard: vec![None; NODES as usize], expelled: Vec::new() }
    }
}

impl Machine for Peer {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn state(&self) -> &'static str {
        "Beating"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Message { from, .. } = input {
            if !self.expelled.contains(&from) {
                self.heard[from.index()] = Some(env.now());
            }
            return;
        }
        env.set_timer((), BEAT);
        for other in (0..NODES).map(NodeId).filter(|other| *other != self.node) {
            env.send(other, ());
            let heard = &mut self.heard[other.index()];
            if heard.is_some_and(|heard| heard + SILENCE < env.now()) && self.bug != Bug::Kept {
                *heard = None;
                if self.bug == Bug::Expelled {
                    self.expelled.push(other);
                }
            }
        }
    }
}

impl Member for Peer {
    fn sees(&self, node: NodeId) -> bool {
        node == self.node || self.heard[node.index()].is_some()
    }
}

/// The view of node 0 with its number, and an empty one of the others.
#[derive(Clone, Hash, Debug, Kind)]
struct View(u64, Vec<NodeId>);

/// Follows the views that node 0 decides on.
struct Follower {
    /// A view with more members keeps its number.
    reuses: bool,
    node: NodeId,
    number: u64,
    members: Vec<NodeId>,
    /// The nodes that node 0 has heard since its latest view.
    heard: Vec<NodeId>,
}

impl Follower {
    fn new(reuses: bool, node: NodeId) -> Self {
        Follower { reuses, node, number: 0, members: Vec::new(), heard: Vec::new() }
    }
}

impl Machine for Follower {
    type Message = View;
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, number: u64) {
        self.number = number;
    }

    fn state(&self) -> &'static str {
        "Following"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Message { from, .. } if self.node == NodeId(0) => {
                if !self.heard.contains(&from) {
                    self.heard.push(from);
                }
            }
            Input::Message { message: View(number, members), .. } => {
                if number >= self.number {
                    (self.number, self.members) = (number, members);
                }
            }
            Input::Start | Input::Timer(()) => {
                env.set_timer((), SILENCE);
                if self.node != NodeId(0) {
                    return env.send(NodeId(0), View(0, Vec::new()));
                }
                self.heard.push(self.node);
                self.heard.sort();
                if self.heard != self.members {
                    let grows = self.heard.len() > self.members.len();
                    self.number += u64::from(!(self.reuses && grows && self.number > 0));
                    self.members.clone_from(&self.heard);
                    env.persist(self.number);
                }
                self.heard.clear();
                for node in (1..NODES).map(NodeId) {
                    env.send(node, View(self.number, self.members.clone()));
                }
            }
            Input::Request { .. } => {}
        }
    }
}

impl Member for Follower {
    fn sees(&self, node: NodeId) -> bool {
        self.members.contains(&node)
    }

    fn view(&self) -> Option<u64> {
        (self.number > 0 && !self.members.is_empty()).then_some(self.number)
    }
}

/// Two nodes are enough, so one may stay down.
fn peers(machine: fn(NodeId) -> Peer) -> Plain<Peer, Membership> {
    Membership::scenario("peers", NODES, machine).core(2)
}

#[test]
#[ignore = "slow"]
fn healthy_members_pass() {
    assert_healthy(&peers(|node| Peer::new(Bug::None, node)));
    assert_healthy(&Membership::scenario("views", NODES, |node| Follower::new(false, node)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let only_finds = |property, machine| assert_only_finds(property, &peers(machine));
    only_finds(Membership::INCLUDED, |node| Peer::new(Bug::Expelled, node));
    only_finds(Membership::REMOVED, |node| Peer::new(Bug::Kept, node));
    let views = Membership::scenario("views", NODES, |node| Follower::new(true, node));
    assert_only_finds(Membership::AGREED, &views);
}
