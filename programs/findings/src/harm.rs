//! The kinds of findings.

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
    /// Any other failure. Its summary explains it.
    Other(Damage),
}

impl Harm {
    /// Its severity. A user gets past a missing timeout by a retry.
    pub fn damage(&self) -> Damage {
        match self {
            Harm::HalfDone | Harm::WrongAmount | Harm::RepeatedCall(_) => Damage::WrongData,
            Harm::Hang | Harm::Stuck | Harm::Leak(_) => Damage::Stuck,
            Harm::FalseSuccess | Harm::Race(_) | Harm::MissingTimeout(..) => Damage::Error,
            Harm::Other(damage) => *damage,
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
            Harm::Other(_) => "violation",
        }
    }
}
