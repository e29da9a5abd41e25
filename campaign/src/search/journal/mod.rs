//! The files of a running campaign: a log for each distinct failure as soon as it is found, and a
//! checkpoint.
//!
//! A checkpoint covers a whole number of seeds: all threads finish their blocks before it is written, so that a resumed
//! campaign runs each seed exactly once.

mod first_logs;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::internal::{Clues, as_list};
use stormglass_replay::{AnyWorld, Log, LogError, RawLog, without_copy, write_new, write_whole};
use stormglass_simulator::{Deviation, FatalStep, NOT_DETERMINISTIC, Signature};

use super::checkpoint::{Checkpoint, ResumeError};
use crate::explain::Reasons;
use crate::needs::{Harsh, without_need};
use crate::options::Options;
use crate::progress::note;
use crate::report::Found;
use crate::results::{Hit, Searched, SweptPart};
use crate::shrink::{ShrunkLog, ShrunkSize, Size};
use crate::tested::Tested;
use crate::words::file_name;

/// Only so many distinct failures are shrunk, those of the lowest seeds; the others are only listed.
/// Causes that contain times or numbers make a new failure of every seed.
pub(crate) const MOST_SHRUNK: usize = 50;

/// The files of a running campaign.
pub(crate) struct Journal<'o> {
    scenario: Tested<'o>,
    options: &'o Options,
    state: Mutex<State>,
    is_resumed: bool,
    checkpoint: Option<Checkpoint>,
    /// Number of failures that may still get a log before they are shrunk.
    left: AtomicUsize,
}

/// The progress of a campaign, as checkpoints keep it.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct State {
    search: Searched,
    /// The logs that this campaign has written, and may therefore replace.
    #[serde(with = "as_list")]
    logs: BTreeMap<Signature, Written>,
    /// The failures that are shrunk.
    #[serde(with = "as_list")]
    shrunk: BTreeMap<Signature, Finished>,
    /// The failures whose first log this process has tried to write.
    #[serde(skip)]
    tried: BTreeSet<Signature>,
    /// The real time of one run of each of these logs, if a second run has confirmed it.
    #[serde(skip)]
    run_times: BTreeMap<Signature, Duration>,
    /// The clues from those second runs.
    #[serde(skip)]
    clues: BTreeMap<Signature, Clues>,
    /// The harsh faults of their first logs.
    #[serde(skip)]
    harsh: BTreeSet<(Signature, Harsh)>,
    /// The failures whose first logs are explained, and need no shrinking.
    #[serde(skip)]
    settled: BTreeSet<Signature>,
}

