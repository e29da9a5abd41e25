//! Known bugs that can be planted in a node, to show that the checkers find them. Tests and logs cite
//! their numbers, which have gaps.
//!
//! Some are *organic*: the public crate `engenho-revoada` 0.1.3, after which this layer is modelled,
//! has them. A node that has all of these is [compatible](Planted::compatible) with it.
//!
//! The correct code never asks for a bug. `#[flawed_by(…)]` replaces a method by its variant in
//! `flawed`, and only with the feature `planted-bugs`.

use crate::attestation::{Ledger, Verifier};
use crate::content::{Blobs, Content, Holders};
use crate::membership::{DetectorOptions, MemberTable, Membership};
use crate::node::{FabricNode, FabricOptions};
use crate::placement::{Domain, Placer};
use crate::reconciliation::{Controller, Formation, Reactor, Replacement};
use crate::roles::{Fence, RoleMachine};

stormglass_machine::bugs! {
    VoteNotDurable "F01-vote-not-durable" "C-S12" "A vote is given before the disk has it."
    AcksBeforeDurable "F02-acks-before-durable" "C-S12" "What a node says of its log leaves before the disk has it."
    HalfCommits "F03-half-commits" "C-S11" "Half of the voters, rounded down, pass for a majority."
    CommitsOldTerms "F04-commits-old-terms" "C-S11" "A leader counts copies of entries of earlier terms and commits them."
    SnapshotLossy "F06-snapshot-lossy" "C-S9" "A shape in which anybody has a role cannot be written down."
    InstalledSnapshotDropped "F07-installed-snapshot-dropped" "C-S9" "A shape that was installed is not in the snapshots that follow."
    OldSnapshotRewinds "F09-old-snapshot-rewinds" "C-S7" "A snapshot older than what is applied is installed."
    AttestsTwice "F10-attests-twice" "A-S3" "What is applied again after a restart is attested again."
    NeverStepsDown "F12-never-steps-down" "C-L2" "A leader that hears nobody goes on leading, and proposals wait for ever."
    ActsOnStaleRead "F13-acts-on-stale-read" "X-1" "A leader plans without making sure that it still leads."
    FailsafeByWallClock "F15-failsafe-by-wall-clock" "M-S6" "Silence is measured by a clock that may be set."
    WindowKept "F16-window-kept" "M-S6" "The intervals of a member's former life count for the next one."
    IncarnationFromClock "F18-incarnation-from-clock" "M-L3" "An incarnation is the second in which the process has started."
    DuplicateInView "F19-duplicate-in-view" "M-S1" "A member that has just started again is in the view twice."
    ForgottenReturns "F21-forgotten-returns" "M-S7" "Who was forgotten comes back by the hearsay of a node that has not forgotten."
    StrangersRecords "F22-strangers-records" "M-S2" "Anybody may publish a record in anybody's name."
    MinorityActs "F24-minority-acts" "P-S5" "A node that sees a minority replaces everybody else."
    StaleShape "F25-stale-shape" "P-S4" "The policies of a tick do not see what the ones before them have proposed."
    NeverReadmits "F27-never-readmits" "P-L3" "A node that was evicted stays so when it is back."
    ReplacesOnlyLost "F28-replaces-only-lost" "P-L3" "As many masters are promoted as were lost just now, not as many as are missing."
    DemotesFirst "F30-demotes-first" "P-S6" "The dead holder of a role is demoted before another one is promoted."
    EvictionClearsQuarantine "F31-eviction-clears-quarantine" "P-S7" "Who is evicted loses the quarantine with the roles."
    UnknownZoneCounts "F33-unknown-zone-counts" "Pl-S2" "A node without a zone counts as a zone of its own."
    UnknownLatencyFits "F34-unknown-latency-fits" "Pl-S2" "A latency that is not known counts as none, and the limit itself as within it."
    CollectsWhileFetched "F36-collects-while-fetched" "B-S2" "A blob is collected by when it was last unreferenced, though it is referenced again."
    HashUnverified "F37-hash-unverified" "B-S1" "What arrives is stored under the hash that was asked for."
    StaleHave "F39-stale-have" "B-L3" "A late advertisement replaces a newer one, and the same holder is asked for ever."
    VerifierSkipsLast "F40-verifier-skips-last" "A-S1" "The last block of a chain is not verified."
    AppliesBeforeAppending "F42-applies-before-appending" "A-S7" "A command is applied in one step and attested in the next."
    TruncationUnnoticed "F43-truncation-unnoticed" "A-S9" "A chain that has lost its end passes for whole."
    StrangersKeys "F45-strangers-keys" "A-S5" "A chain is verified by the keys that it brings along."
    ForksAtSeal "F46-forks-at-seal" "A-S2" "After a restart the chain goes on from the last sealed block."
    ZeroCadence "F48-zero-cadence" "F-S3" "A cadence of zero gets through when a strategy is read."
    EmptyEntriesKept "F51-empty-entries-kept" "C-S8" "Who has lost every role keeps an entry without roles."
    FormationForgets "F52-formation-forgets" "P-S2" "The formation never learns what was committed, and proposes it again and again."
    NoFailsafe "F53-no-failsafe" "M-S6" "Only the detector's suspicion counts, however long the silence."
    WallClockBlocks "F54-wall-clock-blocks" "A-S6" "Each node dates its blocks by its own wall clock."
    AsksAgain "F55-asks-again" "B-S5" "A blob that is being fetched is asked for again in each round."
    AdmitsTogether "F56-admits-together" "C-S10" "A member is taken in before the one before it has been."
    SealsWhenFull "F57-seals-when-full" "A-S8" "Nothing is sealed until there are eight blocks more."
    RunsWhatIsProposed "F58-runs-what-is-proposed" "Pl-S1" "A workload counts as placed when that is proposed."
    OneAtATime "F59-one-at-a-time" "P-S3" "Of the masters that are missing one is promoted at each look."
    OrderOfView "F60-order-of-view" "P-S1" "Whoever was heard of first is promoted first."
    AdvertisesFormer "F61-advertises-former" "B-L3-calm" "A blob that was thrown away is advertised as long as the process runs."
    KeepsItsOwn "F62-keeps-its-own" "C-S3" "Where its log differs from the leader's, a follower keeps its own entry."
    KeepsOldGrant "F63-keeps-old-grant" "C-S8" "Whoever is left alone with a role keeps the token of its old grant."
    AdmitsLesser "F64-admits-lesser" "X-2" "A fence lets somebody act whose token is less than one that it has seen."
    NeverCollects "F65-never-collects" "B-L2" "What nothing refers to is kept for ever."
    OldRecordReturns "F66-old-record-returns" "M-S3" "A record that comes late replaces a newer one."
    BlindToItself "F67-blind-to-itself" "M-S4" "A node is not among those that it sees."
    AnyCluster "F68-any-cluster" "M-S5" "Members of another cluster are taken in."
    AnswersWhenProposed "F69-answers-when-proposed" "C-S6" "A command is acknowledged when it is in the leader's log."
}

