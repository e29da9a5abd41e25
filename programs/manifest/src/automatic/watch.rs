//! The checkers of hangs and of leaks. They pass failed requests to [`Errors`].
//!
//! They read packets and count the resources of kernels, so they work for all clients that speak plain HTTP. A finding
//! counts only if the fault-free run does not show the same [`Subject`]. Seeds and logs list those subjects as bounds.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use stormglass_findings::ONLY_WARNS;
use stormglass_machine::{Effect, NodeId, Time};
use stormglass_process::internal::CHANGES;
use stormglass_simulator::{ClientEvent, Cluster, Counters, Event, Tuned, Verdict};

use super::errors::{Errors, Finding};
use super::faults::Faults;
use super::levels::{Levels, Resource};
use super::races::Stall;
use super::traffic::{Change, Connection, State, Traffic, Transaction};
use super::{REQUESTS, Warnings, unit_of};
use crate::Manifest;
use crate::findings::Cause;
use crate::healed::Healed;
use crate::properties::{NO_LEAK, PROGRESS};
use crate::requests::Node;

/// Time for which the end of a run waits for an answer or a release, unless `checks.within` is longer. It outlasts the
/// usual timeouts of 60 s and 120 s, and the 127 s of a TCP connect.
const WAIT: Duration = Duration::from_secs(180);

/// A transaction that is idle for so long without any fault is held on purpose.
const HELD: Duration = Duration::from_secs(1);

/// The subject of a finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Hang(&'static str),
    /// The transactions of one node at another.
    Transaction(NodeId, NodeId),
    Growth(NodeId, Resource),
}

impl Subject {
    fn cause(self, manifest: &Manifest) -> Cause {
        let group = |node| &manifest.group_of(node).name;
        match self {
            Subject::Hang(request) => Cause::Hang(request.to_owned()),
            Subject::Transaction(from, to) => {
                Cause::Leak(format!("transaction of {} at {}", group(from), group(to)))
            }
            Subject::Growth(node, resource) => {
                Cause::Leak(describe(node, resource, |node| group(node).clone()))
            }
        }
    }

    fn name(self, manifest: &Manifest) -> String {
        self.cause(manifest).to_string()
    }
}

fn describe(node: NodeId, resource: Resource, name: impl Fn(NodeId) -> String) -> String {
    let kind = match resource {
        Resource::Connections(peer) => {
            return format!("connections of {} to {}", name(node), name(peer));
        }
        Resource::Accepted => "accepted connections",
        Resource::Processes => "processes",
        Resource::Threads => "threads",
        Resource::Descriptors => "descriptors",
    };
    format!("{kind} of {}", name(node))
}

/// A hang or a leak, unless it ends in time.
struct Suspicion {
    property: &'static str,
    name: String,
    detail: String,
    /// The time from which it has lasted.
    since: Time,
}

/// The ghost state of these checkers.
#[derive(Default)]
pub(crate) struct Watch {
    /// The nodes of clients. All nodes before them are servers.
    clients: Option<Range<u32>>,
    /// The names of the accepted findings that it has met.
    pub(crate) accepted: RefCell<BTreeSet<String>>,
    faults: Faults,
    traffic: Traffic,
    errors: Errors,
    levels: Levels,
    /// Number of the HTTP requests of clients that have ended.
    requests: u64,
    /// The late answers and idle transactions of this run, by any cause.
    seen: BTreeSet<Subject>,
    /// The units of the bounds of this run, once the faults have ended.
    usual: BTreeSet<String>,
    healed: Option<Healed>,
    now: Time,
    /// The run already fails for a last request.
    has_failed: bool,
    /// The end of the name of each transaction that has been open after the faults.
    steps: BTreeMap<Transaction, String>,
}

