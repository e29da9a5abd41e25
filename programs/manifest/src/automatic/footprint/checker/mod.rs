//! Reads the databases after the faults, in rounds, until they fit the footprints or the time is up.

mod comeback;
mod comparison;

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use stormglass_findings::Flaw;
use stormglass_flows::Flow;
use stormglass_history::{CallId, ClientId, History};
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_outside::Effect;
use stormglass_process::internal::{Agent, Exchange, Peers};
use stormglass_simulator::Counters;
use stormglass_stores::Address;

use self::comeback::Awaited;
use self::comparison::Comparison;
use super::census::Quantity;
use super::detours::reads_of;
use super::excuses::Excuse;
use super::finding::Finding;
use super::gaps::Gap;
use super::round::Round;
use super::snapshot::Snapshot;
use super::values::file_names;
use crate::Manifest;
use crate::automatic::{Automatic, broad};
use crate::flows::study::{Extent, LATE, Studied};
use crate::flows::{Flows, Ledger, StepId};
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::{Answer, Request, Text};

/// The time in which the system must catch up. Queues commonly take up to a minute to notice a dead worker.
const WITHIN: Duration = Duration::from_secs(120);
/// The time for which a page may be out of date, or a step blocked. It outlasts a cache of five minutes.
const STALE: Duration = Duration::from_secs(310);
/// The pause between two rounds is as long as the check has lasted, but at least this.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
/// Time within which the servers must have sent their data.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The other nodes are visible only at the beginning of a step, so a check begins with one of its own.
const FIRST_PAUSE: Duration = Duration::from_millis(1);
/// The first data are read so long before the faults, or in the last quarter of a short warm-up.
const LEAD: Duration = Duration::from_secs(1);

/// The results of the checker, for the [ghost state](crate::checkers::Checkers).
#[derive(Default)]
pub(crate) struct Notes {
    finding: Option<Finding>,
    /// A finding whose excuse [needs a fault](Excuse::needs_fault).
    unfounded: Option<Finding>,
    /// The missing work of answered steps that a recorded failure excuses, although no request has failed.
    excused: Option<Finding>,
    /// The excuses and the gaps of the last round.
    excuses: Vec<Excuse>,
    gaps: BTreeSet<Gap>,
    /// A user who has left will come back, so the run must go on.
    pub(crate) awaits_comeback: bool,
    /// The copy of a run in which no fault has failed a call, so that only a failed request needs a cancellation.
    pub(crate) calm_copy: Option<Effect>,
    /// An outside call that has recurred although its caller has got the first answer.
    pub(crate) copy: Option<Effect>,
    /// The steps that make the outside calls of each pattern.
    pub(crate) callers: BTreeMap<String, BTreeSet<StepId>>,
    pub(crate) extent: Extent,
    /// The warnings about steps that may not replay as recorded.
    pub(crate) doubts: Vec<String>,
    /// The names of the findings and the quantities that the manifest has accepted.
    pub(crate) accepted: Vec<String>,
    /// The reason why the data could not be read after the faults.
    pub(crate) unread: Option<String>,
    /// The nodes that have a database of SQLite.
    pub(crate) with_sqlite: Vec<NodeId>,
    /// The data before the first request, and those that the finding is about.
    pub(crate) snapshots: [Snapshot; 2],
}

impl Notes {
    /// The finding of a run. A run `is_calm` if it has had no fault but a stall, and `is_brief` if that was short and has met one user.
    pub(crate) fn finding(&self, is_calm: bool, is_brief: bool) -> Option<&Finding> {
        let unfounded = self.unfounded.as_ref().filter(|_| is_calm);
        self.finding.as_ref().or(unfounded).or(self.excused.as_ref().filter(|_| is_brief))
    }

