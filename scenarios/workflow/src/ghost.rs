//! Passes the events of a run to the oracles.

use std::collections::BTreeMap;

use stormglass_machine::{Effect, Input, Kind, NodeId, Time};
use stormglass_simulator::{Cluster, Event, Facts};
use stormglass_workflow::{
    Cause, CommitOf, Config, IdOf, Message, Node, Outcome, Record, Request, Response, SnapshotOf,
    Timer, site,
};

use super::example::{Example, Meets};
use super::oracle::actions::Unfinished;
use super::oracle::completions::{Completions, completion, correlated, terminal};
use super::oracle::findings::{Findings, Rule};
use super::oracle::history::History;
use super::oracle::requests::Requests;
use super::oracle::retries::{Continues, Retries};
use super::oracle::sending::{Sent, took_effect};
use super::oracle::transition::{atomic, deterministic};
use super::oracle::trial::{InputOf, Trial};

/// The first node: the worker.
pub const WORKER: NodeId = NodeId(0);
/// The second node: the external system.
pub const SYSTEM: NodeId = NodeId(1);

/// The memory of the oracles during a run.
pub struct Ghost<E: Example> {
    /// The violations that they have found.
    pub findings: Findings,
    /// The configuration of the worker.
    pub config: Config,
    /// The model after the last durable commit; `None` before the first start.
    durable: Option<Model<E>>,
    /// The model after the commit that is being made durable.
    flushing: Option<Model<E>>,
    sent: Sent<E>,
    /// The open requests of the worker's process.
    pub requests: Requests<E>,
    /// The pace of the worker's process.
    pub retries: Retries<IdOf<E>>,
    step: Step,
    /// True if the external system's last input was a timer.
    is_system_timer: bool,
    /// True during the first step after a start.
    pub is_start: bool,
    /// Numbers of queued inputs and completions before the worker's last step.
    pub queued: (usize, usize),
    /// Number of times that a transition was resumed since the last commit or start.
    pub resumed: usize,
    pairs: BTreeMap<(&'static str, &'static str), u64>,
    counts: BTreeMap<&'static str, u64>,
    /// Number of starts since the last input.
    starts: u32,
    /// The largest number of starts without an input between them.
    pub most_starts: u32,
    /// True if an input was consumed while an action was under way.
    pub consumed_meanwhile: bool,
    /// True if the external system may have given a wrong answer.
    pub is_misled: bool,
    /// The situations that the run has reached.
    pub seen: Seen,
}

/// The worker's last step.
#[derive(Default)]
struct Step {
    /// Its time, by the worker's clock.
    now: Time,
    /// True if the store has refused a commit.
    is_commit_refused: bool,
    /// True if the store has made a commit, and the worker has not learned of it.
    is_commit_unknown: bool,
}

/// Situations that campaigns should reach.
#[derive(Default)]
pub struct Seen {
    /// A client gets the response `Busy`.
    pub busy: bool,
    /// A client gets the response `Stale`.
    pub stale: bool,
    /// A transition fails for lack of room.
    pub no_room: bool,
    /// A worker that has replaced another commits.
    pub takeover: bool,
    /// A timer of the external system sends an answer.
    pub late_answer: bool,
    /// A commit consumes the result of a finished action.
    pub late_result: bool,
}

/// The worker as the oracles expect it after a commit.
pub struct Model<E: Example> {
    /// The commits so far.
    pub history: History<E>,
    /// The tracked actions that they have left unfinished.
    pub unfinished: Unfinished<E>,
    completions: Completions<E>,
    /// The sums over all commits that the example keeps.
    pub tally: E::Tally,
}

impl<E: Example> Clone for Model<E> {
    fn clone(&self) -> Self {
        Model {
            history: self.history.clone(),
            unfinished: self.unfinished.clone(),
            completions: self.completions.clone(),
            tally: self.tally.clone(),
        }
    }
}

