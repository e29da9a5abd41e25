//! Passes the events of a run to the oracles.

use std::collections::BTreeMap;

use stormglass_machine::{Effect, Input, Kind, NodeId};
use stormglass_simulator::{Cluster, Event, Facts};
use stormglass_workflow::{
    Cause, CommitOf, IdOf, Message, Node, Outcome, Record, Request, Response, SnapshotOf, Timer,
};

use super::example::{Example, Meets};
use super::oracle::actions::Unfinished;
use super::oracle::completions::{Completions, correlated, terminal};
use super::oracle::findings::{Findings, Rule};
use super::oracle::history::History;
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
    /// The model after the last durable commit; `None` before the first start.
    durable: Option<Model<E>>,
    /// The model after the commit that is being made durable.
    flushing: Option<Model<E>>,
    sent: Sent<E>,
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
            durable: None,
            flushing: None,
            sent: Sent::default(),
            is_start: false,
            queued: (0, 0),
            resumed: 0,
            pairs: BTreeMap::new(),
            counts: BTreeMap::new(),
            starts: 0,
            most_starts: 0,
            consumed_meanwhile: false,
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
            Event::Input { node: WORKER, input } => {
                self.is_start = matches!(input, Input::Start);
                if !self.is_start {
                    self.starts = 0;
                }
                self.resumed += usize::from(matches!(input, Input::Timer(Timer::Attempt(_))));
                let worker = cluster.get(WORKER).and_then(Node::as_worker);
                self.queued = worker.map_or((0, 0), |worker| worker.waiting());
            }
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
            Event::Misbehaved { node: WORKER, site } => self.count(site),
            Event::Crashed { node: WORKER, .. } => self.sent.crashed(),
            _ => {}
        }
    }

    /// The disk tells whether a commit that a crash has interrupted is durable.
    fn started(&mut self, cluster: &Cluster<Node<E>>) {
        self.starts += 1;
        self.resumed = 0;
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
        self.durable = self.flushing.take().or_else(|| self.durable.take());
        let model = self.durable.as_ref().expect("a worker with effects has started");
        match effect {
            Effect::Respond { response: Response::Consumed { number, .. }, .. } => {
                self.findings.expect(Rule::Answered, *number <= durable_commits(cluster), || {
                    format!("commit {number} is answered, and is not durable")
                });
            }
            Effect::Send { message: Message::Execute(command), .. } => {
                let Model { history, unfinished, .. } = model;
                self.sent.execute(command, history, unfinished, &mut self.findings);
            }
            Effect::Send { message: Message::Untracked(untracked), .. } => {
                self.sent.untracked(untracked, model.history.number, &mut self.findings);
            }
            _ => {}
        }
    }

    /// Checks a commit when it is written.
    fn commit(&mut self, commit: &CommitOf<E>) {
        self.durable = self.flushing.take().or_else(|| self.durable.take());
        self.resumed = 0;
        let mut model = self.durable.clone().expect("a worker that commits has started");
        let input: InputOf<E> = match &commit.cause {
            Cause::Asked(Request { input, .. }) => {
                stormglass_workflow::Input::Normal(input.clone())
            }
            Cause::Completed { id, result } => {
                let (id, result) = (id.clone(), result.clone());
                stormglass_workflow::Input::TrackedActionCompleted { id, result }
            }
        };
        let before = model.history.state.clone();
        self.consumed_meanwhile |=
            matches!(commit.cause, Cause::Asked(_)) && !model.unfinished.all.is_empty();
        self.cover(&before, commit);
        let findings = &mut self.findings;
        let whole = deterministic::<E>(&before, &input, findings);
        atomic::<E>(&before, &input, &whole, findings);
        if let Cause::Completed { id, result } = &commit.cause {
            correlated::<E>(&before, (id, result), &whole, findings);
        }
        let trial = model.history.follow(commit, &input, whole, findings);
        if commit.outcome == Outcome::Done && trial.result.is_ok() {
            self.sent.committed(trial.untracked().cloned());
            model.applied(commit, &before, &input, &trial, findings);
        }
        let sound = E::sound(&model.tally, &commit.state);
        findings.expect(Rule::Sound, sound.is_ok(), || sound.err().unwrap_or_default());
        let (finished, most) = E::finished(&commit.state);
        findings.expect(Rule::Bounded, finished <= most, || {
            let [old, new] = [&before, &commit.state].map(|state| {
                let finished = E::items(state).into_iter().filter(|item| item.is_final);
                finished.map(|item| item.id).collect::<Vec<_>>()
            });
            format!(
                "the state keeps {finished} finished records, but must drop old ones beyond \
                 {most}: {input:?} changes their ids from {old:?} to {new:?}"
            )
        });
        self.flushing = Some(model);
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
        terminal(&E::items(before), &E::items(&trial.state), findings);
        self.completions.repeated(input, &trial.state, findings);
        self.unfinished.committed(completed, trial, findings);
        self.unfinished.restored(&trial.state, trial, findings);
        let untracked: Vec<_> = trial.untracked().cloned().collect();
        let judged = E::commit(&mut self.tally, before, commit, &untracked);
        findings.expect(Rule::Sound, judged.is_ok(), || judged.err().unwrap_or_default());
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
