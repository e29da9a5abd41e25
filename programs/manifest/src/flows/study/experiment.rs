//! Makes the trials of a study in their order.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;
use std::time::{Duration, Instant};

use stormglass_decoders::secrets::masked;
use stormglass_flows::{Flow, Form, Marks, Replay};
use stormglass_oracle::data::census::Column;
use stormglass_oracle::data::files::FileColumns;
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::gaps::{Gap, Trial};
use stormglass_oracle::references::Reference;
use stormglass_oracle::script::Script;
use stormglass_oracle::steps::StepId;

use super::bench::Bench;
use super::visit::Visit;
use super::{Extent, SerialAnswers, Studied};
use crate::error::excerpt;
use crate::flows::Flows;

pub(super) const REPLAYS: &str = "replays the flows without faults";

/// Most characters of a line in an account.
pub(super) const WIDTH: usize = 240;

pub(super) struct Experiment<'s, 'l> {
    pub(super) flows: &'s Flows,
    pub(super) bench: Bench<'s, 'l>,
    pub(super) trials: Trials,
    /// The part of their results that late work cannot have falsified.
    pub(super) prompt_trials: Trials,
    /// The writes, and the reads that change data.
    pub(super) changes: BTreeSet<StepId>,
    /// The flows and the scripts in which a repetition has made a step fail, with their runs.
    pub(super) broken: Vec<(usize, Script, Reference)>,
    /// The flow and the script of each usual reference run.
    pub(super) usual_scripts: Vec<(usize, Script)>,
    pub(super) visits: Vec<Visit>,
    pub(super) files: FileColumns,
    /// For each flow, the columns that keep its texts for good.
    pub(super) kept: Vec<BTreeSet<Column>>,
    /// The flow, the read and the path of each field in which equal reference runs disagree.
    pub(super) noisy_fields: BTreeSet<(usize, usize, String)>,
    /// `None` for a step whose answers differ, or are redirects, which may report an error.
    pub(super) forms: BTreeMap<StepId, Option<(u16, Form)>>,
    /// The marks of each step's answers, and whether its latest answer has added any.
    pub(super) marks: BTreeMap<StepId, (Marks, bool)>,
    /// The flows so far, in the readings that work.
    pub(super) read: Vec<Arc<Flow>>,
    pub(super) serial: SerialAnswers,
    /// The results so far.
    pub(super) studied: Studied,
    replays: u64,
}

impl<'s, 'l> Experiment<'s, 'l> {
    pub(super) fn new(flows: &'s Flows, bench: Bench<'s, 'l>) -> Self {
        Experiment {
            flows,
            files: FileColumns::beside(bench.file_names()),
            bench,
            trials: Trials::default(),
            prompt_trials: Trials::default(),
            changes: BTreeSet::new(),
            broken: Vec::new(),
            usual_scripts: Vec::new(),
            visits: Vec::new(),
            kept: Vec::new(),
            noisy_fields: BTreeSet::new(),
            forms: BTreeMap::new(),
            marks: BTreeMap::new(),
            read: Vec::new(),
            serial: SerialAnswers::default(),
            studied: Studied::default(),
            replays: 0,
        }
    }

    pub(super) fn run(mut self, compares: bool, patience: Duration) -> Result<Studied, String> {
        #[expect(
            clippy::disallowed_methods,
            reason = "no run depends on a deferral of the scripts"
        )]
        let began = Instant::now();
        self.bench.show(REPLAYS);
        let idle = self.bench.idle()?;
        self.bench.behaviour.restless.extend(idle.quantities());
        self.bench.behaviour.restless_tables = idle.tables;
        let mut failures = (0..self.flows.len())
            .filter_map(|flow| self.choose_reading(flow, patience).transpose());
        self.studied.failure = failures.next().transpose()?;
        self.studied.readings = self.read.iter().map(|it| it.reading().clone()).collect();
        if !compares || self.studied.failure.is_some() {
            return Ok(Studied { extent: Extent::with_old_side(), ..self.studied });
        }
        let (rows, late) = self.make_trials()?;
        self.bench.show("makes the reference runs");
        self.learn_footprints(late);
        self.make_references(&rows);
        if self.bench.manifest.defers_scripts_after.is_some_and(|it| began.elapsed() >= it) {
            self.studied.lacks_scripts = true;
        } else {
            self.add_scripts();
        }
        self.reduce_references(true);
        let columns = self.studied.knowledge.references.columns.all().map(|(column, _)| column);
        self.studied.extent.add_columns(columns.chain(self.kept.iter().flatten().cloned()));
        let disturbed = self.serial.failure.map(|step| Gap::Disturbed(self.flows.describe(step)));
        self.studied.extent.add_gaps(take(&mut self.bench.gaps).into_iter().chain(disturbed));
        self.note_idle_writes();
        Ok(Studied { serial: Some(self.serial), ..self.studied })
    }

    /// Notes the error that has ended a trial. Its further lines have the output of a server.
    pub(super) fn note_end(&mut self, trials: Trial, error: &str) {
        let error = excerpt(&masked(error.lines().next().unwrap_or_default()), WIDTH);
        self.bench.gaps.insert(Gap::Ended { trials, error });
    }

    /// The first candidates for the trials of a flow. Notes a gap if there are more.
    pub(super) fn at_most<T>(
        &mut self,
        most: usize,
        (trials, flow): (Trial, usize),
        mut candidates: Vec<T>,
    ) -> Vec<T> {
        if candidates.len() > most {
            let flow = self.flows.listed[flow].name().to_owned();
            self.bench.gaps.insert(Gap::Capped {
                trials,
                flow,
                tried: most,
                all: candidates.len(),
            });
            candidates.truncate(most);
        }
        candidates
    }

    /// Makes the current step of a replay, on which further trials depend. Returns false, and notes a gap, if it fails.
    pub(super) fn needed_step(&mut self, flow: usize, replay: &mut Replay) -> Result<bool, String> {
        let step = replay.step().map(|step| StepId { flow, step });
        let has_succeeded = self.bench.step(replay)?.is_ok();
        if let Some(step) = step.filter(|_| !has_succeeded && !self.serial.has_failure()) {
            self.bench.gaps.insert(Gap::Unrepeatable(self.flows.describe(step)));
        }
        Ok(has_succeeded)
    }

    /// Begins a replay of the reading that works.
    pub(super) fn replay(&mut self, flow: usize) -> Replay {
        self.begin(self.read[flow].clone())
    }

    /// A number that no replay has had.
    pub(super) fn next_number(&mut self) -> u64 {
        self.replays += 1;
        self.replays
    }

    pub(super) fn begin(&mut self, flow: Arc<Flow>) -> Replay {
        let replay = Replay::new(flow, self.next_number());
        self.bench.seen.fresh.extend(replay.fresh_values());
        self.bench.seen.begun.push(replay.clone());
        replay
    }

    pub(super) fn steps(&self, flow: usize) -> impl Iterator<Item = StepId> + Clone + use<> {
        (0..self.flows.listed[flow].steps().len()).map(move |step| StepId { flow, step })
    }

    pub(super) fn is_read(&self, StepId { flow, step }: StepId) -> bool {
        self.flows.listed[flow].steps()[step].is_read()
    }
}
