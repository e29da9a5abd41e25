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
    VoteNotDurable "F01-vote-not-durable" "C-S12" "A node grants a vote before it is durable."
    AcksBeforeDurable "F02-acks-before-durable" "C-S12" "A node acknowledges log entries before they are durable."
    HalfCommits "F03-half-commits" "C-S11" "Half of the voters, rounded down, count as a majority."
    CommitsOldTerms "F04-commits-old-terms" "C-S11" "A leader commits entries of earlier terms by counting their replicas."
    SnapshotLossy "F06-snapshot-lossy" "C-S9" "A snapshot is empty if any member has a role, because its serialisation fails."
    InstalledSnapshotDropped "F07-installed-snapshot-dropped" "C-S9" "After a node has installed a snapshot, its own snapshots lack that state."
    OldSnapshotRewinds "F09-old-snapshot-rewinds" "C-S7" "A node installs a snapshot that is older than its applied index."
    AttestsTwice "F10-attests-twice" "A-S3" "Commands that are applied again after a restart are attested twice."
    NeverStepsDown "F12-never-steps-down" "C-L2" "A leader without contact to a quorum does not step down, so proposals wait for ever."
    ActsOnStaleRead "F13-acts-on-stale-read" "X-1" "A leader plans without confirming its leadership."
    FailsafeByWallClock "F15-failsafe-by-wall-clock" "M-S6" "The failure timeout uses the wall clock instead of the monotonic clock."
    WindowKept "F16-window-kept" "M-S6" "The failure detector keeps a member's heartbeat intervals across incarnations."
    IncarnationFromClock "F18-incarnation-from-clock" "M-L3" "The incarnation number is the start time of the process in seconds."
    DuplicateInView "F19-duplicate-in-view" "M-S1" "A member that has just restarted is in the view twice."
    ForgottenReturns "F21-forgotten-returns" "M-S7" "Stale gossip brings back a member that was removed from the table."
    StrangersRecords "F22-strangers-records" "M-S2" "Any node can publish a record in the name of another."
    MinorityActs "F24-minority-acts" "P-S5" "A node that sees only a minority replaces all other members."
    StaleShape "F25-stale-shape" "P-S4" "A policy does not see the proposals of earlier policies in the same tick."
    NeverReadmits "F27-never-readmits" "P-L3" "An evicted node is not readmitted when it returns."
    ReplacesOnlyLost "F28-replaces-only-lost" "P-L3" "Only masters that have just failed are replaced, not all that are missing."
    DemotesFirst "F30-demotes-first" "P-S6" "The failed holder of a role is demoted before its successor is promoted."
    EvictionClearsQuarantine "F31-eviction-clears-quarantine" "P-S7" "Evicting a node also lifts its quarantine."
    UnknownZoneCounts "F33-unknown-zone-counts" "Pl-S2" "A node without a zone counts as a zone of its own."
    UnknownLatencyFits "F34-unknown-latency-fits" "Pl-S2" "An unknown latency counts as zero, and a latency at the limit as below it."
    CollectsWhileFetched "F36-collects-while-fetched" "B-S2" "A blob is garbage-collected although it is referenced again."
    HashUnverified "F37-hash-unverified" "B-S1" "A fetched blob is stored without verifying its hash."
    StaleHave "F39-stale-have" "B-L3" "A late advertisement replaces a newer one, and fetches never try another holder."
    VerifierSkipsLast "F40-verifier-skips-last" "A-S1" "The last block of a chain is not verified."
    AppliesBeforeAppending "F42-applies-before-appending" "A-S7" "A command is applied in one step, but attested only in the next."
    TruncationUnnoticed "F43-truncation-unnoticed" "A-S9" "A truncated chain passes verification."
    StrangersKeys "F45-strangers-keys" "A-S5" "A chain is verified with the keys that it contains instead of trusted ones."
    ForksAtSeal "F46-forks-at-seal" "A-S2" "After a restart the chain forks at the last sealed block."
    ZeroCadence "F48-zero-cadence" "F-S3" "Parsing a strategy accepts a cadence of zero."
    EmptyEntriesKept "F51-empty-entries-kept" "C-S8" "A member that has lost all roles keeps an empty assignment."
    FormationForgets "F52-formation-forgets" "P-S2" "The formation policy ignores committed changes, and keeps proposing them."
    NoFailsafe "F53-no-failsafe" "M-S6" "The failure detector has no maximum timeout, and relies on its suspicion level alone."
    WallClockBlocks "F54-wall-clock-blocks" "A-S6" "Each node dates its blocks by its own wall clock instead of the replicated one."
    AsksAgain "F55-asks-again" "B-S5" "A blob is requested again in each round while its fetch is in flight."
    AdmitsTogether "F56-admits-together" "C-S10" "A member is admitted before the previous admission is committed."
    SealsWhenFull "F57-seals-when-full" "A-S8" "A chain is sealed only after eight new blocks, regardless of the seal interval."
    RunsWhatIsProposed "F58-runs-what-is-proposed" "Pl-S1" "A node acts on a placement when it is proposed instead of committed."
    OneAtATime "F59-one-at-a-time" "P-S3" "Each reconciliation promotes only one of the missing masters."
    OrderOfView "F60-order-of-view" "P-S1" "The order of promotions depends on the order in which members were discovered."
    AdvertisesFormer "F61-advertises-former" "B-L3-calm" "A node advertises a deleted blob until it restarts."
    KeepsItsOwn "F62-keeps-its-own" "C-S3" "A follower keeps its entries that conflict with the leader's."
    KeepsOldGrant "F63-keeps-old-grant" "C-S8" "The remaining holder of a role keeps the fencing token of its old grant."
    AdmitsLesser "F64-admits-lesser" "X-2" "A fence accepts a token that is lower than one it has seen."
    NeverCollects "F65-never-collects" "B-L2" "Unreferenced blobs are never garbage-collected."
    OldRecordReturns "F66-old-record-returns" "M-S3" "A late member record replaces a newer one."
    BlindToItself "F67-blind-to-itself" "M-S4" "A node is missing from its own view."
    AnyCluster "F68-any-cluster" "M-S5" "A node accepts members of another cluster."
    AnswersWhenProposed "F69-answers-when-proposed" "C-S6" "A leader acknowledges a command when it is appended instead of committed."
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
