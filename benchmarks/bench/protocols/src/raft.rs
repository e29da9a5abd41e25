//! Raft, as in figure 2 of Ongaro and Ousterhout, "In Search of an Understandable Consensus
//! Algorithm" (2014), with the single-server membership changes of Ongaro's dissertation.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{Verdict, World, ensure};

use crate::agreement::{AGREEMENT, Replica};
use crate::{Bug, HEARTBEAT, Protocol, Replicated, others, replicated, timeout};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// Section 5.4.2 and figure 8 of the paper.
    CommitsOldTerm,
    /// Gjengset, "Students' Guide to Raft" (2016), section "The importance of details".
    TruncatesAlways,
    /// Pull request 47 of `willemt/raft` on GitHub, "Persist term and vote atomically" (2017).
    SplitsTermAndVote,
    /// Ongaro, "bug in single-server membership changes", on the list raft-dev (2015).
    ChangesEarly,
}

pub const FIXED: Protocol<Replicated<Raft>> = Protocol {
    name: "protocol-raft",
    about: "Raft on three nodes",
    bugs: &[
        Bug {
            name: "raft-commits-old-term",
            about: "A leader commits an entry of an earlier term by counting its replicas.",
            caught_by: AGREEMENT,
            machine: |_| Raft::new(3, 3, Some(Flaw::CommitsOldTerm)),
        },
        Bug {
            name: "raft-truncates-always",
            about: "A follower truncates its log after the entries of a stale AppendEntries.",
            caught_by: AGREEMENT,
            machine: |_| Raft::new(3, 3, Some(Flaw::TruncatesAlways)),
        },
        Bug {
            name: "raft-splits-term-and-vote",
            about: "A node clears its vote in one record, and raises its term in the next.",
            caught_by: AGREEMENT,
            machine: |_| Raft::new(3, 3, Some(Flaw::SplitsTermAndVote)),
        },
    ],
    healthy: |_| Raft::new(3, 3, None),
    scenario: |name, machine| {
        replicated(name, 3, machine, |number, _| Command::Write(number))
            .always(ONE_LEADER, one_leader)
    },
};

pub const CHANGING: Protocol<Replicated<Raft>> = Protocol {
    name: "protocol-raft-members",
    about: "Raft on five nodes, which join and leave one at a time",
    bugs: &[Bug {
        name: "raft-changes-early",
        about: "A leader changes the members before it has committed an entry of its term.",
        caught_by: AGREEMENT,
        machine: |_| Raft::new(5, 4, Some(Flaw::ChangesEarly)),
    }],
    healthy: |_| Raft::new(5, 4, None),
    scenario: |name, machine| {
        replicated(name, 5, machine, |number, rng| match rng.below(2) {
            0 => Command::Write(number),
            _ => Command::Toggle(NodeId(rng.below(5) as u32)),
        })
        .always(ONE_LEADER, one_leader)
    },
};

const ONE_LEADER: &str = "a term has one leader";

fn one_leader(world: &World<'_, Replicated<Raft>>, node: NodeId) -> Verdict {
    let Some(leader) = world.get(node).filter(|raft| raft.leads()) else { return Ok(()) };
    let leaders = world.live().filter(|(_, raft)| raft.leads() && raft.term == leader.term);
    ensure(leaders.count() == 1, || format!("term {} has two leaders", leader.term))
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
pub enum Command {
    Write(u64),
    /// Adds a node to the members, or removes it if it is one.
    Toggle(NodeId),
}

#[derive(Clone, Copy, PartialEq, Hash, Debug)]
pub struct Entry {
    term: u32,
    command: Command,
}

#[derive(Clone, Hash, Debug, Kind)]
pub enum Message {
    Forward(Command),
    RequestVote { term: u32, last_term: u32, length: usize },
    Vote { term: u32 },
    Append { term: u32, from: usize, previous_term: u32, entries: Vec<Entry>, commit: usize },
    Appended { term: u32, length: usize },
    Rejected { term: u32, retry_from: usize },
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Hash, Debug)]
pub enum Record {
    Term(u32, Option<NodeId>),
    /// Replaces the log from this index on.
    Entries(usize, Vec<Entry>),
}

enum Role {
    Follower { leader: Option<NodeId> },
    Candidate { votes: BTreeSet<NodeId> },
    Leader { next: Vec<usize>, matched: Vec<usize> },
}

