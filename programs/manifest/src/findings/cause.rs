//! The names that checkers give to their findings.
//!
//! A replay log stores only the property and the cause of a failure, as text. Logs and baselines contain these texts, so
//! they are final. The checkers of data name a [`Flaw`] themselves, by [`Flaw::name`].

use std::fmt;

use stormglass_findings::{Damage, Flaw, Harm};
use stormglass_oracle::finding::SERIALIZABLE;
use stormglass_simulator::internal::unlisted;

use crate::automatic::broad;
use crate::properties::{ANSWERED, CAUSED, NO_LEAK, OUTSIDE_ONCE};

/// The cause of a failure, without the particulars that may follow it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A request gets a status only beside another request.
    Race(String, u16),
    /// A request gets a status while a replica lags behind.
    Lag(String, u16),
    /// A request fails far from any fault.
    Error(String, RequestError),
    /// A request gets no answer.
    Hang(String),
    /// A request gets no answer, since a node awaits an answer that a fault has lost.
    MissingTimeout {
        /// The request that hangs.
        request: String,
        /// The group of the node that waits.
        node: String,
        /// The group of its server.
        server: String,
    },
    /// Faults leave a resource in use.
    Leak(String),
    /// The outside call with a pattern takes effect twice.
    RepeatedCall(String),
    /// The results of a request are not serializable.
    Flaw(Flaw, String),
}

/// The failure of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestError {
    /// The server has answered with this status.
    Status(u16),
    /// The server has closed or reset a new connection without an answer.
    Closed,
}

const GETS: &str = "gets ";
const CLOSED: &str = "is closed without an answer";
const WHILE: &str = ", while ";
const AWAITS: &str = " awaits a lost answer of ";

impl RequestError {
    /// Splits a text into a request and its error.
    fn read(text: &str) -> Option<(String, RequestError)> {
        let (request, error) = match text.strip_suffix(CLOSED) {
            Some(request) => (request, RequestError::Closed),
            None => {
                let (request, status) = text.rsplit_once(GETS)?;
                (request, RequestError::Status(status.parse().ok()?))
            }
        };
        Some((request.strip_suffix(' ')?.to_owned(), error))
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RequestError::Status(status) => write!(out, "{GETS}{status}"),
            RequestError::Closed => out.write_str(CLOSED),
        }
    }
}

impl fmt::Display for Cause {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Cause::Race(request, status) => write!(out, "race: {request} {GETS}{status}"),
            Cause::Lag(request, status) => write!(out, "lag: {request} {GETS}{status}"),
            Cause::Error(request, error) => write!(out, "error: {request} {error}"),
            Cause::Hang(request) => write!(out, "hang: {request}"),
            Cause::MissingTimeout { request, node, server } => {
                write!(out, "hang: {request}{WHILE}{node}{AWAITS}{server}")
            }
            Cause::Leak(resource) => write!(out, "leak: {resource}"),
            Cause::RepeatedCall(pattern) => out.write_str(pattern),
            Cause::Flaw(flaw, request) => write!(out, "{}: {request}", flaw.name()),
        }
    }
}

impl Cause {
    /// Reads the stored cause of a failure. `None` for the failures of other checkers.
    pub fn read(property: &str, stored: &str) -> Option<Cause> {
        let text = broad(unlisted(stored));
        if property == OUTSIDE_ONCE {
            return Some(Cause::RepeatedCall(text.to_owned()));
        }
        let (kind, rest) = text.split_once(": ")?;
        Some(match (property, kind) {
            (CAUSED, _) => match (kind, RequestError::read(rest)?) {
                ("race", (request, RequestError::Status(status))) => Cause::Race(request, status),
                ("lag", (request, RequestError::Status(status))) => Cause::Lag(request, status),
                ("error", (request, error)) => Cause::Error(request, error),
                _ => return None,
            },
            (ANSWERED, "hang") => {
                Cause::read_missing_timeout(rest).unwrap_or_else(|| Cause::Hang(rest.to_owned()))
            }
            (NO_LEAK, "leak") => Cause::Leak(rest.to_owned()),
            (SERIALIZABLE, _) => Cause::Flaw(Flaw::of(text)?, rest.to_owned()),
            _ => return None,
        })
    }

    fn read_missing_timeout(text: &str) -> Option<Cause> {
        let (request, rest) = text.rsplit_once(WHILE)?;
        let (node, server) = rest.split_once(AWAITS)?;
        let [request, node, server] = [request, node, server].map(str::to_owned);
        Some(Cause::MissingTimeout { request, node, server })
    }

    /// The property that it violates.
    pub fn property(&self) -> &'static str {
        match self {
            Cause::Race(..) | Cause::Lag(..) | Cause::Error(..) => CAUSED,
            Cause::Hang(_) | Cause::MissingTimeout { .. } => ANSWERED,
            Cause::Leak(_) => NO_LEAK,
            Cause::RepeatedCall(_) => OUTSIDE_ONCE,
            Cause::Flaw(..) => SERIALIZABLE,
        }
    }

    /// The harm, which decides the severity.
    pub fn harm(self) -> Harm {
        match self {
            Cause::Race(_, status) => Harm::Race(status),
            Cause::Lag(_, status) => Harm::Lag(status),
            Cause::Error(..) => Harm::Other(Damage::Error),
            Cause::Hang(_) => Harm::Hang,
            Cause::MissingTimeout { node, server, .. } => Harm::MissingTimeout(node, server),
            Cause::Leak(resource) => Harm::Leak(resource),
            Cause::RepeatedCall(pattern) => Harm::RepeatedCall(pattern),
            Cause::Flaw(flaw, _) => Harm::Flaw(flaw),
        }
    }
}
