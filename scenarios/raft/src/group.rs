//! The global knowledge about one group: its nodes, its log, requests and responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{Machine, NodeId, Time};
use stormglass_raft::{Configuration, LogIndex, Message, Record, Role, Term};
use stormglass_simulator::Cluster;

use super::answers::Answers;
use super::disk::{Unflushed, Written};
use super::entries::Entries;
use super::findings::{Findings, Judge};
use super::history::History;
use super::host::{GroupEffect, GroupInput, Node, RaftMessage};
use super::judge::{self, transfers::Takeover};
use super::observations::{Heard, Seen};
use super::witness::Witness;

/// The global knowledge about one group.
#[derive(Clone, Debug)]
pub struct Group {
    pub witnesses: Vec<Witness>,
    pub history: History,
    pub entries: Entries,
    /// True if the nodes are members of other groups as well.
    pub has_neighbours: bool,
    pub number: usize,
    /// Number of groups that the input of the current step addresses.
    pub addressed: usize,
    /// The lowest and the highest group that send a message in the current step.
    pub senders: Option<(usize, usize)>,
    /// The leader of each term.
    pub leaders: Vec<Option<NodeId>>,
    /// One bit for each node that a leader has added, and that has followed no leader since.
    pub newcomers: u32,
    /// The last term whose leader has learnt of a later term from such a node.
    pub ended_by_newcomer: Option<Term>,
    /// The bytes of all snapshots by index.
    pub snapshots: BTreeMap<LogIndex, Arc<[u8]>>,
    /// The responses to the commands of sessions.
    pub answers: Answers,
    /// The term of a new commit since the last check of leases.
    pub committed_in: Option<Term>,
    /// The highest term at the end of the fault phase, and the number of successful transfers at
    /// that time.
    pub term_at_heal: Term,
    pub takeovers_at_heal: u64,
    /// Number of elected leaders at the end of the fault phase.
    pub elections_at_heal: u64,
    /// The election of a transfer's target that is under way after the faults.
    pub takeover: Option<Takeover>,
    pub findings: Findings,
    pub tally: Tally,
}

/// Number of committed entries that are always kept. It is more than any log contains, and only
/// very long runs exceed it.
const REMEMBERED: u64 = 8_192;

/// Counters, which are reported but not checked.
#[derive(Clone, Copy, Debug, Default)]
#[doc(hidden)]
pub struct Tally {
    pub elections: u64,
    pub commits: u64,
    pub snapshots_taken: u64,
    pub snapshots_installed: u64,
    pub reads: u64,
    pub configurations: u64,
    pub joint: u64,
    pub transfers: u64,
    /// Elections that the target of a transfer has won.
    pub takeovers: u64,
    pub stale_reads: u64,
    /// Reads that a leader has answered at once, although it needs a follower for a quorum.
    pub lease_reads: u64,
    pub follower_reads: u64,
    /// Appends of a leader with more than one entry.
    pub batches: u64,
    /// Messages with several commands that were sent before the previous one was confirmed.
    pub pipelined: u64,
    /// Messages with entries to a removed node.
    pub removals_sent: u64,
    /// Appends that have arrived in one message with those of other groups.
    pub shared_appends: u64,
    pub truncations: u64,
    /// Replaced disks.
    pub disks: u64,
    /// Nodes that had an empty disk, and vote again after catching up.
    pub recoveries: u64,
}

/// A step of a node.
pub struct Step<'a> {
    pub node: NodeId,
    pub raft: &'a Node,
    /// State of the node before the step.
    pub before: Seen,
    pub heard: Heard,
    pub now: Time,
    /// The node's own clock.
    pub clock: Time,
    pub around: &'a dyn Surroundings,
}

/// The cluster around a step.
pub trait Surroundings {
    /// The clock of a node.
    fn clock(&self, node: NodeId) -> Time;

    /// Time since the end of the fault phase, if time limits apply to this node. They do not apply
    /// outside the core, or if a quorum needs a vote from there: such a node may be slow for ever.
    fn since_faults(&self, raft: &Node) -> Option<Duration>;

    /// True if the node is in the core, whose faults all end.
    fn heals(&self, node: NodeId) -> bool;

    /// True if a node outside the core is up and linked with one of the core.
    fn is_disturbed(&self) -> bool;

    /// True if the faults have ended `since` ago or earlier.
    fn is_healed_for(&self, since: Duration) -> bool;