impl<E: Example> Default for Ghost<E> {
    fn default() -> Self {
        Ghost {
            findings: Findings::default(),
            config: Config::default(),
            durable: None,
            flushing: None,
            sent: Sent::default(),
            requests: Requests::default(),
            retries: Retries::default(),
            step: Step::default(),
            is_system_timer: false,
            is_start: false,
            queued: (0, 0),
            resumed: 0,
            pairs: BTreeMap::new(),
            counts: BTreeMap::new(),
            starts: 0,
            most_starts: 0,
            consumed_meanwhile: false,
            is_misled: false,
            seen: Seen::default(),
        }
    }
}

impl<E: Example> Ghost<E> {
    /// The model after the last commit, durable or not; `None` before the first start.
    pub fn model(&self) -> Option<&Model<E>> {
        self.flushing.as_ref().or(self.durable.as_ref())
    }

    /// Passes an event to the oracles.
    pub fn observe(&mut self, cluster: &Cluster<Node<E>>, event: Event<'_, Node<E>>) {
        match event {
            Event::Started { node: WORKER } => self.started(cluster),
            Event::Input { node: WORKER, input } => self.input(cluster, input),
            Event::Stepped { node: WORKER, effects } => {
                let writes = |effect: &Effect<_>| matches!(effect, Effect::Checkpoint(_));
                let changes = self.is_start && effects.iter().any(writes);
                self.findings.expect(Rule::Pure, !changes, || {
                    let last = self.durable.as_ref().map_or(0, |model| model.history.number);
                    format!(
                        "node 0 writes a new commit in its restart step, without any input. A \
                         restart must only read the last commit (number {last})"
                    )
                });
            }
            Event::Effect { node: WORKER, effect } => self.effect(cluster, effect),
            Event::Effect { node: SYSTEM, effect: Effect::Write(Record::Entry(id, entry)) } => {
                took_effect::<E>(id, entry, &mut self.findings);
            }
            Event::Input { node: SYSTEM, input } => {
                self.is_system_timer = matches!(input, Input::Timer(_));
            }
            Event::Effect { node: SYSTEM, effect: Effect::Send { .. } } => {
                self.seen.late_answer |= self.is_system_timer;
            }
            Event::Misbehaved { node: WORKER, site } => {
                let refusals = [site::CONFLICT, site::COMPLETION_CONFLICT, site::RETRY];
                self.step.is_commit_refused |= refusals.contains(&site);
                self.step.is_commit_unknown |= site == site::UNKNOWN;
                self.count(site);
            }
            Event::Crashed { node: WORKER, .. } => self.sent.crashed(),
            _ => {}
        }
    }

    /// The disk tells whether a commit that a crash has interrupted is durable.
    fn started(&mut self, cluster: &Cluster<Node<E>>) {
        self.starts += 1;
        self.resumed = 0;
        (self.requests, self.retries) = Default::default();
        self.most_starts = self.most_starts.max(self.starts);
        if self.durable.is_none() {
            let worker = cluster.machine(WORKER).as_worker().expect("the first node is the worker");
            self.durable = Some(Model {
                history: History::new(worker.committed().clone()),
                unfinished: Unfinished::default(),
                completions: Completions::default(),
                tally: E::Tally::default(),
            });
        }
        let number = durable_commits(cluster);
        if let Some(flushing) = self.flushing.take() {
            if flushing.history.number == number {
                self.count("a crash while a commit is made leaves the new state");
                self.durable = Some(flushing);
            } else {
                self.count("a crash while a commit is made leaves the old state");
            }
        }
    }

    fn input(&mut self, cluster: &Cluster<Node<E>>, input: &Input<Node<E>>) {
        self.sent.executed_all(self.step.is_commit_unknown, &mut self.findings);
        self.step = Step { now: cluster.clock(WORKER), ..Step::default() };
        self.is_start = matches!(input, Input::Start);
        if !self.is_start {
            self.starts = 0;
        }
        let worker = cluster.get(WORKER).and_then(Node::as_worker);
        self.queued = worker.map_or((0, 0), |worker| worker.waiting());
        match input {
            Input::Request { id, request } => {
                let model = self.flushing.as_ref().or(self.durable.as_ref());
                let history = &model.expect("a worker with inputs has started").history;
                self.requests.received(*id, request, history, &self.config);
            }
            Input::Message { message: Message::Completed { id, .. }, .. } => {
                self.retries.answered(id);
            }
            Input::Timer(Timer::Attempt(_)) => self.resumed += 1,
            Input::Timer(Timer::Patience) => self.retries.patience_ended(),
            _ => {}
        }
    }

