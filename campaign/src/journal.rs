//! The files of a running campaign: a log for each distinct failure as soon as it is found, and a
//! checkpoint.
//!
//! The thread that finds a failure writes its log before anything is shrunk, so that no way to end
//! the process loses it. A checkpoint covers a whole number of seeds: all threads finish their
//! blocks before it is written, so that a resumed campaign runs each seed exactly once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::{AnyWorld, Log, LogError, Summary, without_copy, write_new, write_whole};
use stormglass_simulator::{Deviation, FatalStep, NOT_DETERMINISTIC, Signature};

use crate::checkpoint::{Identity, Place, ResumeError};
use crate::progress::note;
use crate::report::ShrunkSize;
use crate::search::End;
use crate::share::{Hit, Share, entries};
use crate::shrink::ShrunkLog;
use crate::symptoms::Symptoms;
use crate::tested::Tested;
use crate::triage::MOST_SHRUNK;
use crate::{Found, Options};

/// The files of a running campaign.
pub(crate) struct Journal<'o> {
    options: &'o Options,
    state: Mutex<State>,
    is_resumed: bool,
    identity: Identity,
    checkpoint: Option<Place>,
    /// Number of failures that may still get a log before they are shrunk.
    left: AtomicUsize,
}

/// The progress of a campaign, as checkpoints keep it.
#[derive(Default, Serialize, Deserialize)]
struct State {
    search: Searched,
    /// The logs that this campaign has written, and may therefore replace.
    #[serde(with = "entries")]
    logs: BTreeMap<Signature, Written>,
    /// The failures that are shrunk.
    #[serde(with = "entries")]
    shrunk: BTreeMap<Signature, Shrunk>,
    /// The failures whose first log this process has tried to write.
    #[serde(skip)]
    tried: BTreeSet<Signature>,
}

impl State {
    /// Returns true at the first call for a failure without a log.
    fn is_new(&mut self, signature: &Signature) -> bool {
        !self.logs.contains_key(signature) && self.tried.insert(signature.clone())
    }
}

/// The progress of a search.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Searched {
    /// All seeds before this one were run.
    pub(crate) next: u64,
    pub(crate) share: Share,
    pub(crate) elapsed: Duration,
    /// Set once the search has ended.
    pub(crate) end: Option<End>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Written {
    seed: u64,
    path: PathBuf,
}

#[derive(Serialize, Deserialize)]
struct Shrunk {
    path: PathBuf,
    size: ShrunkSize,
    story: Vec<String>,
    #[serde(default)]
    summary: Option<Summary>,
    #[serde(default)]
    next: Vec<String>,
    #[serde(default)]
    symptoms: Symptoms,
    #[serde(default)]
    trouble: Option<String>,
}

/// The longest name of a log before its seed, in bytes; file systems take 255.
const LONGEST_NAME: usize = 160;