    /// True if the faults have ended `since` ago or earlier, and a link between the nodes is cut
    /// for ever.
    fn stays_cut(&self, one: NodeId, other: NodeId, since: Duration) -> bool;
}

impl<M: Machine> Surroundings for Cluster<M> {
    fn clock(&self, node: NodeId) -> Time {
        Cluster::clock(self, node)
    }

    fn since_faults(&self, raft: &Node) -> Option<Duration> {
        let since_faults = self.calm()?;
        let core = self.core().fold(0_u32, |core, node| core | 1 << node.0);
        let heals = |node: NodeId| core & 1 << node.0 != 0;
        (heals(raft.id()) && quorum(raft.configuration(), heals)).then_some(since_faults)
    }

    fn heals(&self, node: NodeId) -> bool {
        self.core().any(|other| other == node)
    }

    fn is_disturbed(&self) -> bool {
        let core: Vec<_> = self.core().collect();
        let mut others = self.ids().filter(|node| self.is_up(*node) && !core.contains(node));
        others.any(|other| core.iter().any(|node| self.is_linked(other, *node)))
    }

    fn is_healed_for(&self, since: Duration) -> bool {
        self.calm() >= Some(since)
    }

    fn stays_cut(&self, one: NodeId, other: NodeId, since: Duration) -> bool {
        self.is_healed_for(since) && !(self.is_linked(one, other) && self.is_linked(other, one))
    }
}

impl Step<'_> {
    /// Time since the end of the fault phase, if time limits apply to the node.
    pub fn since_faults(&self) -> Option<Duration> {
        self.around.since_faults(self.raft)
    }

    /// True if the node has become the leader of a new term in this step.
    #[inline]
    pub fn was_elected(&self) -> bool {
        let leads = self.raft.role() == Role::Leader;
        let term = self.raft.current_term();
        leads && (self.before.role != Role::Leader || self.before.term != term)
    }
}

impl Group {
    /// A new group of `count` nodes with the same initial state.
    pub fn new(raft: &Node, count: u32) -> Self {
        let first = Configuration::new(raft.options().initial_voters.clone());
        Group {
            witnesses: (0..count).map(|_| Witness::new(raft)).collect(),
            history: History::new(Arc::new(first), raft.options().session_limit),
            entries: Entries::default(),
            has_neighbours: false,
            number: 0,
            addressed: 0,
            senders: None,
            leaders: Vec::new(),
            newcomers: 0,
            ended_by_newcomer: None,
            snapshots: BTreeMap::new(),
            answers: Answers::default(),
            committed_in: None,
            term_at_heal: 0,
            takeovers_at_heal: 0,
            elections_at_heal: 0,
            takeover: None,
            findings: Findings::default(),
            tally: Tally::default(),
        }
    }

    /// The knowledge about a node.
    #[inline]
    pub fn of(&self, node: NodeId) -> &Witness {
        &self.witnesses[node.index()]
    }

    #[inline]
    pub fn of_mut(&mut self, node: NodeId) -> &mut Witness {
        &mut self.witnesses[node.index()]
    }

    /// True if the follower has an entry on disk, or had it on a disk that it has lost in the
    /// leader's term.
    #[inline]
    pub fn has_stored(
        &self,
        leader: NodeId,
        follower: NodeId,
        index: LogIndex,
        term: Term,
    ) -> bool {
        let mut lost = self.of(leader).lost_logs.iter();
        self.of(follower).disk.log.holds(index, term)
            || lost.any(|(node, log)| *node == follower && log.holds(index, term))
    }

    /// Records a violation if the condition does not hold.
    #[inline(always)]
    pub fn ensure(
        &mut self,
        holds: bool,
        judge: Judge,
        cause: &'static str,
        detail: impl FnOnce(&Group) -> String,
    ) {
        if !holds {
            let detail = detail(self);
            self.findings.add(judge, cause, || detail);
        }
    }

    /// Called after a new process has restored its records, before its first step.
    pub fn started(&mut self, node: NodeId, raft: &Node) {
        let first = Arc::new(Configuration::new(raft.options().initial_voters.clone()));
        let committed_at_start = self.history.last();
        let witness = self.of_mut(node);
        let disk = std::mem::take(&mut witness.disk);
        let votes = std::mem::take(&mut witness.votes);
        let used_tickets = std::mem::take(&mut witness.used_tickets);
        *witness = Witness { disk, votes, used_tickets, committed_at_start, ..Witness::new(raft) };
        witness.configurations.replace(0, first);
        witness.memory = witness.disk.log.clone();
        witness.incoming = witness.disk.incoming;
        // Compacted entries are not checked again, except for the last one.
        witness.compared = witness.memory.base().saturating_sub(1);
        judge::terms::restarted(self, node, raft);
        judge::promises::restarted(self, node, raft);
    }