    fn effect(&mut self, cluster: &Cluster<Node<E>>, effect: &Effect<Node<E>>) {
        match effect {
            Effect::Checkpoint(Record::Commit(commit)) if !self.is_start => {
                let epoch = cluster.machine(WORKER).as_worker().map(|worker| worker.epoch());
                self.findings.expect(Rule::Serial, epoch == Some(commit.epoch), || {
                    format!("commit {} is made by a worker that was replaced", commit.number)
                });
                return self.commit(commit);
            }
            Effect::Checkpoint(_) | Effect::Write(_) | Effect::Flush => return,
            _ => {}
        }
        // Other effects happen after the flush, so the commit is durable now.
        self.flushed();
        let model = self.durable.as_ref().expect("a worker with effects has started");
        let (config, findings) = (&self.config, &mut self.findings);
        match effect {
            Effect::Respond { id, response } => {
                if let Response::Consumed { number, .. } = response {
                    findings.expect(Rule::Answered, *number <= durable_commits(cluster), || {
                        format!("commit {number} is answered, and is not durable")
                    });
                }
                self.requests.answered(*id, response, &model.history, config, findings);
                self.seen.busy |= *response == Response::Busy;
                self.seen.stale |= *response == Response::Stale;
            }
            Effect::Send { message: Message::Execute(command), .. } => {
                self.sent.execute(command, &model.history, &model.unfinished, findings);
                self.retries.sent(&command.id, self.step.now, config, findings);
            }
            Effect::Send { message: Message::Untracked(untracked), .. } => {
                self.sent.untracked(untracked, model.history.number, findings);
            }
            Effect::SetTimer { timer, after } => {
                let Step { now, is_commit_refused, .. } = self.step;
                self.retries.timer((*timer, *after), now, is_commit_refused, config, findings);
            }
            _ => {}
        }
    }

    fn flushed(&mut self) {
        if self.flushing.is_some() {
            self.durable = self.flushing.take();
        }
    }

    /// Checks a commit when it is written.
    fn commit(&mut self, commit: &CommitOf<E>) {
        self.flushed();
        self.sent.executed_all(false, &mut self.findings);
        self.resumed = 0;
        let mut model = self.durable.clone().expect("a worker that commits has started");
        let input: InputOf<E> = match &commit.cause {
            Cause::Asked(Request { input, .. }) => {
                stormglass_workflow::Input::Normal(input.clone())
            }
            Cause::Completed { id, result } => completion::<E>(id, result),
        };
        let before = model.history.state.clone();
        self.consumed_meanwhile |=
            matches!(commit.cause, Cause::Asked(_)) && !model.unfinished.all.is_empty();
        self.cover(&before, commit);
        let findings = &mut self.findings;
        let whole = deterministic::<E>(&before, &input, findings);
        atomic::<E>(&before, &input, &whole, findings);
        if let Cause::Completed { id, result } = &commit.cause {
            let is_finished = !model.unfinished.all.contains_key(id);
            self.seen.late_result |= is_finished;
            correlated::<E>(&before, (id, result), is_finished, &whole, findings);
        }
        let succeeds = whole.result.is_ok();
        let trial = model.history.follow(commit, &input, whole, findings);
        self.seen.no_room |= succeeds && trial.result.is_err();
        self.seen.takeover |= commit.epoch > 0;
        if commit.outcome == Outcome::Done && trial.result.is_ok() {
            self.sent.committed(trial.untracked().cloned());
            model.applied(commit, &before, &input, &trial, findings);
        }
        self.consumed(commit, &model);
        self.flushing = Some(model);
    }