pub struct Raft {
    flaw: Option<Flaw>,
    /// Size of the cluster. Nodes that are not members get the log, but do not count for quorums.
    nodes: u32,
    /// The nodes below this number are the first members.
    founders: u32,
    term: u32,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    commit: usize,
    role: Role,
}

impl Machine for Raft {
    type Message = Message;
    type Request = Command;
    type Response = ();
    type Timer = Timer;
    type Record = Record;

    fn restore(&mut self, record: Record) {
        match record {
            Record::Term(term, vote) => (self.term, self.vote) = (term, vote),
            Record::Entries(from, entries) => {
                self.log.truncate(from);
                self.log.extend(entries);
            }
        }
    }

    fn state(&self) -> &'static str {
        match self.role {
            Role::Follower { .. } => "Follower",
            Role::Candidate { .. } => "Candidate",
            Role::Leader { .. } => "Leader",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => reset_election_timer(env),
            Input::Timer(Timer::Election) => self.campaign(env),
            Input::Timer(Timer::Heartbeat) => self.replicate(env),
            Input::Request { request, .. } => match self.role {
                Role::Follower { leader: Some(leader) } => {
                    env.send(leader, Message::Forward(request));
                }
                _ => self.propose(request, env),
            },
            Input::Message { from, message } => self.receive(from, message, env),
        }
    }
}

impl Replica for Raft {
    type Entry = Entry;

    fn committed(&self) -> &[Entry] {
        &self.log[..self.commit.min(self.log.len())]
    }
}

fn reset_election_timer(env: &mut Env<'_, Raft>) {
    let timeout = timeout(env);
    env.set_timer(Timer::Election, timeout);
}

impl Raft {
    fn new(nodes: u32, founders: u32, flaw: Option<Flaw>) -> Self {
        let role = Role::Follower { leader: None };
        Raft { flaw, nodes, founders, term: 0, vote: None, log: Vec::new(), commit: 0, role }
    }

    fn leads(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }

    /// The term of the last entry of the log's prefix of this length.
    fn term_before(&self, length: usize) -> u32 {
        self.log[..length].last().map_or(0, |entry| entry.term)
    }

    /// A change of the members takes effect as soon as it is in the log.
    fn is_member(&self, node: NodeId) -> bool {
        let toggles = self.log.iter().filter(|entry| entry.command == Command::Toggle(node));
        (node.0 < self.founders) == (toggles.count() % 2 == 0)
    }

    fn members(&self) -> impl Iterator<Item = NodeId> {
        (0..self.nodes).map(NodeId).filter(|node| self.is_member(*node))
    }

    fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        2 * self.members().filter(|node| agrees(*node)).count() > self.members().count()
    }

    fn save_term(&mut self, term: u32, vote: Option<NodeId>, env: &mut Env<'_, Self>) {
        (self.term, self.vote) = (term, vote);
        env.persist(Record::Term(term, vote));
    }

    fn save_entries(&mut self, from: usize, entries: Vec<Entry>, env: &mut Env<'_, Self>) {
        let record = Record::Entries(from, entries);
        self.restore(record.clone());
        env.persist(record);
    }

    fn receive(&mut self, sender: NodeId, message: Message, env: &mut Env<'_, Self>) {
        let term = match message {
            Message::Forward(command) => return self.propose(command, env),
            Message::RequestVote { term, .. }
            | Message::Vote { term }
            | Message::Append { term, .. }
            | Message::Appended { term, .. }
            | Message::Rejected { term, .. } => term,
        };
        if term > self.term {
            if self.leads() {
                reset_election_timer(env);
            }
            self.role = Role::Follower { leader: None };
            if self.flaw == Some(Flaw::SplitsTermAndVote) {
                self.save_term(self.term, None, env);
            }
            self.save_term(term, None, env);
        }
        match message {
            Message::Append { .. } if term < self.term => {
                env.send(sender, Message::Rejected { term: self.term, retry_from: 0 });
            }
            _ if term < self.term => {}
            Message::RequestVote { last_term, length, .. } => {
                let own = (self.term_before(self.log.len()), self.log.len());
                if (last_term, length) >= own && self.vote.is_none_or(|vote| vote == sender) {
                    self.save_term(term, Some(sender), env);
                    env.send(sender, Message::Vote { term });
                    reset_election_timer(env);
                }
            }
            Message::Append { from, previous_term, entries, commit, .. } => {
                self.role = Role::Follower { leader: Some(sender) };
                reset_election_timer(env);
                let reply = self.append(from, previous_term, &entries, commit, env);
                env.send(sender, reply);
            }
            Message::Appended { length, .. } => self.count_replica(sender, length),
            Message::Rejected { retry_from, .. } => {
                if let Role::Leader { next, .. } = &mut self.role {
                    next[sender.0 as usize] = retry_from.min(self.log.len());
                    self.send_entries(sender, env);
                }
            }
            Message::Vote { .. } => self.count_vote(sender, env),
            Message::Forward(_) => {}
        }
    }

    fn campaign(&mut self, env: &mut Env<'_, Self>) {
        reset_election_timer(env);
        if !self.is_member(env.node()) {
            return;
        }
        self.role = Role::Candidate { votes: BTreeSet::from([env.node()]) };
        self.save_term(self.term + 1, Some(env.node()), env);
        let (term, length) = (self.term, self.log.len());
        let last_term = self.term_before(length);
        for node in others(self.nodes, env.node()) {
            env.send(node, Message::RequestVote { term, last_term, length });
        }
    }

    fn count_vote(&mut self, voter: NodeId, env: &mut Env<'_, Self>) {
        let Role::Candidate { votes } = &mut self.role else { return };
        votes.insert(voter);
        let votes = votes.clone();
        if self.is_quorum(|node| votes.contains(&node)) {
            let nodes = self.nodes as usize;
            self.role = Role::Leader { next: vec![self.log.len(); nodes], matched: vec![0; nodes] };
            env.cancel_timer(Timer::Election);
            self.replicate(env);
        }
    }

    fn propose(&mut self, command: Command, env: &mut Env<'_, Self>) {
        let is_allowed = match command {
            Command::Write(_) => true,
            Command::Toggle(node) => node != env.node() && self.may_toggle(node),
        };
        if self.leads() && is_allowed {
            self.save_entries(self.log.len(), vec![Entry { term: self.term, command }], env);
            self.count_replica(env.node(), self.log.len());
            self.replicate(env);
        }
    }

    /// Members change one at a time, and at least three remain.
    fn may_toggle(&self, node: NodeId) -> bool {
        let committed = self.committed().len();
        let is_change = |entry: &Entry| matches!(entry.command, Command::Toggle(_));
        (self.term_before(committed) == self.term || self.flaw == Some(Flaw::ChangesEarly))
            && !self.log[committed..].iter().any(is_change)
            && (!self.is_member(node) || self.members().count() > 3)
    }

    fn replicate(&self, env: &mut Env<'_, Self>) {
        if self.leads() {
            others(self.nodes, env.node()).for_each(|node| self.send_entries(node, env));
            env.set_timer(Timer::Heartbeat, HEARTBEAT);
        }
    }

    fn send_entries(&self, to: NodeId, env: &mut Env<'_, Self>) {
        let Role::Leader { next, .. } = &self.role else { return };
        let (term, commit, from) = (self.term, self.commit, next[to.0 as usize]);
        let (previous_term, entries) = (self.term_before(from), self.log[from..].to_vec());
        env.send(to, Message::Append { term, from, previous_term, entries, commit });
    }

    /// Appends the leader's entries, and returns the reply.
    fn append(
        &mut self,
        from: usize,
        previous_term: u32,
        entries: &[Entry],
        commit: usize,
        env: &mut Env<'_, Self>,
    ) -> Message {
        if from > self.log.len() || self.term_before(from) != previous_term {
            return Message::Rejected { term: self.term, retry_from: self.committed().len() };
        }
        let same = |(own, new): &(&Entry, &Entry)| own.term == new.term;
        let known = self.log[from..].iter().zip(entries).take_while(same).count();
        let length = from + entries.len();
        let truncates = self.flaw == Some(Flaw::TruncatesAlways) && length < self.log.len();
        if known < entries.len() || truncates {
            self.save_entries(from + known, entries[known..].to_vec(), env);
        }
        self.commit = self.commit.max(commit.min(length));
        Message::Appended { term: self.term, length }
    }

    /// Notes that a node has a prefix of the log, and commits the prefix if a quorum has it.
    fn count_replica(&mut self, node: NodeId, length: usize) {
        let Role::Leader { next, matched } = &mut self.role else { return };
        let node = node.0 as usize;
        matched[node] = matched[node].max(length);
        next[node] = next[node].max(length);
        if let Role::Leader { matched, .. } = &self.role
            && length > self.commit
            && (self.term_before(length) == self.term || self.flaw == Some(Flaw::CommitsOldTerm))
            && self.is_quorum(|node| matched[node.0 as usize] >= length)
        {
            self.commit = length;
        }
    }
}