    /// Called for each restored record, after `started`.
    pub fn took_back(&mut self, node: NodeId, record: &Written) {
        self.of_mut(node).configurations.follow(record);
    }

    /// Called before a step with its input.
    #[inline(always)]
    pub fn given(
        &mut self,
        node: NodeId,
        raft: &Node,
        given: &GroupInput<'_>,
        now: Time,
        clock: Time,
    ) {
        if self.has_neighbours {
            judge::isolation::untouched(self, node, raft);
        }
        let committed = self.history.last();
        self.of_mut(node).given(node, raft, given, (now, clock), committed);
    }

    /// Called after a step, for each of its effects, before any of them is performed.
    #[inline(always)]
    pub fn planned(&mut self, node: NodeId, raft: &Node, act: GroupEffect<'_>, clock: Time) {
        match act {
            GroupEffect::Send { to, message } => self.will_send(node, raft, to, message, clock),
            GroupEffect::Write(record) => {
                if let Record::Ballot { .. } = record {
                    judge::elections::ballot(self, node, raft);
                    self.of_mut(node).forget_in_flight();
                }
                judge::log::written(self, node, raft, record);
            }
            GroupEffect::SetTimer(timer, after) => {
                judge::time::set(self, node, raft, timer, after, clock);
                self.of_mut(node).arm(timer, true);
            }
            GroupEffect::CancelTimer(timer) => self.of_mut(node).arm(timer, false),
            GroupEffect::Respond { id, response } => {
                judge::replies::planned(self, node, raft, id, response, clock);
            }
        }
    }

    #[inline(always)]
    fn will_send(
        &mut self,
        node: NodeId,
        raft: &Node,
        to: NodeId,
        message: &RaftMessage,
        clock: Time,
    ) {
        self.ensure(to != node, Judge::MessageTruth, "to itself", |_| {
            format!("node {node} sends itself {message:?}")
        });
        self.of_mut(node).heard.receivers |= 1 << to.0;
        match message {
            Message::AppendEntries(request) => {
                judge::messages::append(self, node, raft, to, request)
            }
            Message::AppendEntriesResponse(response) => {
                self.of_mut(node).heard.answered = true;
                judge::messages::outcome(self, node, &response.outcome);
            }
            Message::InstallSnapshot(request) => {
                judge::progress::chunk(self, node, raft, to, request);
                judge::messages::chunk(self, node, raft, to, request)
            }
            Message::InstallSnapshotResponse(response) => {
                self.of_mut(node).heard.answered = true;
                judge::messages::received(self, node, response);
            }
            Message::PreVoteRequest(request) => {
                judge::transfers::checks(self, node, raft, request.term, clock);
                judge::candidates::asks(self, node, raft, None, clock);
            }
            Message::RequestVote(request) => {
                self.of_mut(node).heard.takes_over = request.transfer;
                judge::candidates::asks(self, node, raft, Some(request), clock);
            }
            Message::PreVoteResponse(response) => {
                judge::votes::pre_vote(self, node, raft, to, response.vote_granted, clock);
            }
            Message::RequestVoteResponse(response) => {
                judge::votes::vote(self, node, raft, to, response, clock);
            }
            Message::TimeoutNow { term } => judge::transfers::hands_over(self, node, to, *term),
            Message::ReadIndexRequest(request) if request.term == 0 => {
                judge::empty_disks::asks(self, node, request.ticket);
            }
            Message::ReadIndexRequest(request) => {
                judge::waiting_reads::forwards(self, node, raft, request.ticket, clock);
            }
            Message::ReadIndexResponse(response) => {
                judge::empty_disks::answers(self, node, raft, to, response);
                judge::reads::allowed(self, node, raft, to, response, clock);
                judge::waiting_reads::answers_follower(self, node, raft, to, response);
            }
        }
    }

