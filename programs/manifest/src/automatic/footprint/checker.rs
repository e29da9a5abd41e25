//! Reads the databases after the faults, in rounds, until they fit the footprints or the time is up.

use std::any::Any;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use stormglass_findings::Flaw;
use stormglass_flows::Flow;
use stormglass_history::{CallId, ClientId, History};
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_process::internal::{Agent, Exchange, Peers};
use stormglass_stores::Address;

use super::HONEST;
use super::census::Quantity;
use super::detours::{Outcome, reads_of};
use super::difference::Difference;
use super::finding::Finding;
use super::outcomes::{Run, Totals};
use super::round::Round;
use super::snapshot::{Snapshot, made_by_two_nodes};
use super::values::file_names;
use super::verdict::Verdict;
use crate::Manifest;
use crate::automatic::{Automatic, broad};
use crate::flows::study::{Extent, LATE, Studied};
use crate::flows::{Flows, Ledger, Mishap};
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::{Answer, Request, Text};

/// The time in which the system must catch up. Queues commonly take up to a minute to notice a dead worker.
const WITHIN: Duration = Duration::from_secs(120);
/// The time for which a page may be out of date. It outlasts a cache of five minutes.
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
    pub(crate) finding: Option<Finding>,
    /// The missing work of answered steps that a recorded failure excuses, although no request has failed.
    pub(crate) excused: Option<Finding>,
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
        let reads = ledger.trip.iter().flat_map(|trip| reads_of(&self.studied, trip));
        let unread = reads.map(|(step, it)| {
            ((it.number(), step), Exchange::new(self.flows.request(0, &it), self.begins + TIMEOUT))
        });
        Ok(Round { unread: unread.collect(), ledger, snapshot, files, left, ..Round::default() })
    }

    /// Compares a round, and notes its accepted findings. Also returns false if a later round could differ.
    fn compare(
        &mut self,
        round @ Round { ledger, snapshot, .. }: &Round,
    ) -> (Option<Finding>, bool) {
        let (flows, footprints) = (&*self.flows, &self.studied.footprints);
        let doubled = footprints.doubled.iter().filter(|(_, quantity)| {
            made_by_two_nodes(&snapshot.calls).any(|it| it.pattern == quantity.owner())
        });
        let doubled = doubled.map(|(step, quantity)| Difference::Doubled { step: *step, quantity });
        let mut all = Vec::from_iter(doubled.map(|it| self.describe(&[it], ledger)));
        let totals = &Totals::of(snapshot, footprints);
        let outcome = Outcome {
            flows,
            read: &self.read,
            studied: &self.studied,
            round,
            totals,
            base: &self.notes.snapshots[0],
            written: OnceCell::new(),
        };
        let allowed = outcome.footprints();
        let runs = Vec::from_iter(allowed.iter().map(|it| Run::new(it, ledger, totals)));
        let verdicts =
            runs.iter().map(|run| run.verdict(|it| self.automatic.accepts(&it.name(flows))));
        let verdict =
            verdicts.min_by_key(|it| matches!(it, Verdict::Differs(_))).unwrap_or(Verdict::Fits);
        self.notes.excused = None;
        match &verdict {
            Verdict::Differs(differences) => {
                all.push(outcome.renamed(self.describe(differences, ledger)))
            }
            Verdict::Accepted(differences) => {
                self.notes.accepted.extend(differences.iter().map(|it| it.name(flows)))
            }
            Verdict::GivenUp(tables) => {
                tables.iter().for_each(|it| self.notes.extent.leave_out_failed(it));
                let strict =
                    runs[0].verdict_beside(&[], |it| self.automatic.accepts(&it.name(flows)));
                if let (Verdict::Differs(all), false, None) =
                    (strict, ledger.has_repetitions(), &ledger.trip)
                {
                    self.notes.excused = Some(self.describe(&all, ledger));
                }
            }
            Verdict::Fits => {}
        }
        if !matches!(verdict, Verdict::Accepted(_)) {
            all.extend(outcome.missing_files(&self.automatic));
        }
        if matches!(verdict, Verdict::Fits) {
            all.extend(outcome.of_detour().into_iter().chain(outcome.lost_values(&self.automatic)));
            all.extend(outcome.double_numbers(&self.automatic));
            all.extend(outcome.shared_states(&self.automatic));
        }
        all.splice(..0, outcome.foreign_values());
        all.extend(ledger.unusual.iter().map(|(step, Mishap { replay, text })| Finding {
            property: HONEST,
            name: flows.finding(format!("answer: {}", flows.label(*step)), "", *step),
            companions: Vec::new(),
            residue: None,
            detail: format!("{} has a status of success, but {text}", flows.describe(*step)),
            calls: Vec::from_iter(self.call_of(*replay)),
        }));
        self.notes
            .accepted
            .extend(all.extract_if(.., |it| self.automatic.accepts(&it.name)).map(|it| it.name));
        let is_final = all.is_empty() && !matches!(verdict, Verdict::GivenUp(_));
        (all.into_iter().next(), is_final)
    }

    fn call_of(&self, replay: u64) -> Option<CallId> {
        self.calls.iter().find(|(_, number)| *number == Some(replay)).map(|(call, _)| *call)
    }

    fn describe(&self, differences: &[Difference<'_>], ledger: &Ledger) -> Finding {
        let (first, flows) = (&differences[0], &*self.flows);
        let (name, mut detail, steps) = (first.name(flows), first.describe(flows), first.steps());
        let companions = BTreeSet::from_iter(
            differences.iter().map(|it| it.name(flows)).filter(|it| *it != name),
        );
        let errors = Vec::from_iter(ledger.errors.iter().filter(|((it, _), _)| steps.contains(it)));
        let replays = errors.iter().filter_map(|((_, replay), _)| self.call_of(*replay));
        let mut calls = Vec::from_iter(BTreeSet::from_iter(replays));
        if calls.len() > 1 {
            let times = BTreeSet::from_iter(errors.iter().map(|(_, (at, _))| at.since(Time::ZERO)));
            let times = Vec::from_iter(times.iter().map(|it| format!("{it:.2?}")));
            detail += &format!(". Attempts have failed at {}", times.join(", "));
            calls.splice(..0, self.check);
        } else if let Some(((step, _), (_, error))) = errors.first() {
            detail += &format!(". An attempt of step {} has failed: {error}", flows.number(*step));
        }
        if let Some(step) = ledger.doubled.values().find(|it| steps.contains(it)) {
            detail += &format!(". A double click has sent step {} twice", flows.number(*step));
        }
        Finding {
            property: first.property(),
            name,
            companions: Vec::from_iter(companions),
            residue: Some(super::residue::of(differences, flows)),
            detail,
            calls,
        }
    }

    /// Ends a round. Returns the answer of the check, or plans the next round.
    fn conclude(&mut self, round: Result<Round, String>, began: Time, now: Time) -> Option<Answer> {
        let compared = round.map(|round| (self.compare(&round), round.snapshot));
        let flaw = compared.as_ref().ok().and_then(|((it, _), _)| Flaw::of(&it.as_ref()?.name));
        let end = began
            + match flaw {
                Some(Flaw::Foreign | Flaw::Expiry | Flaw::Repetition | Flaw::Jam) => Duration::ZERO,
                Some(Flaw::Stale | Flaw::Lost) => STALE,
                _ => WITHIN + LATE * 2 * u32::from(self.studied.has_late_work),
            };
        let is_last = self.begins >= end;
        let pause = now.since(began).max(SHORTEST_PAUSE);
        self.begins = end.min(now + pause).max(now + SHORTEST_PAUSE);
        match compared {
            Ok(((None, is_final), _)) if is_final || is_last => Some(Answer::Done),
            Ok(((Some(finding), _), snapshot)) if is_last => {
                let answer = Answer::Objection(Text(broad(&finding.name).to_owned()));
                (self.notes.finding, self.notes.snapshots[1]) = (Some(finding), snapshot);
                Some(answer)
            }
            Err(problem) if is_last => {
                self.notes.unread = Some(problem.clone());
                Some(Answer::Unknown(Text(problem)))
            }
            _ => None,
        }
    }
}

impl Agent<Request, Answer> for Checker {
    fn learn(&mut self, studied: &str) {
        self.studied = Studied::read(studied);
        self.read = self.studied.read_flows(&self.flows);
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
            Task::ReadsBase | Task::Checks(..) if self.round.is_none() => {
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
        // The end of an earlier connection may wake it before its time.
        let Some(round) = self.round.take().filter(|_| now >= self.begins) else { return Ok(()) };
        let is_late = now >= self.begins + TIMEOUT;
        match (
            round.and_then(|mut it| {
                Ok((it.advance(kernel, &self.studied.stores.counted, is_late)?, it))
            }),
            self.task,
        ) {
            (Ok((false, round)), _) => self.round = Some(Ok(round)),
            (ended, Task::Checks(id, began)) => {
                if let Some(answer) = self.conclude(ended.map(|(_, round)| round), began, now) {
                    answers.push((id, answer));
                    self.task = Task::Idle;
                }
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
