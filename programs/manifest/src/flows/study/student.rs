//! Makes the trials of a study in their order.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;

use stormglass_flows::{Flow, Form, Marks, Progress, Replay};
use stormglass_http::Response;

use super::bench::{Bench, Stuck};
use super::bookkeeping::Visit;
use super::survey::has_large_table;
use super::{Extent, InTurns, Studied};
use crate::automatic::footprint::gaps::{Gap, Trial};
use crate::automatic::footprint::learning::Trials;
use crate::automatic::footprint::novelties::{Novelty, Usual};
use crate::automatic::footprint::snapshot::{Change, Snapshot};
use crate::automatic::footprint::values::References;
use crate::flows::{Flows, Ledger, StepId};

/// Most writes of a flow after which it is interrupted. Those trials grow with the square of its length.
pub(super) const MOST_INTERRUPTIONS: usize = 5;

pub(super) struct Student<'s, 'l> {
    pub(super) flows: &'s Flows,
    pub(super) bench: Bench<'s, 'l>,
    pub(super) trials: Trials,
    /// The part of their results that late work cannot have falsified.
    pub(super) prompt_trials: Trials,
    /// The writes, and the reads that change data.
    pub(super) changes: BTreeSet<StepId>,
    /// The steps that have failed after the repetitions of all earlier ones, each with its status.
    pub(super) broken: BTreeMap<StepId, u16>,
    pub(super) visits: Vec<Visit>,
    pub(super) references: References,
    pub(super) usual: Usual,
    /// `None` for a step whose answers differ, or are redirects, which may report an error.
    forms: BTreeMap<StepId, Option<(u16, Form)>>,
    /// The marks of each step's answers, and whether its latest answer has added any.
    marks: BTreeMap<StepId, (Marks, bool)>,
    /// The flows so far, in the readings that work.
    pub(super) read: Vec<Arc<Flow>>,
    pub(super) in_turns: InTurns,
    /// See [`Studied::doubts`].
    pub(super) doubts: Vec<(StepId, String)>,
    /// See [`Studied::answers`].
    pub(super) answers: Vec<(StepId, String)>,
    replays: u64,
}

impl<'s, 'l> Student<'s, 'l> {
    pub(super) fn new(flows: &'s Flows, bench: Bench<'s, 'l>) -> Self {
        let (trials, prompt_trials, changes, visits) = Default::default();
        let (forms, marks, read, in_turns, doubts, answers, replays) = Default::default();
        let references = References::beside(bench.file_names());
        Student {
            flows,
            bench,
            trials,
            prompt_trials,
            changes,
            broken: BTreeMap::new(),
            visits,
            references,
            usual: Usual::default(),
            forms,
            marks,
            read,
            in_turns,
            doubts,
            answers,
            replays,
        }
    }

    pub(super) fn run(mut self, compares: bool, patience: Duration) -> Result<Studied, String> {
        let all = || 0..self.flows.listed.len();
        let idle = self.bench.idle()?;
        self.bench.conduct.restless.extend(idle.quantities());
        self.bench.conduct.restless_tables = idle.tables;
        let failure =
            all().find_map(|flow| self.choose_reading(flow, patience).transpose()).transpose()?;
        let readings = self.read.iter().map(|it| it.reading().clone()).collect();
        if !compares || failure.is_some() {
            return Ok(Studied {
                readings,
                failure,
                doubts: self.doubts,
                answers: self.answers,
                extent: Extent::with_old_side(),
                ..Studied::default()
            });
        }
        let repeated = self.make_trials()?;
        let mut studied = Studied { readings, ..self.learn_from_trials(&repeated)? };
        let tried = self.try_detours(&mut studied);
        self.note_end(Trial::Detours, tried);
        let disturbed = self.in_turns.failure.map(|step| Gap::Disturbed(self.flows.describe(step)));
        self.bench.gaps.extend(studied.gaps_of_gatherings(self.flows));
        studied.extent.add_gaps(take(&mut self.bench.gaps).into_iter().chain(disturbed));
        self.note_idle_writes(&studied);
        let Student { in_turns, doubts, answers, .. } = self;
        Ok(Studied { in_turns: Some(in_turns), doubts, answers, ..studied })
    }

