//! Known bugs that a configuration can plant.
//!
//! Some turn off one switch of the [`Hardening`] each, and so change nothing without hardening. The
//! others are bugs that real replication code has had.

use crate::hardening::Hardening;

stormglass_machine::bugs! {
    [Bug; 44]
    WaitsForBeliefForever "waits-for-belief-forever"
        "A replica that knows no leader never starts an election."
    BelievesDemotedLeader "believes-demoted-leader"
        "A replica keeps following a node whose heartbeats say that it no longer leads."
    WinsInSilence "wins-in-silence"
        "A new leader does not announce itself until its next tick."
    RanksByLiveTail "ranks-by-live-tail"
        "Competing leaders are ranked by their log tails, which move as they append."
    ElectsByDistance "elects-by-distance"
        "The nearest node wins an election, even if its log is behind."
    SplicesHistories "splices-histories"
        "Catch-up does not check that the two logs have the same prefix."
    AppendsInAnyRole "appends-in-any-role"
        "A node accepts appends from clients although it does not lead."
    StaysCandidate "stays-candidate"
        "A candidate that finds no electable node never retries."
    PersistentNeverSkips "persistent-never-skips"
        "A persistent log cannot skip to the oldest entry that the leader retains."
    EmptyLogBeginsAtZero "empty-log-begins-at-zero"
        "A leader with an empty log reports zero as its oldest retained entry."
    ForgetsTailOfEmptyLog "forgets-tail-of-empty-log"
        "A log that retention has emptied starts at zero after a restart."
    TagNeverRefreshed "tag-never-refreshed"
        "A failed announcement or withdrawal of a tag is not retried."
    RegistryUnbounded "registry-unbounded"
        "The registry of unanswered requests grows without bound."
    ShutdownLeavesTag "shutdown-leaves-tag"
        "A shutdown that finds its inbox lane full stops the node without withdrawing its tag."
    NoConcession "no-concession"
        "A leader never steps down for another leader."
    BelievesLatestLeader "believes-latest-leader"
        "A replica follows the leader whose heartbeat arrived last."
    BelievesLowestId "believes-lowest-id"
        "A replica only switches to leaders with a lower id, regardless of their logs."
    BothConcedeTie "both-concede-tie"
        "Two leaders of equal rank both step down."
    IgnoresNotLeader "ignores-not-leader"
        "A replica keeps asking a node that has answered that it does not lead."
    SkipsOneByOne "skips-one-by-one"
        "A replica behind the leader's oldest entry skips only one entry per rejection."
    AcceptsUnaskedAnswers "accepts-unasked-answers"
        "A replica accepts responses that match no open request."
    ReusesRequests "reuses-requests"
        "A response does not close its request, so a duplicate is accepted too."
    TrustsFormerLeader "trusts-former-leader"
        "A replica accepts responses from a leader that it no longer follows."
    AdvertisesBeforeFsync "advertises-before-fsync"
        "A replica advertises entries before they are durable."
    AnswersInAnyRole "answers-in-any-role"
        "A node serves catch-up requests although it does not lead."
    RenumbersChunks "renumbers-chunks"
        "Received entries get the next free sequence numbers instead of their own."
    WithdrawsAsLeader "withdraws-as-leader"
        "A full replica tries to withdraw with the signal for leaders, which is rejected."
    KeepsBeliefOnTagFailure "keeps-belief-on-tag-failure"
        "An election winner whose announcement fails keeps following the silent leader."
    TagKeptOnRelinquish "tag-kept-on-relinquish"
        "A leader that relinquishes its role does not withdraw its tag."
    StepDownWithoutEvent "step-down-without-event"
        "A leader steps down without an event for observers."
    TalksToItself "talks-to-itself"
        "A node also sends heartbeats to itself."
    DuplicateHeartbeats "duplicate-heartbeats"
        "Every peer gets each heartbeat twice."
    IdleHeartbeats "idle-heartbeats"
        "An idle node sends heartbeats."
    AcceptsStrangers "accepts-strangers"
        "A node accepts messages from outside the replica set."
    SilenceByWallClock "silence-by-wall-clock"
        "Heartbeat timeouts use the wall clock instead of the monotonic clock."
    NoDistanceNoVote "no-distance-no-vote"
        "Elections skip nodes without a measured distance, including the local node."
    ChargesRefusedRequests "charges-refused-requests"
        "A request that exceeds the bandwidth budget is rejected, but still charged."
    BackgroundUsesWholeBudget "background-uses-whole-budget"
        "The Background bandwidth class leaves no reserve for the other classes."
    SingleLaneInbox "single-lane-inbox"
        "Responses and shutdowns share an inbox lane with heartbeats, and are dropped when it is full."
    CheckpointLacksNewest "checkpoint-lacks-newest"
        "A checkpoint omits the newest entry."
    TakesOversizedEntries "takes-oversized-entries"
        "A leader accepts entries that fit no response, and tells replicas to skip them."
    StarvesOversizedResponses "starves-oversized-responses"
        "A response larger than the burst limit of its bandwidth class is never sent."
    ForgetsSecondShutdown "forgets-second-shutdown"
        "Only the first of two pending shutdowns gets a response."
    RestoresAtTimeZero "restores-at-time-zero"
        "Entries restored after a restart get the timestamp zero, and so expire early."
}

impl Planted {
    /// The hardening without the switches that the planted bugs turn off.
    pub(crate) fn weaken(self, hardening: Hardening) -> Hardening {
        let planted = Bug::ALL.into_iter().filter(|bug| self.has(*bug));
        planted.fold(hardening, |hardening, bug| bug.weaken(hardening))
    }
}

impl Bug {
    /// Turns off the switch that this bug is about, if there is one.
    #[must_use]
    pub const fn weaken(self, mut hardening: Hardening) -> Hardening {
        match self {
            Bug::WaitsForBeliefForever => hardening.silence_without_belief = false,
            Bug::BelievesDemotedLeader => hardening.revoke_demoted_leader = false,
            Bug::WinsInSilence => hardening.announce_on_winning = false,
            Bug::RanksByLiveTail => hardening.epoch_order = false,
            Bug::ElectsByDistance => hardening.tail_aware_election = false,
            Bug::SplicesHistories => hardening.prefix_check = false,
            Bug::AppendsInAnyRole => hardening.append_gate = false,
            Bug::StaysCandidate => hardening.candidate_retry = false,
            Bug::PersistentNeverSkips => hardening.persistent_skip = false,
            Bug::EmptyLogBeginsAtZero => hardening.empty_floor = false,
            Bug::ForgetsTailOfEmptyLog => hardening.persisted_next_seq = false,
            Bug::TagNeverRefreshed => hardening.tag_refresh = false,
            Bug::RegistryUnbounded => hardening.registry_bound = false,
            Bug::ShutdownLeavesTag => hardening.orderly_shutdown = false,
            Bug::TakesOversizedEntries => hardening.entry_bound = false,
            Bug::StarvesOversizedResponses => hardening.oversized_grants = false,
            _ => {}
        }
        hardening
    }
}
