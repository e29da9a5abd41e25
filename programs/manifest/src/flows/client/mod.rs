//! The client that replays flows, and repeats a failed step as a user would.
//!
//! A flow that succeeds at once gets [`Answer::Done`], and one that has needed a retry gets [`Answer::Answered`].

mod scripts;

use std::any::Any;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use stormglass_decoders::secrets::Mask;
use stormglass_flows::{Difference, Form, Marks, Progress, Replay};
use stormglass_history::History;
use stormglass_http::Response;
use stormglass_kernel::Kernel;
use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_process::internal::{Agent, Exchange, Failure, HttpRequest, Peers};
use stormglass_stores::Address;

use self::scripts::{Casting, Player, remark};
use super::detours::Detour;
use super::double::DoubleClick;
use super::notes::{Note, asks_to_stop};
use super::study::Studied;
use super::{Flows, unix_time};
use crate::Manifest;
use crate::http::Meaning;
use crate::manifest::Role;
use crate::protocol::body;
use crate::requests::{Answer, Request, Text};
use crate::workload::type_of;
use stormglass_oracle::ledger::{Attempt, BadAnswer, Ledger, Stranded};
use stormglass_oracle::status::{INTERNAL_ERROR, is_refusal};
use stormglass_oracle::steps::StepId;
use stormglass_oracle::steps::Steps;
use stormglass_oracle::thresholds::{ATTEMPTS, PAUSE};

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
    fresh: (usize, BTreeSet<String>),
}

/// A replay that is under way.
struct Open {
    id: RequestId,
    flow: usize,
    number: u64,
    replay: Replay,
    began: Time,
    deadline: Time,
    state: State,
    /// Number of the requests of the current step that may have reached the server.
    sent: u32,
    /// Number of its attempts that have met an error.
    errors: u32,
    /// The status of the answer to its latest attempt.
    status: Option<u16>,
    /// The first error of any step.
    first_error: Option<Text>,
    /// The latest write, if it has succeeded and the user has yet to see its result on a page.
    unseen: Option<StepId>,
    /// An answer may have reported an error.
    has_news: bool,
    /// Its position among the clients, which decides its instance of the application.
    client: usize,
    /// It stops before the step at this position.
    until: usize,
    /// Most attempts of a step that meets errors.
    attempts: u32,
    role: Option<Casting>,
}

impl Open {
    /// Its current step, unless it has reached its end.
    fn step(&self) -> Option<StepId> {
        let step = self.replay.step().filter(|step| *step < self.until)?;
        Some(StepId { flow: self.flow, step })
    }

    fn has_arrived(&self) -> bool {
        self.step().is_none()
    }

    /// The time at which it continues without an answer.
    fn next_time(&self) -> Time {
        if let State::WaitsUntil(time) = self.state { time } else { self.deadline }
    }
}

enum State {
    WaitsUntil(Time),
    /// It has begun this exchange at that time of the run.
    Asks(Box<Exchange>, Time),
}

/// The reaction of a user to an attempt.
enum Reaction {
    NextStep,
    Poll(Duration),
    /// Another attempt may succeed.
    Error(String),
    End(Answer),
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

    fn begin_attempt(&mut self, open: &mut Open, step: StepId) -> HttpRequest {
        self.ledger.waiting.insert(open.number, open.replay.clone());
        self.ledger.latest = Some((step, open.number));
        let (replay, replay_began) = (open.number, open.began);
        self.ledger.note_request(Attempt { step, replay, replay_began, sent: self.time });
        *self.attempts(step, open) += 1;
        open.sent += 1;
        self.flows.request(open.client, &open.replay)
    }

    /// Returns the pause before the next request, or else the end of the replay.
    fn end_attempt(
        &mut self,
        open: &mut Open,
        step: StepId,
        ended: Result<Response, Failure>,
        sent: Time,
    ) -> Result<Duration, Option<Answer>> {
        self.ledger.waiting.remove(&open.number);
        self.ledger.end_request(step, open.number, self.time);
        open.status = ended.as_ref().ok().map(|it| it.status);
        let error = match &ended {
            Ok(response) => (response.status >= 400).then(|| format!("HTTP {}", response.status)),
            Err(Failure::NotSent(_)) => None,
            Err(failure) => Some(failure.to_string()),
        };
        let reaction = match ended {
            Ok(response) => Some(self.read(open, step, &response, sent)),
            Err(Failure::TimedOut) => None,
            Err(Failure::Broken(reason)) => Some(Reaction::Error(reason)),
            Err(Failure::NotSent(reason)) => {
                open.sent -= 1;
                *self.attempts(step, open) -= 1;
                Some(Reaction::Error(reason))
            }
        };
        // A recording may expect a refusal.
        if let Some(text) = error.filter(|_| !matches!(reaction, Some(Reaction::NextStep))) {
            self.ledger.errors.entry((step, open.number)).or_insert((self.time, text));
        }
        let Some(reaction) = reaction else { return Err(None) };
        if let Reaction::Error(reason) = &reaction {
            open.errors += 1;
            if open.sent > 0 {
                self.ledger
                    .errors
                    .entry((step, open.number))
                    .or_insert((self.time, reason.clone()));
            }
            open.first_error.get_or_insert_with(|| self.at(step, reason));
        }
        Ok(match reaction {
            Reaction::NextStep => {
                (open.sent, open.errors) = (0, 0);
                Duration::ZERO
            }
            Reaction::Poll(pause) => pause,
            Reaction::Error(_) if open.errors < open.attempts => PAUSE,
            Reaction::Error(reason) if (step.step, open.sent) == (0, 0) => {
                return Err(Some(Answer::Failed(self.at(step, &reason))));
            }
            Reaction::Error(reason) => {
                return Err(Some(Answer::Unknown(self.at(step, &reason))));
            }
            Reaction::End(answer) => return Err(Some(answer)),
        })
    }

