//! The parts of a [`Witness`](super::witness::Witness): inputs, pending requests, and the state of a
//! node after a step.

use std::collections::VecDeque;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{
    ClientId, ConfigurationChange, LogIndex, Message, Request, Role, Stamp, Term, Timer,
};

use super::host::{Node, RaftMessage, RaftRequest};
use super::store::Command;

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

/// The heartbeats of a leader, by its own clock.
#[derive(Clone, Copy, Debug, Default)]
pub struct Strain {
    pub last_heartbeat: Option<Time>,
    /// The first of the latest heartbeats, if they have all found the whole log committed.
    pub idle_since: Option<Time>,
    /// True if it has missed a heartbeat while entries waited, and has not been idle for an
    /// election timeout since.
    pub may_refuse: bool,
}

/// The unconfirmed appends of a leader to one follower.
#[derive(Clone, Debug, Default)]
pub struct InFlight {
    /// Last index and bytes of each. The indices increase.
    messages: VecDeque<(LogIndex, usize)>,
    bytes: usize,
}

impl InFlight {
    /// Number of messages.
    pub fn messages(&self) -> usize {
        self.messages.len()
    }

    /// Bytes of commands in all messages.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Last index of the last message.
    pub fn end(&self) -> Option<LogIndex> {
        self.messages.back().map(|(last, _)| *last)
    }

    pub fn push(&mut self, last: LogIndex, bytes: usize) {
        self.messages.push_back((last, bytes));
        self.bytes += bytes;
    }

    /// Removes the messages that end at or before this index.
    pub fn confirm(&mut self, index: LogIndex) {
        while let Some((_, bytes)) = self.messages.pop_front_if(|(last, _)| *last <= index) {
            self.bytes -= bytes;
        }
    }

    pub fn clear(&mut self) {
        self.messages.clear();
        self.bytes = 0;
    }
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
    pub fn note(&mut self, term: Term, from: NodeId) {
        if term > self.term {
            *self = Grants { term, ..Grants::default() };
        }
        if term == self.term {
            self.repeated |= self.has(from);
            self.voters |= 1 << from.0;
        }
    }

    /// True if this node has granted it in this term.
    pub fn has_in(&self, term: Term, node: NodeId) -> bool {
        self.term == term && self.has(node)
    }

    fn has(&self, node: NodeId) -> bool {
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
    /// The sender of the message.
    pub sender: Option<NodeId>,
    /// `pre_vote`: a message about a pre-vote. `pre_vote_response`: a response to one, of term
    /// `pre_vote_term`. `other`: any other input.
    pub pre_vote: bool,
    pub pre_vote_response: bool,
    pub pre_vote_term: Term,
    pub other: bool,
    /// An append or a snapshot of a current leader.
    pub leader: bool,
    pub append: Option<(NodeId, Term)>,
    /// After a follower has got more of a snapshot: one bit for each node that is behind the log.
    pub need_snapshot: u32,
    /// A request for a vote or pre-vote, with its sender.
    pub candidate: Option<NodeId>,
    /// True if the node has answered a leader or a candidate.
    pub answered: bool,
    /// A request of the current leader to start an election.
    pub timeout_now: bool,
    /// A granted vote.
    pub vote: bool,
    /// Sender and term of a granted or refused vote.
    pub voter: Option<(NodeId, Term)>,
    /// The node that it asks to start an election.
    pub hands_over: Option<NodeId>,
    /// True if the node asks for votes as the target of a transfer.
    pub takes_over: bool,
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
    /// One bit for each node to which it sends a message.
    pub receivers: u32,
    /// The sender of a request for a recovery index.
    pub empty_disk: Option<NodeId>,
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

impl Heard {
    #[inline(always)]
    pub fn note(&mut self, message: &RaftMessage, term: Term) {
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
    /// True for a membership change or a transfer.
    pub fn is_by_operator(&self) -> bool {
        matches!(self, Asked::Change(_) | Asked::Transfer(_))
    }

    pub fn of(request: &RaftRequest) -> Self {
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
