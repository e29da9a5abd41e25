//! Replays the flows step by step, with retries, beside a second user, and with interruptions.

use std::collections::BTreeSet;
use std::mem::take;

use stormglass_flows::{Progress, Replay};
use stormglass_http::Response;
use stormglass_oracle::data::snapshot::{Change, Row};
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::gaps::{Gap, Trial};
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::MOST_WRITES;

use super::bench::Stuck;
use super::experiment::Experiment;
use super::survey::has_large_table;
use super::visit::Visit;

impl Experiment<'_, '_> {
    /// Replays each flow alone, with retries, beside a second user, and with interruptions. Returns the rows of all replays
    /// without retries, and the trials of late work.
    pub(super) fn make_trials(&mut self) -> Result<(Vec<Row>, Option<Trials>), String> {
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
