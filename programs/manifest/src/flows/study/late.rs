//! Learns the footprints of steps whose work goes on for minutes, such as that of a relay or of a hold that expires.
//!
//! A user cannot wait so long between two steps, since a hold or a token would expire. So a replay stops after the step,
//! and the footprint is the difference from a replay that stops one step earlier.

use stormglass_flows::Replay;

use super::experiment::Experiment;
use super::waiting::Waiting as _;
use stormglass_oracle::data::census::Census;
use stormglass_oracle::data::snapshot::Change;
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::gaps::Trial;
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{MOST_WRITES, QUIET};

impl Experiment<'_, '_> {
    fn changes_of(&self, flow: usize) -> Vec<StepId> {
        self.changes.iter().copied().filter(|it| it.flow == flow).collect()
    }

    /// A new replay after so many steps, unless one fails.
    pub(super) fn after(&mut self, flow: usize, steps: usize) -> Result<Option<Replay>, String> {
        let mut replay = self.replay(flow);
        for _ in 0..steps {
            if !self.needed_step(flow, &mut replay)? {
                return Ok(None);
            }
        }
        Ok(Some(replay))
    }

    /// True if data change long after a step, also if only for a user who leaves there.
    pub(super) fn has_late_work(&mut self) -> Result<bool, String> {
        if self.bench.has_seen_late_work {
            return Ok(true);
        }
        let mut paused = Vec::new();
        for flow in 0..self.flows.listed.len() {
            let steps = self.changes_of(flow).into_iter().rev().skip(1).collect();
            for step in self.at_most(MOST_WRITES, (Trial::EarlyEnds, flow), steps) {
                paused.extend(self.after(flow, step.step + 1)?.map(|it| (flow, it)));
            }
        }
        self.bench.sleep(QUIET)?;
        self.bench.measure()?;
        let change = self.bench.idle()?;
        let has_late_work = self.bench.behaviour.is_significant(&change);
        if !has_late_work && !self.serial.has_failure() {
            self.resume(paused)?;
        }
        Ok(has_late_work)
    }

    /// Ends the paused replays of these flows. That shows the counters that begin anew each minute.
    fn resume(&mut self, paused: Vec<(usize, Replay)>) -> Result<(), String> {
        let mut steps = Vec::new();
        for (flow, mut replay) in paused {
            while let Some(step) = replay.step() {
                if self.bench.step(&mut replay)?.is_err() {
                    return Ok(());
                }
                steps.push(StepId { flow, step });
            }
        }
        self.trials.add(Ledger::of_answered(steps), self.bench.settle(true)?);
        Ok(())
    }

    /// Makes the trials again, and waits for the late work of each. Returns nothing if that is not possible.
    pub(super) fn late_trials(&mut self) -> Result<Option<Trials>, String> {
        // Each step takes over six minutes of virtual time, so this covers three long flows.
        if self.changes.len() > 3 * MOST_WRITES {
            return Ok(None);
        }
        let (mut trials, all) =
            (std::mem::take(&mut self.prompt_trials), 0..self.flows.listed.len());
        (self.bench.awaits_late_work, self.bench.has_unsettled_step) = (true, false);
        self.bench.settle(true)?;
        for flow in all.clone() {
            if !self.with_early_ends(flow, &mut trials)? {
                return Ok(None);
            }
            self.with_long_pauses(flow, &mut trials)?;
        }
        trials.is_repeating = true;
        for flow in all {
            self.together(flow, &mut trials)?;
        }
        Ok(Some(trials))
    }

    /// Stops a replay after each step, and another one after a repetition of that step. Returns false if a step fails.
    fn with_early_ends(&mut self, flow: usize, trials: &mut Trials) -> Result<bool, String> {
        let (mut earlier, mut repetitions) = (Census::default(), Vec::new());
        for step in self.changes_of(flow) {
            let Some(mut replay) = self.after(flow, step.step)? else { return Ok(false) };
            let Ok((_, course, change)) = self.bench.watched_step(step, &mut replay, true)? else {
                return Ok(false);
            };
            self.bench.behaviour.add(step, &course);
            let amounts = change.amounts.since(&earlier);
            earlier = change.amounts.clone();
            trials.add_step(step, Change { amounts, ..change });

            let Some(mut replay) = self.after(flow, step.step)? else { return Ok(false) };
            let request = self.bench.request(&mut replay)?;
            if self.bench.step(&mut replay.clone())?.is_err() {
                return Ok(false);
            }
            let status = self.bench.ask(request)?.ok().map(|it| it.status);
            let change = self.bench.settle(true)?;
            let change = Change { amounts: change.amounts.since(&earlier), ..change };
            repetitions.push((step, replay, status, change));
        }
        // The rules for a repetition depend on the footprints of the later steps.
        for (step, replay, status, change) in repetitions {
            trials.add_repetition(step, (&replay, status), change);
        }
        Ok(true)
    }

    /// Shows the quantities that depend on whether the late work precedes the next step. A hold may rightly expire.
    fn with_long_pauses(&mut self, flow: usize, trials: &mut Trials) -> Result<(), String> {
        let mut replay = self.replay(flow);
        for step in self.steps(flow) {
            if self.bench.step(&mut replay)?.is_err() {
                return self.bench.settle(true).map(drop);
            }
            if self.changes.contains(&step) {
                trials.add_step(step, self.bench.settle(true)?);
            }
        }
        Ok(())
    }

    /// Makes each step in two replays before the next one. One batch then has the late work of both.
    fn together(&mut self, flow: usize, trials: &mut Trials) -> Result<(), String> {
        let (mut replays, mut ledger) =
            (Vec::from([0, 1].map(|_| self.replay(flow))), Ledger::default());
        for step in self.steps(flow) {
            self.step_in_each(step, &mut replays, &mut ledger)?;
        }
        trials.add(ledger, self.bench.settle(true)?);
        Ok(())
    }
}
