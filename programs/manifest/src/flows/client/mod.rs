//! The client that replays flows, and repeats a failed step as a user would.
//!
//! A flow that succeeds at once gets [`Answer::Done`], and one that has needed a retry gets [`Answer::Answered`].

mod attempts;
mod scripts;
mod state;

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::Mask;
use stormglass_flows::{FreshValues, Progress, Replay};
use stormglass_history::History;
use stormglass_http::Response;
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_oracle::ledger::{Ledger, Stranded};
use stormglass_oracle::steps::{StepId, Steps};
use stormglass_oracle::thresholds::ATTEMPTS;
use stormglass_process::internal::{Agent, Exchange, Failure, HttpRequest, Peers};
use stormglass_stores::Address;

use self::state::{Casting, Open, Player, State, remark};
use super::detours::Detour;
use super::double::DoubleClick;
use super::notes::{Note, asks_to_stop};
use super::study::Studied;
use super::{Flows, unix_time};
use crate::Manifest;
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::{Answer, Request, Text};
use crate::workload::type_of;

const LEAVES: &str = "the user leaves";

pub(crate) struct Client {
    flows: Arc<Flows>,
    mask: Mask,
    index: usize,
    patience: Duration,
    /// No check of the user needs the later steps of a flow.
    may_stop: bool,
    studied: Studied,
    /// Each flow in the reading that works.
    read: Steps,
    /// The outside world, if a flow reads mail.
    outside: Option<NodeId>,
    mail: Vec<Arc<str>>,
    ledger: Ledger,
    open: Vec<Open>,
    /// The time of the run at the current step, for the ledger.
    time: Time,
    /// The nodes of the other clients.
    others: Vec<NodeId>,
    double_clicks: Vec<DoubleClick>,
    player: Player,
    logins: Vec<Address>,
    /// Number of the calls in the history, and the fresh values of their replays.
    fresh: (usize, FreshValues),
}

impl Client {
    pub(crate) fn new(manifest: &Manifest, flows: Arc<Flows>, index: usize) -> Client {
        let (studied, read, mail, ledger, open, double_clicks) = Default::default();
        let (patience, mut others) = (manifest.phases.patience, manifest.nodes_of(Role::Client));
        others.remove(index);
        Client {
            flows,
            mask: manifest.mask(),
            index,
            patience,
            may_stop: manifest.checks_only_data(),
            studied,
            read,
            mail,
            outside: manifest.nodes_of(Role::Outside).pop(),
            ledger,
            open,
            time: Time::ZERO,
            others,
            double_clicks,
            player: Player::default(),
            logins: manifest.logins(),
            fresh: Default::default(),
        }
    }

    /// Continues a replay. Returns its end, which has no answer if the time is up.
    fn play(&mut self, open: &mut Open, kernel: &mut Kernel) -> Option<Option<Answer>> {
        let now = kernel.now();
        while let Some(step) = open.step() {
            let hangs_up = self.player.hangs_up && open.role.is_some_and(Casting::is_first_side);
            let (ended, sent) = match &mut open.state {
                State::WaitsUntil(_) if open.errors >= open.attempts => {
                    return Some(Some(remark(LEAVES)));
                }
                State::WaitsUntil(time) if now < *time => return None,
                State::WaitsUntil(_) => {
                    match self.prepare(&mut open.replay, kernel) {
                        Progress::Next => {}
                        Progress::Again(pause) => {
                            open.state = State::WaitsUntil(now + pause);
                            return (now + pause >= open.deadline).then_some(None);
                        }
                        Progress::Differs(it) => {
                            return Some(Some(Answer::Unknown(self.at(step, &it))));
                        }
                    }
                    let mut request = self.begin_attempt(open, step);
                    self.flows.site.balance(&mut request, kernel);
                    open.state =
                        State::Asks(Exchange::new(request, open.deadline).into(), self.time);
                    continue;
                }
                State::Asks(exchange, began) if hangs_up => (Err(exchange.hang_up(kernel)), *began),
                State::Asks(exchange, began) => (exchange.advance(kernel, now)?, *began),
            };
            let pause = match self.end_attempt(open, step, ended, sent) {
                Ok(pause) => pause,
                Err(answer) => return Some(answer),
            };
            if now + pause >= open.deadline {
                return Some(None);
            }
            open.state = State::WaitsUntil(now + pause);
        }
        if open.replay.step().is_some() || self.has_changed_order(open) {
            return Some(Some(remark(LEAVES)));
        }
        self.ledger.whole.extend((!open.has_news).then_some((open.flow, open.number)));
        self.player.earlier =
            (!open.has_news && open.first_error.is_none()).then(|| open.replay.clone());
        let late = |Text(error)| Answer::Answered(Text(format!("ok, after a retry of {error}")));
        Some(Some(open.first_error.take().map_or(Answer::Done, late)))
    }

    fn prepare(&self, replay: &mut Replay, kernel: &mut Kernel) -> Progress {
        replay.prepare(&mut || unix_time(kernel), &self.mail, &self.fresh.1)
    }

    /// Keeps a replay that has ended at a failed step, so that its user can come back.
    fn note_end(&mut self, open: &Open) {
        if let Some(step) =
            open.step().filter(|_| open.errors + open.sent > 0 && !self.has_changed_order(open))
        {
            self.ledger.stranded.push(Stranded {
                step,
                replay: open.replay.clone(),
                status: open.status,
                has_met_error: open.errors > 0,
            });
        }
    }