impl Watch {
    /// Returns a race, or an error without a cause.
    pub(crate) fn observe(
        &mut self,
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
        event: Event<'_, Node>,
    ) -> Option<Finding> {
        let clients = self.clients.get_or_insert_with(|| manifest.client_nodes()).clone();
        self.now = cluster.now();
        self.faults.observe(warm_up, cluster, event);
        match event {
            Event::Effect { node, effect: Effect::Send { to, message } } => {
                let is_disturbed = self.faults.reach(self.now, manifest.phases.recovery);
                let (change, before) =
                    self.traffic.follow((node, *to), message, self.now, is_disturbed)?;
                if clients.contains(&before.dialer.0) {
                    return self.follow_client(manifest, cluster, change, &before);
                }
                self.follow_server(manifest, change, &before);
            }
            // The other clients leave at their timeout, which tests the cancellation of requests.
            Event::Started { node }
                if manifest.checks.automatic.fails()
                    && clients.clone().step_by(2).any(|it| it == node.0) =>
            {
                cluster.machine(node).keep_unanswered_connections();
            }
            Event::Client { what: ClientEvent::Invoked { .. }, .. } => {
                if self.errors.is_idle() && !self.faults.reach(self.now, Duration::ZERO) {
                    self.levels.count(cluster, clients.start, self.faults.count);
                }
                self.errors.begin_operation();
            }
            Event::Client {
                what: ClientEvent::Completed { .. } | ClientEvent::Failed | ClientEvent::GaveUp,
                ..
            } => return self.errors.end_operation(self.now),
            Event::Crashed { node, .. } => self.traffic.forget(node),
            Event::Healed => {
                self.traffic.find_lost(cluster);
                self.usual = cluster.bounds().map(str::to_owned).collect();
            }
            Event::Stepped { node, .. } if cluster.time_in_recovery().is_some() => {
                self.healed = Healed::of(manifest, warm_up, cluster);
                self.has_failed = self.has_failed
                    || [PROGRESS, CHANGES].iter().any(|it| cluster.meets_demands(it).is_err());
                self.levels.recount(cluster, node);
                self.name_transactions(manifest, cluster);
            }
            Event::Stepped { node, .. } if clients.contains(&node.0) => {
                let client = (node, (node.0 - clients.start) as usize);
                return self.errors.check_client((manifest, cluster), client, &self.faults);
            }
            _ => {}
        }
        None
    }

    /// Finds the steps of the transactions that may have leaked.
    fn name_transactions(&mut self, manifest: &Manifest, cluster: &Cluster<Node>) {
        let disturbed = self.traffic.iter().filter(|it| it.is_disturbed);
        for it @ Transaction { began, is_for_request } in disturbed.filter_map(|it| it.transaction)
        {
            let step = || manifest.step_of_transaction(cluster, is_for_request.then_some(began));
            self.steps.entry(it).or_insert_with(step);
        }
    }

    fn follow_client(
        &mut self,
        manifest: &Manifest,
        cluster: &Cluster<Node>,
        change: Change<'_>,
        before: &Connection,
    ) -> Option<Finding> {
        let State::Requested(call) = before.state else { return None };
        if matches!(change, Change::Asked) {
            return None;
        }
        self.requests += 1;
        if matches!(change, Change::Left | Change::Aborted) {
            self.seen.insert(Subject::Hang(call.name));
        }
        self.seen.extend(self.overdue(manifest, before));
        self.errors.check_answer((manifest, cluster), (before, call), change, &mut self.faults)
    }

    fn follow_server(&mut self, manifest: &Manifest, change: Change<'_>, before: &Connection) {
        if matches!(change, Change::Left | Change::Aborted | Change::Dropped) {
            self.faults.stall.note_close([before.dialer, before.service], before.used, self.now);
        }
        if before.state == State::InTransaction {
            self.seen.extend(self.overdue(manifest, before));
        }
        if matches!(change, Change::Dropped | Change::Aborted)
            && before.state != State::New
            && self.faults.reach(before.opened, manifest.phases.recovery)
        {
            self.faults.dead_connections += 1;
        }
    }

