//! The kinds of findings.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Damage;

/// The harm that a checker has seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Harm {
    /// A failed request has left a part of its changes.
    HalfDone,
    /// The data have too little or too much of an answered request.
    WrongAmount,
    /// The outside call with this pattern has taken effect twice.
    RepeatedCall(String),
    /// A success lacks a part of its usual content.
    FalseSuccess,
    /// A request gets this status only beside another request.
    Race(u16),
    /// A request waits for an answer that a fault has lost. It has the groups of the caller and of the server.
    MissingTimeout(String, String),
    /// A request hangs for another reason.
    Hang,
    /// Requests still fail after the faults.
    Stuck,
    /// Faults leave this resource in use.
    Leak(String),
    /// A request gets this status while a replica lags behind.
    Lag(u16),
    /// A value, a page, a limit or an event differs from that of serial requests.
    Flaw(Flaw),
    /// A failure needs only that threads take turns at a certain place.
    ThreadRace(Damage),
    /// A failure needs a thread that stands still for this time.
    Stall(Duration, Damage),
    /// Any other failure. Its summary explains it.
    Other(Damage),
}

/// A harm that no count of rows shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Flaw {
    /// An acknowledged value is gone.
    Lost,
    /// A page keeps an old value.
    Stale,
    /// An answer has a value of another user.
    Foreign,
    /// A page keeps failing after its user has given up.
    Broken,
    /// A row names a file or an object that does not exist.
    MissingFile,
    /// More requests succeed than a stock, a quota or a token allows.
    OverLimit,
    /// Two requests at the end of a token's lifetime log their user out.
    Expiry,
    /// The second delivery of an event has an effect.
    Redelivery,
    /// An older event overwrites a newer one.
    Disorder,
    /// The repetition of a request makes a later step fail.
    Repetition,
    /// Requests that arrive at once all wait for each other.
    Jam,
    /// A page stays open to a user who has lost the access to it.
    Access,
    /// A step that has met an error keeps failing for its user, while it works for others.
    Blocked,
}

impl Flaw {
    /// Each with the beginning of the names of its findings. Logs contain these, so they are final.
    const NAMES: [(Flaw, &'static str); 13] = [
        (Flaw::Lost, "lost"),
        (Flaw::Stale, "stale"),
        (Flaw::Foreign, "foreign"),
        (Flaw::Broken, "broken"),
        (Flaw::MissingFile, "file"),
        (Flaw::OverLimit, "limit"),
        (Flaw::Expiry, "expiry"),
        (Flaw::Redelivery, "redelivery"),
        (Flaw::Disorder, "order"),
        (Flaw::Repetition, "retry"),
        (Flaw::Jam, "burst"),
        (Flaw::Access, "access"),
        (Flaw::Blocked, "blocked"),
    ];

    /// The word before the colon in the names of its findings.
    pub fn name(self) -> &'static str {
        Flaw::NAMES[self as usize].1
    }

    /// The flaw of the finding with this name.
    pub fn of(finding: &str) -> Option<Flaw> {
        let (name, _) = finding.split_once(": ")?;
        Some(Flaw::NAMES.iter().find(|it| it.1 == name)?.0)
    }

    pub(crate) fn cure(self) -> Option<&'static str> {
        Some(match self {
            Flaw::Lost => return None,
            Flaw::Stale => {
                "Put the version of the row into the key of the cache, or let its entries expire soon."
            }
            Flaw::Foreign => {
                "Keep the state of a request out of shared variables, and put the user into keys of caches."
            }
            Flaw::Broken => {
                "Order the writes so that each state between them can be read, or make them atomic."
            }
            Flaw::MissingFile => {
                "Sync a file before the commit of its row, and delete it only after the commit."
            }
            Flaw::OverLimit => {
                "Check the limit and use it up in one statement, or under a lock on its row."
            }
            Flaw::Expiry => "Renew a token under a lock, and accept the old one for a few seconds.",
            Flaw::Redelivery => {
                "Store the id under a unique key, in the same transaction as the effect."
            }
            Flaw::Disorder => {
                "Ignore an event that is older than the stored state, or fetch the current state."
            }
            Flaw::Repetition => {
                "Find the result of the first request by a unique key, and change nothing again."
            }
            Flaw::Jam => "Do not wait for a second connection of a pool while you hold one.",
            Flaw::Access => {
                "Check the right in the database, or let its cached copy expire within seconds."
            }
            Flaw::Blocked => {
                "Let a retry finish or redo the work, and let locks and claims expire soon."
            }
        })
    }
}

impl Harm {
    /// Its severity. A user gets past a missing timeout by a retry.
    pub fn damage(&self) -> Damage {
        match self {
            Harm::HalfDone | Harm::WrongAmount | Harm::RepeatedCall(_) => Damage::WrongData,
            Harm::Hang | Harm::Stuck | Harm::Leak(_) => Damage::Stuck,
            Harm::FalseSuccess | Harm::Race(_) | Harm::MissingTimeout(..) => Damage::Error,
            Harm::Lag(_) | Harm::Flaw(Flaw::Expiry) => Damage::Error,
            Harm::Flaw(Flaw::Broken | Flaw::Repetition | Flaw::Jam | Flaw::Blocked) => {
                Damage::Stuck
            }
            Harm::Flaw(_) => Damage::WrongData,
            Harm::ThreadRace(damage) | Harm::Stall(_, damage) | Harm::Other(damage) => *damage,
        }
    }

    /// The name of its rule in SARIF.
    pub fn rule(&self) -> &'static str {
        match self {
            Harm::HalfDone => "half-done",
            Harm::WrongAmount => "wrong-amount",
            Harm::RepeatedCall(_) => "repeated-call",
            Harm::FalseSuccess => "false-success",
            Harm::Race(_) => "race",
            Harm::MissingTimeout(..) => "missing-timeout",
            Harm::Hang => "hang",
            Harm::Stuck => "stuck",
            Harm::Leak(_) => "leak",
            Harm::Lag(_) => "lag",
            Harm::Flaw(it) => it.name(),
            Harm::ThreadRace(_) => "thread-race",
            Harm::Stall(..) => "stall",
            Harm::Other(_) => "violation",
        }
    }
}