impl State {
    /// Returns true at the first call for a failure without a log.
    fn is_new(&mut self, signature: &Signature) -> bool {
        !self.logs.contains_key(signature) && self.tried.insert(signature.clone())
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct Written {
    seed: u64,
    path: PathBuf,
}

/// A failure whose final log is written.
#[derive(Clone, Serialize, Deserialize)]
struct Finished {
    path: Option<PathBuf>,
    size: ShrunkSize,
    story: Vec<String>,
    reasons: Reasons,
    trouble: Option<String>,
}

impl Finished {
    fn complete(self, found: &mut Found) {
        let Finished { path, size, story, reasons, trouble } = self;
        Reasons { summary: found.summary, next: found.next, symptoms: found.symptoms } = reasons;
        (found.deviations, found.events) = (Some(size.after.deviations), Some(size.after.events));
        (found.log, found.shrunk, found.story, found.trouble) = (path, Some(size), story, trouble);
    }
}

/// Leaves out the deviations after a fatal step: they are no part of its log.
fn retain_reached(
    world: &dyn AnyWorld,
    seed: u64,
    deviations: &mut Vec<Deviation>,
    fatal: &FatalStep,
) {
    let matched = world.replay_up_to(seed, deviations, fatal).matched;
    let mut matched = matched.into_iter();
    deviations.retain(|_| matched.next() == Some(true));
}

impl<'o> Journal<'o> {
    /// Begins at the first seed, or where the checkpoint of this campaign is.
    pub(crate) fn open(scenario: Tested<'o>, options: &'o Options) -> Result<Self, ResumeError> {
        if !options.resume && options.checkpoint.is_none() {
            return Ok(Journal::new(scenario, options, None, None));
        }
        let (checkpoint, earlier) = Checkpoint::find(scenario, options, options.resume)?;
        Ok(Journal::new(scenario, options, Some(checkpoint), earlier.filter(|_| options.resume)))
    }

    /// The journal of a campaign that resumes no search. Its checkpoint, if it has one, only lists the logs.
    pub(crate) fn of_logs(scenario: Tested<'o>, options: &'o Options) -> Self {
        let find = |_| Checkpoint::find(scenario, options, false).ok();
        let (checkpoint, earlier) = options.checkpoint.and_then(find).unzip();
        Journal::new(scenario, options, checkpoint, earlier.flatten())
    }

    fn new(
        scenario: Tested<'o>,
        options: &'o Options,
        checkpoint: Option<Checkpoint>,
        earlier: Option<State>,
    ) -> Self {
        let search = Searched { next: options.seeds.start, ..Searched::default() };
        let is_resumed = earlier.is_some();
        let state = earlier.unwrap_or(State { search, ..State::default() });
        let left = AtomicUsize::new(MOST_SHRUNK.saturating_sub(state.logs.len()));
        let state = Mutex::new(state);
        Journal { scenario, options, state, is_resumed, checkpoint, left }
    }

    /// Continues the [first half](super::Split::First) of its campaign.
    pub(super) fn after(self, earlier: State) -> Self {
        Journal::new(self.scenario, self.options, self.checkpoint, Some(earlier))
    }

    /// Takes its state for the second half of its campaign.
    pub(super) fn take_state(&self) -> State {
        std::mem::take(&mut self.state())
    }

    /// Records its further logs with other options. The checkpoint stays that of the first ones.
    pub(crate) fn with_options(self, options: &'o Options) -> Self {
        Journal { options, ..self }
    }

    /// Writes no logs from now on.
    pub(crate) fn write_no_logs(&self) {
        self.left.store(0, Ordering::Relaxed);
    }

    /// Renames the checkpoint of an earlier campaign that is not resumed: hours of work may be in it.
    pub(crate) fn keep_earlier(&self) {
        let Some(checkpoint) = self.checkpoint.as_ref().filter(|_| !self.is_resumed) else {
            return;
        };
        if let Some(kept) = checkpoint.keep_earlier()
            && self.options.progress
        {
            let (kept, path) = (kept.display(), checkpoint.path().display());
            note(&format!(
                "{kept}: is the checkpoint of an earlier campaign; to resume that, rename it to {path}"
            ));
        }
    }

    /// Returns true if it continues the campaign of another process.
    pub(crate) fn is_resumed(&self) -> bool {
        self.is_resumed
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The search at the last checkpoint.
    pub(crate) fn searched(&self) -> Searched {
        self.state().search.clone()
    }

    /// Writes a checkpoint of the search.
    pub(crate) fn advance(&self, search: Searched) {
        let mut state = self.state();
        state.search = search;
        self.save(&state);
    }

    /// Adds the latest results of the searchers to the last checkpoint.
    pub(crate) fn keep_swept(&self, swept: Option<SweptPart>) {
        if swept.is_some() {
            let mut state = self.state();
            state.search.part.swept = swept;
            self.save(&state);
        }
    }

    fn save(&self, state: &State) {
        let Some(checkpoint) = &self.checkpoint else { return };
        if let Err(error) = checkpoint.write(state)
            && self.options.progress
        {
            note(&format!("no checkpoint: {error}"));
        }
    }

    /// Removes the checkpoint.
    pub(crate) fn discard(self) {
        if let Some(checkpoint) = self.checkpoint {
            // A short campaign has none.
            let _ = std::fs::remove_file(checkpoint.path());
        }
    }

    /// The log of a failure before it is shrunk; nothing if it is not the same run each time.
    fn unshrunk(&self, world: &dyn AnyWorld, signature: &Signature, hit: &Hit) -> Option<Log> {
        if signature.property == NOT_DETERMINISTIC {
            return None;
        }
        let fatal = hit.fatal.as_ref();
        let mut recorded = hit.record(world);
        if let Some(fatal) = fatal {
            // The recording has deviations after the step.
            retain_reached(world, hit.seed, &mut recorded.deviations, fatal);
        }
        let again = recorded.outcome.failure.as_ref()?.signature();
        let same = again == without_need(signature) && recorded.outcome.chain == hit.chain;
        same.then(|| {
            self.scenario.log_in_time(
                world,
                (hit.seed, recorded.deviations, recorded.outcome),
                fatal,
            )
        })?
    }

    /// Writes the log of a failure that only warns. It is not shrunk.
    pub(crate) fn log_of_warning(&self, signature: &Signature, hit: &Hit) -> Option<PathBuf> {
        let world = &*self.options.world(self.scenario);
        self.replace(world, signature, hit.seed, &self.unshrunk(world, signature, hit)?).ok()
    }

    /// Writes a log that has no file yet.
    fn write_new(&self, world: &dyn AnyWorld, log: &Log) -> Result<PathBuf, LogError> {
        let path = self.path(&log.signature(), log.seed);
        write_new(&path, &world.encode(&path, log)?)
    }

    /// Writes the log of a fatal step that was met with these deviations.
    pub(crate) fn fatal(
        &self,
        world: &dyn AnyWorld,
        seed: u64,
        mut deviations: Vec<Deviation>,
        fatal: &FatalStep,
    ) -> Option<PathBuf> {
        retain_reached(world, seed, &mut deviations, fatal);
        let log = self.scenario.log_of(world, seed, deviations, Some(fatal))?;
        let written = self.write_new(world, &log).ok()?;
        Some(without_copy(&self.path(&log.signature(), seed), written))
    }

    /// Takes over the log of a failure from an earlier process, to replace it by a smaller one.
    pub(crate) fn adopt(&self, signature: &Signature, seed: u64, path: PathBuf) {
        self.state().logs.insert(signature.clone(), Written { seed, path });
    }

    /// Replaces the log of a failure by a smaller one, which is named after the lowest seed.
    pub(crate) fn improve(
        &self,
        world: &dyn AnyWorld,
        signature: &Signature,
        seed: u64,
        log: &Log,
    ) -> Result<PathBuf, LogError> {
        let first = self.state().logs.get(signature).cloned();
        if let Some(Written { path, .. }) = first.as_ref().filter(|first| first.seed == seed) {
            write_whole(path, &world.encode(path, log)?)?;
            return Ok(path.clone());
        }
        let wanted = self.path(signature, seed);
        let path = write_new(&wanted, &world.encode(&wanted, log)?)?;
        if let Some(first) = first.filter(|first| first.path != path) {
            // The user may have moved it.
            let _ = std::fs::remove_file(first.path);
        }
        let mut state = self.state();
        state.logs.insert(signature.clone(), Written { seed, path: path.clone() });
        self.save(&state);
        Ok(path)
    }

    /// Replaces the log of a failure by its final one, and completes `found`.
    pub(crate) fn finish(
        &self,
        world: &dyn AnyWorld,
        signature: &Signature,
        (ShrunkLog { log, size }, reasons): (ShrunkLog, Reasons),
        found: &mut Found,
    ) {
        let (path, trouble) = match self.replace(world, signature, found.seed, &log) {
            Ok(path) => (Some(path), found.trouble.take()),
            Err(error) => (None, Some(format!("the log could not be written: {error}"))),
        };
        let finished = Finished { path, size, story: log.story, reasons, trouble };
        let mut state = self.state();
        // A failure that Ctrl-C has left half shrunk is shrunk again when the campaign is resumed.
        if finished.path.is_some() && !self.options.stopped() {
            state.shrunk.insert(signature.clone(), finished.clone());
        }
        self.save(&state);
        finished.complete(found);
    }

    /// [`finish`](Journal::finish) for a step that never returns. No run of it can be repeated here.
    pub(crate) fn finish_fatal(&self, signature: &Signature, hit: &Hit, found: &mut Found) {
        let world = &*self.options.world(self.scenario);
        let Some(log) = self.unshrunk(world, signature, hit) else {
            return found.trouble = Some("its recording does not fail again".to_owned());
        };
        let size = Size::of(&log);
        let size =
            ShrunkSize { before: size, after: size, attempts: 0, elapsed_s: 0.0, minimal: false };
        self.finish(world, signature, (ShrunkLog { log, size }, Reasons::default()), found);
        found.shrunk = None;
        found.trouble.get_or_insert("not shrunk: each attempt would end a process".to_owned());
    }

    /// [`improve`](Journal::improve) for the last time.
    fn replace(
        &self,
        world: &dyn AnyWorld,
        signature: &Signature,
        seed: u64,
        log: &Log,
    ) -> Result<PathBuf, LogError> {
        let written = self.improve(world, signature, seed, log)?;
        // An earlier run of the same campaign may have written the same log.
        let path = without_copy(&self.path(signature, seed), written.clone());
        let mut state = self.state();
        match path == written {
            true => state.logs.insert(signature.clone(), Written { seed, path: written }),
            false => state.logs.remove(signature),
        };
        Ok(path)
    }

    /// Removes the log and the page of a failure that has turned out to be another one.
    pub(crate) fn withdraw(&self, signature: &Signature) {
        let mut state = self.state();
        if let Some(Written { path, .. }) = state.logs.remove(signature) {
            state.shrunk.remove(signature);
            self.save(&state);
            // The user may have moved it, and it may have no page yet.
            let _ = std::fs::remove_file(path.with_extension("html"));
            let _ = std::fs::remove_file(path);
        }
    }

    /// Gives the first log of a failure to another one, so that a further run can write that log anew. Returns false if there is
    /// no log, or if the other failure has its own.
    pub(super) fn rename(&self, signature: &Signature, other: Signature) -> bool {
        let mut state = self.state();
        let is_free = !state.logs.contains_key(&other);
        let Some(log) = is_free.then(|| state.logs.remove(signature)).flatten() else {
            return false;
        };
        let run_time = state.run_times.remove(signature);
        state.run_times.extend(run_time.map(|it| (other.clone(), it)));
        state.logs.insert(other, log);
        state.clues.remove(signature);
        state.tried.remove(signature);
        state.harsh.retain(|(it, _)| it != signature);
        self.save(&state);
        true
    }

    /// True if the first log of a failure has one of these faults.
    pub(crate) fn has(&self, signature: &Signature, faults: Harsh) -> bool {
        self.state().harsh.contains(&(signature.clone(), faults))
    }

    /// The log of a failure, if this campaign has written one.
    pub(crate) fn log(&self, signature: &Signature) -> Option<PathBuf> {
        self.state().logs.get(signature).map(|written| written.path.clone())
    }

    /// The content of that log.
    pub(crate) fn read(&self, world: &dyn AnyWorld, signature: &Signature) -> Option<Log> {
        world.read(&RawLog::open(&self.log(signature)?).ok()?).ok()
    }

    /// The real time of a run of a failure's first log, if this process has written it.
    pub(crate) fn run_time(&self, signature: &Signature) -> Option<Duration> {
        self.state().run_times.get(signature).copied()
    }

    /// Takes the clues of a failure's first log, if this process has them and the log is still that one.
    pub(crate) fn take_clues(&self, signature: &Signature, log: &Log) -> Option<Clues> {
        let is_of_log = |Clues { replayed, .. }: &Clues| {
            (replayed.outcome.chain, replayed.matched.len())
                == (log.expected.chain, log.deviations.len())
        };
        self.state().clues.remove(signature).filter(is_of_log)
    }

    /// Lowers the time of a run of a failure to the time of a run from a kept start, as shrinking makes them.
    pub(crate) fn note_run_time(&self, signature: &Signature, time: Duration) {
        self.state().run_times.entry(signature.clone()).and_modify(|it| *it = time.min(*it));
    }

    /// Notes that the first log of a failure is explained, and needs no shrinking.
    pub(crate) fn settle(&self, signature: &Signature) {
        self.state().settled.insert(signature.clone());
    }

    /// Number of the [settled](Journal::settle) failures.
    pub(super) fn count_settled(&self) -> usize {
        self.state().settled.len()
    }

    /// Lets a failure be shrunk again, since an earlier run of the sweep shows it.
    pub(super) fn reopen(&self, signature: &Signature) {
        self.state().shrunk.remove(signature);
    }

    /// True if a failure is [settled](Journal::settle).
    pub(crate) fn is_settled(&self, signature: &Signature) -> bool {
        self.state().settled.contains(signature)
    }

    /// Completes a failure that was shrunk before the campaign was resumed.
    pub(crate) fn restore(&self, signature: &Signature, found: &mut Found) -> bool {
        let finished = self.state().shrunk.get(signature).cloned();
        finished.map(|finished| finished.complete(found)).is_some()
    }

    /// The path of a log, named after scenario, bug, failure and seed.
    fn path(&self, signature: &Signature, seed: u64) -> PathBuf {
        let violation = without_need(signature).to_string();
        let words = file_name(self.scenario.name(), self.scenario.planted, &violation);
        self.options.out.join(format!("{words}-{seed}.json"))
    }
}