    /// Checks a commit against the inputs that the worker has received.
    fn consumed(&mut self, commit: &CommitOf<E>, model: &Model<E>) {
        let (sessions, most) = (commit.sessions.len(), self.config.sessions);
        self.findings.expect(Rule::Queued, sessions <= most, || {
            format!("node 0 remembers {sessions} clients, but its limit is {most}")
        });
        self.retries.committed(self.step.now, &mut self.findings);
        match &commit.cause {
            Cause::Asked(request) => self.requests.consumed(request, &mut self.findings),
            Cause::Completed { id, result } if model.unfinished.all.contains_key(id) => {
                let how = match commit.outcome {
                    _ if self.step.is_commit_unknown => Continues::Unknown,
                    Outcome::Refused(_) => Continues::Refused,
                    Outcome::Done if E::is_pending(result) => Continues::Pending,
                    Outcome::Done => Continues::Next,
                };
                self.retries.continued(id, how, self.step.now, &self.config);
            }
            Cause::Completed { id, .. } => self.retries.finished(id),
        }
    }

    /// Counts the status and the kind of input that have met, for coverage.
    fn cover(&mut self, before: &SnapshotOf<E>, commit: &CommitOf<E>) {
        let (meets, kind) = match &commit.cause {
            Cause::Asked(request) => (Meets::Asked(&request.input), request.input.kind()),
            Cause::Completed { id, result } => (Meets::Completed(id), result.kind()),
        };
        *self.pairs.entry((E::status(before, meets), kind)).or_default() += 1;
        match commit.outcome {
            Outcome::Done => self.count("inputs that were applied"),
            Outcome::Refused(_) => self.count("inputs that were refused"),
        }
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    /// Adds the counters of this run.
    pub fn facts(&self, facts: &mut Facts) {
        for (pair, count) in &self.pairs {
            facts.add(&pair_name(*pair), *count);
        }
        for (what, count) in &self.counts {
            facts.add(what, *count);
        }
    }
}

impl<E: Example> Model<E> {
    /// Checks a commit that has applied its input.
    fn applied(
        &mut self,
        commit: &CommitOf<E>,
        before: &SnapshotOf<E>,
        input: &InputOf<E>,
        trial: &Trial<E>,
        findings: &mut Findings,
    ) {
        let completed = match &commit.cause {
            Cause::Completed { id, result } => {
                self.asked_again(id, E::is_pending(result), trial, findings);
                self.completions.remember(id, result);
                Some(id)
            }
            Cause::Asked(_) => None,
        };
        terminal::<E>(before, &trial.state, findings);
        self.completions.repeated(input, &trial.state, findings);
        self.unfinished.committed(completed, trial, findings);
        self.unfinished.restored(&trial.state, trial, findings);
        let untracked: Vec<_> = trial.untracked().cloned().collect();
        let judged = E::commit(&mut self.tally, before, commit, &untracked);
        findings.expect(Rule::Sound, judged.is_ok(), || judged.err().unwrap_or_default());
        let sound = E::sound(&self.tally, &commit.state);
        findings.expect(Rule::Sound, sound.is_ok(), || sound.err().unwrap_or_default());
        let (finished, most) = E::finished(&commit.state);
        findings.expect(Rule::Bounded, finished <= most, || {
            let [old, new] = [before, &commit.state].map(|state| {
                let finished = E::items(state).into_iter().filter(|item| item.is_final);
                finished.map(|item| item.id).collect::<Vec<_>>()
            });
            format!(
                "the state keeps {finished} finished records, but must drop old ones beyond \
                 {most}: {input:?} changes their ids from {old:?} to {new:?}"
            )
        });
    }

    /// If there is no result yet, the transition asks again (FL2).
    fn asked_again(
        &self,
        id: &IdOf<E>,
        is_pending: bool,
        trial: &Trial<E>,
        findings: &mut Findings,
    ) {
        let must = is_pending && self.unfinished.all.contains_key(id);
        let asks = trial.tracked().any(|action| action.id() == id);
        findings.expect(Rule::AskedAgain, !must || asks, || {
            format!("{id:?} is pending, and nobody asks again")
        });
    }
}

/// The name of the counter for a status and a kind of input.
pub fn pair_name((status, kind): (&'static str, &'static str)) -> String {
    format!("{status} × {kind}")
}

/// Number of commits on the worker's disk.
pub fn durable_commits<E: Example>(cluster: &Cluster<Node<E>>) -> u64 {
    match cluster.records(WORKER).last() {
        Some(Record::Commit(commit)) => commit.number,
        _ => 0,
    }
}
