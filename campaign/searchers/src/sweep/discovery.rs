//! Breaks the steps that only seeds reach, such as those of a compaction, or of a member that catches up.
//!
//! The sweep knows only the steps of single requests. This searcher lists the steps of whole seeds, and remembers their kinds. For
//! a new kind, it repeats the seed with one more fault, from a snapshot just before that step.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::internal::steps::{Action, Actor, Listing, Step, Way};

use super::general::faults_of;
use super::roles::{Roles, first_run, is_application};
use super::waves::Targets;
use crate::{Coverage, Proposal, Searcher, System};

/// Few campaigns run these seeds themselves, so each list also counts as a further seed.
const FIRST_SEED: u64 = 240_000_000;
/// The results of a search stay in its ledger, so it must end.
const MOST_SEEDS: u64 = 2_000;
/// The fewest and the most seeds that a wave lists. Later waves are wider, so that they keep many threads busy.
const SEEDS_OF_WAVE: (u64, u64) = (2, 32);
/// For each of those seeds, a wave has up to so many runs with a further fault.
const FAULTS_PER_SEED: u64 = 8;
/// One of its runs counts as so many runs of a single request.
const COST: u64 = 25;

/// The number of the earlier faults of a step, and true if the step is a message.
type Rank = (usize, bool);

struct Discovery {
    system: System,
    /// The latest wave.
    runs: Vec<RunSpec>,
    /// The seed of the next list. It is unknown until the first run has shown a system with files of its own.
    next_seed: Option<u64>,
    kinds: BTreeSet<u64>,
    /// Number of the kinds that seeds have added.
    discovered: u64,
    /// The runs that wait, by their ranks. The latest discovery is the rarest, and comes first.
    waiting: BTreeMap<Rank, Vec<Proposal>>,
    targets: Targets,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    system.has_open_sweep().then_some(())?;
    let (runs, next_seed, kinds, discovered, waiting, targets) = Default::default();
    Some(Box::new(Discovery {
        system: system.clone(),
        runs,
        next_seed,
        kinds,
        discovered,
        waiting,
        targets,
    }))
}

fn listing(seed: u64) -> RunSpec {
    RunSpec { listing: Some(Listing { first: 1, ..Listing::default() }), ..RunSpec::of_seed(seed) }
}

/// The kind of a step of a server. Messages and calls have too many contexts, so only their places count.
fn kind_of(step: &Step) -> Option<u64> {
    let kind = if step.action.is_on_file() { step.id.key } else { step.place };
    let is_breakable = step.ways.iter().any(|it| breaks(*it, step));
    (step.actor == Actor::Server && is_breakable).then_some(kind)
}

/// The seed has its own faults of timing.
fn breaks(way: Way, step: &Step) -> bool {
    way == Way::Error || way.is_crash() && !matches!(step.action, Action::Receives(_))
}

impl Discovery {
    fn add(&mut self, seed: u64, step: &Step) {
        let target = self.targets.add(&step.name);
        for (nth, fault) in faults_of(step).filter(|it| breaks(it.way, step)).enumerate() {
            let spec = RunSpec { faults: vec![fault], ..RunSpec::of_seed(seed) };
            let run = Proposal { is_follow_up: true, ..Proposal::new(spec, target.clone()) };
            self.waiting.entry((nth, step.action.passage().is_some())).or_default().push(run);
        }
        self.discovered += 1;
    }

    fn next_wave(&mut self, first: u64) -> Vec<Proposal> {
        let seeds = ((first - FIRST_SEED) / 2).clamp(SEEDS_OF_WAVE.0, SEEDS_OF_WAVE.1);
        let waiting = self.waiting.values_mut().flat_map(|it| std::iter::from_fn(|| it.pop()));
        let mut wave = Vec::from_iter(waiting.take((seeds * FAULTS_PER_SEED) as usize));
        // Each run continues from a snapshot of the one before.
        wave.sort_by_key(|it| (it.spec.seed, it.spec.faults[0].at));
        let end = *self.next_seed.insert((first + seeds).min(FIRST_SEED + MOST_SEEDS));
        let list = |seed| {
            Proposal::new(listing(seed), self.targets.add(&format!("a step of seed {seed}")))
        };
        wave.extend((first..end).map(list));
        wave
    }
}

impl Searcher for Discovery {
    fn propose(&mut self) -> Vec<Proposal> {
        let wave = match self.next_seed {
            Some(seed) => self.next_wave(seed),
            // The sweep breaks the steps of this run.
            None if self.runs.is_empty() => vec![Proposal::new(first_run(&self.system), None)],
            None => Vec::new(),
        };
        self.runs = wave.iter().map(|it| it.spec.clone()).collect();
        wave.into_iter().map(|it| Proposal { is_sample: true, ..it }).collect()
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        let steps = &mut observed.steps;
        if self.next_seed.is_none() {
            let has_files = !Roles::of(&self.system, steps.iter()).writers.is_empty();
            let is_wanted = has_files && !is_application(&self.system, steps) && !has_failed;
            self.next_seed = is_wanted.then_some(FIRST_SEED);
            return self.kinds.extend(steps.iter().filter_map(kind_of));
        }
        observed.requests.clear();
        // A seed that fails would fail in the same way with most further faults.
        steps.retain(|it| !has_failed && kind_of(it).is_some_and(|it| self.kinds.insert(it)));
        steps.iter().for_each(|it| self.add(self.runs[position].seed, it));
    }

    fn coverage(&self) -> Coverage {
        Coverage { discovered: self.discovered, ..Coverage::default() }
    }

    fn share(&self) -> u64 {
        33
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep / COST
    }
}

#[cfg(test)]
mod tests;
