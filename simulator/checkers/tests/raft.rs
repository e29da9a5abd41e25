//! The Raft machine under the checker of replicated logs, which knows none of its rules.

use stormglass_checkers::{Entry, Log, ReplicatedLog};
use stormglass_machine::{Effect, Env, Input, Machine, NodeId};
use stormglass_raft::{
    Bug, ClientError, CorruptSnapshot, Options, Raft, Request, Response, Role, StateMachine,
};
use stormglass_simulator::{Reply, World};

/// Keeps its commands, so that the checker sees into snapshots.
#[derive(Default)]
struct List(Vec<u64>);

impl StateMachine for List {
    type Command = u64;
    type Query = ();
    type Response = ();
    type Observer = ();

    fn apply(&mut self, number: &u64) {
        self.0.push(*number);
    }

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<u8> {
        self.0.iter().flat_map(|number| number.to_le_bytes()).collect()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        self.0 = snapshot.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        Ok(())
    }
}

struct Server(Raft<List>);

impl Machine for Server {
    type Message = <Raft<List> as Machine>::Message;
    type Request = u64;
    type Response = Response<()>;
    type Timer = <Raft<List> as Machine>::Timer;
    type Record = <Raft<List> as Machine>::Record;

    fn restore(&mut self, record: Self::Record) {
        self.0.restore(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let input = match input {
            Input::Start => Input::Start,
            Input::Message { from, message } => Input::Message { from, message },
            Input::Timer(timer) => Input::Timer(timer),
            Input::Request { id, request: command } => {
                Input::Request { id, request: Request::ClientCommand { command, session: None } }
            }
        };
        let mut effects = Vec::new();
        self.0.step(input, &mut env.part(&mut effects));
        for effect in effects {
            match effect {
                Effect::Send { to, message } => env.send(to, message),
                Effect::SetTimer { timer, after } => env.set_timer(timer, after),
                Effect::CancelTimer { timer } => env.cancel_timer(timer),
                Effect::Write(record) => env.write(record),
                Effect::Checkpoint(record) => env.checkpoint(record),
                Effect::Flush => env.flush(),
                Effect::Respond { id, response } => env.respond(id, response),
            }
        }
    }

    fn state(&self) -> &'static str {
        self.0.state()
    }
}

impl ReplicatedLog for Server {
    fn leads(&self) -> Option<u64> {
        (self.0.role() == Role::Leader).then(|| self.0.current_term())
    }

    fn decided(&self) -> u64 {
        self.0.state_machine().0.len() as u64
    }

    fn entry(&self, position: u64) -> Entry {
        Entry::Proposal(self.0.state_machine().0[position as usize])
    }

    fn propose(number: u64) -> u64 {
        number
    }

    fn proposed(number: &u64) -> Option<u64> {
        Some(*number)
    }

    fn reply(response: &Response<()>) -> Reply {
        match *response {
            Response::Applied { .. } => Reply::Done,
            Response::CommandRefused(ClientError::NotLeader { leader_hint }) => {
                Reply::Elsewhere(leader_hint)
            }
            _ => Reply::Unclear(None),
        }
    }
}

fn server(node: NodeId, bug: Option<Bug>) -> Server {
    let usual = Options::new(node, (0..3).map(NodeId).collect());
    let options = Options { snapshot_threshold: 8, trailing_entries: 2, ..usual };
    Server(Raft::new(bug.into_iter().fold(options, Options::with_bug), List::default()))
}

#[test]
#[ignore = "slow"]
fn raft_is_a_replicated_log() {
    crate::assert_healthy(&Log::scenario("raft", 3, |node| server(node, None)));
}

#[test]
fn bugs_of_raft_are_found_by_their_consequences() {
    let finds = |property: &str, machine: fn(NodeId) -> Server| {
        let scenario = Log::scenario("raft", 3, machine);
        let mut world = World::new(&scenario);
        let mut failures = (0..1_000).filter_map(|seed| world.search(seed).failure);
        assert!(failures.any(|failure| failure.property == property), "{property}");
    };
    finds(Log::EQUAL, |node| server(node, Some(Bug::NeverTruncates)));
    finds(Log::EQUAL, |node| server(node, Some(Bug::AppliedBeforeEffect)));
    finds(Log::PROGRESS, |node| server(node, Some(Bug::SameTimeout)));
}
