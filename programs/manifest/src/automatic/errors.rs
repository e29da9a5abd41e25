//! The checker of failed requests. Each is a [race](super::races), an error far from any fault, or no finding.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::Cluster;

use super::faults::Faults;
use super::races::Races;
use super::traffic::{Change, Connection, HttpCall};
use super::{REQUESTS, unit_of};
use crate::Manifest;
use crate::findings::{Cause, RequestError};
use crate::http::Meaning;
use crate::requests::Node;

/// The status with which a server may shed load on purpose.
const UNAVAILABLE: u16 = 503;

/// The name and the detail of a finding.
pub(super) type Finding = (String, String);

/// The ghost state of this checker.
#[derive(Default)]
pub(super) struct Errors {
    /// The time at which the latest successful request of each name to each server was sent.
    successes: BTreeMap<(NodeId, &'static str), Time>,
    /// The names of the requests that have failed, by any cause.
    failed: BTreeSet<&'static str>,
    /// Number of the open operations of clients.
    in_flight: u32,
    /// The latest time at which several were open.
    pub(super) crowded: Option<Time>,
    races: Races,
    /// The first error of overlapping replays. Only its client can tell whether it is a race, so it waits for their end.
    undecided: Option<Finding>,
}

impl Errors {
    pub(super) fn is_idle(&self) -> bool {
        self.in_flight == 0
    }

    pub(super) fn begin_operation(&mut self) {
        if !self.is_idle() {
            self.crowded = Some(Time::MAX);
        }
        self.in_flight += 1;
    }

    /// Returns the error of overlapping replays if they have ended without a race.
    pub(super) fn end_operation(&mut self, now: Time) -> Option<Finding> {
        self.in_flight = self.in_flight.saturating_sub(1);
        if self.in_flight == 1 {
            self.crowded = Some(now);
        }
        self.undecided.take_if(|_| self.in_flight == 0)
    }

    /// Checks the end of a client's HTTP request, as the server sends it.
    pub(super) fn check_answer(
        &mut self,
        (manifest, cluster): (&Manifest, &Cluster<Node>),
        (connection, call): (&Connection, HttpCall),
        change: Change<'_>,
        faults: &mut Faults,
    ) -> Option<Finding> {
        let error = self.note(manifest, (connection, call), change)?;
        let (subject, times) = (subject_of(call.name), (cluster.now(), manifest.phases.recovery));
        self.failed.insert(call.name);
        if self.has_cause((connection.service, call), faults, times)
            || cluster.bound(&unit_of(&subject)).is_some()
            || manifest.checks.automatic.fails() && cluster.bound(REQUESTS).is_none()
        {
            return None;
        }
        let circumstance = match faults.count {
            0 => "No fault has occurred, and this request has succeeded before",
            _ => "This request has already succeeded again after the last fault",
        };
        let name = Cause::Error(call.name.to_owned(), error).to_string();
        let host = manifest.host(connection.service);
        let detail = format!("`{}` to {host} {error}. {circumstance}", call.name);
        let may_be_race = manifest.flows.is_some() && !self.is_idle() && self.crowded.is_some();
        if !may_be_race || manifest.checks.automatic.accepts(&name) {
            return Some((name, detail));
        }
        self.undecided.get_or_insert((name, detail));
        None
    }

    /// Checks the answers that a client has read in a step. A race takes the place of the undecided error.
    pub(super) fn check_client(
        &mut self,
        (manifest, cluster): (&Manifest, &Cluster<Node>),
        client: (NodeId, usize),
        faults: &Faults,
    ) -> Option<Finding> {
        let race = self.races.find((manifest, cluster), client, (faults.stall, self.crowded))?;
        self.undecided = None;
        // The search learns from the whole fault-free run.
        cluster.bound(REQUESTS).map(|_| race)
    }

    /// The subjects of all errors of this run.
    pub(super) fn subjects(&self) -> impl Iterator<Item = String> {
        self.failed.iter().map(|request| subject_of(request))
    }

    /// Notes the end of a request, and returns its error unless that is deliberate.
    fn note(
        &mut self,
        manifest: &Manifest,
        (connection, call): (&Connection, HttpCall),
        change: Change<'_>,
    ) -> Option<RequestError> {
        let answer = match change {
            Change::Answered(answer) => answer,
            // HTTP lets a server close a used connection at any time.
            Change::Dropped if !connection.has_answered => return Some(RequestError::Closed),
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
        is_error.then_some(RequestError::Status(status))
    }

    /// True if a fault may explain the error of a request.
    ///
    /// Back-offs and circuit breakers outlast their faults. So the server must first have shown that it works again.
    fn has_cause(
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

fn subject_of(request: &str) -> String {
    format!("error: {request}")
}

fn has_retry_after(answer: &[u8]) -> bool {
    const NAME: &[u8] = b"\nretry-after:";
    answer.windows(NAME.len()).any(|it| it.eq_ignore_ascii_case(NAME))
}
