//! The item that a node handles in a step. Since messages wait in lanes first, this is an
//! independent model of the lanes, so that every oracle knows the subject of a step.

use std::collections::VecDeque;
use std::fmt;

use stormglass_machine::{Effect, Input, NodeId, RequestId};
use stormglass_replica::{
    BandwidthClass, Heartbeat, Message, NackCode, Replica, Request, Role, Signal, Stamp, SyncNack,
    SyncRequest, SyncResponse, Timer,
};

use crate::plan::entries_in_words;
use stormglass_simulator::Findings;

/// The subject of a step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Handling {
    /// None: the node is closed, its lanes are empty, or the input was only added to a lane.
    Nothing,
    /// The process has started.
    Start,
    /// The periodic tick.
    Tick,
    /// Placement selects the node.
    Select,
    /// A message.
    Message(NodeId, Heard),
    /// A client appends.
    Append,
    /// An operator changes the role.
    Transition(Role, Signal),
    /// An operator starts a retention sweep.
    Sweep,
    /// The next calls to the tag sink will fail.
    FailTagCalls,
    /// The channel is closed by a shutdown from the lane.
    Shutdown,
    /// The channel is closed at once, because the lane was full.
    ShutdownAtOnce,
}

impl fmt::Display for Handling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Handling::Nothing => f.write_str("a step that handles nothing"),
            Handling::Start => f.write_str("its start"),
            Handling::Tick => f.write_str("a tick"),
            Handling::Select => f.write_str("its selection"),
            Handling::Message(from, Heard::Heartbeat { role, .. }) => {
                write!(f, "a {role:?} heartbeat from node {from}")
            }
            Handling::Message(from, Heard::Request { since, .. }) => {
                write!(f, "a request for entry {since} from node {from}")
            }
            Handling::Message(from, Heard::Response { first, count, .. }) => {
                let entries = entries_in_words(*first, first.saturating_add(*count));
                write!(f, "a response with {entries} from node {from}")
            }
            Handling::Message(from, Heard::Nack { code, .. }) => {
                write!(f, "a {code:?} refusal from node {from}")
            }
            Handling::Append => f.write_str("an append"),
            Handling::Transition(role, signal) => write!(f, "an order to be {role:?} ({signal:?})"),
            Handling::Sweep => f.write_str("a sweep"),
            Handling::FailTagCalls => f.write_str("an order to fail tag calls"),
            Handling::Shutdown => f.write_str("a shutdown from its lane"),
            Handling::ShutdownAtOnce => f.write_str("a shutdown that found its lane full"),
        }
    }
}

/// A message, without its payloads.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Heard {
    Heartbeat { role: Role, tail: u64, wall: u64, epoch: u64, elected_at: u64, last: Stamp },
    Request { since: u64, chunk_max: u64, class: BandwidthClass, last: Stamp },
    Response { request_id: u64, first: u64, count: u64, bytes: u64, previous: Stamp },
    Nack { request_id: u64, code: NackCode, since: u64, floor: u64 },
}

#[derive(Clone, Copy, Debug)]
enum Waiting {
    Message(NodeId, Heard),
    Shutdown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Answers and shutdowns have a lane of their own.
    Lanes,
    /// Every shutdown is answered when the node closes, at the latest.
    Answered,
}

/// The lanes of one node.
#[derive(Clone, Debug, Default)]
pub struct Lanes {
    high: VecDeque<Waiting>,
    low: VecDeque<Waiting>,
    tick_due: bool,
    /// The unanswered shutdowns.
    unanswered: Vec<RequestId>,
    pub findings: Findings<Rule>,
}

impl Lanes {
    /// Resets the state of a process that starts.
    pub fn started(&mut self) {
        self.unanswered.clear();
        self.reset();
    }

    fn reset(&mut self) {
        self.high.clear();
        self.low.clear();
        self.tick_due = false;
    }

    /// The subject of the step with this input. `machine` is the node before the step.
    pub fn take(&mut self, machine: &Replica, input: &Input<Replica>) -> Handling {
        if machine.is_closed() {
            return Handling::Nothing;
        }
        match input {
            Input::Start => Handling::Start,
            Input::Message { from, message } => self.arrive(machine, *from, message),
            Input::Timer(Timer::Tick) => {
                self.tick_due = true;
                self.next()
            }
            Input::Timer(Timer::Work) => self.next(),
            Input::Timer(Timer::Select) => Handling::Select,
            Input::Request { id, request } => {
                if let Request::Shutdown = request {
                    self.unanswered.push(*id);
                }
                self.asked(machine, request)
            }
        }
    }

