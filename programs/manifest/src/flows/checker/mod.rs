//! The agent that reads the databases after the faults, and asks [the oracle](stormglass_oracle) for their verdict.

mod check;
mod check_state;
mod notes;
mod recovery;
mod recovery_state;
mod round;

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use stormglass_flows::Replay;
use stormglass_history::{ClientId, History};
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_oracle::data::census::Quantity;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::rules::{Context, Observation, Run};
use stormglass_oracle::steps::{StepId, Steps};
use stormglass_oracle::thresholds::{LATE, LONGEST_WAIT, PAUSE};
use stormglass_process::internal::{Agent, Exchange, Peers};
use stormglass_stores::Address;

use self::check_state::Check;
pub(crate) use self::notes::Notes;
use self::recovery_state::{Recovery, Stage};
use self::round::Round;
use super::stores::file_names;
use super::study::Studied;
use super::{Flows, day, ledger_of};
use crate::Manifest;
use crate::automatic::Automatic;
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::{Answer, Request};

/// The other nodes are visible only at the beginning of a step, so a round begins with one of its own.
const AT_ONCE: Duration = Duration::from_millis(1);

pub(crate) struct Checker {
    flows: Arc<Flows>,
    automatic: Automatic,
    clients: Vec<NodeId>,
    outside: Option<NodeId>,
    /// Each with its host and the name of its group.
    servers: Vec<(NodeId, [String; 2])>,
    logins: Vec<Address>,
    /// Its own client.
    client: Option<ClientId>,
    /// A command of the manifest judges the data, too, so no user comes back to a run that passes.
    has_own_checks: bool,
    /// The time by which an early check precedes the usual one.
    head_start: Duration,
    studied: Studied,
    /// Each flow in the reading that works.
    read: Steps,
    notes: Notes,
    task: Task,
    /// The time of the current or the next round.
    begins: Time,
    round: Option<Result<Round, String>>,
    /// The time until the last timer of the application that is worth a wait, as of the latest round.
    latest_timer: Option<Duration>,
    /// The step and the replay of each retry that it has sent for a user, with true for a success.
    returns: Vec<(StepId, u64, bool)>,
}

enum Task {
    /// It has not seen the run yet.
    Starts,
    /// It will read the first data after this pause.
    Pauses(Duration),
    /// It reads the data before the first request. If that fails, the totals of the study count.
    ReadsBase,
    Idle,
    Checks(Box<Check>),
    Recovers(Box<Recovery>),
}

impl Checker {
    pub(crate) fn new(manifest: &Manifest, flows: Arc<Flows>) -> Checker {
        let clients = manifest.nodes_of(Role::Client);
        let own = manifest.data_checker().zip(clients.first());
        let named = |node| (node, [manifest.host(node), manifest.group_of(node).name.clone()]);
        Checker {
            client: own.map(|(node, first)| ClientId(node.0 - first.0)),
            flows,
            automatic: manifest.checks.automatic.clone(),
            clients,
            outside: manifest.nodes_of(Role::Outside).pop(),
            servers: manifest.nodes_of(Role::Server).into_iter().map(named).collect(),
            logins: manifest.logins(),
            has_own_checks: manifest.has_own_checks(),
            head_start: manifest.time_of_finally(),
            studied: Studied::default(),
            read: Steps::default(),
            notes: Notes::default(),
            task: Task::Starts,
            begins: Time::ZERO,
            round: None,
            latest_timer: None,
            returns: Vec::new(),
        }
    }

    /// Removes the measures that are accepted.
    fn leave_out_accepted(&mut self) {
        let (footprints, extent) = (&mut self.studied.knowledge.footprints, &mut self.notes.extent);
        let is_accepted = |quantity: &Quantity| self.automatic.accepts(&quantity.name());
        let states = footprints
            .measures
            .iter()
            .map(|it| &it.quantity)
            .filter(|it| matches!(it, Quantity::Word(..)));
        let tables =
            Vec::from_iter(states.filter(|it| is_accepted(it)).map(|it| it.owner().to_owned()));
        footprints.measures.retain(|measure| {
            let quantity = &measure.quantity;
            // One update often sets an accepted state together with its time.
            if matches!(quantity, Quantity::Filled(_))
                && tables.iter().any(|it| it == quantity.owner())
            {
                extent.leave_out_accepted(quantity);
                return false;
            }
            // The columns of a table whose rows are accepted would show the same finding again.
            let mut both = quantity.rows().into_iter().chain([quantity.clone()]);
            let Some(accepted) = both.find(is_accepted) else { return true };
            extent.leave_out_accepted(&accepted);
            self.notes.accepted.push(accepted.name());
            false
        });
        extent.keep_compared(footprints);
    }

