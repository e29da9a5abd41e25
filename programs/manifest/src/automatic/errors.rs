//! Finds the requests that fail far from any fault.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};

use super::faults::Faults;
use super::traffic::{Change, Connection, HttpCall};
use crate::Manifest;
use crate::http::Meaning;

/// The status with which a server may shed load on purpose.
const UNAVAILABLE: u16 = 503;

/// The failure of a request.
#[derive(Clone, Copy)]
pub(super) enum Error {
    Status(u16),
    /// The server has closed or reset a new connection without an answer.
    Closed,
}

impl fmt::Display for Error {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Status(status) => write!(formatter, "gets {status}"),
            Error::Closed => formatter.write_str("is closed without an answer"),
        }
    }
}

#[derive(Default)]
pub(super) struct Errors {
    /// The time at which the latest successful request of each name to each server was sent.
    successes: BTreeMap<(NodeId, &'static str), Time>,
    /// The latest time at which several requests were in flight.
    pub(super) crowded: Option<Time>,
}

impl Errors {
    /// Notes the end of a request, and returns its error unless that is deliberate.
    pub(super) fn note(
        &mut self,
        manifest: &Manifest,
        (connection, call): (&Connection, HttpCall),
        change: Change<'_>,
    ) -> Option<Error> {
        let answer = match change {
            Change::Answered(answer) => answer,
            // HTTP lets a server close a used connection at any time.
            Change::Dropped if !connection.has_answered => return Some(Error::Closed),
            _ => return None,
        };
        let digits = answer.strip_prefix(b"HTTP/1.")?.get(2..5)?;
        let status: u16 = str::from_utf8(digits).ok()?.parse().ok()?;
        if status < 400 {
            self.successes.insert((connection.service, call.name), call.sent);
        }
        let sheds_load = || self.crowded >= Some(call.sent) || has_retry_after(answer);
        let is_listed = || {
            let mut endpoints = manifest.http.iter().flat_map(|all| all.values());
            endpoints.any(|it| matches!(it.meaning(status), Meaning::Ok | Meaning::Declined))
        };
        let is_error = status >= 500 && !(status == UNAVAILABLE && sheds_load() || is_listed());
        is_error.then_some(Error::Status(status))
    }

    /// True if a fault may explain the error of a request.
    ///
    /// Back-offs and circuit breakers outlast their faults. So the server must first have shown that it works again.
    pub(super) fn has_cause(
        &self,
        (service, call): (NodeId, HttpCall),
        faults: &mut Faults,
        (now, recovery): (Time, Duration),
    ) -> bool {
        let success = self.successes.get(&(service, call.name));
        if success.is_none_or(|sent| faults.reach(call.sent.min(*sent), recovery)) {
            return true;
        }
        // A pool may learn of a dead connection only at its next use.
        let Some(left) = faults.dead_connections.checked_sub(1) else { return false };
        faults.dead_connections = left;
        faults.note(now);
        true
    }
}

fn has_retry_after(answer: &[u8]) -> bool {
    const NAME: &[u8] = b"\nretry-after:";
    answer.windows(NAME.len()).any(|it| it.eq_ignore_ascii_case(NAME))
}
