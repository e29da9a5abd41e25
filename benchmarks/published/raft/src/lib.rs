//! `raft` of TiKV as a replicated log of numbers.

use std::time::Duration;

use protobuf::ProtobufEnum;
use raft::eraftpb::{Entry as LogEntry, HardState, Message, MessageType, Snapshot};
use raft::storage::MemStorage;
use raft::{Config, RawNode, SnapshotStatus, StateRole};
use stormglass_campaign::Registry;
use stormglass_checkers::{Entry, Log, ReplicatedLog};
use stormglass_machine::{Env, Foreign, Input, Machine, NodeId, RequestId, Rng};
use stormglass_simulator::{Faults, Reply, Settings};

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("raft", "raft of TiKV", || Log::scenario("raft", 3, |_| Server::new(false)))
        .with("raft-pre-vote", "raft of TiKV with pre-votes and quorum checks", || {
            Log::scenario("raft-pre-vote", 3, |_| Server::new(true))
        })
        .with("raft-majority", "raft of TiKV with pre-votes, while one server stays away", || {
            let faults = Faults { drop: true, delay: true, cut: true, core: true, ..Faults::NONE };
            let settings = Settings { faults, ..Settings::default() };
            Log::scenario("raft-majority", 3, |_| Server::new(true)).settings(settings).core(2)
        })
}

/// A change of the disk.
#[derive(Clone, Debug)]
enum Change {
    Append(Vec<LogEntry>),
    State(HardState),
    Install(Snapshot),
}

/// The number in an entry. The empty first entry of a term counts as 0.
fn number(bytes: &[u8]) -> u64 {
    bytes.try_into().map_or(0, u64::from_le_bytes)
}

struct Server {
    /// Enables pre-votes, and lets leaders check that they have a quorum.
    pre_vote: bool,
    log: MemStorage,
    /// The state machine: the number in each decided entry.
    applied: Vec<u64>,
    raft: Option<RawNode<MemStorage>>,
    waiting: Vec<(RequestId, u64)>,
    /// Determines the election timeouts.
    seed: u64,
}

const TICK: Duration = Duration::from_millis(50);
/// The shortest election timeout in ticks. The longest is twice as long.
const ELECTION: u64 = 10;
/// The log is compacted after this many entries.
const COMPACTED: u64 = 5;

impl Server {
    fn new(pre_vote: bool) -> Self {
        let log = MemStorage::new_with_conf_state((vec![1, 2, 3], vec![]));
        Server { pre_vote, log, applied: Vec::new(), raft: None, waiting: Vec::new(), seed: 0 }
    }

