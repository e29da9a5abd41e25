//! The reasons for which the checker leaves out data.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason why data are not compared.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Reason {
    /// The server has refused each login, the first with this message.
    Refused(String),
    Error(String),
    Forbidden,
    LateWork,
    SameKey,
    AddsUp,
    Large,
    Expiring,
    Restless,
    Irregular,
    Opaque,
    NewNumbers,
    Repetitions,
    LongLists,
    HighLimit,
    FixedStock,
    SlowStep,
    OwnChecks,
    Bookkeeping,
    AccessLog,
    Optional,
    Accepted,
    Wrong,
    Ignored,
}

impl Reason {
    /// True if the user can and should mend it.
    pub(super) fn is_gap(&self) -> bool {
        matches!(
            self,
            Reason::Refused(_)
                | Reason::Error(_)
                | Reason::Forbidden
                | Reason::LateWork
                | Reason::SameKey
        )
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Reason::Refused(text) => {
                return write!(out, "the server refused the login: {text} (add its URL to `checks.stores`)");
            }
            Reason::Error(text) => text,
            Reason::Forbidden => "the rows cannot be read (for a server, name a login with all rights in `checks.stores`)",
            Reason::LateWork => "the flows have too many writes, or fail when a user leaves halfway",
            Reason::SameKey => "all replays send one idempotency key, so only the first call takes effect",
            Reason::AddsUp => "it takes effect again even without faults (`event = true` in its step forbids that)",
            Reason::Large => "the table is so large that its rows are only counted",
            Reason::Expiring => "the keys expire",
            Reason::Restless => "they change without any request",
            Reason::Irregular => "no count or sum of them changes equally in all replays",
            Reason::Opaque => "they hold no number, no state and no JSON list",
            Reason::NewNumbers => "equal reference runs leave other numbers in them",
            Reason::Repetitions => "a repeated step changes the later footprints",
            Reason::LongLists => "a list may keep only its latest items",
            Reason::HighLimit => "a dozen requests do not reach it",
            Reason::FixedStock => "only a seeded amount that PostgreSQL or MySQL lets change can be lowered",
            Reason::SlowStep => "even a single request is slow",
            Reason::OwnChecks => "that would change the data of your own checks",
            Reason::Bookkeeping => "they count attempts or hold tokens",
            Reason::AccessLog => "they log each request",
            Reason::Optional => "a request writes them only while a worker is still busy",
            Reason::Accepted => "`checks.accept` names them",
            Reason::Wrong => "they are wrong without any fault",
            Reason::Ignored => "`checks.ignore` takes them out of the checks and the sweep",
        })
    }
}