    /// Adds the gaps of a run to its scope, and the excuses that have let it pass.
    pub(crate) fn count(&self, is_calm: bool, is_brief: bool, counters: &mut Counters) {
        self.gaps.iter().for_each(|gap| gap.count(counters));
        if self.finding(is_calm, is_brief).is_none() {
            self.excuses.iter().for_each(|excuse| excuse.count(counters));
        }
    }
}

pub(crate) struct Checker {
    flows: Arc<Flows>,
    automatic: Automatic,
    clients: Vec<NodeId>,
    outside: Option<NodeId>,
    logins: Vec<Address>,
    studied: Studied,
    /// Each flow in the reading that works.
    read: Vec<Arc<Flow>>,
    servers: Vec<NodeId>,
    notes: Notes,
    /// The calls of flows, each with the number of its replay.
    calls: Vec<(CallId, Option<u64>)>,
    /// Its own client, and the latest call of that client.
    client: Option<ClientId>,
    check: Option<CallId>,
    task: Task,
    /// A command of the manifest judges the data, too, so no user may come back.
    has_own_checks: bool,
    /// The step at which a user has left who will come back.
    dead_end: Option<StepId>,
    begins: Time,
    round: Option<Result<Round, String>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Task {
    /// It has not seen the run yet.
    Starts,
    /// It will read the first data after this pause.
    Pauses(Duration),
    /// It reads the data before the first request. If that fails, those of the study count.
    ReadsBase,
    Idle,
    /// It answers this request, which has come at that time.
    Checks(RequestId, Time),
    /// A user who has left will [come back](comeback) once the system has served another one.
    Awaits(Awaited),
    /// Each round repeats the step of that user, who has come back at this time.
    Returns(Time),
}

impl Checker {
    pub(crate) fn new(manifest: &Manifest, flows: Arc<Flows>) -> Checker {
        let clients = manifest.nodes_of(Role::Client);
        let own = manifest.data_checker().zip(clients.first());
        Checker {
            client: own.map(|(node, first)| ClientId(node.0 - first.0)),
            flows,
            automatic: manifest.checks.automatic.clone(),
            clients,
            outside: manifest.nodes_of(Role::Outside).pop(),
            logins: manifest.logins(),
            studied: Studied::default(),
            read: Vec::new(),
            servers: manifest.nodes_of(Role::Server),
            notes: Notes::default(),
            calls: Vec::new(),
            check: None,
            task: Task::Starts,
            has_own_checks: manifest.has_own_checks(),
            dead_end: None,
            begins: Time::ZERO,
            round: None,
        }
    }

    fn begin_round(&self, peers: &dyn Peers) -> Result<Round, String> {
        let ledger = Ledger::of_clients(peers, self.clients.iter().copied());
        let mut snapshot = Snapshot::default();
        if ledger.begun != self.calls.len() {
            return Err("a client has crashed, and has forgotten its steps".to_owned());
        }
        self.studied.stores.read_files(peers, &mut snapshot)?;
        snapshot
            .calls
            .extend(self.outside.iter().flat_map(|node| crate::outside::effects(peers, *node)));
        let left = self.studied.stores.addresses(&self.logins);
        let files = self
            .studied
            .values
            .files
            .first()
            .and_then(|_| file_names(peers, &self.servers, self.outside));
        let asked = match (self.task, &ledger.stranded) {
            (Task::Returns(_), Some(it)) => vec![(it.step.step, it.replay.clone())],
            _ => ledger.trip.iter().flat_map(|trip| reads_of(&self.studied, trip)).collect(),
        };
        let unread = asked.into_iter().map(|(step, it)| {
            ((it.number(), step), Exchange::new(self.flows.request(0, &it), self.begins + TIMEOUT))
        });
        Ok(Round { unread: unread.collect(), ledger, snapshot, files, left, ..Round::default() })
    }

    /// Sets the time of the next round of a task. Returns true if the current round is the last one.
    fn plan_round(&mut self, task: Range<Time>, now: Time) -> bool {
        let (is_last, pause) = (self.begins >= task.end, now.since(task.start).max(SHORTEST_PAUSE));
        self.begins = task.end.min(now + pause).max(now + SHORTEST_PAUSE);
        is_last
    }