    /// Goes through a flow outside of the simulator. `send` waits for a time, and makes a request. Returns true if the last
    /// step has succeeded, and the outcomes of all steps.
    pub(crate) fn replay_with(
        mut self,
        (flow, number): (usize, u64),
        clock: &mut dyn FnMut() -> u64,
        send: &mut dyn FnMut(Duration, StepId, HttpRequest) -> Result<Response, Failure>,
    ) -> (bool, Ledger) {
        let (mut open, mut pause) = (
            self.begin(
                RequestId(number),
                flow,
                Replay::new(self.read[flow].clone(), number),
                Time::ZERO,
            ),
            Ok(Duration::ZERO),
        );
        while let (Some(step), &Ok(mut time)) =
            (open.replay.step().map(|step| StepId { flow, step }), &pause)
        {
            loop {
                match open.replay.prepare(clock, &[], &self.fresh.1) {
                    Progress::Next => break,
                    Progress::Again(wait) => time += wait,
                    Progress::Differs(_) => return (false, self.ledger),
                }
            }
            let ended = send(time, step, self.begin_attempt(&mut open, step));
            pause = self.end_attempt(&mut open, step, ended, Time::ZERO);
        }
        (pause.is_ok(), self.ledger)
    }

    /// The flow and the number that a request names.
    fn replay_of(&self, fields: &serde_json::Value) -> Option<(usize, u64)> {
        self.flows
            .all()
            .position(|flow| flow.name() == type_of(fields))
            .zip(fields["number"].as_u64())
    }

    fn begin(&self, id: RequestId, flow: usize, replay: Replay, now: Time) -> Open {
        let number = replay.number();
        let (began, deadline, state) = (self.time, now + self.patience, State::WaitsUntil(now));
        let (sent, errors, first_error, unseen) = Default::default();
        Open {
            id,
            flow,
            number,
            replay,
            began,
            deadline,
            state,
            sent,
            errors,
            status: None,
            first_error,
            unseen,
            has_news: false,
            client: self.index,
            until: usize::MAX,
            attempts: ATTEMPTS,
            role: None,
        }
    }
}

impl Agent<Request, Answer> for Client {
    fn learn(&mut self, studied: &str) {
        self.studied = Studied::read(studied);
        self.read = self.studied.read_flows(&self.flows);
        self.outside.take_if(|_| !self.read.iter().any(|it| it.reads_mail()));
    }

    fn read_history(&mut self, history: &History<Request, Answer>, _: bool) {
        for (_, call) in history.numbered().skip(self.fresh.0) {
            self.fresh.0 += 1;
            let named = body(&call.operation).and_then(|it| self.replay_of(&it));
            self.fresh.1.extend(
                named
                    .into_iter()
                    .flat_map(|(flow, it)| Replay::new(self.read[flow].clone(), it).fresh_values()),
            );
        }
    }

    fn notes(&self) -> Option<&dyn Any> {
        Some(&self.ledger)
    }

    fn route(&self) -> Option<String> {
        self.ledger.latest.map(|(step, _)| self.flows.operation(step))
    }

    fn look_around(&mut self, peers: &dyn Peers) {
        self.time = peers.time();
        self.mail = crate::outside::messages(peers, self.outside);
        self.double_clicks.iter_mut().for_each(|it| it.look_around(peers, &self.others));
    }

    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        let Some(fields) = body(&request) else { return false };
        let Some((flow, number)) = self.replay_of(&fields) else { return false };
        let now = kernel.now();
        self.ledger.begun += 1;
        let new = self.begin(id, flow, Replay::new(self.read[flow].clone(), number), now);
        if DoubleClick::is_asked_by(&fields) {
            self.double_clicks.push(DoubleClick::new(id, (flow, number), now, now + self.patience));
        } else if asks_to_stop(&fields) {
            self.stop(&new);
        } else if let Some(note) = Note::of(&fields) {
            self.take_note(new, Some(note));
        } else if let Some(detour) = Detour::of(&fields) {
            let note = self.note_of(detour, &new);
            self.take_note(new, note);
        } else {
            self.open.push(new);
        }
        true
    }

    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        self.play_parts(kernel);
        let (mut all, mut goes_on) = (std::mem::take(&mut self.open), false);
        all.retain_mut(|open| {
            let Some(answer) = self.play(open, kernel) else { return true };
            self.note_end(open);
            if self.end_joined(open, kernel.now()) {
                goes_on = true;
            } else {
                self.player.answers.extend(answer.map(|answer| (open.id, answer)));
            }
            false
        });
        self.open = all;
        if goes_on {
            self.play_parts(kernel);
        }
        if !self.is_restoring() {
            answers.append(&mut self.player.answers);
        }
        self.double_clicks.retain_mut(|it| {
            let client = (&*self.flows, self.index, &self.studied);
            let answer = it.advance(client, &mut self.ledger, kernel);
            answer.map(|answer| answers.push((it.id, answer))).is_none()
        });
        Ok(())
    }

    fn deadline(&self) -> Option<Time> {
        self.open
            .iter()
            .map(Open::next_time)
            .chain(self.player.deadline())
            .chain(self.double_clicks.iter().map(DoubleClick::deadline))
            .min()
    }
}
