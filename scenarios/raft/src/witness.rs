//! The knowledge about one node of a group: its disk, its log in memory, its state after the last
//! step, and the input of the current step.

use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{
    AppendOutcome, ClientId, Configuration, ConfigurationChange, LogIndex, Message,
    ReadIndexResponse, Request, Role, Stamp, StateMachine as _, Term, Timer,
};

use super::disk::{Configurations, Disk, Incoming, Terms};
use super::host::{GroupInput, Node, RaftMessage, RaftRequest};
use super::store::{Command, Store};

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
    /// Term of that message.
    pub led_in: Term,
    /// The last append from a current leader.
    pub last_append: Option<Append>,
    /// Its progress in the last transfer of a snapshot.
    pub incoming: Incoming,
    /// The last request for its vote or pre-vote.
    pub last_candidacy: Option<Candidacy>,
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
    /// The last term in which it has asked another node to start an election.
    pub handed_over: Term,
    pub transfer_since: Option<Time>,
    /// The term for which a leader has asked it to start an election.
    pub asked_to_stand: Term,
    pub pending: Vec<Pending>,
    /// For a leader: the reads that followers have forwarded.
    pub tickets: Vec<Ticket>,
    /// The reads that it has to confirm or refuse, each with the heartbeat round of its arrival.
    pub unconfirmed: Vec<(Reader, u64)>,
    /// The reads that it has forwarded to a leader, and not answered yet.
    pub forwarded: Vec<Forwarded>,
    /// The tickets of all reads that it has forwarded, also before a restart.
    pub used_tickets: Vec<u64>,
    /// For a leader: number of accepted proposals that are not in the log yet.
    pub batched: usize,
    /// For a leader: last index and bytes of the latest appends to each node.
    pub in_flight: [Vec<(LogIndex, usize)>; MOST_NODES],
    /// One bit for each timer that is set.
    pub armed: u8,
}

/// A received append.
#[derive(Clone, Copy, Debug)]
pub struct Append {
    pub prev_log_index: LogIndex,
    pub prev_log_term: Term,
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

/// The origin of a read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reader {
    Client(RequestId),
    /// A follower and its ticket.
    Follower(NodeId, u64),
}

/// A read that waits at a follower.
#[derive(Clone, Copy, Debug)]
pub struct Forwarded {
    pub id: RequestId,
    pub ticket: u64,
    /// End of its time limit, by the follower's clock.
    pub deadline: Time,
    /// The lowest and the highest read index that has arrived.
    pub indices: Option<(LogIndex, LogIndex)>,
    /// True if a refusal has arrived.
    pub refused: bool,
}

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy, Debug)]
pub struct Candidacy {
    /// Term of the election.
    pub term: Term,
    /// The end of the candidate's log.
    pub last: (Term, LogIndex),
    pub transfer: bool,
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
    pub pre_vote_term: Term,
    pub other: bool,
    /// An append or a snapshot of a current leader.
    pub leader: bool,
    pub append: Option<(NodeId, Term)>,
    /// A request for a vote or pre-vote, with its sender.
    pub candidate: Option<NodeId>,
    /// True if the node has answered a leader or a candidate.
    pub answered: bool,
    /// A request of the current leader to start an election.
    pub timeout_now: bool,
    /// A granted vote.
    pub vote: bool,
    /// An append from an earlier term.
    pub stale: bool,
    pub install: Option<(LogIndex, Term)>,
    /// The sender of a response to a leader.
    pub answer: Option<NodeId>,
    /// True if that response is a refusal.
    pub conflict: bool,
    pub timer: Option<Timer>,
    pub request: Option<RequestId>,
    /// A command or registration that the node has not refused.
    pub proposal: bool,
    /// True if the proposal exceeds a limit of the options.
    pub overload: bool,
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
    /// True if the response only waits for a flush.
    pub answered: bool,
}

/// The content of a request.
#[derive(Clone, Debug)]
pub enum Asked {
    Command(Command, Option<Stamp>),
    Register(ClientId),
    Read,
    Change(ConfigurationChange),
    Transfer(Option<NodeId>),
}

