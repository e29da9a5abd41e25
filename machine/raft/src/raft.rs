//! The state of a node.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Time, flawed_by};

use crate::{
    ABSTENTION, Abstention, Chunk, Configuration, ForwardedRead, Leadership, Log, LogIndex,
    Memberships, Observation, Observer, Options, Role, Sessions, Snapshot, StateMachine, Takeover,
    Term,
};

/// One node of one Raft group.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(bound(
    serialize = "S: Serialize, S::Command: Serialize, \
                 S::Query: Serialize, S::Response: Serialize",
    deserialize = "S: Deserialize<'de>, S::Command: Deserialize<'de>, \
                   S::Query: Deserialize<'de>, S::Response: Deserialize<'de>"
))]
pub struct Raft<S: StateMachine> {
    pub(crate) options: Options,
    pub(crate) machine: S,
    #[serde(skip)]
    pub(crate) observer: S::Observer,

    // Persistent state. Some of it may not be on disk yet, see `unflushed`.
    pub(crate) term: Term,
    pub(crate) voted_for: Option<NodeId>,
    pub(crate) log: Log<S::Command>,
    pub(crate) snapshot: Option<Arc<Snapshot<S::Response>>>,
    /// The received chunks of an incomplete snapshot, in order.
    pub(crate) incoming: Vec<Chunk>,
    /// True if records were written, but not flushed.
    pub(crate) unflushed: bool,
    /// Last index of the log that is on disk.
    pub(crate) durable_index: LogIndex,

    // Volatile state that follows from the log.
    pub(crate) memberships: Memberships,
    pub(crate) sessions: Sessions<S::Response>,
    pub(crate) commit_index: LogIndex,
    pub(crate) last_applied: LogIndex,

    pub(crate) role: Role,
    pub(crate) leader: Option<NodeId>,
    /// Last message from a leader. The node votes for no other candidate for some time after it.
    pub(crate) leader_heard_at: Option<Time>,
    /// Voters that have granted their vote in the current election or pre-vote, without duplicates.
    pub(crate) votes: Vec<NodeId>,
    pub(crate) leadership: Leadership<S>,
    pub(crate) forwarded_reads: Vec<ForwardedRead<S::Query>>,
    pub(crate) next_ticket: u64,
    #[serde(default)]
    pub(crate) checks_empty_disk: bool,
    #[serde(default)]
    pub(crate) abstention: Option<Abstention>,
    #[serde(default)]
    pub(crate) takeover: Option<Takeover>,
    #[cfg(feature = "first-release")]
    #[serde(skip)]
    pub(crate) imitates_first_release: bool,
}

impl<S: StateMachine> Raft<S> {
    /// A new node, before [`Input::Start`](stormglass_machine::Input::Start). The state machine
    /// must be in its initial state.
    ///
    /// # Panics
    ///
    /// If the options are invalid.
    pub fn new(options: Options, machine: S) -> Raft<S> {
        if let Err(error) = options.validate() {
            panic!("the options of node {} are not valid: {error}", options.node);
        }
        let initial = Arc::new(Configuration::new(options.initial_voters.clone()));
        Raft {
            machine,
            observer: S::Observer::default(),
            term: 0,
            voted_for: None,
            log: Log::new(0, 0),
            snapshot: None,
            incoming: Vec::new(),
            unflushed: false,
            durable_index: 0,
            memberships: Memberships::new(0, initial),
            sessions: Sessions::default(),
            commit_index: 0,
            last_applied: 0,
            role: Role::Follower,
            leader: None,
            leader_heard_at: None,
            votes: Vec::new(),
            leadership: Leadership::default(),
            forwarded_reads: Vec::new(),
            next_ticket: 0,
            checks_empty_disk: false,
            abstention: None,
            takeover: None,
            #[cfg(feature = "first-release")]
            imitates_first_release: false,
            options,
        }
    }

    /// Sets the observer.
    #[must_use]
    pub fn with_observer(self, observer: S::Observer) -> Raft<S> {
        Raft { observer, ..self }
    }

    /// The options.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Id of the node.
    pub fn id(&self) -> NodeId {
        self.options.node
    }

    /// The observer.
    pub fn observer(&self) -> &S::Observer {
        &self.observer
    }

    /// The state machine after applying the entries up to [`last_applied`](Raft::last_applied).
    pub fn state_machine(&self) -> &S {
        &self.machine
    }

    /// The current term. Term and vote are on disk before any message depends on them.
    pub fn current_term(&self) -> Term {
        self.term
    }

    /// The candidate that has this node's vote in the current term.
    pub fn voted_for(&self) -> Option<NodeId> {
        self.voted_for.filter(|node| *node != ABSTENTION)
    }

    /// The current role.
    pub fn role(&self) -> Role {
        self.role
    }

    /// The leader of the current term, if known.
    pub fn current_leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// The log after the compacted entries.
    pub fn log(&self) -> &Log<S::Command> {
        &self.log
    }

    /// Last index that is known to be committed.
    pub fn commit_index(&self) -> LogIndex {
        self.commit_index
    }

    /// Last index that the state machine has applied.
    pub fn last_applied(&self) -> LogIndex {
        self.last_applied
    }

    /// The latest snapshot.
    pub fn snapshot(&self) -> Option<&Snapshot<S::Response>> {
        self.snapshot.as_deref()
    }

    /// The client sessions.
    pub fn sessions(&self) -> &Sessions<S::Response> {
        &self.sessions
    }

    /// The configuration in force: the newest in the log, committed or not.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration_entry().1
    }

    /// Index of the configuration in force, zero for the initial one.
    pub fn configuration_index(&self) -> LogIndex {
        self.configuration_entry().0
    }

    /// The state of the leader. Meaningful only while the node leads.
    pub fn leadership(&self) -> &Leadership<S> {
        &self.leadership
    }

    /// Voters that have granted their vote to this candidate or pre-candidate.
    pub fn votes(&self) -> &[NodeId] {
        &self.votes
    }

    #[flawed_by(ConfigurationWhenCommitted)]
    pub(crate) fn configuration_entry(&self) -> &(LogIndex, Arc<Configuration>) {
        self.memberships.newest()
    }

    /// True in upgrade tests, if the fixes since the first release are turned off.
    pub(crate) fn imitates_first_release(&self) -> bool {
        #[cfg(feature = "first-release")]
        return self.imitates_first_release;
        #[cfg(not(feature = "first-release"))]
        false
    }

    pub(crate) fn snapshot_index(&self) -> LogIndex {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.metadata.last_included_index)
    }

    /// Panics if an invariant is violated, unless a bug is planted: then the properties must find
    /// it.
    #[inline]
    pub(crate) fn ensure(&self, holds: bool, invariant: &str) {
        if !holds {
            self.violate(invariant);
        }
    }

    #[cold]
    fn violate(&self, invariant: &str) {
        assert!(!self.options.planted.is_sound(), "node {}: {invariant}", self.id());
    }

    #[inline]
    pub(crate) fn observe(&mut self, observation: Observation<'_, S::Command>) {
        if observation.level() <= self.observer.min_level() {
            self.observer.observe(self.options.node, &observation);
        }
    }

    pub(crate) fn check_invariants(&self) {
        self.ensure(self.last_applied <= self.commit_index, "applied more than is committed");
        self.ensure(self.commit_index <= self.log.last_index(), "committed more than it has");
        self.ensure(self.log.base() <= self.snapshot_index(), "compacted without a snapshot");
        self.ensure(self.snapshot_index() <= self.last_applied, "a snapshot of the future");
    }
}