/// A file name without extension, of lower-case words in any script: the scenario, its planted bug and more.
/// It never begins with a dash, which commands would take for an option.
pub(crate) fn file_name(scenario: &str, planted: Option<&str>, more: &str) -> String {
    let planted = planted.map(|bug| format!("{bug}-")).unwrap_or_default();
    let text = format!("{scenario}-{planted}{more}");
    let words =
        text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("-").to_lowercase();
    match name[..name.floor_char_boundary(LONGEST_NAME)].trim_end_matches('-') {
        "" => "scenario".to_owned(),
        name => name.to_owned(),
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
    pub(crate) fn open(scenario: Tested<'_>, options: &'o Options) -> Result<Self, ResumeError> {
        let identity = Identity::new(scenario, options);
        if !options.resume && options.checkpoint.is_none() {
            return Ok(Journal::new(options, identity, None, None));
        }
        let (place, earlier) = Place::find(&identity, &options.out, options.resume)?;
        Ok(Journal::new(options, identity, Some(place), earlier.filter(|_| options.resume)))
    }

    /// The journal of a campaign whose seeds run elsewhere. Its checkpoint only lists the logs.
    pub(crate) fn of_parts(scenario: Tested<'_>, options: &'o Options) -> Self {
        let identity = Identity::new(scenario, options);
        let find = |_| Place::find(&identity, &options.out, false).ok();
        let (place, earlier) = options.checkpoint.and_then(find).unzip();
        Journal::new(options, identity, place, earlier.flatten())
    }

    fn new(
        options: &'o Options,
        identity: Identity,
        checkpoint: Option<Place>,
        earlier: Option<State>,
    ) -> Self {
        let fresh = State {
            search: Searched { next: options.seeds.start, ..Searched::default() },
            ..State::default()
        };
        let is_resumed = earlier.is_some();
        let state = earlier.unwrap_or(fresh);
        let left = AtomicUsize::new(MOST_SHRUNK.saturating_sub(state.logs.len()));
        let state = Mutex::new(state);
        Journal { options, state, is_resumed, identity, checkpoint, left }
    }

    /// The same journal for a search that writes no logs.
    pub(crate) fn without_logs(self) -> Self {
        Journal { left: AtomicUsize::new(0), ..self }
    }

    /// Renames the checkpoint of an earlier campaign that is not resumed: hours of work may be in it.
    pub(crate) fn keep_earlier(&self) {
        let Some(place) = self.checkpoint.as_ref().filter(|_| !self.is_resumed) else { return };
        if let Some(kept) = place.keep_earlier()
            && self.options.progress
        {
            let (kept, path) = (kept.display(), place.path().display());
            note(&format!(
                "{kept}: is the checkpoint of an earlier campaign; to resume that, rename it to {path}"
            ));
        }
    }

    /// Returns true if it continues the campaign of another process.
    pub(crate) fn is_resumed(&self) -> bool {
        self.is_resumed
    }

    /// The world in which its seeds are run.
    pub(crate) fn world<'s>(&self, scenario: Tested<'s>) -> Box<dyn AnyWorld + 's> {
        self.options.world(scenario)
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

    fn save(&self, state: &State) {
        let Some(place) = &self.checkpoint else { return };
        if let Err(error) = place.write(&self.identity, state)
            && self.options.progress
        {
            note(&format!("no checkpoint: {error}"));
        }
    }

    /// Removes the checkpoint.
    pub(crate) fn discard(self) {
        if let Some(place) = self.checkpoint {
            // A short campaign has none.
            let _ = std::fs::remove_file(place.path());
        }
    }

    /// Writes the log of a new failure before it is shrunk, and returns a line about it.
    pub(crate) fn found(
        &self,
        scenario: Tested<'_>,
        signature: &Signature,
        hit: &Hit,
    ) -> Option<String> {
        if !self.state().is_new(signature) {
            return None;
        }
        let one_less = |left: usize| left.checked_sub(1);
        self.left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, one_less).ok()?;
        let (name, seed) = (scenario.name(), hit.seed);
        let world = self.options.world(scenario);
        let log = match self.unshrunk(scenario, &*world, signature, hit) {
            None => "there is no log, since it is not the same run each time".to_owned(),
            Some(log) => match self.write_new(scenario, &*world, &log) {
                Err(error) => format!("the log could not be written: {error}"),
                Ok(path) => {
                    let line = format!("{}, not yet shrunk", path.display());
                    let mut state = self.state();
                    state.logs.insert(signature.clone(), Written { seed, path });
                    self.save(&state);
                    line
                }
            },
        };
        Some(format!("{name}: VIOLATED in seed {seed}: {signature}: {log}"))
    }

    /// The log of a failure before it is shrunk; nothing if it is not the same run each time.
    pub(crate) fn unshrunk(
        &self,
        scenario: Tested<'_>,
        world: &dyn AnyWorld,
        signature: &Signature,
        hit: &Hit,
    ) -> Option<Log> {
        if signature.property == NOT_DETERMINISTIC {
            return None;
        }
        let fatal = hit.fatal.as_ref();
        let mut recorded = world.record(hit.seed, fatal);
        if let Some(fatal) = fatal {
            // The recording has deviations after the step.
            retain_reached(world, hit.seed, &mut recorded.deviations, fatal);
        }
        let again = recorded.outcome.failure.as_ref()?.signature();
        let same = again == *signature && recorded.outcome.chain == hit.chain;
        same.then(|| scenario.log_of(world, hit.seed, recorded.deviations, fatal))?
    }

    /// Writes a log that has no file yet.
    fn write_new(
        &self,
        scenario: Tested<'_>,
        world: &dyn AnyWorld,
        log: &Log,
    ) -> Result<PathBuf, LogError> {
        let path = self.path(scenario, &log.signature(), log.seed);
        write_new(&path, &world.encode(&path, log)?)
    }

    /// Writes the log of a fatal step that was met with these deviations.
    pub(crate) fn fatal(
        &self,
        scenario: Tested<'_>,
        world: &dyn AnyWorld,
        seed: u64,
        mut deviations: Vec<Deviation>,
        fatal: &FatalStep,
    ) -> Option<PathBuf> {
        retain_reached(world, seed, &mut deviations, fatal);
        let log = scenario.log_of(world, seed, deviations, Some(fatal))?;
        let written = self.write_new(scenario, world, &log).ok()?;
        Some(without_copy(&self.path(scenario, &log.signature(), seed), written))
    }

    /// Takes over the log of a failure from an earlier process, to replace it by a smaller one.
    pub(crate) fn adopt(&self, signature: &Signature, seed: u64, path: PathBuf) {
        self.state().logs.insert(signature.clone(), Written { seed, path });
    }

    /// Replaces the log of a failure by a smaller one, which is named after the lowest seed.
    pub(crate) fn improve(
        &self,
        (scenario, world): (Tested<'_>, &dyn AnyWorld),
        (signature, seed): (&Signature, u64),
        log: &Log,
    ) -> Result<PathBuf, LogError> {
        let first = self.state().logs.get(signature).cloned();
        if let Some(Written { path, .. }) = first.as_ref().filter(|first| first.seed == seed) {
            write_whole(path, &world.encode(path, log)?)?;
            return Ok(path.clone());
        }
        let wanted = self.path(scenario, signature, seed);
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

    /// Replaces the log of a failure by the result of shrinking.
    pub(crate) fn replace(
        &self,
        scenario: Tested<'_>,
        world: &dyn AnyWorld,
        signature: &Signature,
        ShrunkLog { log, size }: &ShrunkLog,
        found: &Found,
    ) -> Result<PathBuf, LogError> {
        let seed = found.seed;
        let written = self.improve((scenario, world), (signature, seed), log)?;
        // An earlier run of the same campaign may have written the same log.
        let path = without_copy(&self.path(scenario, signature, seed), written.clone());
        let mut state = self.state();
        match path == written {
            true => state.logs.insert(signature.clone(), Written { seed, path: written }),
            false => state.logs.remove(signature),
        };
        // A failure that Ctrl-C has left half shrunk is shrunk again when the campaign is resumed.
        if !self.options.stopped() {
            let (path, story, size) = (path.clone(), log.story.clone(), *size);
            let (summary, next) = (found.summary.clone(), found.next.clone());
            let (symptoms, trouble) = (found.symptoms.clone(), found.trouble.clone());
            let shrunk = Shrunk { path, size, story, summary, next, symptoms, trouble };
            state.shrunk.insert(signature.clone(), shrunk);
        }
        self.save(&state);
        Ok(path)
    }

    /// The name of the planted bug.
    pub(crate) fn planted(&self) -> Option<&str> {
        self.identity.planted.as_deref()
    }

    /// The log of a failure, if this campaign has written one.
    pub(crate) fn log(&self, signature: &Signature) -> Option<PathBuf> {
        self.state().logs.get(signature).map(|written| written.path.clone())
    }

    /// Completes a failure that was shrunk before the campaign was resumed.
    pub(crate) fn restore(&self, signature: &Signature, found: &mut Found) -> bool {
        let state = self.state();
        let Some(shrunk) = state.shrunk.get(signature) else { return false };
        let Shrunk { path, size, story, summary, next, symptoms, trouble } = shrunk;
        found.trouble.clone_from(trouble);
        found.symptoms.clone_from(symptoms);
        found.next.clone_from(next);
        found.set_shrunk(*size, story.clone(), summary.clone());
        found.log = Some(path.clone());
        true
    }

    /// The path of a log, named after scenario, bug, failure and seed.
    fn path(&self, scenario: Tested<'_>, signature: &Signature, seed: u64) -> PathBuf {
        let words = file_name(scenario.name(), self.planted(), &signature.to_string());
        self.options.out.join(format!("{words}-{seed}.json"))
    }
}
