//! The control and the run with the fault.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant, UNIX_EPOCH};

use stormglass_decoders::secrets::masked;
use stormglass_findings::account::Residue;
use stormglass_findings::{Break, Harm, Recipe};
use stormglass_http::Response;
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::footprints::model::Footprints;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::StepId;
use stormglass_process::internal::{Agent as _, Failure, HttpRequest};
use stormglass_stores::Address;

use super::proxy::Proxy;
use super::results::{ConfirmError, Confirmation};
use super::sockets::{POLL, read_data, send};
use crate::Manifest;
use crate::findings::{Explained, answer_in_words};
use crate::flows::Flows;
use crate::flows::client::Client;
use crate::flows::study::Studied;

/// A rival may wait for a lock of the held request. So it gets only this share of the time for an answer.
const SHARE_OF_RIVAL: u32 = 4;
/// The number of a replay decides its fresh values. It is random and below this, since the data of earlier commands stay.
const REPLAYS: u64 = 1_000_000;

pub(super) struct Bench<'b> {
    pub(super) manifest: &'b Manifest,
    pub(super) flows: Arc<Flows>,
    pub(super) explained: &'b Explained,
    pub(super) recipe: &'b Recipe,
    /// The step that meets the fault.
    pub(super) step: StepId,
    pub(super) studied: Studied,
    pub(super) database: Address,
    pub(super) proxy: Proxy,
    pub(super) wait: Duration,
    /// The fault meets the first use of the flow.
    pub(super) is_first_use: bool,
    /// The application has answered a request, so its start is over.
    pub(super) has_started: AtomicBool,
}
/// The statuses of a server that is still starting, and of the gateway before it.
const STARTING: [u16; 2] = [502, 503];

/// The requests of one user.
#[derive(Default)]
struct Visit {
    is_complete: bool,
    ledger: Ledger,
    answers: Vec<(StepId, Result<Response, Failure>)>,
}

impl Visit {
    fn statuses(&self) -> String {
        let status = |(_, answer): &(_, Result<Response, Failure>)| match answer {
            Ok(response) => response.status.to_string(),
            Err(Failure::TimedOut) => "no answer".to_owned(),
            Err(_) => "broken connection".to_owned(),
        };
        Vec::from_iter(self.answers.iter().map(status)).join(", ")
    }
}

