//! Replays the flows without faults before the first run, to learn how they behave.
//!
//! | trial | shows |
//! |---|---|
//! | twice, without pauses | the reading of a recording that replays, with fresh values where they must be unique |
//! | step by step | the footprint of each step, with the background work that follows it |
//! | each step twice | the footprint of a client's retry |
//! | two replays in turns | the data that users share, whose footprints do not add up |
//! | whole replays after each write of another one | whether users disturb each other even if their requests take turns |
//! | none | the data that change by themselves |

mod bench;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_flows::{Form, Marks, Progress, Replay};
use stormglass_machine::NodeId;
use stormglass_process::internal::{Laboratory, Response, Study};

use self::bench::{Bench, Stuck};
use super::{Attempt, Flows, Ledger, Refusal, StepId};
use crate::Manifest;
use crate::automatic::footprint::learning::Trials;
use crate::automatic::footprint::stores::Stores;
use crate::automatic::footprint::verdict::Footprints;
use crate::read::without_accepted;

/// The time for which the idle system is watched, before the trials and after them.
const IDLE: Duration = Duration::from_secs(10);

/// Most writes of a flow after which all flows are replayed. That trial grows with the square of their length.
const MOST_INTERRUPTIONS: usize = 5;

/// The status of an unhandled error. Higher ones may report an overload.
const INTERNAL_ERROR: u16 = 500;
/// The statuses for a login or an item that is gone. Others, such as 409, may report a conflict on purpose.
const GONE: [u16; 2] = [401, 404];

/// The answers that steps get while the requests of users take turns.
#[derive(Default, Serialize, Deserialize)]
struct InTurns {
    /// The steps that have got an error of the server.
    fragile: BTreeSet<StepId>,
    /// The steps whose repetition has got none.
    repeatable: BTreeSet<StepId>,
    /// The steps that have succeeded although whole replays have followed each earlier write.
    undisturbed: BTreeSet<StepId>,
    /// Some step has failed, so users share data or a login.
    has_failure: bool,
}

impl InTurns {
    fn note_failure(&mut self, step: StepId, stuck: &Stuck) {
        self.has_failure = true;
        self.fragile.extend(stuck.is_error_of_server.then_some(step));
    }
}

/// The result of the study.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Studied {
    /// The position of the reading of each flow.
    pub(super) variants: Vec<usize>,
    /// The status and the form of each step's success, if all trials have agreed on them.
    forms: Vec<(StepId, u16, Form)>,
    /// The marks of all successes of each step, unless each replay has new ones.
    #[serde(default)]
    marks: Vec<(StepId, Marks)>,
    /// `None` if no answers are compared.
    #[serde(default)]
    in_turns: Option<InTurns>,
    pub(crate) stores: Stores,
    pub(crate) footprints: Footprints,
    /// The data that no checker compares, each with the reason.
    pub(crate) gaps: Vec<String>,
}

impl Studied {
    pub(crate) fn read(text: &str) -> Studied {
        serde_json::from_str(text).expect("this program has written it")
    }

    /// True if an answer has a mark that the step never has without faults.
    pub(super) fn is_news(&self, step: StepId, marks: &Marks) -> bool {
        self.marks.iter().any(|(its, usual)| *its == step && marks.exceed(usual))
    }

    /// The refusal of a replay's step, if the step never gets this status while requests take turns.
    pub(super) fn refusal(&self, attempt: Attempt, status: u16) -> Option<Refusal> {
        let step = attempt.step;
        let InTurns { fragile, repeatable, undisturbed, has_failure } = self.in_turns.as_ref()?;
        let is_error = status == INTERNAL_ERROR && !fragile.contains(&step);
        let is_loss = GONE.contains(&status) && !has_failure && undisturbed.contains(&step);
        let is_unusual_if_repeated = is_error && repeatable.contains(&step);
        (is_error || is_loss).then_some(Refusal { attempt, status, is_unusual_if_repeated })
    }

    /// The form of a step's answer without faults, if that has this status.
    pub(super) fn form_of(&self, step: StepId, status: u16) -> Option<&Form> {
        self.forms.iter().find(|it| (it.0, it.1) == (step, status)).map(|it| &it.2)
    }
}

impl Study for Manifest {
    fn node(&self) -> NodeId {
        NodeId(self.client_nodes().start)
    }

    fn inputs(&self) -> String {
        let files = self.flows.iter().flat_map(|it| &it.files);
        let order = Vec::from_iter(self.flows.iter().flat_map(|it| it.all()).map(|it| it.name()));
        let keys = without_accepted(&self.file, &self.text).unwrap_or_else(|| self.text.clone());
        format!("{:?}", (keys, order, &self.named_files, Vec::from_iter(files)))
    }

    fn run(&self, laboratory: &mut Laboratory<'_>) -> Result<String, String> {
        let flows = self.flows.as_deref().expect("only flows need a study");
        let (bench, (trials, forms, marks, variants, in_turns)) =
            (Bench::new(self, flows, laboratory)?, Default::default());
        let student =
            Student { flows, bench, trials, forms, marks, variants, in_turns, replays: 0 };
        let studied = student.run(self.compares_data(), self.phases.patience)?;
        Ok(serde_json::to_string(&studied).expect("plain data can be encoded"))
    }
}

