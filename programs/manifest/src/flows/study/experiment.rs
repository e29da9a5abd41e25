//! Makes the trials of a study in their order.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::{replace, take};
use std::sync::Arc;
use std::time::{Duration, Instant};

use stormglass_decoders::secrets::masked;
use stormglass_flows::{Flow, Form, Marks, Progress, Replay};
use stormglass_http::Response;
use stormglass_oracle::data::census::Column;
use stormglass_oracle::data::files::FileColumns;
use stormglass_oracle::data::snapshot::{Change, Row};
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::gaps::{Gap, Trial};
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::references::values::Texts;
use stormglass_oracle::references::{OfFlow, Reference};
use stormglass_oracle::script::Script;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{LONGEST_WORD, MOST_WRITES};

use super::bench::{Bench, Stuck};
use super::survey::has_large_table;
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
    files: FileColumns,
    /// For each flow, the columns that keep its texts for good.
    pub(super) kept: Vec<BTreeSet<Column>>,
    /// The flow, the read and the path of each field in which equal reference runs disagree.
    pub(super) noisy_fields: BTreeSet<(usize, usize, String)>,
    /// `None` for a step whose answers differ, or are redirects, which may report an error.
    forms: BTreeMap<StepId, Option<(u16, Form)>>,
    /// The marks of each step's answers, and whether its latest answer has added any.
    marks: BTreeMap<StepId, (Marks, bool)>,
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

    /// Replays each flow alone, with retries, beside a second user, and with interruptions. Returns the rows of all replays
    /// without retries, and the trials of late work.
    fn make_trials(&mut self) -> Result<(Vec<Row>, Option<Trials>), String> {
        let all = || 0..self.flows.len();
        self.count_large_tables()?;
        all().try_for_each(|flow| self.step_by_step(flow))?;
        let mut rows = self.bench.latest.written_since(&self.bench.survey.base);
        self.bench.show("repeats steps, and lets users take turns");
        all().try_for_each(|flow| self.with_retries(flow))?;
        // Repetitions may have left unusual values, or have removed the files of their first requests.
        let repeated = self.bench.latest.clone();
        self.trials.is_repeating = true;
        all().try_for_each(|flow| self.beside_second_user(flow))?;
        self.bench.behaviour.tokens = self.tables_of_tokens();
        let idle = self.bench.idle()?;
        self.bench.has_seen_late_work |= self.bench.behaviour.is_significant(&idle);
        self.trials.add(Ledger::default(), idle);
        self.with_interruptions()?;
        let has_late_work = self.has_late_work()?;
        let late = if has_late_work { self.late_trials()? } else { None };
        let is_unsettled = self.bench.has_unsettled_step && (late.is_some() || !has_late_work);
        self.bench.gaps.extend(is_unsettled.then_some(Gap::Unsettled));
        self.studied.knowledge.has_late_work = has_late_work;
        self.bench.settle(true)?;
        let later = self.bench.latest.since(&repeated, &self.bench.survey.base).written;
        self.files.add(&later, &self.bench.file_names());
        rows.extend(later);
        Ok((rows, late))
    }

    /// Computes the footprints and the usual answers. The present state becomes the snapshot of all further trials.
    fn learn_footprints(&mut self, late: Option<Trials>) {
        let (mut noise, repeated_calls) = (self.access_logs(), self.bench.repeated_calls());
        self.studied.knowledge.references.day = self.bench.day();
        // No run sends such requests, so a server that they end is no finding.
        for flow in 0..self.read.len() {
            let attempts = self.branch(Trial::Refusals, |it| it.with_refusals(flow));
            self.bench.behaviour.attempts.extend(attempts.into_iter().flatten());
        }
        let (trials, survey) = (late.as_ref().unwrap_or(&self.trials), &self.bench.survey);
        let mut footprints =
            trials.footprints(&self.bench.behaviour, &survey.base, &survey.stores.counted);
        footprints.measures.retain(|it| !noise.contains(it.quantity.owner()));
        (footprints.events, footprints.logins) = (self.events(), self.logins());
        let mut extent = Extent::of(&self.bench, trials, &footprints);
        extent.leave_out_new_numbers(trials, &footprints);
        extent.leave_out_access_logs(noise.clone());
        extent.leave_out_repetitions(self.flows, &footprints);
        extent.leave_out_repeated(repeated_calls, trials);
        if self.studied.knowledge.has_late_work && late.is_none() {
            extent.leave_out_late_work();
        }
        (self.studied.extent, self.studied.stores) = (extent, survey.stores.clone());
        let forms = take(&mut self.forms).into_iter();
        self.studied.forms =
            forms.filter_map(|(step, it)| it.map(|(status, form)| (step, status, form))).collect();
        let marks = take(&mut self.marks).into_iter();
        self.studied.marks =
            marks.filter_map(|(step, (all, grows))| (!grows).then_some((step, all))).collect();
        let knowledge = &mut self.studied.knowledge;
        (knowledge.footprints, knowledge.files) = (footprints, self.files.found());
        knowledge.shared = self.bench.seen.shared.clone();
        // Where users share data, any page may list them in a state that no trial has had.
        if !self.serial.has_failure() {
            knowledge.private = self.bench.seen.private();
            noise.extend(self.leave_out_optional_tables());
        }
        for flow in 0..self.read.len() {
            let mut columns = self.columns_with_texts(flow);
            columns.retain(|it| !noise.contains(&it.table));
            self.kept.push(columns);
        }
    }

    /// A worker that a delay ends is a finding of the runs, and only a gap here.
    fn leave_out_optional_tables(&mut self) -> BTreeSet<String> {
        let (mut tables, (_, workers)) = (BTreeSet::new(), self.bench.services_and_workers());
        for flow in (0..self.read.len()).filter(|_| !workers.is_empty()) {
            tables.extend(
                self.branch(Trial::Paces, |it| it.optional_tables(flow)).into_iter().flatten(),
            );
        }
        self.studied
            .knowledge
            .footprints
            .measures
            .retain(|it| !tables.contains(it.quantity.owner()));
        self.studied.extent.leave_out_optional(tables.clone());
        tables
    }

    /// Makes the usual reference runs. `rows` are those of the earlier trials.
    fn make_references(&mut self, rows: &[Row]) {
        let mut updated = BTreeSet::new();
        for flow in 0..self.read.len() {
            let writes = self.writes(flow);
            let pages = self.pages(flow, &writes);
            let lasting = pages.first().and_then(|&step| {
                self.branch(Trial::Pages, |it| it.lasting(StepId { flow, step }))?
            });
            self.studied.knowledge.references.flows.push(OfFlow {
                writes,
                pages,
                lasting,
                ..OfFlow::default()
            });
            updated.extend(self.add_usual_references(flow));
        }
        self.learn_noise(Texts::of(&self.bench.seen.begun).new_rows(rows), &updated);
        self.reduce_references(false);
    }

    /// Writes the scripts of all flows, and makes their reference runs. That changes nothing for the runs without a script.
    fn add_scripts(&mut self) {
        self.bench.show("makes the reference runs of races");
        let usual = self.studied.knowledge.references.columns.clone();
        (0..self.read.len()).for_each(|flow| self.write_scripts(flow));
        let references = &mut self.studied.knowledge.references;
        references.columns_of_scripts = Some(replace(&mut references.columns, usual));
    }

    fn write_scripts(&mut self, flow: usize) {
        let Some(whole) = self.bench.seen.whole_replays(&self.read[flow]).next().cloned() else {
            return;
        };
        self.script_failures(flow);
        self.script_pages(flow);
        self.script_redeliveries(flow);
        self.script_second_users(flow, &whole);
        self.script_limits(flow);
        self.script_departures(flow);
        // Users who disturb each other may have left the snapshot in any state.
        if self.serial.has_failure() {
            return;
        }
        let can_wait = self.script_neighbours(flow);
        self.script_repetitions(flow, &whole);
        self.script_expiry(flow);
        self.script_items(flow, &whole);
        self.script_crossings(flow, &whole, &can_wait);
        self.script_siblings(flow, &whole);
        self.script_harmful_repetition(flow);
        self.script_bursts(flow);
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

    pub(super) fn note_answer(
        &mut self,
        step: StepId,
        &Response { status, ref headers, ref body, .. }: &Response,
    ) {
        let text = String::from_utf8_lossy(body);
        let texts =
            text.split(['"', '<', '>']).map(str::trim).filter(|it| it.len() <= LONGEST_WORD);
        self.bench.behaviour.answers.entry(step.flow).or_default().extend(texts.map(str::to_owned));
        let (marks, (all, grows)) = (Marks::of(headers, body), self.marks.entry(step).or_default());
        *grows = marks.exceed(all);
        all.add(marks);
        let form = Form::of(status, headers, body);
        let usual = self.forms.entry(step).or_insert_with(|| Some((status, form.clone())));
        usual.take_if(|(_, usual)| status >= 300 || form.lacks(usual).is_some());
    }

    /// Finds the large tables that no step changes, so that they are only counted.
    fn count_large_tables(&mut self) -> Result<(), String> {
        if !has_large_table(&self.bench.latest) {
            return Ok(());
        }
        let mut changed = BTreeSet::new();
        for flow in 0..self.flows.listed.len() {
            let mut replay = self.replay(flow);
            for step in self.steps(flow) {
                if self.bench.step(&mut replay)?.is_err() {
                    break;
                }
                if !self.is_read(step) {
                    changed.extend(self.bench.measure()?.tables);
                }
            }
        }
        changed.extend(self.bench.idle()?.tables);
        self.bench.survey.count_large_tables(&self.bench.latest, &changed);
        Ok(())
    }

    fn step_by_step(&mut self, flow: usize) -> Result<(), String> {
        let mut replay = self.replay(flow);
        for step in self.steps(flow) {
            let (mut request, is_write) = (self.bench.request(&mut replay)?, !self.is_read(step));
            let (time, key) = (self.bench.unix_time(), replay.unique_key());
            let mut watched = self.bench.watched_step(step, &mut replay, is_write)?;
            // A hold or a token may have expired during the pauses.
            if watched.is_err()
                && let Some(mut quick) = self.after(flow, step.step)?
            {
                (request, replay) = (self.bench.request(&mut quick)?, quick);
                self.bench.has_seen_late_work = true;
                self.bench.measure()?;
                watched = self.bench.watched_step(step, &mut replay, is_write)?;
            }
            let (response, course, change) =
                watched.map_err(|stuck| self.account_of_later(step, &replay, stuck))?;
            self.note_answer(step, &response);
            self.show_change(step, &change);
            self.bench.behaviour.add(step, &course);
            self.changes
                .extend((is_write || self.bench.behaviour.is_significant(&change)).then_some(step));
            self.prompt_trials.add_updates(&change, |column| {
                course.prompt.iter().any(|it| it.updated.contains(column))
            });
            let rows = change.written.iter().filter(|it| it.is_new).cloned().collect();
            self.files.add(&change.written, &self.bench.file_names());
            self.visits.push(Visit {
                step,
                request,
                answer: response,
                time,
                key,
                rows,
                typed: replay.fresh_values(),
            });
            self.trials.add_step(step, change);
        }
        Ok(())
    }

    fn show_change(&mut self, step: StepId, change: &Change) {
        let tables = change.tables.difference(&self.bench.behaviour.restless_tables);
        let tables = Vec::from_iter(tables.map(String::as_str)).join(", ");
        if !tables.is_empty() {
            let step = self.flows.describe(step);
            self.bench.show(&format!("reads the data after each commit: {step} changes {tables}"));
        }
    }

    /// Sends each step twice, and goes on as a client whose first answer was lost.
    fn with_retries(&mut self, flow: usize) -> Result<(), String> {
        let mut replay = self.replay(flow);
        for step in self.steps(flow) {
            let (request, mut retry) = (self.bench.request(&mut replay)?, replay.clone());
            if self.bench.step(&mut replay)?.is_err() {
                return self.bench.settle(true).map(drop);
            }
            let change = self.bench.settle(!self.is_read(step))?;
            let has_changed = self.bench.behaviour.is_significant(&change);
            self.trials.add_after_repetitions(step, change);
            let answer = self.bench.ask(request)?.ok();
            self.studied.knowledge.repetitions.extend(answer.iter().map(|it| (step, it.status)));
            if has_changed || !self.is_read(step) {
                let status = self.studied.knowledge.status_of_repetition(step);
                self.trials.add_repetition(step, (&retry, status), self.bench.settle(true)?);
            }
            let progress = answer.map(|it| retry.answer_to_retry(it.status, &it.headers, &it.body));
            if progress == Some(Progress::Next) {
                replay = retry;
            }
        }
        Ok(())
    }

    /// Makes each step in two replays before the next one.
    fn beside_second_user(&mut self, flow: usize) -> Result<(), String> {
        let mut replays = Vec::from([0, 1].map(|_| self.replay(flow)));
        for step in self.steps(flow) {
            let mut ledger = Ledger::default();
            for answer in self.step_in_each(step, &mut replays, &mut ledger)? {
                match answer {
                    Ok(response) => self.note_answer(step, &response),
                    Err(stuck) => self.serial.note_failure(step, &stuck),
                }
            }
            let change = self.bench.settle(!self.is_read(step))?;
            self.trials.add(ledger, change);
        }
        Ok(())
    }

    /// Makes a step in each replay, tallies it, and returns the answers. A replay ends at its failure.
    pub(super) fn step_in_each(
        &mut self,
        step: StepId,
        replays: &mut Vec<Replay>,
        ledger: &mut Ledger,
    ) -> Result<Vec<Result<Response, Stuck>>, String> {
        let mut answers = Vec::new();
        for mut replay in take(replays) {
            let answer = self.bench.step(&mut replay)?;
            replays.extend(answer.is_ok().then_some(replay));
            answers.push(answer);
        }
        let tally = ledger.tally(step, 0);
        tally.answered = replays.len() as u32;
        tally.unanswered = answers.len() as u32 - tally.answered;
        Ok(answers)
    }

    /// Advances one replay of each flow from write to write, and replays all flows between these writes.
    fn with_interruptions(&mut self) -> Result<(), String> {
        let all = 0..self.flows.listed.len();
        let mut slow = Vec::from_iter(all.clone().map(|it| (it, self.replay(it))));
        for round in 0..=MOST_WRITES {
            for flow in all.clone().filter(|_| round > 0) {
                let mut replay = self.replay(flow);
                while self.take_turn(flow, &mut replay)?.is_some() {}
            }
            for (flow, replay) in &mut slow {
                while let Some(step) = self.take_turn(*flow, replay)? {
                    self.serial.undisturbed.insert(step);
                    if !self.is_read(step) {
                        break;
                    }
                }
            }
            if slow.iter().all(|(_, it)| it.step().is_none()) {
                break;
            }
        }
        for (flow, _) in slow.iter().filter(|(_, replay)| replay.step().is_some()) {
            let writes = self.steps(*flow).filter(|step| !self.is_read(*step)).collect();
            self.at_most(MOST_WRITES, (Trial::Interruptions, *flow), writes);
        }
        Ok(())
    }

    /// Makes the next step of a replay, and returns it. Returns nothing at the end, and once any step has failed.
    fn take_turn(&mut self, flow: usize, replay: &mut Replay) -> Result<Option<StepId>, String> {
        let step = replay.step().filter(|_| !self.serial.has_failure());
        let Some(step) = step.map(|step| StepId { flow, step }) else { return Ok(None) };
        let answer = self.bench.step(replay)?;
        Ok(answer.inspect_err(|it| self.serial.note_failure(step, it)).ok().map(|_| step))
    }
}