    /// The count to which the next attempt of a replay belongs.
    fn attempts(&mut self, step: StepId, open: &Open) -> &mut u32 {
        let tally = self.ledger.tally(step, open.number);
        if open.sent == 0 { &mut tally.unanswered } else { &mut tally.repeated }
    }

    fn at(&self, step: StepId, problem: &dyn std::fmt::Display) -> Text {
        let problem = self.mask.text(&problem.to_string());
        Text(format!("step {}, {}: {problem}", self.flows.number(step), self.flows.label(step)))
    }

    /// Counts a step as answered, unless its answer or the page after its redirect may report an error.
    fn count(&mut self, open: &mut Open, step: StepId, response: &Response, is_expected: bool) {
        let Response { status, headers, body, .. } = response;
        let marks = Marks::of(headers, body);
        let is_news = *status < 400 && self.studied.is_news(step, &marks);
        open.has_news |= is_news;
        self.note_reply(open, step.step, *status, is_expected && !is_news);
        let is_write = !open.replay.flow().steps()[step.step].is_read();
        let is_shown = *status < 300 && !body.is_empty();
        let earlier = open.unseen.take_if(|_| is_write || is_shown);
        if let Some(write) = earlier.filter(|_| is_news && !is_write && marks.is_page()) {
            let tally = self.ledger.tally(write, open.number);
            (tally.answered, tally.unanswered) = (tally.answered - 1, tally.unanswered + 1);
        }
        if is_expected && !is_news {
            let tally = self.ledger.tally(step, open.number);
            (tally.answered, tally.unanswered) = (tally.answered + 1, tally.unanswered - 1);
            if is_write && !is_shown {
                open.unseen = Some(step);
            }
        }
    }

    fn read(&mut self, open: &mut Open, step: StepId, response: &Response, sent: Time) -> Reaction {
        let Response { status, headers, body, may_be_cut, .. } = response;
        let is_retry = open.errors > 0 && open.sent > 1;
        let progress = match is_retry {
            true => open.replay.answer_to_retry(*status, headers, body),
            false => open.replay.answer(*status, headers, body),
        };
        // A retry may rightly get another answer, and a crash may cut one that has no length.
        let is_usual = !self.has_changed_order(open);
        let is_comparable = is_usual
            && !self.is_reversed()
            && !is_retry
            && !may_be_cut
            && !matches!(progress, Progress::Again(_) | Progress::Differs(Difference::Error(_)));
        if let Some(usual) = self.studied.form_of(step, *status).filter(|_| is_comparable) {
            let lack = Form::of(*status, headers, body).lacks(usual);
            self.ledger
                .unusual
                .extend(lack.map(|text| (step, BadAnswer { replay: open.number, text })));
        }
        self.count(open, step, response, progress == Progress::Next);
        if *status >= 400 && is_refusal(*status) && progress != Progress::Next {
            self.ledger.tally(step, open.number).refused += 1;
        }
        let meaning = self.flows.site.meaning(*status);
        let is_refused =
            matches!(progress, Progress::Differs(_)) && !matches!(meaning, Meaning::Declined);
        let foreign = self
            .studied
            .knowledge
            .foreign_value(step, &open.replay, response, &self.fresh.1)
            .filter(|_| is_usual);
        self.ledger
            .foreign
            .extend(foreign.map(|text| (step, BadAnswer { replay: open.number, text })));
        if is_refused
            && open.first_error.is_none()
            && (is_usual || *status == INTERNAL_ERROR && self.is_racing(open))
        {
            let attempt = Attempt { step, replay: open.number, replay_began: open.began, sent };
            self.ledger.refusals.extend(self.studied.refusal(attempt, *status));
        }
        let shown = || crate::mask::shown(response, &self.mask);
        match (progress, meaning) {
            (Progress::Next, _) => Reaction::NextStep,
            (Progress::Again(pause), _) => Reaction::Poll(pause),
            (Progress::Differs(Difference::Error(_)), _) => Reaction::Error(shown()),
            (Progress::Differs(_), Meaning::Unknown) if *status >= 400 => Reaction::Error(shown()),
            (Progress::Differs(_), Meaning::Declined) if !is_retry => {
                Reaction::End(Answer::Declined(self.at(step, &shown())))
            }
            (Progress::Differs(difference), _) => {
                Reaction::End(Answer::Unknown(self.at(step, &format!("{difference}: {}", shown()))))
            }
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
