//! The knowledge about one node of a group: its disk, its log in memory, its state after the last
//! step, and the input of the current step.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{
    ABSTENTION, AppendOutcome, Configuration, InstallSnapshotResponse, LogIndex, Message,
    ReadIndexResponse, Role, StateMachine as _, Term, Timer,
};

use super::disk::{Configurations, Disk, Incoming, Terms};
use super::host::{GroupInput, Node, RaftMessage, RaftRequest};
use super::limits::{FIRST_CHECK, shortest_timeout};
use super::observations::{
    Append, Asked, Candidacy, Forwarded, Grants, Heard, InFlight, Pending, Reader, Seen, Strain,
    Ticket, Vote,
};
use super::store::Store;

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
    /// Target, time and last index of the first such request of the current transfer.
    pub first_handover: Option<(NodeId, Time, LogIndex)>,
    /// The term for which a leader has asked it to start an election.
    pub asked_to_stand: Term,
    pub pending: Vec<Pending>,
    /// Number of membership changes and transfers among them.
    pub pending_of_operators: usize,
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
    /// For a leader: the latest appends to each node.
    pub in_flight: [InFlight; MOST_NODES],
    /// For a leader: last index and time by its clock of each append that is not committed.
    pub appends: VecDeque<(LogIndex, Time)>,
    /// For a leader: the signs that it may be saturated.
    pub strain: Strain,
    /// For a leader: the logs on the disks that its followers have lost. It may have their
    /// acknowledgements.
    pub lost_logs: Vec<(NodeId, Terms)>,
    /// The last time at which no time limit applied to its requests: its quorum needed a node
    /// outside the core, or a follower that received a snapshot.
    pub held_up_at: Time,
    /// Term and time of the last check for a quorum as the target of a transfer.
    pub checked_quorum: Option<(Term, Time)>,
    /// The term in the requests of that check, and the last committed index and the node's clock when
    /// it began.
    pub check: (Term, LogIndex, Time),
    /// For a leader: the snapshot and the next offset in the last response of each node to a chunk.
    pub received: [(LogIndex, u64); MOST_NODES],
    /// The highest of these.
    pub most_received: [(LogIndex, u64); MOST_NODES],
    /// The ticket with which it asks for its recovery index, and that index.
    pub recovery: (Option<u64>, Option<LogIndex>),
    /// The last committed index when its process started.
    pub committed_at_start: LogIndex,
    /// True if the node checks empty disks.
    pub checks_empty_disk: bool,
    /// One bit for each timer that is set.
    pub armed: u8,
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
            first_handover: None,
            asked_to_stand: 0,
            pending: Vec::new(),
            pending_of_operators: 0,
            tickets: Vec::new(),
            unconfirmed: Vec::new(),
            forwarded: Vec::new(),
            used_tickets: Vec::new(),
            batched: 0,
            in_flight: Default::default(),
            appends: VecDeque::new(),
            strain: Strain::default(),
            lost_logs: Vec::new(),
            held_up_at: Time::ZERO,
            checked_quorum: None,
            check: (0, 0, Time::ZERO),
            received: [(0, 0); MOST_NODES],
            most_received: [(0, 0); MOST_NODES],
            recovery: (None, None),
            committed_at_start: 0,
            checks_empty_disk: raft.checks_empty_disk(),
            armed: 0,
        }
    }

    /// The configuration in force according to the log.
    pub fn configuration(&self) -> &Arc<Configuration> {
        &self.configurations.newest().1
    }

    /// True if its disk does not show that it may vote: it is empty, or has an abstention.
    pub fn has_no_vote(&self) -> bool {
        self.disk.vote == Some(ABSTENTION) || self.checks_empty_disk && !self.disk.has_ballot
    }

    /// For a leader: the time for which its oldest uncommitted entry has waited.
    pub fn commit_delay(&self, clock: Time) -> Duration {
        self.appends.front().map_or(Duration::ZERO, |(_, at)| clock.since(*at))
    }

    /// The term and index of its last entry, by which candidates are compared.
    pub fn log_end(&self) -> (Term, LogIndex) {
        (self.memory.at(self.memory.last()).unwrap_or(0), self.memory.last())
    }

    /// The sender of the last message from a leader, if that is more recent than the shortest
    /// election timeout. After a restart it is the node itself.
    pub fn recent_leader(&self, raft: &Node, clock: Time) -> Option<NodeId> {
        let (at, leader) = self.led_by?;
        (clock < at + shortest_timeout(raft.options())).then_some(leader)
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

    #[inline(never)]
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
            Asked::Change(_) | Asked::Transfer(_) => self.pending_of_operators += 1,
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
        self.heard.sender = Some(from);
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
                self.gets_receipt(from, response);
            }
            Message::TimeoutNow { .. } => {
                self.asked_to_stand = self.asked_to_stand.max(term + 1);
                self.heard.timeout_now = term >= current;
            }
            Message::PreVoteRequest(request) => {
                let last = (request.last_log_term, request.last_log_index);
                self.is_asked_to_vote(from, Candidacy { term, last, transfer: false });
                // Silence is the refusal of a check.
                if term >= FIRST_CHECK && (self.has_no_vote() || last < self.log_end()) {
                    self.heard.candidate = None;
                }
            }
            Message::RequestVote(request) => {
                let last = (request.last_log_term, request.last_log_index);
                self.is_asked_to_vote(from, Candidacy { term, last, transfer: request.transfer });
            }
            Message::PreVoteResponse(response) => {
                self.heard.pre_vote_response = true;
                self.heard.pre_vote_term = self.heard.pre_vote_term.max(term);
                if response.vote_granted && response.election_term < FIRST_CHECK {
                    self.pre_granted.note(response.election_term, from);
                }
            }
            Message::RequestVoteResponse(response) => {
                self.heard.voter = Some((from, term));
                if response.vote_granted {
                    self.heard.vote = true;
                    self.granted.note(term, from);
                }
            }
            Message::ReadIndexRequest(_) if term == 0 => {
                self.heard.empty_disk = Some(from);
                self.in_flight[from.index()].clear();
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

    /// Only a response that shows progress restarts the time limits of requests.
    #[cold]
    fn gets_receipt(&mut self, from: NodeId, response: &InstallSnapshotResponse) {
        let offset = if response.done { u64::MAX } else { response.next_offset };
        let received = (response.last_included_index, offset);
        self.most_received[from.index()] = received.max(self.most_received[from.index()]);
        if received > std::mem::replace(&mut self.received[from.index()], received) {
            let base = self.memory.base();
            let behind = (0..MOST_NODES).filter(|node| self.matched[*node] < base);
            self.heard.need_snapshot = behind.fold(0, |nodes, node| nodes | 1 << node);
        }
    }

    #[cold]
    fn is_asked_to_vote(&mut self, candidate: NodeId, candidacy: Candidacy) {
        self.heard.candidate = Some(candidate);
        self.last_candidacy = Some(candidacy);
    }

    #[inline(never)]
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

    #[inline(never)]
    fn gets_read_index(&mut self, response: &ReadIndexResponse) {
        if self.recovery.0 == Some(response.ticket) {
            self.recovery.1 = self.recovery.1.or(response.read_index);
        }
        let read = self.forwarded.iter_mut().find(|read| read.ticket == response.ticket);
        let Some(read) = read else { return };
        let Some(index) = response.read_index else { return read.refused = true };
        let (lowest, highest) = read.indices.unwrap_or((index, index));
        read.indices = Some((lowest.min(index), highest.max(index)));
    }

    /// Removes a request that gets its response.
    pub fn take_pending(&mut self, id: RequestId) -> Option<Pending> {
        let position = self.pending.iter().position(|one| one.id == id)?;
        self.pending_of_operators -= usize::from(self.pending[position].asked.is_by_operator());
        Some(self.pending.swap_remove(position))
    }

    /// Forgets the unconfirmed appends, when the term or the followers change.
    pub fn forget_in_flight(&mut self) {
        self.in_flight.iter_mut().for_each(InFlight::clear);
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
