//! The properties of a group, in the order in which they are checked.

use std::time::Duration;

use stormglass_simulator::{Property, World};

use super::findings::Judge;
use super::liveness::{self, Judged};

/// Names of the properties that are checked after the faults.
pub mod name {
    /// The results of all clients are linearizable.
    pub const LINEARIZABLE: &str = "linearizable";
    /// A leader is elected, and a quorum follows it.
    pub const LEADER_ELECTED: &str = "leader-elected";
    /// Proposals are committed.
    pub const COMMIT_IN_TIME: &str = "commit-in-time";
    /// All members catch up.
    pub const FOLLOWER_CATCHES_UP: &str = "follower-catches-up";
    /// Membership changes complete.
    pub const CHANGE_FINISHES: &str = "change-finishes";
    /// The number of elections after the faults is bounded.
    pub const FEW_TERMS: &str = "few-terms";
    /// All state machines have the same state.
    pub const STATES_AGREE: &str = "states-agree";
}

/// Ten election timeouts.
pub const ELECTED: Duration = Duration::from_secs(3);
/// Nearly all groups have a leader by then. From then on, a leader commits without delay.
pub const LAST_RECOVERY: Duration = Duration::from_millis(1_500);
/// No request begins later, unless its client is still busy.
pub const LAST_REQUEST: Duration = Duration::from_millis(2_500);
/// Includes the time to commit the remaining entries.
pub const COMMITTED: Duration = Duration::from_millis(3_500);
/// Includes the time for all followers to catch up.
pub const CAUGHT_UP: Duration = Duration::from_millis(4_200);
/// Latest election of a leader.
pub const LAST_ELECTION: Duration = Duration::from_secs(4);
/// Includes the time to complete membership changes.
pub const SETTLED: Duration = Duration::from_millis(4_600);
/// Duration of the recovery phase: slightly more than all of these limits.
pub const RECOVERY_PHASE: Duration = Duration::from_secs(5);

macro_rules! judged {
    ($($judge:ident)*) => {
        vec![$(
            Property::always(Judge::$judge.name(), |world: &World<'_, S>, _| {
                world.ghost().verdict(Judge::$judge)
            }),
        )*]
    };
}

/// The properties of each step that do not depend on clocks.
pub fn of_steps<S: Judged>() -> Vec<Property<S>> {
    judged![
        PromiseOnDisk TermMonotone LaterTermFollowed OneVote Electorate ElectionSafety
        LeaderCompleteness LeaderAppendOnly PreVotePure StableLeader VoteGiven AppendAnswered
        MessageTruth LogMatching ConfigurationChain Transfer ChunkAssembly SnapshotExact Bounds
        CommittedForEver MatchSound ProgressSane CommitJustified ApplyOrder ExactlyOnce
        StateMachineSafety ReplyTruth LeaderStepsDown LogBounded TimersArmed TransferInTime
        ReadAnswered CommandAnswered
    ]
}

/// The properties that hold only if the clock drift is within its bound.
pub fn of_clocks<S: Judged>() -> Vec<Property<S>> {
    judged![FreshRead LeaseExclusive]
}

/// The properties of several groups on the same nodes.
pub fn of_neighbours<S: Judged>() -> Vec<Property<S>> {
    judged![GroupIsolation]
}

/// All properties of a single group that do not depend on clocks.
pub fn all<S: Judged>() -> Vec<Property<S>> {
    let mut all = of_steps();
    all.extend([
        Property::eventually(name::LEADER_ELECTED, ELECTED, liveness::leader_elected),
        Property::eventually(name::COMMIT_IN_TIME, COMMITTED, liveness::commit_in_time),
        Property::eventually(name::FOLLOWER_CATCHES_UP, CAUGHT_UP, liveness::follower_catches_up),
        Property::eventually(name::CHANGE_FINISHES, SETTLED, liveness::change_finishes),
        Property::finally(name::FEW_TERMS, liveness::few_terms),
        Property::finally(name::STATES_AGREE, liveness::states_agree),
    ]);
    all
}