    /// Accepts the rows of a table that is wrong without faults, as a line of the manifest would.
    fn accept_table(&mut self, table: String) {
        self.automatic.accepted.push(Quantity::Rows(table.clone()).name());
        self.leave_out_accepted();
        self.notes.extent.leave_out_wrong(table);
    }

    /// Asks the oracle about an observation.
    fn run<T>(&self, observation: &Observation, ask: impl FnOnce(&Run<'_>) -> T) -> T {
        let context = Context {
            steps: &self.flows,
            read: &self.read,
            knowledge: &self.studied.knowledge,
            base: &self.notes.snapshots[0],
            accepts: &|name| self.automatic.accepts(name),
        };
        ask(&Run::new(context, observation))
    }

    fn ledger(&self, peers: &dyn Peers) -> Ledger {
        let mut ledger = ledger_of(peers, self.clients.iter().copied());
        for &(step, replay, has_succeeded) in &self.returns {
            ledger.note_return(step, replay, has_succeeded);
        }
        ledger
    }

    /// The requests that follow the reading of the data in this round.
    fn requests(&self, ledger: &Ledger) -> Vec<Replay> {
        let users = match &self.task {
            Task::Checks(check) if let Some(users) = check.retries() => users,
            Task::Checks(_) => {
                let scripted = ledger.scripted.iter();
                return scripted.flat_map(|it| self.studied.knowledge.reads_at_rest(it)).collect();
            }
            Task::Recovers(it) if it.stage == Stage::Returns => {
                ledger.first_stranded().map_or(&[][..], std::slice::from_ref)
            }
            _ => &[],
        };
        users.iter().map(|user| user.replay.clone()).collect()
    }

    fn begin_round(&mut self, peers: &dyn Peers) -> Result<Round, String> {
        let mut observation = Observation { ledger: self.ledger(peers), ..Observation::default() };
        if observation.ledger.begun != self.notes.calls.len() {
            return Err("a client has crashed, and has forgotten its steps".to_owned());
        }
        self.studied.stores.read_files(peers, &mut observation.snapshot)?;
        let calls = self.outside.iter().flat_map(|node| crate::outside::effects(peers, *node));
        observation.snapshot.calls.extend(calls);
        if !self.studied.knowledge.files.is_empty() {
            let servers = Vec::from_iter(self.servers.iter().map(|(node, _)| *node));
            observation.files = file_names(peers, &servers, self.outside);
        }
        let left = self.studied.stores.addresses(&self.logins);
        // The timers of a database are its own housekeeping.
        let own = self
            .servers
            .iter()
            .filter(|(_, names)| !left.iter().any(|it| names.contains(&it.host)));
        let timers = own.flat_map(|(node, _)| peers.timers(*node));
        self.latest_timer = timers.filter(|it| *it <= LONGEST_WAIT).max();
        let requests = self.requests(&observation.ledger).into_iter().filter_map(|it| {
            let exchange = Exchange::new(self.flows.request(0, &it), self.begins + LATE);
            Some(((it.number(), it.step()?), exchange))
        });
        Ok(Round { requests: requests.collect(), observation, left, ..Round::default() })
    }

    /// Continues the current round. Returns it at its end.
    fn advance_round(&mut self, kernel: &mut Kernel) -> Option<Result<Round, String>> {
        let now = kernel.now();
        // The end of an earlier connection may wake it before its time.
        let mut round = match self.round.take().filter(|_| now >= self.begins)? {
            Ok(round) => round,
            failure => return Some(failure),
        };
        let stores = &self.studied.stores;
        match round.advance(kernel, stores, now >= self.begins + LATE) {
            Ok(false) => {
                self.round = Some(Ok(round));
                None
            }
            Ok(true) => {
                stores.count_once(&mut round.observation.snapshot, &self.logins);
                round.observation.day = day(kernel);
                Some(Ok(round))
            }
            Err(problem) => Some(Err(problem)),
        }
    }
}

impl Agent<Request, Answer> for Checker {
    fn learn(&mut self, studied: &str) {
        self.studied = Studied::read(studied);
        self.read = self.studied.read_flows(&self.flows);
        self.notes.doubts = self.studied.warnings(&self.flows);
        let Studied { knowledge, extent, stores, .. } = &mut self.studied;
        self.notes.callers = knowledge.footprints.callers();
        self.notes.with_sqlite = stores.files.values().map(|(node, _)| NodeId(*node)).collect();
        self.notes.extent = std::mem::take(extent);
        self.leave_out_accepted();
    }