    /// Ends a round. Returns the answer of the check, or plans the next round.
    fn conclude(&mut self, round: Result<Round, String>, began: Time, now: Time) -> Option<Answer> {
        let compared = round.map(|round| (self.compare(&round), round.snapshot));
        let first =
            compared.as_ref().ok().and_then(|(it, _)| it.findings.first().or(it.open.first()));
        let flaw = first.and_then(|it| Flaw::of(&it.name));
        let end = began
            + match flaw {
                Some(Flaw::Foreign | Flaw::Expiry | Flaw::Repetition | Flaw::Jam) => Duration::ZERO,
                Some(Flaw::Stale | Flaw::Lost) => STALE,
                _ => WITHIN + LATE * 2 * u32::from(self.studied.has_late_work),
            };
        let is_last = self.plan_round(began..end, now);
        match compared {
            Ok((comparison, snapshot)) if is_last || comparison.is_final() => {
                Some(self.note(comparison, snapshot))
            }
            Err(problem) if is_last => {
                self.notes.unread = Some(problem.clone());
                Some(Answer::Unknown(Text(problem)))
            }
            _ => None,
        }
    }

    /// Keeps the results of the last round, and returns the answer of the check.
    fn note(&mut self, comparison: Comparison, snapshot: Snapshot) -> Answer {
        let Comparison { findings, open, excused, excuses, gaps, accepted, copy, dead_end, .. } =
            comparison;
        let notes = &mut self.notes;
        let needs_fault = |it: &Finding| it.excuse.as_ref().is_some_and(|it| it.needs_fault);
        notes.finding = findings.into_iter().next();
        notes.unfounded = open.into_iter().find(needs_fault);
        (notes.excused, notes.excuses, notes.gaps, notes.copy) = (excused, excuses, gaps, copy);
        notes.calm_copy = comparison.calm_copy;
        notes.accepted.extend(accepted);
        if notes.finding(true, true).is_some() {
            notes.snapshots[1] = snapshot;
        }
        if comparison.has_accepted_sums {
            notes.extent.leave_out_values_beside_accepted();
        }
        if let Some(step) = dead_end.filter(|_| self.has_own_checks) {
            notes.extent.leave_out_for_own_checks(format!(
                "a late retry of {}",
                self.flows.operation(step)
            ));
        }
        self.dead_end = dead_end.filter(|_| !self.has_own_checks);
        notes.awaits_comeback = self.dead_end.is_some();
        match &notes.finding {
            Some(finding) => Answer::Objection(Text(broad(&finding.name).to_owned())),
            None => Answer::Done,
        }
    }
}

impl Agent<Request, Answer> for Checker {
    fn learn(&mut self, studied: &str) {
        self.studied = Studied::read(studied);
        self.read = self.studied.read_flows(&self.flows);
        self.notes.callers = self.studied.footprints.callers();
        self.notes.doubts = self.studied.warnings(&self.flows);
        let Studied { footprints, extent, stores, .. } = &mut self.studied;
        let all = footprints.measures.iter().map(|it| &it.quantity);
        let lines = Vec::from_iter(all.filter(|it| self.automatic.accepts(&it.name())).cloned());
        footprints.measures.retain(|measure| {
            // One update often sets an accepted state together with its time.
            if matches!(measure.quantity, Quantity::Filled(_))
                && lines.iter().any(|it| {
                    matches!(it, Quantity::Word(..)) && it.owner() == measure.quantity.owner()
                })
            {
                extent.leave_out_accepted(&measure.quantity);
                return false;
            }
            // The columns of a table whose rows are accepted would show the same finding again.
            let mut both = measure.quantity.rows().into_iter().chain([measure.quantity.clone()]);
            let Some(accepted) = both.find(|it| self.automatic.accepts(&it.name())) else {
                return true;
            };
            extent.leave_out_accepted(&accepted);
            self.notes.accepted.push(accepted.name());
            false
        });
        extent.keep_compared(footprints);
        self.notes.with_sqlite = stores.files.values().map(|it| NodeId(it.0)).collect();
        self.notes.extent = std::mem::take(extent);
    }