    /// Compares the lanes after a step, and finds shutdowns that will never be answered.
    pub fn check(&mut self, machine: &Replica, effects: &[Effect<Replica>]) {
        if !self.unanswered.is_empty() {
            for effect in effects {
                let Effect::Respond { id, .. } = effect else { continue };
                self.unanswered.retain(|waiting| waiting != id);
            }
            let ends = machine.is_closed() && !self.unanswered.is_empty();
            self.findings.expect(Rule::Answered, !ends, || {
                let (node, waiting) = (machine.config().node, self.unanswered.len());
                format!("node {node} is closed, and {waiting} more shutdowns wait for an answer")
            });
        }
        let (high, low) = (self.high.len(), self.low.len());
        let same = machine.inbox().high_len() == high && machine.inbox().low_len() == low;
        self.findings.expect(Rule::Lanes, same, || {
            format!(
                "node {}: {} answers and {} others wait, not {high} and {low}",
                machine.config().node,
                machine.inbox().high_len(),
                machine.inbox().low_len()
            )
        });
    }

    fn arrive(&mut self, machine: &Replica, from: NodeId, message: &Message) -> Handling {
        let config = machine.config();
        let (waiting, first) = (Waiting::Message(from, heard(message)), is_answer(message));
        let (lane, capacity) = match first {
            true => (&mut self.high, config.high_lane_capacity),
            false => (&mut self.low, config.low_lane_capacity),
        };
        if lane.len() < capacity {
            lane.push_back(waiting);
        }
        Handling::Nothing
    }

    fn next(&mut self) -> Handling {
        let item = match self.high.pop_front() {
            Some(item) => item,
            None if std::mem::take(&mut self.tick_due) => return Handling::Tick,
            None => match self.low.pop_front() {
                Some(item) => item,
                None => return Handling::Nothing,
            },
        };
        match item {
            Waiting::Message(from, heard) => Handling::Message(from, heard),
            Waiting::Shutdown => {
                self.reset();
                Handling::Shutdown
            }
        }
    }

    fn asked(&mut self, machine: &Replica, request: &Request) -> Handling {
        match request {
            Request::Append(_) => Handling::Append,
            Request::Transition { target, signal } => Handling::Transition(*target, *signal),
            Request::SweepRetention => Handling::Sweep,
            Request::FailNextTagCalls(_) => Handling::FailTagCalls,
            Request::Shutdown if self.high.len() < machine.config().high_lane_capacity => {
                self.high.push_back(Waiting::Shutdown);
                Handling::Nothing
            }
            Request::Shutdown => {
                self.reset();
                Handling::ShutdownAtOnce
            }
        }
    }
}

fn is_answer(message: &Message) -> bool {
    matches!(message, Message::SyncResponse(_) | Message::SyncNack(_))
}

fn heard(message: &Message) -> Heard {
    match message {
        Message::Heartbeat(Heartbeat {
            tail, role, wall_clock, epoch, elected_at, last, ..
        }) => {
            let (wall, epoch, elected_at) = (*wall_clock, *epoch, *elected_at);
            Heard::Heartbeat { role: *role, tail: *tail, wall, epoch, elected_at, last: *last }
        }
        Message::SyncRequest(SyncRequest { since_seq, chunk_max, class, last, .. }) => {
            let (since, chunk_max) = (*since_seq, *chunk_max);
            Heard::Request { since, chunk_max, class: *class, last: *last }
        }
        Message::SyncResponse(SyncResponse {
            request_id, first_seq, previous, entries, ..
        }) => Heard::Response {
            request_id: *request_id,
            first: *first_seq,
            count: entries.len() as u64,
            bytes: entries.iter().map(|entry| entry.bytes.len() as u64).sum(),
            previous: *previous,
        },
        Message::SyncNack(SyncNack { request_id, code, since_seq, floor, .. }) => {
            Heard::Nack { request_id: *request_id, code: *code, since: *since_seq, floor: *floor }
        }
    }
}
