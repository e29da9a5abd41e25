//! The knowledge about one node of a group: its disk, its log in memory, its state after the last
//! step, and the input of the current step.

use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{
    AppendOutcome, ClientId, Configuration, LogIndex, Message, Request, Role, Stamp, Term, Timer,
};

use super::disk::{Configurations, Disk, Terms};
use super::host::{GroupInput, Node, RaftMessage, RaftRequest};
use super::store::Command;

/// Maximum nodes of a cluster in these scenarios.
pub const MOST_NODES: usize = 9;

/// The knowledge about one node of a group.
#[derive(Clone, Debug)]
pub struct Witness {
    /// Content of the disk.
    pub disk: Disk,
    /// The log in memory.
    pub memory: Terms,
    /// The configurations in that log.
    pub configurations: Configurations,
    /// State after the last step.
    pub seen: Seen,
    /// Input of the current step.
    pub heard: Heard,
    /// The vote of the node in each term.
    pub votes: Vec<Option<NodeId>>,
    /// The votes that the node has received, and the pre-votes.
    pub granted: Grants,
    pub pre_granted: Grants,
    /// For a leader: the last round that each node has answered, and the time of its last response
    /// by the leader's clock.
    pub answered: [u64; MOST_NODES],
    pub heard_at: [Time; MOST_NODES],
    /// For a leader: the last known match index of each node.
    pub matched: [LogIndex; MOST_NODES],
    /// Time of the last message from a leader by the node's clock, and that leader.
    pub led_by: Option<(Time, NodeId)>,
    /// The last append from a current leader.
    pub last_append: Option<Append>,
    /// The last vote that it has granted to another node.
    pub last_vote: Option<Vote>,
    /// Last index at which its committed entries were compared with the history.
    pub compared: LogIndex,
    /// Last index that it has committed as a leader and that a quorum was confirmed to have.
    pub justified: LogIndex,
    /// Entries that it has committed before they are on its own disk: the first index, and the
    /// terms.
    pub claim: (LogIndex, Vec<Term>),
    /// Last index at which its state machine was compared.
    pub verified: Option<LogIndex>,
    /// Its lease: the term, and the end by the node's clock.
    pub lease: Option<(Term, Time)>,
    /// Configured duration of its leases.
    pub lease_duration: Duration,
    pub transfer_since: Option<Time>,
    /// The term for which a leader has asked it to start an election.
    pub asked_to_stand: Term,
    pub pending: Vec<Pending>,
    /// For a leader: the reads that followers have forwarded.
    pub tickets: Vec<Ticket>,
    /// True if the timer is set.
    pub election_armed: bool,
    pub heartbeat_armed: bool,
}

/// A received append.
#[derive(Clone, Copy, Debug)]
pub struct Append {
    pub prev_log_index: LogIndex,
    pub entries: usize,
    /// Last index of the receiver's log on arrival.
    pub log_end: LogIndex,
}

/// A granted vote, with the voter's clock and its last contact with a leader at that time.
#[derive(Clone, Copy, Debug)]
pub struct Vote {
    pub term: Term,
    pub candidate: NodeId,
    pub clock: Time,
    pub led_by: Option<(Time, NodeId)>,
}

/// A read that a follower has forwarded to the leader.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    pub from: NodeId,
    pub number: u64,
    /// Time and heartbeat round of the first arrival.
    pub at: Time,
    pub round: u64,
    /// Heartbeat round of the last repeated arrival.
    pub again: Option<u64>,
}

/// The votes or pre-votes of one term.
#[derive(Clone, Copy, Debug, Default)]
pub struct Grants {
    pub term: Term,
    /// One bit for each voter.
    pub voters: u32,
    /// True if a voter has granted it more than once.
    pub repeated: bool,
}

impl std::fmt::Display for Grants {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let voters: Vec<_> = (0..u32::BITS).filter(|node| self.has(NodeId(*node))).collect();
        let repeated = if self.repeated { ", one of them twice" } else { "" };
        write!(out, "those of {voters:?} for term {}{repeated}", self.term)
    }
}

impl Grants {
    fn note(&mut self, term: Term, from: NodeId) {
        if term > self.term {
            *self = Grants { term, ..Grants::default() };
        }
        if term == self.term {
            self.repeated |= self.has(from);
            self.voters |= 1 << from.0;
        }
    }

    /// True if this node has granted it.
    pub fn has(&self, node: NodeId) -> bool {
        self.voters & 1 << node.0 != 0
    }
}