impl Bench<'_> {
    /// The time for an answer. A hang gets as long as in the simulator, so that a late timeout counts as a fix.
    pub(super) fn patience(&self) -> Duration {
        let hangs = matches!(self.explained.finding.harm, Harm::Hang | Harm::MissingTimeout(..));
        if hangs { self.wait.max(self.manifest.wait()) } else { self.wait }
    }

    /// Sends a request. The first one is repeated while the application is starting, unless it has met the fault.
    fn send(&self, request: &HttpRequest) -> Result<Response, Failure> {
        let start = Instant::now();
        loop {
            let answer = send(request, self.patience());
            if !answer.as_ref().is_ok_and(|it| STARTING.contains(&it.status)) {
                self.has_started.store(true, Ordering::Relaxed);
            }
            let is_starting =
                !self.has_started.load(Ordering::Relaxed) && !self.proxy.state().is_sprung;
            if !is_starting || start.elapsed() >= self.wait {
                return answer;
            }
            thread::sleep(POLL);
        }
    }

    /// Goes through a flow as a new user. `before` sees each request before it is sent.
    fn visit(&self, flow: usize, before: &dyn Fn(StepId, &HttpRequest)) -> Visit {
        let (mut client, mut answers, mut waited) =
            (Client::new(self.manifest, self.flows.clone(), 0), Vec::new(), Duration::ZERO);
        client.learn(&self.explained.studied);
        let number = RandomState::new().hash_one(()) % REPLAYS;
        let (is_complete, ledger) = client.replay_with(
            (flow, number),
            &mut || UNIX_EPOCH.elapsed().unwrap_or_default().as_secs(),
            &mut |pause, step, request| {
                thread::sleep(pause);
                waited += pause;
                before(step, &request);
                let answer = if waited > self.wait + self.manifest.phases.patience {
                    Err(Failure::NotSent("it has polled for too long".to_owned()))
                } else {
                    self.send(&request)
                };
                answers.push((step, answer.clone()));
                answer
            },
        );
        Visit { is_complete, ledger, answers }
    }

    fn read_data(&self) -> Result<Snapshot, ConfirmError> {
        read_data(&self.database, &self.studied.stores, &self.explained.tables)
            .map_err(ConfirmError::Argument)
    }

    /// The present data. `None` if the finding is not about data.
    fn data(&self) -> Result<Option<Snapshot>, ConfirmError> {
        let matter = matches!(self.explained.finding.harm, Harm::HalfDone | Harm::WrongAmount);
        matter.then(|| self.read_data()).transpose()
    }

    /// The time in which background work may still change the data.
    fn time_of_jobs(&self) -> Duration {
        self.manifest.phases.recovery.min(self.wait)
    }

    /// The wrong tables that the database has. Redis has a kind of key only after its first write, which a job may make.
    fn visible_tables(&self) -> Result<Vec<&String>, ConfirmError> {
        let start = Instant::now();
        loop {
            let now = self.read_data()?;
            let (seen, hidden): (Vec<_>, Vec<_>) = (self.explained.tables.iter())
                .partition(|name| now.stores.values().any(|it| it.sizes().contains_key(&***name)));
            // One wrong amount is evidence enough, but a half needs its other half.
            let needs_all = seen.is_empty() || self.explained.finding.harm == Harm::HalfDone;
            let Some(name) = hidden.first().filter(|_| needs_all) else { return Ok(seen) };
            if start.elapsed() >= self.time_of_jobs() {
                return Err(format!(
                    "the finding concerns {name}, which is no table of {}; this command sees no other store and no outside call",
                    self.database
                ).into());
            }
            thread::sleep(POLL);
        }
    }

    /// The footprints of the wrong tables, from earlier data on.
    fn footprints(&self, base: Option<Snapshot>) -> Result<Option<Footprints>, ConfirmError> {
        let Some(base) = base else { return Ok(None) };
        let (seen, mut footprints) =
            (self.visible_tables()?, self.studied.knowledge.footprints.clone());
        footprints.measures.retain(|it| seen.iter().any(|name| **name == it.quantity.owner()));
        footprints.begin_with(&base);
        Ok(Some(footprints))
    }

    /// The residue that stays, although background work has had its time.
    fn residue(
        &self,
        footprints: Option<&Footprints>,
        ledger: &Ledger,
    ) -> Result<Option<Residue>, ConfirmError> {
        let (Some(footprints), start) = (footprints, Instant::now()) else { return Ok(None) };
        loop {
            let residue = footprints.residue(ledger, &self.read_data()?, &self.flows);
            if residue.is_none() || start.elapsed() >= self.wait {
                return Ok(residue);
            }
            thread::sleep(POLL.max(start.elapsed() / 2));
        }
    }

    fn describe(&self, (step, answer): &(StepId, Result<Response, Failure>)) -> String {
        let answer = answer.as_ref().map_or_else(|it| format!("no answer ({it})"), answer_in_words);
        format!("{} gets {answer}", self.flows.operation(*step))
    }

    /// The sign of the finding's harm after some requests, and the words for its absence.
    fn evidence(
        &self,
        footprints: Option<&Footprints>,
        visit: &Visit,
    ) -> Result<(Option<String>, &'static str), ConfirmError> {
        let answer = |fits: &dyn Fn(&Result<Response, Failure>) -> bool| {
            visit.answers.iter().find(|it| fits(&it.1)).map(|it| self.describe(it))
        };
        Ok(match self.explained.finding.harm {
            Harm::Race(status) => {
                // Another step may expect this status, as the first page of a guest does.
                let has_failed = |step| visit.ledger.errors.keys().any(|it| it.0 == step);
                let mut own = visit.answers.iter().filter(|it| status >= 500 || has_failed(it.0));
                let found = own.find(|it| it.1.as_ref().is_ok_and(|it| it.status == status));
                (found.map(|it| self.describe(it)), "no request gets that status")
            }
            Harm::Hang | Harm::MissingTimeout(..) => {
                (answer(&|it| matches!(it, Err(Failure::TimedOut))), "each request ends in time")
            }
            Harm::FalseSuccess => (
                visit.ledger.unusual.values().next().map(|it| it.text.clone()),
                "each success has its usual form",
            ),
            _ => {
                let words = |it: Residue| {
                    format!(
                        "{} {}: {}",
                        self.flows.operation(self.step),
                        it.harm,
                        it.amounts.join("; ")
                    )
                };
                (self.residue(footprints, &visit.ledger)?.map(words), "the data are right")
            }
        })
    }

    /// Checks that the flow works without the fault, and through the proxy.
    pub(super) fn control(&self, say: &mut dyn FnMut(&str)) -> Result<(), ConfirmError> {
        let (base, visit) = (self.data()?, self.visit(self.step.flow, &|_, _| {}));
        say(&format!("  control      {}", visit.statuses()));
        if let Some(last) = visit.answers.last().filter(|_| !visit.is_complete) {
            let remedy = match self.has_started.load(Ordering::Relaxed) {
                true => "give the application the data that the manifest seeds",
                false => "if the application is still starting, raise --wait",
            };
            return Err(format!("the control fails: {}; {remedy}", self.describe(last)).into());
        }
        self.check_proxy()?;
        match self.evidence(self.footprints(base)?.as_ref(), &visit)?.0 {
            Some(it) => Err(format!(
                "even in the control, {it}; stop other users of this system, or run the campaign again"
            ).into()),
            None => Ok(()),
        }
    }

    fn check_proxy(&self) -> Result<(), String> {
        let state = self.proxy.state();
        match (state.messages, state.understood) {
            (0, _) => Err("the application has not used the proxy; give it the address of --listen as its database".to_owned()),
            (_, 0) => Err("the proxy cannot read the application's statements; turn TLS off, as with sslmode=disable".to_owned()),
            _ => Ok(()),
        }
    }

    /// The requests beside a held statement, which belongs to this request.
    fn rival(&self, held: &HttpRequest) -> Option<Visit> {
        match &self.recipe.fault {
            Break::SecondUser(name) => {
                Some(self.visit(self.flows.all().position(|it| it.name() == name)?, &|_, _| {}))
            }
            Break::DoubleClick => {
                let mut visit = Visit {
                    answers: vec![(self.step, send(held, self.patience()))],
                    ..Visit::default()
                };
                visit.ledger.note_double_click(self.step, REPLAYS);
                Some(visit)
            }
            _ => None,
        }
    }

    /// Returns the visits of the user who meets the fault, and of the rival if there is one.
    fn break_visit(&self, keys: &[u64]) -> (Visit, Option<Visit>) {
        self.proxy.reset();
        let held = &OnceLock::new();
        let arm = |step: StepId, request: &HttpRequest| {
            if step == self.step && held.set(request.clone()).is_ok() {
                self.proxy.arm(keys, &self.recipe.fault);
            } else if step > self.step && self.recipe.is_awaited {
                // An equal statement of a later step must not get the fault.
                self.proxy.release();
            }
        };
        thread::scope(|scope| {
            let user = scope.spawn(|| self.visit(self.step.flow, &arm));
            while held.get().is_none() && !user.is_finished() {
                thread::sleep(POLL);
            }
            let held = held.get().filter(|_| self.proxy.await_statement(self.wait));
            let (rival, start) = (scope.spawn(move || self.rival(held?)), Instant::now());
            while !rival.is_finished() && start.elapsed() < self.wait / SHARE_OF_RIVAL {
                thread::sleep(POLL);
            }
            self.proxy.release();
            (
                user.join().expect("a visit does not panic"),
                rival.join().expect("a visit does not panic"),
            )
        })
    }

    /// Makes the fault, and looks for the harm. If a changed application sends the statement less often, its last one gets the fault.
    pub(super) fn trial(&self, say: &mut dyn FnMut(&str)) -> Result<Confirmation, ConfirmError> {
        const RUN_AGAIN: &str = "if you have changed it, run the campaign again";
        let Recipe { keys, statement, is_first_use, .. } = self.recipe;
        if let Some(result) = self.trial_at(keys, say)? {
            return Ok(result);
        }
        let passed = &keys[..self.proxy.state().passed];
        let sent = Vec::from_iter((0..passed.len()).filter(|it| passed.get(*it) == keys.last()));
        let other_use = (*is_first_use && !self.is_first_use)
            .then_some("; if the first use differs, start it with new data, and add --first-use");
        let other_use = other_use.unwrap_or_default();
        let Some(last) = sent.last() else {
            return Err(format!(
                "the application has not sent `{statement}`; {RUN_AGAIN}{other_use}"
            )
            .into());
        };
        let needed = keys.iter().filter(|it| Some(*it) == keys.last()).count();
        let change = format!(
            "the application has sent `{statement}` {}, and the finding needs it {}",
            times(sent.len()),
            times(needed)
        );
        // A further replay would be no first use.
        let result = if self.is_first_use { None } else { self.trial_at(&keys[..=*last], say)? };
        match result {
            Some(Confirmation::NotShown(evidence)) => Ok(Confirmation::NotShown(masked(&format!(
                "{change}. With the fault at the last one, {evidence}{other_use}"
            )))),
            Some(shown) => Ok(shown),
            None => Err(format!("{change}; {RUN_AGAIN}").into()),
        }
    }

    /// Gives the fault to the last of the statements with these keys. `None` if they do not all come.
    fn trial_at(
        &self,
        keys: &[u64],
        say: &mut dyn FnMut(&str),
    ) -> Result<Option<Confirmation>, ConfirmError> {
        let (base, (mut user, rival)) = (self.data()?, self.break_visit(keys));
        let is_sprung = self.proxy.state().is_sprung;
        say(&format!(
            "  {:<12} {}",
            if is_sprung { "with fault" } else { "no fault" },
            user.statuses()
        ));
        self.check_proxy()?;
        if !is_sprung {
            return Ok(None);
        }
        if let Some(rival) = rival {
            say(&format!("  beside it    {}", rival.statuses()));
            user.ledger.add(&rival.ledger);
            user.answers.extend(rival.answers);
        }
        let harm = &self.explained.finding.harm;
        // The data may be right until a job is repeated.
        if matches!(harm, Harm::Stuck | Harm::WrongAmount) {
            thread::sleep(self.time_of_jobs());
        }
        let (evidence, otherwise) = if *harm == Harm::Stuck {
            let later = self.visit(self.step.flow, &|_, _| {});
            say(&format!("  later        {}", later.statuses()));
            let refused = later.answers.last().filter(|_| !later.is_complete);
            (refused.map(|it| self.describe(it)), "a later user gets through")
        } else {
            self.evidence(self.footprints(base)?.as_ref(), &user)?
        };
        Ok(Some(evidence.map_or_else(
            || Confirmation::NotShown(otherwise.to_owned()),
            |it| Confirmation::Shown(masked(&it)),
        )))
    }
}

fn times(count: usize) -> String {
    match count {
        1 => "once".to_owned(),
        2 => "twice".to_owned(),
        _ => format!("{count} times"),
    }
}