impl Bug {
    /// True if the original has it.
    pub const fn is_organic(self) -> bool {
        matches!(
            self,
            Bug::VoteNotDurable
                | Bug::SnapshotLossy
                | Bug::InstalledSnapshotDropped
                | Bug::NeverStepsDown
                | Bug::IncarnationFromClock
                | Bug::DuplicateInView
                | Bug::StrangersRecords
                | Bug::MinorityActs
                | Bug::StaleShape
                | Bug::NeverReadmits
                | Bug::ReplacesOnlyLost
                | Bug::DemotesFirst
                | Bug::EvictionClearsQuarantine
                | Bug::AppliesBeforeAppending
                | Bug::TruncationUnnoticed
                | Bug::StrangersKeys
                | Bug::EmptyEntriesKept
                | Bug::FormationForgets
                | Bug::NoFailsafe
                | Bug::WallClockBlocks
        )
    }

    /// The bug of the consensus underneath that this one stands for, if any.
    #[cfg(feature = "planted-bugs")]
    pub const fn of_consensus(self) -> Option<stormglass_raft::Bug> {
        match self {
            Bug::VoteNotDurable => Some(stormglass_raft::Bug::VoteNotDurable),
            Bug::HalfCommits => Some(stormglass_raft::Bug::HalfIsMajority),
            Bug::CommitsOldTerms => Some(stormglass_raft::Bug::CommitsOldTerms),
            Bug::OldSnapshotRewinds => Some(stormglass_raft::Bug::OldSnapshotRewinds),
            Bug::AdmitsTogether => Some(stormglass_raft::Bug::TwoChangesAtOnce),
            Bug::KeepsItsOwn => Some(stormglass_raft::Bug::NeverTruncates),
            Bug::NeverStepsDown => Some(stormglass_raft::Bug::NoCheckQuorum),
            _ => None,
        }
    }
}