struct Student<'s, 'l> {
    flows: &'s Flows,
    bench: Bench<'s, 'l>,
    trials: Trials,
    /// `None` for a step whose answers differ, or are redirects, which may report an error.
    forms: BTreeMap<StepId, Option<(u16, Form)>>,
    /// The marks of each step's answers, and whether its latest answer has added any.
    marks: BTreeMap<StepId, (Marks, bool)>,
    variants: Vec<usize>,
    in_turns: InTurns,
    replays: u64,
}

impl Student<'_, '_> {
    fn run(mut self, compares: bool, patience: Duration) -> Result<Studied, String> {
        let all = 0..self.flows.variants.len();
        self.watch_idle()?;
        all.clone().try_for_each(|flow| self.choose_variant(flow, patience))?;
        if !compares {
            let gap =
                "no data and no answers are compared, since the deploy changes the code".to_owned();
            return Ok(Studied { variants: self.variants, gaps: vec![gap], ..Studied::default() });
        }
        for trial in [Student::step_by_step, Student::with_retries, Student::in_turns] {
            all.clone().try_for_each(|flow| trial(&mut self, flow))?;
        }
        self.watch_idle()?;
        self.with_interruptions()?;
        let (footprints, (stores, mut gaps)) =
            (self.trials.footprints(self.bench.base()), self.bench.into_stores());
        if gaps.is_empty() && footprints.quantities().next().is_none() {
            gaps.push(match stores.servers.is_empty() && stores.files.is_empty() {
                true => "no data are compared, since no database was found (name a server in `checks.stores`)",
                false => "no data are compared, since no flow changes a database in the same way each time (record one that adds something)",
            }.to_owned());
        }
        let forms = self.forms.into_iter().filter_map(|(step, it)| it.map(|it| (step, it.0, it.1)));
        let marks = self
            .marks
            .into_iter()
            .filter_map(|(step, (all, grows))| (!grows).then_some((step, all)));
        let (forms, marks) = (forms.collect(), marks.collect());
        let (variants, in_turns) = (self.variants, Some(self.in_turns));
        Ok(Studied { variants, forms, marks, in_turns, stores, footprints, gaps })
    }

    fn watch_idle(&mut self) -> Result<(), String> {
        let change = self.bench.idle(IDLE)?;
        self.trials.add(Ledger::default(), change);
        Ok(())
    }

    fn begin(&mut self, flow: usize, variant: usize) -> Replay {
        self.replays += 1;
        Replay::new(self.flows.variants[flow][variant].clone(), self.replays)
    }

    fn steps(&self, flow: usize) -> impl Iterator<Item = StepId> + Clone + use<> {
        (0..self.flows.variants[flow][0].steps().len()).map(move |step| StepId { flow, step })
    }

    fn is_read(&self, StepId { flow, step }: StepId) -> bool {
        self.flows.variants[flow][0].steps()[step].is_read()
    }

    /// Makes the current step of a replay, and notes the form of its answer.
    fn step(&mut self, step: StepId, replay: &mut Replay) -> Result<Result<(), Stuck>, String> {
        Ok(self.bench.step(replay)?.map(|Response { status, headers, body, .. }| {
            let (marks, (all, grows)) =
                (Marks::of(&headers, &body), self.marks.entry(step).or_default());
            *grows = marks.exceed(all);
            all.add(marks);
            let form = Form::of(status, &headers, &body);
            let usual = self.forms.entry(step).or_insert_with(|| Some((status, form.clone())));
            usual.take_if(|(_, usual)| status >= 300 || form.lacks(usual).is_some());
        }))
    }

    /// Takes the first reading of a flow that replays twice.
    fn choose_variant(&mut self, flow: usize, patience: Duration) -> Result<(), String> {
        let mut furthest = None::<(usize, StepId, Stuck)>;
        for variant in 0..self.flows.variants[flow].len() {
            let began = self.bench.now();
            let failure = self.replay_twice(flow, variant)?;
            let (took, change) = ((self.bench.now().since(began)) / 2, self.bench.settle(true)?);
            let Some(failure) = failure else {
                self.variants.push(variant);
                self.trials
                    .add(Ledger::of_answered(self.steps(flow).chain(self.steps(flow))), change);
                let name = self.flows.variants[flow][0].name();
                return (took <= patience * 3 / 4).then_some(()).ok_or_else(|| {
                    format!(
                        "the flow `{name}` takes {took:.1?} without faults, and its client waits for {patience:?}; \
                         set `clients.patience` and `faults.lasts` to twice its time"
                    )
                });
            };
            self.forms.retain(|step, _| step.flow != flow);
            self.marks.retain(|step, _| step.flow != flow);
            if furthest.as_ref().is_none_or(|it| (it.0, it.1) < (failure.0, failure.1)) {
                furthest = Some(failure);
            }
        }
        let (successes, step, stuck) = furthest.expect("a flow has a reading");
        let remedy = match successes {
            0 => {
                "Check that the application starts with the data that the flow needs, such as its user. A node with `once = true` can add them"
            }
            _ => {
                "The first replay has passed. Let the flow create the data that it uses up, as a new user would"
            }
        };
        Err(format!(
            "{} fails without any fault: {}\n{remedy}.{}",
            self.flows.describe(step),
            stuck.problem,
            self.bench.state_of_server(&stuck)
        ))
    }

