//! The participants of the benchmark: nodes, and clients that use the same network.

use std::time::Duration;

use stormglass_machine::{Effect, Env, Input, Kind, Machine, NodeId, RequestId};
use stormglass_raft::{ClientId, Options, Raft, Request, Stamp, Timer};
use stormglass_simulator::Reply;

use super::{NODES, SNAPSHOT_EVERY};
use crate::disk::Written;
use crate::host::{GroupEffect, GroupInput, Host, Node, RaftMessage, RaftRequest, RaftResponse};
use crate::store::{Command, KEYS, Store};
use crate::workload;

/// Time limit of a response, and the pause if the leader is unknown.
const PATIENCE: Duration = Duration::from_millis(400);
const PAUSE: Duration = Duration::from_millis(40);

/// A node or a client.
pub enum Party {
    /// A node, and a reusable list of effects.
    Node(Box<Node>, Vec<Effect<Node>>),
    /// A client.
    Client(Client),
}

/// A client, which sends one operation after the other.
pub struct Client {
    id: NodeId,
    /// The node for the next attempt.
    node: NodeId,
    /// Number of the current operation. The first one opens the session.
    sequence: u64,
    attempt: u64,
}

/// A message.
#[derive(Clone, Hash, Debug)]
pub enum Word {
    /// A message between nodes.
    Raft(RaftMessage),
    /// A request of a client.
    Ask(RequestId, RaftRequest),
    /// A response to a client.
    Tell(RequestId, RaftResponse),
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Wait {
    /// A timer of a node.
    Raft(Timer),
    /// The timeout of a client, after which it tries again.
    Again,
}

impl Kind for Word {
    fn kind(&self) -> &'static str {
        match self {
            Word::Raft(message) => message.kind(),
            Word::Ask(..) => "Ask",
            Word::Tell(..) => "Tell",
        }
    }
}

impl Kind for Wait {
    fn kind(&self) -> &'static str {
        match self {
            Wait::Raft(timer) => timer.kind(),
            Wait::Again => "Again",
        }
    }
}

impl Party {
    /// Creates a node or a client. The first ids are nodes.
    pub fn new(id: NodeId) -> Self {
        if id.0 >= NODES {
            let node = NodeId(id.0 % NODES);
            return Party::Client(Client { id, node, sequence: 0, attempt: 0 });
        }
        let options = Options {
            snapshot_threshold: SNAPSHOT_EVERY,
            trailing_entries: SNAPSHOT_EVERY / 10,
            ..Options::new(id, (0..NODES).map(NodeId).collect())
        };
        Party::Node(Box::new(Raft::new(options, Store::default())), Vec::new())
    }

    /// Number of completed operations of a client.
    pub fn done(&self) -> u64 {
        match self {
            Party::Node(..) => 0,
            // The session does not count.
            Party::Client(client) => client.sequence.saturating_sub(1),
        }
    }
}

impl Client {
    fn step(&mut self, input: Input<Party>, env: &mut Env<'_, Party>) {
        match input {
            Input::Message { message: Word::Tell(id, told), .. } if id == self.current() => {
                self.told(workload::reply(&told), env);
            }
            Input::Timer(Wait::Again) => {
                self.node = NodeId((self.node.0 + 1) % NODES);
                self.ask(env);
            }
            Input::Start => self.ask(env),
            _ => {}
        }
    }

    fn told(&mut self, reply: Reply, env: &mut Env<'_, Party>) {
        match reply {
            Reply::Done => {
                self.sequence += 1;
                self.ask(env);
            }
            Reply::Elsewhere(Some(leader)) | Reply::Unclear(Some(leader)) => {
                self.node = leader;
                self.ask(env);
            }
            Reply::Elsewhere(None) | Reply::Unclear(None) => env.set_timer(Wait::Again, PAUSE),
            Reply::Failed => panic!("the session of a client that asks all the time stays open"),
        }
    }

    fn ask(&mut self, env: &mut Env<'_, Party>) {
        self.attempt += 1;
        env.send(self.node, Word::Ask(self.current(), self.request()));
        env.set_timer(Wait::Again, PATIENCE);
    }

    /// Id of the current attempt.
    fn current(&self) -> RequestId {
        RequestId(u64::from(self.id.0) << 48 | self.attempt)
    }