    /// The subject of a connection whose request or transaction has been waiting for long.
    fn overdue(&self, manifest: &Manifest, it: &Connection) -> Option<Subject> {
        match it.state {
            State::Requested(call) if self.is_of_client(it) => (self.now
                >= call.sent + manifest.phases.patience)
                .then_some(Subject::Hang(call.name)),
            State::InTransaction => {
                (self.now >= it.used + HELD).then_some(Subject::Transaction(it.dialer, it.service))
            }
            _ => None,
        }
    }

    fn is_of_client(&self, connection: &Connection) -> bool {
        self.clients.as_ref().is_some_and(|it| it.contains(&connection.dialer.0))
    }

    fn is_of_server(&self, connection: &Connection) -> bool {
        self.clients.as_ref().is_some_and(|it| connection.dialer.0 < it.start)
    }

    /// True if the only fault of the run has delayed one message briefly. That is no reason to give up any work, as a
    /// conflict with another user would be.
    pub(crate) fn has_only_stalled(&self) -> bool {
        self.faults.stall.is_brief() && self.errors.crowded.is_none()
    }

    /// True if the run has had no fault but one stall, during which no server has given up a connection.
    pub(crate) fn is_calm(&self) -> bool {
        self.faults.stall != Stall::Worse
    }

    /// The facts of the fault-free run that the checkers of seeds need. Checkers that only warn add nothing to logs.
    pub(crate) fn bounds(&self, manifest: &Manifest) -> Vec<Tuned> {
        if !manifest.checks.automatic.fails() {
            return Vec::new();
        }
        let waiting = self.traffic.iter().filter_map(|it| self.overdue(manifest, it));
        let grown = self.levels.grown().map(|(node, resource)| Subject::Growth(node, resource));
        let subjects = self.seen.iter().copied().chain(waiting).chain(grown);
        let subjects = subjects.map(|it| it.name(manifest)).chain(self.errors.subjects());
        let units = BTreeSet::from_iter(subjects.map(|it| unit_of(&it)));
        let requests = [Tuned::bound(self.requests, REQUESTS)];
        units.iter().map(|unit| Tuned::bound(1, unit)).chain(requests).collect()
    }

    /// The hangs and leaks of a run with faults, if it ended now.
    fn suspicions(&self, manifest: &Manifest) -> Vec<Suspicion> {
        if self.healed.is_none() || self.faults.count == 0 || self.has_failed {
            return Vec::new();
        }
        let wait = humantime::format_duration(manifest.wait());
        let host = |node| manifest.host(node);
        let mut all = Vec::new();
        let mut add = |subject: Subject, cause: Cause, steps: &str, since, detail| {
            let (property, name) = (cause.property(), format!("{cause}{steps}"));
            if !self.is_usual(manifest, subject) && !self.accepts(manifest, &name) {
                all.push(Suspicion { property, name, detail, since });
            }
        };
        for it in self.traffic.iter().filter(|it| !it.is_lost) {
            let (dialer, service) = (it.dialer, it.service);
            match it.state {
                State::Requested(call) if self.is_of_client(it) => {
                    let detail = format!(
                        "{} has neither answered nor closed `{}` of {}, {wait} after the recovery",
                        host(service),
                        call.name,
                        host(dialer)
                    );
                    let subject = Subject::Hang(call.name);
                    let timeout = self.missing_timeout(manifest, service, call.name);
                    let automatic = &manifest.checks.automatic;
                    let fails =
                        timeout.is_some() && automatic.fails() && automatic.fail_on.is_none();
                    let detail = if fails { format!("{detail}\n{ONLY_WARNS}") } else { detail };
                    let cause = timeout.unwrap_or_else(|| subject.cause(manifest));
                    add(subject, cause, "", call.sent, detail);
                }
                State::InTransaction if self.is_of_server(it) && it.is_disturbed => {
                    let detail = format!(
                        "{} has left a transaction open at {}, and has not used its connection within {wait} \
                         after the recovery",
                        host(dialer),
                        host(service)
                    );
                    let step = it
                        .transaction
                        .and_then(|it| self.steps.get(&it))
                        .map_or("", String::as_str);
                    let subject = Subject::Transaction(dialer, service);
                    add(subject, subject.cause(manifest), step, it.used, detail);
                }
                _ => {}
            }
        }
        for (node, resource, trend) in self.levels.leaks() {
            let detail = format!(
                "the {} have risen from {} to {}, in {} steps that each followed a fault, and have not returned \
                 within {wait} after the recovery",
                describe(node, resource, host),
                trend.rises[0],
                trend.level,
                trend.rises.len()
            );
            let subject = Subject::Growth(node, resource);
            add(subject, subject.cause(manifest), "", Time::ZERO, detail);
        }
        all
    }