    /// Returns the number of whole replays before a step that fails.
    fn replay_twice(
        &mut self,
        flow: usize,
        variant: usize,
    ) -> Result<Option<(usize, StepId, Stuck)>, String> {
        for successes in 0..2 {
            let mut replay = self.begin(flow, variant);
            for step in self.steps(flow) {
                if let Err(stuck) = self.step(step, &mut replay)? {
                    return Ok(Some((successes, step, stuck)));
                }
            }
        }
        Ok(None)
    }

    fn step_by_step(&mut self, flow: usize) -> Result<(), String> {
        let mut replay = self.begin(flow, self.variants[flow]);
        for step in self.steps(flow) {
            self.step(step, &mut replay)?.map_err(|Stuck { problem, .. }| {
                format!(
                    "{} fails without any fault, in a third replay with pauses between the steps: {problem}\n\
                     If the application limits the rate of its users, raise that limit for the test.",
                    self.flows.describe(step)
                )
            })?;
            let change = self.bench.settle(!self.is_read(step))?;
            self.trials.add_step(step, change);
        }
        Ok(())
    }

    /// Sends each step twice, and goes on as a client whose first answer was lost.
    fn with_retries(&mut self, flow: usize) -> Result<(), String> {
        let mut replay = self.begin(flow, self.variants[flow]);
        for step in self.steps(flow) {
            let mut retry = replay.clone();
            if self.bench.step(&mut replay)?.is_err() {
                return self.bench.settle(true).map(drop);
            }
            let change = self.bench.settle(!self.is_read(step))?;
            let has_changed = self.bench.is_significant(&change);
            self.trials.add_step(step, change);
            let answer = self.bench.ask(&retry)?.ok();
            if answer.as_ref().is_some_and(|it| it.status < INTERNAL_ERROR) {
                self.in_turns.repeatable.insert(step);
            }
            if has_changed || !self.is_read(step) {
                self.trials.add_repetition(step, self.bench.settle(true)?);
            }
            let progress = answer.map(|it| retry.answer_to_retry(it.status, &it.headers, &it.body));
            if progress == Some(Progress::Next) {
                replay = retry;
            }
        }
        Ok(())
    }

    /// Makes each step in two replays before the next one.
    fn in_turns(&mut self, flow: usize) -> Result<(), String> {
        let mut replays = Vec::from([0, 1].map(|_| self.begin(flow, self.variants[flow])));
        for step in self.steps(flow) {
            let mut ledger = Ledger::default();
            for mut replay in std::mem::take(&mut replays) {
                match self.step(step, &mut replay)? {
                    Ok(()) => replays.push(replay),
                    Err(stuck) => {
                        self.in_turns.note_failure(step, &stuck);
                        ledger.tally(step).unanswered += 1;
                    }
                }
            }
            ledger.tally(step).answered = replays.len() as u32;
            let change = self.bench.settle(!self.is_read(step))?;
            self.trials.add(ledger, change);
        }
        Ok(())
    }

    /// Advances one replay of each flow from write to write, and replays all flows between these writes.
    fn with_interruptions(&mut self) -> Result<(), String> {
        let all = 0..self.flows.variants.len();
        let mut slow =
            Vec::from_iter(all.clone().map(|it| (it, self.begin(it, self.variants[it]))));
        for round in 0..=MOST_INTERRUPTIONS {
            for flow in all.clone().filter(|_| round > 0) {
                let mut replay = self.begin(flow, self.variants[flow]);
                while self.take_turn(flow, &mut replay)?.is_some() {}
            }
            for (flow, replay) in &mut slow {
                while let Some(step) = self.take_turn(*flow, replay)? {
                    self.in_turns.undisturbed.insert(step);
                    if !self.is_read(step) {
                        break;
                    }
                }
            }
            if slow.iter().all(|(_, it)| it.step().is_none()) {
                break;
            }
        }
        Ok(())
    }

    /// Makes the next step of a replay, and returns it. Returns nothing at the end, and once any step has failed.
    fn take_turn(&mut self, flow: usize, replay: &mut Replay) -> Result<Option<StepId>, String> {
        let step = replay.step().filter(|_| !self.in_turns.has_failure);
        let Some(step) = step.map(|step| StepId { flow, step }) else { return Ok(None) };
        let answer = self.bench.step(replay)?;
        Ok(answer.inspect_err(|it| self.in_turns.note_failure(step, it)).ok().map(|_| step))
    }
}
