//! Fixes for the weaknesses of the original protocol.
//!
//! Without any, the machine behaves as the crate `net-mesh` 0.23.0, with its leaderless states and
//! its silent divergence. With all of them, a cluster without further faults always ends with one
//! leader and equal logs.

/// The fixes, with one switch for each weakness.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Hardening {
    /// A replica without a believed leader stands for election after the same time as one whose
    /// leader is silent.
    pub silence_without_belief: bool,
    /// A heartbeat in which the believed leader has another role ends the belief.
    pub revoke_demoted_leader: bool,
    /// A new leader sends heartbeats at once, not at its next tick.
    pub announce_on_winning: bool,
    /// Each leadership has an epoch. Leaders are compared by epoch, not by their tails, which move
    /// while they write.
    pub epoch_order: bool,
    /// The most advanced log wins an election, not the nearest node.
    pub tail_aware_election: bool,
    /// Catch-up compares the entry before the requested range, and truncates a suffix that the
    /// leader does not have.
    pub prefix_check: bool,
    /// Only a leader appends.
    pub append_gate: bool,
    /// A candidate without anyone to elect tries again at each tick.
    pub candidate_retry: bool,
    /// A log on disk can skip ahead as well.
    pub persistent_skip: bool,
    /// A leader with an empty log reports its tail as the first sequence number, not zero.
    pub empty_floor: bool,
    /// An empty log on disk keeps its tail through a restart.
    pub persisted_next_seq: bool,
    /// Recovery stops at the first hole in the log.
    pub recovery_stops_at_hole: bool,
    /// Each tick updates the tag if it does not match the role and the tail.
    pub tag_refresh: bool,
    /// The registry of unanswered requests never exceeds its capacity.
    pub registry_bound: bool,
    /// A shutdown that finds its lane full still makes the node idle.
    pub orderly_shutdown: bool,
    /// A leader refuses to append an entry that is too large for a response. If its log has such an
    /// entry already, it sends it in a response of its own, instead of making replicas skip it.
    pub entry_bound: bool,
    /// A response that costs more than its bandwidth class may take at once is sent when the budget
    /// is full.
    pub oversized_grants: bool,
}

impl Hardening {
    /// No fixes: all weaknesses of the original.
    pub const NONE: Hardening = Hardening::all_set_to(false);
    /// All fixes. Five have no switch of their own, and are on only if all switches are:
    ///
    /// * A request for entries that the leader has sent before waits behind the replicas that it
    ///   has refused for lack of budget. So a full replica does not starve the others.
    /// * A replica stores as much of a response as it has room for.
    /// * A full lane drops no heartbeat and no request: the node handles the oldest one first.
    /// * A leader flushes its log when it steps down.
    /// * A replica that is missing from its own replica set sends no heartbeats.
    pub const ALL: Hardening = Hardening::all_set_to(true);

    const fn all_set_to(on: bool) -> Hardening {
        Hardening {
            silence_without_belief: on,
            revoke_demoted_leader: on,
            announce_on_winning: on,
            epoch_order: on,
            tail_aware_election: on,
            prefix_check: on,
            append_gate: on,
            candidate_retry: on,
            persistent_skip: on,
            empty_floor: on,
            persisted_next_seq: on,
            recovery_stops_at_hole: on,
            tag_refresh: on,
            registry_bound: on,
            orderly_shutdown: on,
            entry_bound: on,
            oversized_grants: on,
        }
    }
}