impl Seen {
    /// The current state of a node.
    #[inline]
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
            led_in: 0,
            last_append: None,
            incoming: Incoming::default(),
            last_candidacy: None,
            last_vote: None,
            compared: 0,
            justified: 0,
            claim: (0, Vec::new()),
            verified: None,
            lease: None,
            lease_duration: raft.options().lease_duration.unwrap_or_default(),
            handed_over: 0,
            transfer_since: None,
            asked_to_stand: 0,
            pending: Vec::new(),
            tickets: Vec::new(),
            unconfirmed: Vec::new(),
            forwarded: Vec::new(),
            used_tickets: Vec::new(),
            batched: 0,
            in_flight: Default::default(),
            armed: 0,
        }
    }

    /// The configuration in force according to the log.
    pub fn configuration(&self) -> &Arc<Configuration> {
        &self.configurations.newest().1
    }

    /// The term and index of its last entry, by which candidates are compared.
    pub fn log_end(&self) -> (Term, LogIndex) {
        (self.memory.at(self.memory.last()).unwrap_or(0), self.memory.last())
    }

    /// The sender of the last message from a leader, if that is more recent than the shortest
    /// election timeout. After a restart it is the node itself.
    pub fn recent_leader(&self, raft: &Node, clock: Time) -> Option<NodeId> {
        let (at, leader) = self.led_by?;
        (clock < at + raft.options().election_timeout_min()).then_some(leader)
    }

    /// The leader of the current term, if the node has heard it recently.
    pub fn known_leader(&self, raft: &Node, clock: Time) -> Option<NodeId> {
        self.recent_leader(raft, clock).filter(|_| self.led_in == raft.current_term())
    }

    /// Records the input of a step. `committed` is the global commit index.
    #[inline]
    pub fn given(
        &mut self,
        node: NodeId,
        raft: &Node,
        given: &GroupInput<'_>,
        (now, clock): (Time, Time),
        committed: LogIndex,
    ) {
        match given {
            GroupInput::Message { from, message } => {
                return self.hears(raft, *from, message, now, clock);
            }
            GroupInput::Start => {
                self.heard.start = true;
                // The node may have heard a leader just before it crashed.
                self.led_by = (raft.current_term() > 0).then_some((clock, node));
            }
            GroupInput::Timer(timer) => {
                self.heard.timer = Some(*timer);
                self.arm(*timer, false);
            }
            GroupInput::Request { id, request } => {
                self.is_asked(raft, *id, request, now, committed)
            }
        }
        self.heard.other = true;
    }

    fn is_asked(
        &mut self,
        raft: &Node,
        id: RequestId,
        request: &RaftRequest,
        at: Time,
        committed: LogIndex,
    ) {
        let round = (raft.role() == Role::Leader).then(|| raft.leadership().round());
        let asked = Asked::of(request);
        match &asked {
            Asked::Command(command, _) => self.is_proposed(raft, Store::command_bytes(command)),
            Asked::Register(_) => self.is_proposed(raft, 0),
            Asked::Read => self.unconfirmed.push((Reader::Client(id), round.unwrap_or(0))),
            Asked::Change(_) | Asked::Transfer(_) => {}
        }
        self.heard.request = Some(id);
        self.pending.push(Pending { id, asked, at, committed, round, answered: false });
    }

    fn is_proposed(&mut self, raft: &Node, bytes: usize) {
        let open = self.seen.last.saturating_sub(self.seen.commit) as usize + self.batched;
        let options = raft.options();
        self.heard.overload =
            open >= options.uncommitted_limit || bytes > options.command_bytes_max;
        self.heard.proposal = true;
        self.batched += 1;
    }

    #[inline]
    fn hears(&mut self, raft: &Node, from: NodeId, message: &RaftMessage, now: Time, clock: Time) {
        let (term, current) = (message.term(), raft.current_term());
        self.heard.note(message, term);
        match message {
            Message::AppendEntries(request) if term >= current => {
                self.is_led(from, term, clock);
                self.heard.append = Some((from, term));
                self.last_append = Some(Append {
                    prev_log_index: request.prev_log_index,
                    prev_log_term: request.prev_log_term,
                    entries: request.entries.len(),
                    log_end: raft.log().last_index(),
                });
            }
            Message::AppendEntries(_) => self.heard.stale = true,
            Message::AppendEntriesResponse(response) if term == current => {
                // A response to an earlier term confirms no round.
                let stale = response.outcome == AppendOutcome::Stale;
                self.is_answered(from, if stale { 0 } else { response.round }, clock);
                // After a refusal, the leader sends all entries again.
                if response.outcome.match_index().is_none() {
                    self.heard.conflict = true;
                    self.in_flight[from.index()].clear();
                }
            }
            Message::InstallSnapshot(request) if term >= current => {
                self.is_led(from, term, clock);
                let metadata = &request.metadata;
                self.heard.install =
                    Some((metadata.last_included_index, metadata.last_included_term));
            }
            Message::InstallSnapshotResponse(response) if term == current => {
                self.is_answered(from, response.round, clock);
            }
            Message::TimeoutNow { .. } => {
                self.asked_to_stand = self.asked_to_stand.max(term + 1);
                self.heard.timeout_now = term >= current;
            }
            Message::PreVoteRequest(request) => {
                let last = (request.last_log_term, request.last_log_index);
                self.is_asked_to_vote(from, Candidacy { term, last, transfer: false });
            }
            Message::RequestVote(request) => {
                let last = (request.last_log_term, request.last_log_index);
                self.is_asked_to_vote(from, Candidacy { term, last, transfer: request.transfer });
            }
            Message::PreVoteResponse(response) => {
                self.heard.pre_vote_response = true;
                self.heard.pre_vote_term = self.heard.pre_vote_term.max(term);
                if response.vote_granted {
                    self.pre_granted.note(response.election_term, from);
                }
            }
            Message::RequestVoteResponse(response) if response.vote_granted => {
                self.heard.vote = true;
                self.granted.note(term, from);
            }
            Message::ReadIndexRequest(request) => self.gets_ticket(raft, from, request.ticket, now),
            Message::ReadIndexResponse(response) => self.gets_read_index(response),
            _ => {}
        }
    }

    fn is_led(&mut self, leader: NodeId, term: Term, clock: Time) {
        self.heard.leader = true;
        (self.led_by, self.led_in) = (Some((clock, leader)), term);
    }

    fn is_answered(&mut self, from: NodeId, round: u64, clock: Time) {
        self.heard.answer = Some(from);
        self.heard_at[from.index()] = clock;
        let answered = &mut self.answered[from.index()];
        *answered = (*answered).max(round);
    }

    fn is_asked_to_vote(&mut self, candidate: NodeId, candidacy: Candidacy) {
        self.heard.candidate = Some(candidate);
        self.last_candidacy = Some(candidacy);
    }

    fn gets_ticket(&mut self, raft: &Node, from: NodeId, number: u64, at: Time) {
        let round = raft.leadership().round();
        self.unconfirmed.push((Reader::Follower(from, number), round));
        if raft.role() == Role::Leader {
            match self.tickets.iter_mut().find(|one| (one.from, one.number) == (from, number)) {
                Some(known) => known.again = Some(round),
                None => self.tickets.push(Ticket { from, number, at, round, again: None }),
            }
        }
    }

    fn gets_read_index(&mut self, response: &ReadIndexResponse) {
        let read = self.forwarded.iter_mut().find(|read| read.ticket == response.ticket);
        let Some(read) = read else { return };
        let Some(index) = response.read_index else { return read.refused = true };
        let (lowest, highest) = read.indices.unwrap_or((index, index));
        read.indices = Some((lowest.min(index), highest.max(index)));
    }

    /// Forgets the unconfirmed appends, when the term or the followers change.
    pub fn forget_in_flight(&mut self) {
        self.in_flight.iter_mut().for_each(Vec::clear);
    }

    /// Records that a timer was set, or has fired or was cancelled.
    #[inline]
    pub fn arm(&mut self, timer: Timer, armed: bool) {
        self.armed = self.armed & !(1 << timer as u8) | u8::from(armed) << timer as u8;
    }

    /// True if the timer is set.
    #[inline]
    pub fn is_armed(&self, timer: Timer) -> bool {
        self.armed & 1 << timer as u8 != 0
    }
}

impl Heard {
    fn note(&mut self, message: &RaftMessage, term: Term) {
        let pre_vote = matches!(message, Message::PreVoteRequest(_) | Message::PreVoteResponse(_));
        self.pre_vote |= pre_vote;
        self.other |= !pre_vote;
        if !matches!(message, Message::PreVoteRequest(_)) {
            self.higher_term = self.higher_term.max(term);
        }
        // Nodes that hear a leader ignore candidates.
        if !matches!(message, Message::PreVoteRequest(_) | Message::RequestVote(_)) {
            self.later_term = self.later_term.max(term);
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
            Request::ConfigChange(change) => Asked::Change(change.clone()),
            Request::TransferLeadership { to } => Asked::Transfer(*to),
        }
    }
}