    /// Called after a step and the calls of `planned`.
    #[inline]
    pub fn stepped(
        &mut self,
        node: NodeId,
        raft: &Node,
        now: Time,
        clock: Time,
        around: &dyn Surroundings,
    ) {
        let Witness { seen: before, heard, .. } = *self.of(node);
        let step = Step { node, raft, before, heard, now, clock, around };
        self.check(&step);
        let witness = self.of_mut(node);
        (witness.seen, witness.heard) = (Seen::of(raft), Heard::default());
    }

    /// Not inlined, so that the judges read only the parts of the step that they need.
    #[inline(never)]
    fn check(&mut self, step: &Step<'_>) {
        judge::messages::stepped(self, step);
        judge::terms::stepped(self, step);
        judge::elections::stepped(self, step);
        judge::candidates::stepped(self, step);
        judge::configurations::stepped(self, step);
        judge::empty_disks::stepped(self, step);
        judge::commits::stepped(self, step);
        judge::state::stepped(self, step);
        judge::progress::stepped(self, step);
        judge::reads::stepped(self, step);
        judge::waiting_reads::stepped(self, step);
        judge::proposals::stepped(self, step);
        judge::transfers::stepped(self, step);
        judge::time::stepped(self, step);
        if self.has_neighbours {
            judge::isolation::stepped(self, step);
        }
    }

    /// Called when an effect is performed.
    #[inline(always)]
    pub fn done(&mut self, node: NodeId, act: GroupEffect<'_>) {
        match act {
            GroupEffect::Send { to, message } => judge::promises::sent(self, node, to, message),
            GroupEffect::Write(record) => self.of_mut(node).disk.write(record),
            GroupEffect::Respond { id, response } => {
                judge::replies::answered(self, node, id, response)
            }
            GroupEffect::SetTimer(..) | GroupEffect::CancelTimer(_) => {}
        }
    }

    /// Called after a flush.
    pub fn flushed(&mut self, node: NodeId) {
        if self.of(node).disk.is_settled() {
            return;
        }
        let mut records = self.of_mut(node).disk.take_unflushed();
        let mut compacts = false;
        for record in &records {
            match record {
                Unflushed::Append(append) => {
                    judge::log::durable_append(self, node, append);
                    self.of_mut(node).disk.log.append(append);
                }
                Unflushed::Other(record) => {
                    compacts |= matches!(record, Record::Image(_));
                    judge::log::durable(self, node, record);
                    self.of_mut(node).disk.keep(record);
                }
            }
        }
        records.clear();
        self.of_mut(node).disk.reuse(records);
        judge::commits::flushed(self, node);
        if compacts {
            self.forget();
        }
    }

    /// Drops entries that all logs have compacted long ago, so that memory is bounded in long runs.
    #[cold]
    fn forget(&mut self) {
        let bases = |witness: &Witness| witness.disk.log.base().min(witness.memory.base());
        let upto = self.witnesses.iter().map(bases).min().unwrap_or(0).saturating_sub(1);
        if upto < self.history.forgotten() + REMEMBERED {
            return;
        }
        self.history.forget(upto);
        self.entries.forget(upto);
        self.snapshots.retain(|index, _| *index > upto);
        self.answers.forget(upto);
    }

    /// Called when a disk is replaced, before it is read again. The node counts as another server,
    /// which has never voted.
    pub fn replaced(&mut self, node: NodeId) {
        self.tally.disks += 1;
        self.of_mut(node).votes.clear();
        let log = self.of(node).disk.log.clone();
        for leader in self.witnesses.iter_mut().filter(|other| other.seen.role == Role::Leader) {
            leader.lost_logs.push((node, log.clone()));
        }
    }

    /// Called after a crash, when the disk has been read again.
    pub fn crashed(&mut self, node: NodeId) {
        judge::commits::crashed(self, node);
        let witness = self.of_mut(node);
        witness.pending.clear();
        witness.pending_of_operators = 0;
        witness.claim.1.clear();
        witness.lease = None;
        witness.heard = Heard::default();
    }
}

/// True if a majority of the voters satisfies `counts`.
#[inline]
pub fn majority(voters: &[NodeId], counts: impl Fn(NodeId) -> bool) -> bool {
    voters.iter().filter(|voter| counts(**voter)).nth(voters.len() / 2).is_some()
}

/// True if the voters, and the old voters of a joint configuration, each have such a majority.
#[inline]
pub fn quorum(configuration: &Configuration, counts: impl Fn(NodeId) -> bool) -> bool {
    majority(configuration.voters(), &counts)
        && (!configuration.is_joint() || majority(configuration.outgoing(), &counts))
}