    fn read_history(&mut self, history: &History<Request, Answer>, _: bool) {
        let Notes { calls, check, .. } = &mut self.notes;
        for (id, call) in history.numbered().skip(calls.last().map_or(0, |(it, _)| it.index() + 1))
        {
            calls.extend(body(&call.operation).map(|it| (id, it["number"].as_u64())));
            if Some(call.client) == self.client {
                *check = Some(id);
            }
        }
    }

    fn look_around(&mut self, peers: &dyn Peers) {
        match &self.task {
            Task::Starts => {
                peers.wrong_tables().into_iter().for_each(|table| self.accept_table(table));
                // The first data are read shortly before the faults, or in the last quarter of a short warm-up.
                let rest = peers.until_faults();
                self.task = Task::Pauses(rest - PAUSE.min(rest / 4));
            }
            Task::ReadsBase if self.round.is_none() && !peers.are_ready() => self.task = Task::Idle,
            Task::Recovers(recovery) if recovery.is_waiting() => {
                let ledger = self.ledger(peers);
                if let Task::Recovers(recovery) = &mut self.task {
                    recovery.observe(&ledger);
                }
            }
            Task::ReadsBase | Task::Checks(_) | Task::Recovers(_) if self.round.is_none() => {
                self.round = Some(self.begin_round(peers));
            }
            _ => {}
        }
    }

    fn notes(&self) -> Option<&dyn Any> {
        Some(&self.notes)
    }

    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        let now = kernel.now();
        let is_early = request == Request::EarlyCheck;
        let check = Check::new(id, now, is_early.then_some(self.head_start));
        (self.task, self.begins) = (Task::Checks(Box::new(check)), now + AT_ONCE);
        if let Some(Ok(Round { session: Some(session), .. })) = &mut self.round.take() {
            session.close(kernel);
        }
        is_early || request == Request::Check
    }

    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        let (now, round) = (kernel.now(), self.advance_round(kernel));
        match (std::mem::replace(&mut self.task, Task::Idle), round) {
            (Task::Pauses(pause), _) => (self.task, self.begins) = (Task::ReadsBase, now + pause),
            (Task::ReadsBase, Some(Ok(Round { observation, .. })))
                if self.notes.calls.is_empty() =>
            {
                self.studied.knowledge.footprints.begin_with(&observation.snapshot);
                self.notes.snapshots[0] = observation.snapshot;
            }
            (Task::ReadsBase, Some(_)) => {}
            (Task::Checks(check), Some(round)) => {
                let id = check.id;
                answers.extend(self.end_check(*check, round, now).map(|answer| (id, answer)));
            }
            (Task::Recovers(it), _) if it.is_waiting() && now >= self.begins => {
                self.await_last_requests(*it, now)
            }
            (Task::Recovers(it), Some(round)) => self.end_recovery(*it, round, now),
            (task, _) => self.task = task,
        }
        self.notes.continues = matches!(self.task, Task::Recovers(_));
        Ok(())
    }

    fn deadline(&self) -> Option<Time> {
        let deadline = if self.round.is_some() { self.begins + LATE } else { self.begins };
        (!matches!(self.task, Task::Idle)).then_some(deadline)
    }
}