    fn start(&mut self, node: NodeId) {
        let config = Config {
            id: u64::from(node.0) + 1,
            applied: self.applied.len() as u64,
            election_tick: ELECTION as usize,
            heartbeat_tick: 2,
            check_quorum: self.pre_vote,
            pre_vote: self.pre_vote,
            ..Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raft = RawNode::new(&config, self.log.clone(), &logger);
        self.raft = Some(raft.expect("the configuration is valid"));
    }

    fn raft(&mut self) -> &mut RawNode<MemStorage> {
        self.raft.as_mut().expect("it has started")
    }

    /// Handles what is ready, as the documentation of the crate describes it.
    fn finish(&mut self, env: &mut Env<'_, Self>) {
        // The crate draws its timeouts from the operating system. This is one for each term and role.
        let mut rng = Rng::new(self.seed, self.state(), self.raft().raft.term);
        let timeout = (ELECTION + rng.below(ELECTION)) as usize;
        self.raft().raft.set_randomized_election_timeout(timeout);
        while self.raft().has_ready() {
            let mut ready = self.raft().ready();
            self.send(ready.take_messages(), env);
            if !ready.snapshot().is_empty() {
                self.write(Change::Install(ready.snapshot().clone()), env);
            }
            self.apply(ready.take_committed_entries(), env);
            if !ready.entries().is_empty() {
                self.write(Change::Append(ready.take_entries()), env);
            }
            if let Some(state) = ready.hs() {
                self.write(Change::State(state.clone()), env);
            }
            env.flush();
            self.send(ready.take_persisted_messages(), env);
            let mut rest = self.raft().advance(ready);
            if let Some(commit) = rest.commit_index() {
                let mut state = self.log.rl().hard_state().clone();
                state.commit = commit;
                self.write(Change::State(state), env);
            }
            self.apply(rest.take_committed_entries(), env);
            self.send(rest.take_messages(), env);
            self.raft().advance_apply();
        }
    }

    fn send(&mut self, messages: Vec<Message>, env: &mut Env<'_, Self>) {
        for mut message in messages {
            if message.msg_type == MessageType::MsgSnapshot {
                // The storage has no state machine, so its snapshots are empty.
                let snapshot = message.mut_snapshot();
                let numbers = &self.applied[..snapshot.get_metadata().index as usize];
                snapshot.data = numbers.iter().flat_map(|number| number.to_le_bytes()).collect();
                // The leader sends nothing more until it knows that the snapshot has left.
                self.raft().report_snapshot(message.to, SnapshotStatus::Finish);
            }
            let kind = message.msg_type.descriptor().name();
            env.send(NodeId(message.to as u32 - 1), Foreign::new(kind, message));
        }
    }

    fn write(&mut self, change: Change, env: &mut Env<'_, Self>) {
        let record = Foreign::new("", change);
        self.restore(record.clone());
        env.write(record);
    }

    fn apply(&mut self, entries: Vec<LogEntry>, env: &mut Env<'_, Self>) {
        let Some(last) = entries.last().map(|entry| entry.index) else { return };
        for entry in entries {
            let number = number(&entry.data);
            self.applied.push(number);
            for (id, _) in self.waiting.extract_if(.., |(_, waiting)| *waiting == number) {
                env.respond(id, true);
            }
        }
        if last % COMPACTED == 0 {
            self.log.wl().compact(last).expect("it is applied");
        }
    }
}

impl Machine for Server {
    type Message = Foreign<Message>;
    type Request = u64;
    type Response = bool;
    type Timer = ();
    type Record = Foreign<Change>;

    fn restore(&mut self, record: Foreign<Change>) {
        let mut log = self.log.wl();
        match record.into_inner() {
            Change::Append(entries) => log.append(&entries).expect("it follows the log"),
            Change::State(state) => log.set_hardstate(state),
            Change::Install(snapshot) => {
                self.applied = snapshot.data.chunks(8).map(number).collect();
                log.apply_snapshot(snapshot).expect("it is newer");
            }
        }
    }

    fn state(&self) -> &'static str {
        match self.raft.as_ref().map(|raft| raft.raft.state) {
            Some(StateRole::Leader) => "Leader",
            Some(StateRole::Candidate | StateRole::PreCandidate) => "Candidate",
            _ => "Follower",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {
                self.start(env.node());
                self.seed = env.rng().below(u64::MAX);
                env.set_timer((), TICK);
            }
            Input::Timer(()) => {
                self.raft().tick();
                if self.leads().is_some() && env.sometimes_here("leadership is transferred") {
                    self.raft().transfer_leader(u64::from(env.node().0 + 1) % 3 + 1);
                }
                env.set_timer((), TICK);
            }
            Input::Request { id, request: number } => {
                match self.raft().propose(vec![], number.to_le_bytes().to_vec()) {
                    Ok(()) => self.waiting.push((id, number)),
                    Err(_) => env.respond(id, false),
                }
            }
            // Messages of an old term may be refused.
            Input::Message { message, .. } => drop(self.raft().step(message.into_inner())),
        }
        self.finish(env);
    }
}

impl ReplicatedLog for Server {
    fn leads(&self) -> Option<u64> {
        let raft = &self.raft.as_ref()?.raft;
        (raft.state == StateRole::Leader).then_some(raft.term)
    }

    fn decided(&self) -> u64 {
        self.applied.len() as u64
    }

    fn entry(&self, position: u64) -> Entry {
        match self.applied[position as usize] {
            0 => Entry::Internal(0),
            number => Entry::Proposal(number),
        }
    }

    fn propose(number: u64) -> u64 {
        number
    }

    fn proposed(request: &u64) -> Option<u64> {
        Some(*request)
    }

    fn reply(decided: &bool) -> Reply {
        if *decided { Reply::Done } else { Reply::Elsewhere(None) }
    }
}
