//! The planted bugs of each scenario, and the properties that must find them.

use stormglass_faction::Bug;

use super::oracle::{conclusion, ending, lists, messages, promise, quorum, table, talk, timers};

/// Pairs of a bug and the property that must find it.
type Bugs = &'static [(Bug, &'static str)];

/// The bugs to be found in [`Bootstrap`](super::Bootstrap).
pub const IN_BOOTSTRAP: Bugs = &[
    (Bug::QuorumOffByOne, quorum::ENOUGH),
    (Bug::SelfCountedTwice, lists::DISTINCT),
    (Bug::SelfNotCounted, lists::SELF),
    (Bug::DuplicateReadyCounted, lists::DISTINCT),
    (Bug::QuorumCheckedInPinging, quorum::OWN_PART),
    (Bug::ReadyLostAtCompletion, lists::GROW),
    (Bug::PromiseBeforePersist, promise::READY_DURABLE),
    (Bug::PromiseNotFlushed, promise::READY_DURABLE),
    (Bug::ConclusionBeforePersist, promise::CONCLUSION_DURABLE),
    (Bug::NoReadyRetry, ending::ALL_BOOTSTRAP),
    (Bug::RetryNotSetOnRestart, ending::ALL_BOOTSTRAP),
    (Bug::RetrySkipsHeardPeers, ending::ALL_BOOTSTRAP),
    (Bug::RetryIntervalUnbounded, talk::BOUNDED),
    (Bug::CompletionNotRetried, ending::ALL_BOOTSTRAP),
    (Bug::ReadyAnsweredInPinging, promise::FINISHED),
    (Bug::AnswersAnswered, talk::NO_ECHO),
    (Bug::ParticipationTakenForReady, promise::REAL),
    (Bug::SilenceTakenForParticipation, promise::HEARD),
    (Bug::RetryAfterConclusion, talk::SILENCE),
];

/// The bugs to be found in [`Churn`](super::Churn): they need restarts, non-members or operators.
pub const IN_CHURN: Bugs = &[
    (Bug::NonMemberCounted, lists::MEMBERS),
    (Bug::DeadlineReopensBootstrapped, conclusion::IS_FINAL),
    (Bug::RejectionMovesState, table::FOLLOWED),
    (Bug::ProbeMovesInitial, table::FOLLOWED),
    (Bug::TerminalListsNotFrozen, lists::FROZEN),
    (Bug::ReadyForgottenOnRestart, promise::KEPT),
    (Bug::ConclusionForgottenOnRestart, conclusion::SURVIVES),
    (Bug::BootstrappedIgnoresLatecomers, ending::NOBODY_LEFT_BEHIND),
];

/// The bugs to be found in [`Deadline`](super::Deadline).
pub const IN_DEADLINE: Bugs = &[
    (Bug::ReadyReopensTimedOut, conclusion::IS_FINAL),
    (Bug::DeadlineNotSetOnRestart, ending::ALL_CONCLUDE),
    (Bug::DeadlineNotRetried, ending::ALL_CONCLUDE),
];

/// The bugs to be found in [`Options`](super::Options).
pub const IN_OPTIONS: Bugs =
    &[(Bug::AnswersStrangers, messages::NEEDED), (Bug::NoBackoff, timers::CONFIGURED)];