    /// True if the fault-free run shows a subject. Checkers that only warn have no bounds, and ask their own run.
    fn is_usual(&self, manifest: &Manifest, subject: Subject) -> bool {
        match manifest.checks.automatic.fails() {
            true => self.usual.contains(&unit_of(&subject.name(manifest))),
            false => self.seen.contains(&subject),
        }
    }

    /// The cause of a hang, if its server still awaits an answer that a fault has lost, itself or through others.
    /// A missing timeout is common, and must not hide other hangs.
    fn missing_timeout(&self, manifest: &Manifest, server: NodeId, request: &str) -> Option<Cause> {
        let mut waiting = BTreeSet::from([server]);
        while let Some(next) = self.traffic.iter().find(|it| {
            it.is_awaited() && waiting.contains(&it.dialer) && !waiting.contains(&it.service)
        }) {
            waiting.insert(next.service);
        }
        let is_awaited =
            |it: &&Connection| it.is_lost && it.is_awaited() && waiting.contains(&it.dialer);
        let lost = self.traffic.iter().find(is_awaited)?;
        let [node, server] =
            [lost.dialer, lost.service].map(|it| manifest.group_of(it).name.clone());
        Some(Cause::MissingTimeout { request: request.to_owned(), node, server })
    }

    /// True if the end of the run must wait, since a hang or a leak may yet end.
    pub(crate) fn delays(&self, manifest: &Manifest, now: Time) -> bool {
        self.healed.filter(|_| manifest.checks.automatic.fails()).is_some_and(|healed| {
            let has_time = |it: &Suspicion| now < it.since.max(healed.recovered) + manifest.wait();
            self.suspicions(manifest).iter().any(has_time)
        })
    }

    fn accepts(&self, manifest: &Manifest, name: &str) -> bool {
        let is_accepted = manifest.checks.automatic.accepts(name);
        self.accepted.borrow_mut().extend(is_accepted.then(|| name.to_owned()));
        is_accepted
    }

    /// Counts the leaks of a run that only warns, and so has not waited for them.
    pub(crate) fn count(&self, manifest: &Manifest, counters: &mut Counters) {
        let (automatic, mut warnings) = (&manifest.checks.automatic, Warnings::default());
        for it in self.suspicions(manifest) {
            if it.property == NO_LEAK && self.now >= it.since + manifest.phases.recovery {
                automatic.report(&mut warnings, (&it.name, &[]), String::new);
            }
        }
        warnings.count(counters);
    }

    /// The verdict on hangs or on leaks at the end of a run.
    pub(crate) fn verdict(&self, manifest: &Manifest, property: &str) -> Verdict {
        let mut all = self.suspicions(manifest).into_iter();
        let violation = all.find(|it| it.property == property).and_then(|it| {
            manifest
                .checks
                .automatic
                .report(&mut Warnings::default(), (&it.name, &[]), || it.detail)
        });
        violation.map_or(Ok(()), Err)
    }
}

impl Manifest {
    /// The time after which a request without an answer hangs.
    pub(crate) fn wait(&self) -> Duration {
        WAIT.max(self.phases.check)
    }
}