    fn read_history(&mut self, history: &History<Request, Answer>, _: bool) {
        let later = history.numbered().skip(self.calls.last().map_or(0, |(it, _)| it.index() + 1));
        for (id, call) in later {
            self.calls.extend(body(&call.operation).map(|it| (id, it["number"].as_u64())));
            self.check = (Some(call.client) == self.client).then_some(id).or(self.check);
        }
    }

    fn look_around(&mut self, peers: &dyn Peers) {
        match self.task {
            Task::Starts => {
                let rest = peers.until_faults();
                self.task = Task::Pauses(rest - LEAD.min(rest / 4));
            }
            Task::ReadsBase if self.round.is_none() && !peers.are_ready() => self.task = Task::Idle,
            Task::Awaits(awaited) => {
                let ledger = Ledger::of_clients(peers, self.clients.iter().copied());
                self.task = Task::Awaits(awaited.with(&ledger));
            }
            Task::ReadsBase | Task::Checks(..) | Task::Returns(_) if self.round.is_none() => {
                self.round = Some(self.begin_round(peers));
            }
            _ => {}
        }
    }

    fn notes(&self) -> Option<&dyn Any> {
        Some(&self.notes)
    }

    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        (self.task, self.begins) = (Task::Checks(id, kernel.now()), kernel.now() + FIRST_PAUSE);
        let sessions = self.round.take().and_then(|round| round.ok()?.session);
        sessions.into_iter().for_each(|session| session.close(kernel));
        request == Request::Check
    }

    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        let now = kernel.now();
        if let Task::Pauses(pause) = self.task {
            (self.task, self.begins) = (Task::ReadsBase, now + pause);
        }
        self.await_other_user(now);
        // The end of an earlier connection may wake it before its time.
        let Some(round) = self.round.take().filter(|_| now >= self.begins) else { return Ok(()) };
        let is_late = now >= self.begins + TIMEOUT;
        match (
            round.and_then(|mut it| {
                let stores = &self.studied.stores;
                let is_complete = it.advance(kernel, &stores.counted, is_late)?;
                if is_complete {
                    stores.count_once(&mut it.snapshot, &self.logins);
                }
                Ok((is_complete, it))
            }),
            self.task,
        ) {
            (Ok((false, round)), _) => self.round = Some(Ok(round)),
            (ended, Task::Checks(id, began)) => {
                let round = ended.map(|(_, round)| round);
                let awaited = round.as_ref().ok().map(|it| Awaited::after(&it.ledger, now));
                if let Some(answer) = self.conclude(round, began, now) {
                    self.notes.awaits_comeback &= answer == Answer::Done;
                    self.task = awaited
                        .filter(|_| self.notes.awaits_comeback)
                        .map_or(Task::Idle, Task::Awaits);
                    self.begins = now + SHORTEST_PAUSE;
                    answers.push((id, answer));
                }
            }
            (ended, Task::Returns(began)) => {
                self.end_return(ended.map(|(_, round)| round), began, now)
            }
            (ended, _) => {
                if let (Ok((_, round)), []) = (ended, &self.calls[..]) {
                    self.studied.footprints.begin_with(&round.snapshot);
                    self.notes.snapshots[0] = round.snapshot;
                }
                self.task = Task::Idle;
            }
        }
        Ok(())
    }

    fn deadline(&self) -> Option<Time> {
        let deadline = if self.round.is_some() { self.begins + TIMEOUT } else { self.begins };
        (self.task != Task::Idle).then_some(deadline)
    }
}
