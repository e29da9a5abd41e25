//! The interim results of shrinking: a line of progress now and then, and the best log so far on disk.

use std::cell::RefCell;
use std::path::PathBuf;
use std::time::Duration;

use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{Deviation, Outcome};

use super::forecast::Forecast;
use super::observer::Observer;
use super::shrunk::{ShrunkLog, ShrunkSize, Size};
use super::smallest::FailingRun;
use crate::clock::Stopwatch;
use crate::progress::note;
use crate::tested::Tested;
use crate::words::counted;

/// Time up to the first result, and between the later ones.
const FIRST_AFTER: Duration = Duration::from_secs(1);
const EVERY: Duration = Duration::from_secs(5);
/// Shrinking gets at least so many times the time that its logs take.
const WORK_PER_LOG: u32 = 10;

/// Follows the shrinking of one failure.
pub(crate) struct Interim<'i> {
    scenario: Tested<'i>,
    world: &'i (dyn AnyWorld + 'i),
    progress: bool,
    saves_stories: bool,
    /// Replaces the log on disk, and returns its path.
    save: &'i dyn Fn(&Log) -> Option<PathBuf>,
    state: RefCell<State>,
}

struct State {
    attempts: u64,
    /// Number of deviations of the best run.
    left: usize,
    /// The best run, if it is not on disk yet.
    unsaved: Option<FailingRun>,
    /// The failing run with the fewest deviations. With its outcome, a log needs no further run.
    shortest: Option<(u64, Vec<Deviation>, Outcome)>,
    saved: Option<Log>,
    path: Option<PathBuf>,
    watch: Stopwatch,
    /// The time of the next result.
    due: Duration,
    /// The time of the next line.
    line_due: Duration,
    /// The forecast, until it is printed.
    forecast: Option<Forecast>,
}

impl<'i> Interim<'i> {
    /// Begins with a run of so many deviations.
    pub(crate) fn new(
        (scenario, world): (Tested<'i>, &'i dyn AnyWorld),
        left: usize,
        progress: bool,
        save: &'i dyn Fn(&Log) -> Option<PathBuf>,
    ) -> Self {
        let (watch, due) = (Stopwatch::start(), FIRST_AFTER);
        let state = State {
            attempts: 0,
            left,
            unsaved: None,
            shortest: None,
            saved: None,
            path: None,
            watch,
            due,
            line_due: due,
            forecast: None,
        }
        .into();
        Interim { scenario, world, progress, saves_stories: true, save, state }
    }

    /// Sets whether interim logs have their stories, which take a run each. Without them, only removals are saved.
    pub(crate) fn with_stories(self, saves_stories: bool) -> Self {
        Interim { saves_stories, ..self }
    }

    /// Sets the forecast that it prints after the first attempts.
    pub(crate) fn with_forecast(mut self, forecast: Option<Forecast>) -> Self {
        self.state.get_mut().forecast = forecast;
        self
    }

    /// Sets the number of attempts so far. If a result is due, writes the best log and prints a line.
    pub(crate) fn advance(&self, attempts: u64) {
        let state = &mut *self.state.borrow_mut();
        state.attempts = attempts;
        let now = state.watch.elapsed();
        if let Some(text) = state.forecast.as_mut().and_then(|it| it.advance(attempts, now)) {
            note(&format!("{}: {text}", self.scenario.name()));
            state.forecast = None;
        }
        if now < state.due {
            return;
        }
        if self.saves_stories
            && let Some(FailingRun { seed, plan }) = state.unsaved.take()
        {
            // The caller may still have to read of shorter runs.
            let Some(log) = cancel::catch(|| self.scenario.log_of(self.world, seed, plan, None))
            else {
                return;
            };
            state.path = log.as_ref().and_then(self.save);
            state.saved = log;
        } else if state.unsaved.take().is_some() {
            let log =
                state.shortest.clone().and_then(|run| self.scenario.bare_log(self.world, run));
            state.path = log.as_ref().and_then(self.save);
        }
        if self.progress && now >= state.line_due {
            state.line_due = now + crate::progress::phase::interval();
            let (left, runs) = (counted(state.left as u64, "deviation"), counted(attempts, "run"));
            let path = state.path.as_ref().map(|path| format!(": {}", path.display()));
            let (name, path) = (self.scenario.name(), path.unwrap_or_default());
            note(&format!("{name}: {left} left after {runs}{path}"));
        }
        state.due = now + EVERY.max((state.watch.elapsed() - now) * WORK_PER_LOG);
    }

    /// The result of shrinking that was cancelled. `first` is the log from before it, if there is one.
    pub(crate) fn best(&self, first: Option<Log>, before: Size) -> Option<ShrunkLog> {
        let State { attempts, shortest, saved, watch, .. } = &mut *self.state.borrow_mut();
        let (attempts, shortest, saved) = (*attempts, shortest.take(), saved.take());
        let shortest = shortest.and_then(|run| self.scenario.log_in_time(self.world, run, None));
        let log = [saved, first, shortest]
            .into_iter()
            .flatten()
            .min_by_key(|log| log.deviations.len())?;
        let (after, elapsed_s) = (Size::of(&log), watch.elapsed().as_secs_f64());
        Some(ShrunkLog {
            log,
            size: ShrunkSize { before, after, attempts, elapsed_s, minimal: false },
        })
    }
}

impl Observer for Interim<'_> {
    fn attempt(&self, _: u64, _: &[Deviation]) {
        let attempts = self.state.borrow().attempts;
        self.advance(attempts + 1);
    }

    fn fails(&self, seed: u64, deviations: &[Deviation], outcome: &Outcome) {
        let shortest = &mut self.state.borrow_mut().shortest;
        if shortest.as_ref().is_none_or(|(_, plan, _)| deviations.len() < plan.len()) {
            *shortest = Some((seed, deviations.to_vec(), outcome.clone()));
        }
    }

    fn better(&self, seed: u64, deviations: &[Deviation]) {
        let mut state = self.state.borrow_mut();
        // The successor of a lost worker starts from the beginning.
        if deviations.len() <= state.left {
            state.left = deviations.len();
            state.unsaved = Some(FailingRun { seed, plan: deviations.to_vec() });
        }
    }
}