    /// Replays each flow alone, with retries, serially with a second user, and with interruptions. Returns the data
    /// after the retries.
    fn make_trials(&mut self) -> Result<Snapshot, String> {
        let all = || 0..self.flows.listed.len();
        self.count_large_tables()?;
        all().try_for_each(|flow| self.step_by_step(flow))?;
        all().try_for_each(|flow| self.with_retries(flow))?;
        // Repetitions may have left unusual values, or have removed the files of their first requests.
        let repeated = self.bench.latest.clone();
        self.trials.is_repeating = true;
        all().try_for_each(|flow| self.in_turns(flow))?;
        self.bench.conduct.tokens = self.tables_of_tokens();
        let idle = self.bench.idle()?;
        self.bench.has_seen_late_work |= self.bench.conduct.is_significant(&idle);
        self.trials.add(Ledger::default(), idle);
        self.with_interruptions()?;
        Ok(repeated)
    }

    /// Makes the trials of late work and of refusals, and computes the footprints and the usual answers.
    fn learn_from_trials(&mut self, repeated: &Snapshot) -> Result<Studied, String> {
        let has_late_work = self.has_late_work()?;
        let late = if has_late_work { self.late_trials()? } else { None };
        let (mut values, logs) = (self.stored_values(repeated)?, self.access_logs());
        values.kept.iter_mut().for_each(|it| it.retain(|it| !logs.contains(&it.1.table)));
        let is_unsettled = self.bench.has_unsettled_step && (late.is_some() || !has_late_work);
        self.bench.gaps.extend(is_unsettled.then_some(Gap::Unsettled));
        // No run sends such requests, so a server that they end is no finding.
        let refused = (0..self.flows.listed.len()).try_for_each(|flow| self.with_refusals(flow));
        self.note_end(Trial::Refusals, refused);

        let (trials, survey) = (late.as_ref().unwrap_or(&self.trials), &self.bench.survey);
        let mut footprints =
            trials.footprints(&self.bench.conduct, &survey.base, &survey.stores.counted);
        footprints.measures.retain(|it| !logs.contains(it.quantity.owner()));
        let (mut extent, stores) =
            (Extent::of(&self.bench, trials, &footprints), survey.stores.clone());
        extent.leave_out_new_numbers(trials, &footprints);
        extent.add_values(&values);
        extent.leave_out_access_logs(logs);
        extent.leave_out_repetitions(self.flows, &footprints);
        extent.leave_out_repeated(self.bench.repeated_calls(), trials);
        if has_late_work && late.is_none() {
            extent.leave_out_late_work();
        }
        let forms = take(&mut self.forms)
            .into_iter()
            .filter_map(|(step, it)| it.map(|it| (step, it.0, it.1)));
        let marks = take(&mut self.marks)
            .into_iter()
            .filter_map(|(step, (all, grows))| (!grows).then_some((step, all)));
        let (forms, marks) = (forms.collect(), marks.collect());
        Ok(Studied {
            forms,
            marks,
            stores,
            footprints,
            has_late_work,
            extent,
            values,
            ..Studied::default()
        })
    }

    /// Tries the detours of all flows. Those that may leave the system unusable come last.
    fn try_detours(&mut self, studied: &mut Studied) -> Result<(), String> {
        let all = 0..self.read.len();
        studied.detours.resize_with(all.len(), Default::default);
        let awaits_late_work = take(&mut self.bench.awaits_late_work);
        all.clone().try_for_each(|flow| self.read_pages(flow, studied))?;
        // Those replays may have met the items of others, too.
        studied.values.private = self.bench.seen.private(self.in_turns.has_failure());
        self.bench.awaits_late_work = awaits_late_work;
        all.clone().try_for_each(|flow| self.try_orders(flow, studied))?;
        self.bench.awaits_late_work = false;
        all.clone().try_for_each(|flow| self.repeat_steps(flow, studied))?;
        self.outlast_tokens(studied)?;
        // The rest of such a replay would disturb the next user.
        let undisturbed = if self.in_turns.has_failure() { 0..0 } else { all.clone() };
        self.bench.awaits_late_work = awaits_late_work;
        undisturbed.clone().try_for_each(|flow| self.try_pairs(flow, studied))?;
        undisturbed.clone().try_for_each(|flow| self.cross_writes(flow, studied))?;
        undisturbed.clone().try_for_each(|flow| self.resend_writes(flow, studied))?;
        // A worker that a delay ends is a finding of the runs.
        let paced = undisturbed.clone().try_for_each(|flow| self.vary_pace(flow, studied));
        self.note_end(Trial::Paces, paced);
        // All rows of a lowered column end with one number, so no later trial may measure amounts.
        self.bench.awaits_late_work = false;
        all.into_iter().try_for_each(|flow| self.lower_limits(flow, studied))?;
        // A server that a burst ends is no finding.
        let flooded = undisturbed.into_iter().try_for_each(|flow| self.flood_writes(flow, studied));
        self.note_end(Trial::Bursts, flooded);
        Ok(())
    }