impl Planted {
    /// All organic bugs at once.
    #[cfg(feature = "planted-bugs")]
    pub fn compatible() -> Planted {
        let organic = Bug::ALL.iter().filter(|bug| bug.is_organic()).copied().map(Planted::new);
        organic.fold(Planted::default(), Planted::and)
    }

    /// The bugs to plant in the consensus underneath.
    #[cfg(feature = "planted-bugs")]
    pub fn of_consensus(self) -> stormglass_raft::Planted {
        let all = Bug::ALL.iter().filter(|bug| self.has(**bug));
        let planted = all.filter_map(|bug| bug.of_consensus()).map(stormglass_raft::Planted::new);
        planted.fold(stormglass_raft::Planted::default(), stormglass_raft::Planted::and)
    }

    /// The bugs to plant in the consensus underneath: none without the feature `planted-bugs`.
    #[cfg(not(feature = "planted-bugs"))]
    pub fn of_consensus(self) -> stormglass_raft::Planted {
        stormglass_raft::Planted::default()
    }

    #[cfg(feature = "planted-bugs")]
    fn without(self, bugs: &[Bug]) -> Planted {
        let removed = bugs.iter().copied().map(Planted::new).fold(Planted::default(), Planted::and);
        Planted { bugs: self.bugs & !removed.bugs }
    }
}

/// Gives types with planted bugs the methods `has`, which `flawed_by` calls, and `without`, by which a
/// flawed method calls the correct one.
macro_rules! plant {
    ($($type:ty: $($field:ident).+;)+) => {
        $(impl $type {
            #[allow(dead_code, reason = "nothing asks without the feature `planted-bugs`")]
            pub(crate) const fn has(&self, bug: Bug) -> bool {
                self.$($field).+.has(bug)
            }

            #[cfg(feature = "planted-bugs")]
            #[allow(dead_code, reason = "some flawed methods share nothing with the correct ones")]
            pub(crate) fn without<T>(
                &mut self,
                bugs: &[Bug],
                call: impl FnOnce(&mut Self) -> T,
            ) -> T {
                let planted = self.$($field).+;
                self.$($field).+ = planted.without(bugs);
                let result = call(self);
                self.$($field).+ = planted;
                result
            }
        })+
    };
}

plant! {
    Blobs: planted;
    Content: options.planted;
    Controller: options.planted;
    DetectorOptions: planted;
    Domain: planted;
    FabricNode: options.planted;
    FabricOptions: planted;
    Fence: planted;
    Formation: planted;
    Holders: planted;
    Ledger: planted;
    MemberTable: options.planted;
    Membership: options.detector.planted;
    Placer: planted;
    Reactor: planted;
    Replacement: planted;
    RoleMachine: planted;
    Verifier: planted;
}

#[cfg(all(test, feature = "planted-bugs"))]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn names_tell_bugs_apart() {
        let mut numbers: Vec<_> = Bug::ALL.iter().map(|bug| &bug.name()[..4]).collect();
        assert!(numbers.is_sorted());
        assert!(numbers.iter().all(|number| number.starts_with('F') && number.ends_with('-')));
        numbers.dedup();
        assert_eq!(numbers.len(), Bug::ALL.len());
    }

    #[test]
    fn a_compatible_node_has_the_organic_bugs_and_no_other() {
        for bug in Bug::ALL {
            assert_eq!(Planted::compatible().has(*bug), bug.is_organic(), "{}", bug.name());
            assert!(!Planted::default().has(*bug));
            let others = Bug::ALL.iter().filter(|other| Planted::new(*bug).has(**other));
            assert_eq!(others.count(), 1);
        }
    }
}
