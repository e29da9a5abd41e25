//! Known bugs that [`Options`](crate::Options) can plant. Most of them have occurred in real
//! systems. The numbers identify them in reports; some are unused.
//!

stormglass_machine::bugs! {
    VoteNotDurable "R01-vote-not-durable" "promise-on-disk" "A node grants a vote before it is durable."
    VoteClearedFirst "R03-vote-cleared-first" "one-vote" "A new term clears the vote on disk before it writes the term."
    VoteClearedInTerm "R04-vote-cleared-in-term" "one-vote" "A candidate that hears the leader of its own term forgets its vote."
    DuplicateGrants "R06-duplicate-grants" "electorate" "A duplicated vote counts twice."
    OldGrants "R07-old-grants" "electorate" "A vote from an earlier term counts."
    VotesTwice "R09-votes-twice" "one-vote" "A candidate or leader also votes for another node in its own term."
    StaleLeaderResetsTimer "R10-stale-leader-resets-timer" "timers-armed" "An append from an earlier term resets the election timer."
    SameTimeout "R12-same-timeout" "leader-elected" "Election timeouts are not randomised."
    TermFalls "R13-term-falls" "term-monotone" "A node accepts an append from an earlier term, and lowers its own term."
    HalfIsMajority "R15-half-is-majority" "election-safety" "Half of an even number of voters counts as a majority."
    CommitsOldTerms "R16-commits-old-terms" "commit-justified" "A leader commits entries of earlier terms by counting their replicas."
    IndexAmbiguous "R17-index-ambiguous" "promise-on-disk" "Log indices are off by one: an append also matches one entry too early."
    NeverTruncates "R18-never-truncates" "log-matching" "A follower keeps its entries that conflict with the leader's."
    MatchIsLastIndex "R19-match-is-last-index" "match-sound" "A follower acknowledges its last index instead of the last one in the append."
    OverwritesNeedlessly "R20-overwrites-needlessly" "bounds" "A late or duplicated append truncates the log although no entry conflicts."
    MatchFalls "R21-match-falls" "progress-sane" "A late response lowers the match index of a follower."
    RefusalUnmatched "R22-refusal-unmatched" "progress-sane" "A leader acts on a rejection without checking which append it belongs to."
    PreviousTermZero "R24-previous-term-zero" "message-truth" "The entry before a compacted log has term zero, which matches every term."
    CompactedIsConflict "R25-compacted-is-conflict" "committed-for-ever" "An append from before its snapshot makes a follower drop its log."
    AppliedBeforeEffect "R27-applied-before-effect" "state-machine-safety" "The applied index survives a restart, but the effects of those entries do not."
    CommitsBeforeFlush "R28-commits-before-flush" "promise-on-disk" "A leader counts its own copy of an entry before it is durable."
    LossUndetected "R30-loss-undetected" "follower-catches-up" "A leader that pipelines its appends ignores rejections."
    BatchAnsweredAtOnce "R31-batch-answered-at-once" "reply-truth" "All proposals of a batch get the result of the first."
    RetryAppliedTwice "R33-retry-applied-twice" "exactly-once" "A retried command is applied again."
    HigherTermUnanswered "R34-higher-term-unanswered" "append-answered" "A node drops an append that raises its term, without a response."
    CommandsBeforeElected "R35-commands-before-elected" "log-matching" "A candidate appends commands before it is elected."
    DeposedLeaderAppends "R36-deposed-leader-appends" "log-matching" "A deposed leader still appends the proposals that were waiting."
    OldSnapshotRewinds "R37-old-snapshot-rewinds" "bounds" "A node installs a snapshot that is older than its applied index."
    InstallKeepsTail "R39-install-keeps-tail" "log-matching" "A node keeps the entries after an installed snapshot, even if its log conflicts with it."
    SnapshotTermWrong "R40-snapshot-term-wrong" "snapshot-exact" "A snapshot gets the term of the log's last entry instead of its own."
    CompactsBeforeSnapshot "R42-compacts-before-snapshot" "bounds" "The log is compacted before the snapshot is durable."
    ChunksUnkeyed "R43-chunks-unkeyed" "chunk-assembly" "Chunks of different snapshots are assembled into one."
    ChunkNotRepeated "R45-chunk-not-repeated" "follower-catches-up" "A snapshot chunk is not resent if it or its response is lost."
    SnapshotMissesEntry "R46-snapshot-misses-entry" "snapshot-exact" "A snapshot is taken before its last entry is applied."
    SnapshotReplacedInPlace "R48-snapshot-replaced-in-place" "bounds" "The old snapshot is deleted before the new one is durable."
    ReadUnconfirmed "R49-read-unconfirmed" "fresh-read" "A leader answers reads without confirming its leadership."
    ReadKeyedByClient "R51-read-keyed-by-client" "fresh-read" "A retried read is confirmed by the heartbeat round of its first attempt."
    OldRoundConfirms "R52-old-round-confirms" "fresh-read" "A heartbeat round confirms a read that arrived after the round began."
    LearnerConfirms "R54-learner-confirms" "electorate" "Learners and removed nodes count toward the quorum of a read."
    LeaseFromReceipt "R55-lease-from-receipt" "lease-exclusive" "A lease starts when the responses arrive instead of when the heartbeats were sent."
    LeaseByWallClock "R57-lease-by-wall-clock" "lease-exclusive" "Leases use the wall clock instead of the monotonic clock."
    VotesInsideLease "R58-votes-inside-lease" "lease-exclusive" "A node votes during the leader's lease, and a transfer does not revoke the lease."
    FollowerServesReads "R60-follower-serves-reads" "fresh-read" "A follower answers reads from its local state."
    ReadDropped "R61-read-dropped" "read-answered" "A leader that steps down drops its pending reads without a response."
    TwoChangesAtOnce "R63-two-changes-at-once" "configuration-chain" "A second membership change begins before the first is committed."
    ConfigurationWhenCommitted "R64-configuration-when-committed" "configuration-chain" "A configuration takes effect when it is committed instead of when it is appended."
    RemovedLeaderCounts "R66-removed-leader-counts" "electorate" "A leader that removes itself still counts toward the quorum."
    OneMajorityInJoint "R67-one-majority-in-joint" "commit-justified" "A joint configuration commits with a majority of the new voters alone."
    NoRollback "R69-no-rollback" "configuration-chain" "A configuration stays in effect after its entry is overwritten."
    ConfigurationForgotten "R70-configuration-forgotten" "configuration-chain" "A restarted node falls back to the initial configuration."
    LearnerNeverVotes "R72-learner-never-votes" "leader-elected" "A node that has not yet learnt of its promotion refuses to vote."
    RemovedLeaderStays "R73-removed-leader-stays" "commit-in-time" "A removed leader rejects proposals, but does not step down."
    QuorumNotRecounted "R75-quorum-not-recounted" "commit-in-time" "A leader does not advance its commit index when the quorum gets smaller."
    PreVoteIgnoresLeader "R76-pre-vote-ignores-leader" "stable-leader" "A node grants a pre-vote although it hears the leader."
    PreVoteTermIgnored "R78-pre-vote-term-ignored" "later-term-followed" "A candidate ignores the higher term in a rejected pre-vote."
    FormerLeaderRefused "R79-former-leader-refused" "vote-given" "A node refuses a pre-vote to its own leader, because it has just heard that leader."
    NoCheckQuorum "R81-no-check-quorum" "leader-steps-down" "A leader without contact to a quorum does not step down."
    TransferToLagging "R82-transfer-to-lagging" "transfer" "A leader transfers to a lagging node, and accepts proposals meanwhile."
    TransferNeverEnds "R84-transfer-never-ends" "transfer-in-time" "A leader rejects proposals for ever after a failed transfer."
    GroupsMixedUp "R85-groups-mixed-up" "group-isolation" "A batch of messages for several groups is delivered to the first group."
    ReplyMixedUp "R87-reply-mixed-up" "reply-truth" "The result of a command goes to all waiting clients."
    OldDiskCounts "R88-old-disk-counts" "match-sound" "A node that is removed and added again keeps the match index of its old disk."
}

/// Serialises planted bugs as a list of their names.
pub(crate) mod names {
    use alloc::string::String;
    use alloc::vec::Vec;

    use serde::de::Error as _;
    use serde::{Deserialize, Deserializer, Serializer};

    use super::{Bug, Planted};

    pub fn serialize<S: Serializer>(planted: &Planted, serializer: S) -> Result<S::Ok, S::Error> {
        serializer
            .collect_seq(Bug::ALL.iter().filter(|bug| planted.has(**bug)).map(|bug| bug.name()))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Planted, D::Error> {
        let names = Vec::<String>::deserialize(deserializer)?;
        names.iter().try_fold(Planted::default(), |planted, name| {
            let bug = Bug::ALL.iter().find(|bug| bug.name() == name);
            bug.and_then(|bug| plant(*bug)).map(|bug| planted.and(bug)).ok_or_else(|| {
                D::Error::custom(format_args!("this program cannot plant the bug {name:?}"))
            })
        })
    }

    #[cfg(feature = "planted-bugs")]
    fn plant(bug: Bug) -> Option<Planted> {
        Some(Planted::new(bug))
    }

    #[cfg(not(feature = "planted-bugs"))]
    fn plant(_: Bug) -> Option<Planted> {
        None
    }
}