/// The state of a node after a step.
#[derive(Clone, Copy, Debug)]
pub struct Seen {
    pub role: Role,
    pub term: Term,
    pub vote: Option<NodeId>,
    pub commit: LogIndex,
    pub applied: LogIndex,
    pub last: LogIndex,
    pub configuration: LogIndex,
    pub confirmed: u64,
    pub in_transfer: bool,
}

/// The relevant inputs of a node in one step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Heard {
    pub start: bool,
    /// `pre_vote`: a message about a pre-vote. `pre_vote_response`: a response to one, of term
    /// `pre_vote_term`. `other`: any other input.
    pub pre_vote: bool,
    pub pre_vote_response: bool,
    /// The term of the coming election, and the end of the candidate's log.
    pub pre_vote_request: Option<(Term, (Term, LogIndex))>,
    pub pre_vote_term: Term,
    pub other: bool,
    /// An append or a snapshot of a current leader.
    pub leader: bool,
    pub append: Option<(NodeId, Term)>,
    /// True if the append was answered.
    pub append_answered: bool,
    /// A granted vote.
    pub vote: bool,
    /// An append from an earlier term.
    pub stale: bool,
    pub install: Option<(LogIndex, Term)>,
    /// The sender of a response to a leader.
    pub answer: Option<NodeId>,
    pub heartbeat: bool,
    pub command: Option<RequestId>,
    pub higher_term: Term,
    /// The highest term of messages that a node must not ignore.
    pub later_term: Term,
}

/// A request without a response.
#[derive(Clone, Debug)]
pub struct Pending {
    pub id: RequestId,
    pub asked: Asked,
    pub at: Time,
    /// Commit index at the time of the request.
    pub committed: LogIndex,
    /// The last round at the time of the request, if the node was the leader.
    pub round: Option<u64>,
}

/// The content of a request.
#[derive(Clone, Debug)]
pub enum Asked {
    Command(Command, Option<Stamp>),
    Register(ClientId),
    Read,
    Other,
}

impl Seen {
    /// The current state of a node.
    pub fn of(raft: &Node) -> Self {
        Seen {
            role: raft.role(),
            term: raft.current_term(),
            vote: raft.voted_for(),
            commit: raft.commit_index(),
            applied: raft.last_applied(),
            last: raft.log().last_index(),
            configuration: raft.configuration_index(),
            confirmed: raft.leadership().confirmed_round(),
            in_transfer: raft.leadership().transfer_target().is_some(),
        }
    }
}

impl Witness {
    /// A node whose process has just started.
    pub fn new(raft: &Node) -> Self {
        let first = Configuration::new(raft.options().initial_voters.clone());
        Witness {
            disk: Disk::default(),
            memory: Terms::default(),
            configurations: Configurations::new(Arc::new(first)),
            seen: Seen::of(raft),
            heard: Heard::default(),
            votes: Vec::new(),
            granted: Grants::default(),
            pre_granted: Grants::default(),
            answered: [0; MOST_NODES],
            heard_at: [Time::ZERO; MOST_NODES],
            matched: [0; MOST_NODES],
            led_by: None,
            last_append: None,
            last_vote: None,
            compared: 0,
            justified: 0,
            claim: (0, Vec::new()),
            verified: None,
            lease: None,
            lease_duration: raft.options().lease_duration.unwrap_or_default(),
            transfer_since: None,
            asked_to_stand: 0,
            pending: Vec::new(),
            tickets: Vec::new(),
            election_armed: false,
            heartbeat_armed: false,
        }
    }

    /// The configuration in force according to the log.
    pub fn configuration(&self) -> &Arc<Configuration> {
        &self.configurations.newest().1
    }

    /// Records the input of a step. `committed` is the global commit index.
    pub fn given(
        &mut self,
        node: NodeId,
        raft: &Node,
        given: &GroupInput<'_>,
        (now, clock): (Time, Time),
        committed: LogIndex,
    ) {
        self.heard.note(given);
        match given {
            // The node may have heard a leader just before it crashed.
            GroupInput::Start if raft.current_term() > 0 => self.led_by = Some((clock, node)),
            GroupInput::Start => {}
            GroupInput::Message { from, message } => {
                let term = raft.current_term();
                self.heard.note_message(*from, message, term);
                self.hears(raft, *from, message, now, clock);
            }
            GroupInput::Timer(timer) => self.arm(*timer, false),
            GroupInput::Request { id, request } => {
                let round = (raft.role() == Role::Leader).then(|| raft.leadership().round());
                let asked = Asked::of(request);
                self.pending.push(Pending { id: *id, asked, at: now, committed, round });
            }
        }
    }