    /// Notes the error that has ended some trials.
    fn note_end(&mut self, trials: Trial, result: Result<(), String>) {
        self.bench.gaps.extend(result.err().map(|error| Gap::ended(trials, &error)));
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
        if let Some(step) = step.filter(|_| !has_succeeded && !self.in_turns.has_failure()) {
            self.bench.gaps.insert(Gap::Unrepeatable(self.flows.describe(step)));
        }
        Ok(has_succeeded)
    }

    /// The novelties of a trial with these steps. There are none if a job follows, since it may take both items at once.
    pub(super) fn novelties(
        &self,
        change: &Change,
        steps: &[StepId],
        studied: &Studied,
    ) -> BTreeSet<Novelty> {
        let has_job = steps.iter().any(|it| studied.footprints.has_background(*it));
        if has_job { BTreeSet::new() } else { self.usual.novelties(&change.written) }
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
        let texts = text.split(['"', '<', '>']).map(str::trim).filter(|it| it.len() <= 40);
        self.bench.conduct.answers.entry(step.flow).or_default().extend(texts.map(str::to_owned));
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
            self.bench.conduct.add(step, &course);
            self.changes
                .extend((is_write || self.bench.conduct.is_significant(&change)).then_some(step));
            self.prompt_trials.add_updates(&change, |column| {
                course.prompt.iter().any(|it| it.updated.contains(column))
            });
            let rows = change.written.iter().filter(|it| it.is_new).cloned().collect();
            self.references.add(&change.written, &self.bench.file_names());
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

    /// Sends each step twice, and goes on as a client whose first answer was lost.
    fn with_retries(&mut self, flow: usize) -> Result<(), String> {
        let mut replay = self.replay(flow);
        for step in self.steps(flow) {
            let (request, mut retry) = (self.bench.request(&mut replay)?, replay.clone());
            if let Err(stuck) = self.bench.step(&mut replay)? {
                self.broken.extend(stuck.answer.map(|it| (step, it.status)));
                return self.bench.settle(true).map(drop);
            }
            let change = self.bench.settle(!self.is_read(step))?;
            let has_changed = self.bench.conduct.is_significant(&change);
            self.trials.add_after_repetitions(step, change);
            let answer = self.bench.ask(request)?.ok();
            self.in_turns.repetitions.extend(answer.iter().map(|it| (step, it.status)));
            if has_changed || !self.is_read(step) {
                let status = self.in_turns.status_of_repetition(step);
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
    fn in_turns(&mut self, flow: usize) -> Result<(), String> {
        let mut replays = Vec::from([0, 1].map(|_| self.replay(flow)));
        for step in self.steps(flow) {
            let mut ledger = Ledger::default();
            for answer in self.step_in_each(step, &mut replays, &mut ledger)? {
                match answer {
                    Ok(response) => self.note_answer(step, &response),
                    Err(stuck) => self.in_turns.note_failure(step, &stuck),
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
        let tally = ledger.tally(step);
        tally.answered = replays.len() as u32;
        tally.unanswered = answers.len() as u32 - tally.answered;
        Ok(answers)
    }

    /// Advances one replay of each flow from write to write, and replays all flows between these writes.
    fn with_interruptions(&mut self) -> Result<(), String> {
        let all = 0..self.flows.listed.len();
        let mut slow = Vec::from_iter(all.clone().map(|it| (it, self.replay(it))));
        for round in 0..=MOST_INTERRUPTIONS {
            for flow in all.clone().filter(|_| round > 0) {
                let mut replay = self.replay(flow);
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
        for (flow, _) in slow.iter().filter(|(_, replay)| replay.step().is_some()) {
            let writes = self.steps(*flow).filter(|step| !self.is_read(*step)).collect();
            self.at_most(MOST_INTERRUPTIONS, (Trial::Interruptions, *flow), writes);
        }
        Ok(())
    }

    /// Makes the next step of a replay, and returns it. Returns nothing at the end, and once any step has failed.
    fn take_turn(&mut self, flow: usize, replay: &mut Replay) -> Result<Option<StepId>, String> {
        let step = replay.step().filter(|_| !self.in_turns.has_failure());
        let Some(step) = step.map(|step| StepId { flow, step }) else { return Ok(None) };
        let answer = self.bench.step(replay)?;
        Ok(answer.inspect_err(|it| self.in_turns.note_failure(step, it)).ok().map(|_| step))
    }
}
