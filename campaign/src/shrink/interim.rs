//! The interim results of shrinking: a line of progress now and then, and the best log so far on disk.

use std::cell::RefCell;
use std::path::PathBuf;
use std::time::Duration;

use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::Deviation;

use super::observer::Observer;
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
    path: Option<PathBuf>,
    watch: Stopwatch,
    /// The time of the next result.
    due: Duration,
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
        let state = State { attempts: 0, left, unsaved: None, path: None, watch, due }.into();
        Interim { scenario, world, progress, save, state }
    }

    /// Sets the number of attempts so far. If a result is due, writes the best log and prints a line.
    pub(crate) fn advance(&self, attempts: u64) {
        let state = &mut *self.state.borrow_mut();
        state.attempts = attempts;
        let now = state.watch.elapsed();
        if now < state.due {
            return;
        }
        if let Some(FailingRun { seed, plan }) = state.unsaved.take() {
            let log = self.scenario.log_of(self.world, seed, plan, None);
            state.path = log.and_then(|log| (self.save)(&log));
        }
        if self.progress {
            let (left, runs) = (counted(state.left as u64, "deviation"), counted(attempts, "run"));
            let path = state.path.as_ref().map(|path| format!(": {}", path.display()));
            let (name, path) = (self.scenario.name(), path.unwrap_or_default());
            note(&format!("{name}: {left} left after {runs}{path}"));
        }
        state.due = now + EVERY.max((state.watch.elapsed() - now) * WORK_PER_LOG);
    }
}

impl Observer for Interim<'_> {
    fn attempt(&self, _: u64, _: &[Deviation]) {
        let attempts = self.state.borrow().attempts;
        self.advance(attempts + 1);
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