    fn request(&self) -> RaftRequest {
        let (client, sequence) = (ClientId(self.id.0.into()), self.sequence);
        let Some(acknowledged) = sequence.checked_sub(1) else {
            return Request::Register { client };
        };
        let key = (sequence % KEYS as u64) as u8;
        let command = Command::Add { key, amount: sequence as u32 };
        let session = Some(Stamp { client, sequence, acknowledged });
        Request::ClientCommand { command, session }
    }
}

/// The client that has sent a request.
fn asker(RequestId(id): RequestId) -> NodeId {
    NodeId((id >> 48) as u32)
}

impl Machine for Party {
    type Message = Word;
    type Request = ();
    type Response = ();
    type Timer = Wait;
    type Record = Written;

    fn restore(&mut self, record: Written) {
        if let Party::Node(raft, _) = self {
            raft.restore(record);
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let (raft, effects) = match self {
            Party::Node(raft, effects) => (raft, effects),
            Party::Client(client) => return client.step(input, env),
        };
        let input = match input {
            Input::Start => Input::Start,
            Input::Message { from, message: Word::Raft(message) } => {
                Input::Message { from, message }
            }
            Input::Message { message: Word::Ask(id, request), .. } => {
                Input::Request { id, request }
            }
            Input::Timer(Wait::Raft(timer)) => Input::Timer(timer),
            Input::Message { message: Word::Tell(..), .. }
            | Input::Timer(Wait::Again)
            | Input::Request { .. } => return,
        };
        raft.step(input, &mut env.part(effects));
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { to, message } => env.send(to, Word::Raft(message)),
                Effect::SetTimer { timer, after } => env.set_timer(Wait::Raft(timer), after),
                Effect::CancelTimer { timer } => env.cancel_timer(Wait::Raft(timer)),
                Effect::Write(record) => env.write(record),
                Effect::Checkpoint(record) => env.checkpoint(record),
                Effect::Flush => env.flush(),
                Effect::Respond { id, response } => env.send(asker(id), Word::Tell(id, response)),
            }
        }
    }

    fn state(&self) -> &'static str {
        match self {
            Party::Node(raft, _) => raft.state(),
            Party::Client(_) => "Client",
        }
    }
}

/// The judges check only nodes.
const NO_NODE: &str = "only nodes are looked at";

impl Host for Party {
    fn hosts(_: u32) -> u32 {
        NODES
    }

    fn groups(&self) -> usize {
        1
    }

    fn raft(&self, _group: usize) -> &Node {
        match self {
            Party::Node(raft, _) => raft,
            Party::Client(_) => unreachable!("{NO_NODE}"),
        }
    }

    #[inline(always)]
    fn given<'a>(input: &'a Input<Self>, _: usize, mut each: impl FnMut(usize, GroupInput<'a>)) {
        let given = match input {
            Input::Start => GroupInput::Start,
            Input::Message { from, message: Word::Raft(message) } => {
                GroupInput::Message { from: *from, message }
            }
            Input::Message { message: Word::Ask(id, request), .. } => {
                GroupInput::Request { id: *id, request }
            }
            Input::Timer(Wait::Raft(timer)) => GroupInput::Timer(*timer),
            Input::Message { message: Word::Tell(..), .. }
            | Input::Timer(Wait::Again)
            | Input::Request { .. } => return,
        };
        each(0, given);
    }

    #[inline(always)]
    fn acts<'a>(effect: &'a Effect<Self>, _: usize, mut each: impl FnMut(usize, GroupEffect<'a>)) {
        let act = match effect {
            Effect::Send { to, message: Word::Raft(message) } => {
                GroupEffect::Send { to: *to, message }
            }
            Effect::Send { message: Word::Tell(id, response), .. } => {
                GroupEffect::Respond { id: *id, response }
            }
            Effect::Write(record) | Effect::Checkpoint(record) => GroupEffect::Write(record),
            Effect::SetTimer { timer: Wait::Raft(timer), after } => {
                GroupEffect::SetTimer(*timer, *after)
            }
            Effect::CancelTimer { timer: Wait::Raft(timer) } => GroupEffect::CancelTimer(*timer),
            _ => return,
        };
        each(0, act);
    }

    fn written(record: &Written, mut each: impl FnMut(usize, &Written)) {
        each(0, record);
    }
}