    fn hears(&mut self, raft: &Node, from: NodeId, message: &RaftMessage, now: Time, clock: Time) {
        let (term, current) = (message.term(), raft.current_term());
        match message {
            Message::TimeoutNow { term } => self.asked_to_stand = term + 1,
            Message::PreVoteResponse(response) if response.vote_granted => {
                self.pre_granted.note(response.election_term, from);
            }
            Message::RequestVoteResponse(response) if response.vote_granted => {
                self.granted.note(response.term, from);
            }
            Message::AppendEntries(request) if term >= current => {
                self.led_by = Some((clock, from));
                self.last_append = Some(Append {
                    prev_log_index: request.prev_log_index,
                    entries: request.entries.len(),
                    log_end: raft.log().last_index(),
                });
            }
            Message::InstallSnapshot(_) if term >= current => self.led_by = Some((clock, from)),
            Message::AppendEntriesResponse(response) if term == current => {
                // A response to an earlier term confirms no round.
                let stale = response.outcome == AppendOutcome::Stale;
                self.is_answered(from, if stale { 0 } else { response.round }, clock);
            }
            Message::InstallSnapshotResponse(response) if term == current => {
                self.is_answered(from, response.round, clock);
            }
            Message::ReadIndexRequest(request) if raft.role() == Role::Leader => {
                let (number, round) = (request.ticket, raft.leadership().round());
                match self.tickets.iter_mut().find(|one| (one.from, one.number) == (from, number)) {
                    Some(known) => known.again = Some(round),
                    None => self.tickets.push(Ticket { from, number, at: now, round, again: None }),
                }
            }
            _ => {}
        }
    }

    fn is_answered(&mut self, from: NodeId, round: u64, clock: Time) {
        self.heard_at[from.index()] = clock;
        let answered = &mut self.answered[from.index()];
        *answered = (*answered).max(round);
    }

    /// Records that a timer was set, or has fired or was cancelled.
    pub fn arm(&mut self, timer: Timer, armed: bool) {
        match timer {
            Timer::Election => self.election_armed = armed,
            Timer::Heartbeat => self.heartbeat_armed = armed,
            _ => {}
        }
    }
}

impl Heard {
    fn note(&mut self, given: &GroupInput<'_>) {
        let pre_vote = matches!(
            given,
            GroupInput::Message {
                message: Message::PreVoteRequest(_) | Message::PreVoteResponse(_),
                ..
            }
        );
        self.pre_vote |= pre_vote;
        self.other |= !pre_vote;
        match given {
            GroupInput::Start => self.start = true,
            GroupInput::Timer(timer) => self.heartbeat = *timer == Timer::Heartbeat,
            GroupInput::Request { id, request: Request::ClientCommand { .. } } => {
                self.command = Some(*id);
            }
            _ => {}
        }
    }

    fn note_message(&mut self, from: NodeId, message: &RaftMessage, current: Term) {
        let term = message.term();
        if !matches!(message, Message::PreVoteRequest(_)) {
            self.higher_term = self.higher_term.max(term);
        }
        // Nodes that hear a leader ignore candidates.
        if !matches!(message, Message::PreVoteRequest(_) | Message::RequestVote(_)) {
            self.later_term = self.later_term.max(term);
        }
        match message {
            Message::PreVoteRequest(request) => {
                let last = (request.last_log_term, request.last_log_index);
                self.pre_vote_request = Some((request.term, last));
            }
            Message::PreVoteResponse(response) => {
                self.pre_vote_response = true;
                self.pre_vote_term = self.pre_vote_term.max(response.term);
            }
            Message::RequestVoteResponse(response) => self.vote |= response.vote_granted,
            Message::AppendEntries(_) if term < current => self.stale = true,
            Message::AppendEntries(_) => {
                self.leader = true;
                self.append = Some((from, term));
            }
            Message::InstallSnapshot(request) if term >= current => {
                let metadata = &request.metadata;
                self.leader = true;
                self.install = Some((metadata.last_included_index, metadata.last_included_term));
            }
            Message::AppendEntriesResponse(_) | Message::InstallSnapshotResponse(_)
                if term == current =>
            {
                self.answer = Some(from);
            }
            _ => {}
        }
    }
}

impl Asked {
    fn of(request: &RaftRequest) -> Self {
        match request {
            Request::ClientCommand { command, session } => {
                Asked::Command(command.clone(), *session)
            }
            Request::Register { client } => Asked::Register(*client),
            Request::Read(_) => Asked::Read,
            Request::ConfigChange(_) | Request::TransferLeadership { .. } => Asked::Other,
        }
    }
}
