//! Small exhaustive worlds: all lists of a few faults at the beginning of a run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;
use stormglass_replay::{
    AnyWorld, Log, LogError, Need, Summary, shown, without_copy, words_of, write_new,
};
use stormglass_shrinker::{Bound, Budget, Exhausted, Run, Space};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{Deviation, GapKind, Outcome};

use crate::clock::Stopwatch;
use crate::progress::Counting;
use crate::registry::Runnable;
use crate::report::Gap;
use crate::shrink::{DeviationItem, exhaust};
use crate::tested::Tested;
use crate::words::{counted, file_name};

/// The runs that [`SmallWorld::exhaust`] tries, in the smallest cluster of a scenario.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SmallWorld {
    /// Maximum number of faults in a run.
    pub faults: usize,
    /// The faults are the candidates of the events up to this time. Each run continues to its end.
    pub until: Duration,
    /// Names of the fault families, as in logs. All if it is empty.
    pub families: Vec<String>,
    /// Number of requests: the first ones of the seed, evenly spaced within the time of the faults.
    pub requests: u32,
    /// The seed of the requests and of the nodes' random numbers.
    pub seed: u64,
    /// Show progress on standard error, if that is a terminal.
    pub progress: bool,
}

/// The result of trying the runs of a [`SmallWorld`].
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Certificate {
    /// No list of fewer faults than this fails. A list is not extended if another one has made the same run.
    pub none_below: usize,
    /// Number of nodes.
    pub nodes: u32,
    /// Number of requests in each run.
    pub requests: usize,
    /// The fault families that had candidates.
    pub families: BTreeSet<String>,
    /// Number of lists that were run.
    pub lists: u64,
    /// Number of different runs among them.
    pub runs: u64,
    /// Number of lists whose run ended early with a known defect.
    pub known: u64,
    /// Real time.
    pub elapsed_s: f64,
    /// A failing run with the fewest faults.
    pub counterexample: Option<Counterexample>,
    /// The reasons why a search without a counterexample shows less than it seems to, the largest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<Gap>,
}

/// A failing run of a [`SmallWorld`].
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Counterexample {
    /// Its log.
    pub log: PathBuf,
    /// Its summary.
    pub summary: Summary,
}

/// The reason why a [`SmallWorld`] has no result.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ExhaustError {
    /// The fault-free run has no candidates of a family.
    #[error(
        "the fault-free run has no candidates of the family {name:?} in this time; name none, or choose among {offered:?}"
    )]
    Family {
        /// The family.
        name: String,
        /// The families that have candidates.
        offered: Vec<String>,
    },
    /// The time is longer than the fault phase, which has this length.
    #[error("the fault phase of this scenario ends at {0:?}; choose a time up to that")]
    TooLong(Duration),
    /// No run was checked to its end.
    #[error("each run ends early with a known defect; choose another seed or fewer requests")]
    OnlyKnownDefects,
    /// A run failed only once.
    #[error(
        "a failing run passes when it is repeated; find the nondeterminism with `campaign --twice`"
    )]
    NotDeterministic,
    /// The log of a failure cannot be written.
    #[error(transparent)]
    Log(#[from] LogError),
}

impl SmallWorld {
    /// At most so many faults of all families up to this time, with two requests of seed 0.
    pub fn new(faults: usize, until: Duration) -> SmallWorld {
        SmallWorld { faults, until, families: Vec::new(), requests: 2, seed: 0, progress: false }
    }

    /// Runs all lists, the shortest first, until one fails or the budget ends. Writes the log of a failure to a folder.
    ///
    /// # Errors
    ///
    /// See [`ExhaustError`].
    pub fn exhaust(
        &self,
        scenario: &dyn Runnable,
        budget: Budget<'_>,
        out: &Path,
    ) -> Result<Certificate, ExhaustError> {
        let (watch, runnable, scenario) = (Stopwatch::start(), scenario, scenario.tested());
        let mut lists = Lists {
            small: self,
            world: &*scenario.scenario().world(false),
            requests: Vec::new(),
            families: BTreeMap::new(),
            known: 0,
            has_network_fault: false,
            failed: None,
            progress: Counting::new(self.progress),
        };
        lists.prepare()?;
        let bound = Bound { items: self.faults, cost: u64::MAX, to_the_end: true };
        let Exhausted { found, sizes, candidates, runs } = exhaust(bound, budget, &mut lists);
        if candidates > 0 && lists.known == candidates {
            return Err(ExhaustError::OnlyKnownDefects);
        }
        let found = found.map(|(faults, _)| faults);
        let nodes = *scenario.nodes().start();
        Ok(Certificate {
            gaps: if found.is_none() { lists.gaps(runnable, nodes) } else { Vec::new() },
            none_below: found.as_ref().map_or(sizes, Vec::len),
            counterexample: found
                .map(|faults| lists.write(scenario, &faults, budget, out))
                .transpose()?,
            nodes,
            requests: lists.requests.len(),
            families: lists.families.into_values().filter(|name| self.has(name)).collect(),
            lists: candidates,
            runs,
            known: lists.known,
            elapsed_s: watch.elapsed().as_secs_f64(),
        })
    }

    fn has(&self, family: &String) -> bool {
        self.families.is_empty() || self.families.contains(family)
    }
}

/// The lists of a small world.
struct Lists<'w> {
    small: &'w SmallWorld,
    world: &'w (dyn AnyWorld + 'w),
    requests: Vec<Deviation>,
    /// The name of each variant that was a candidate.
    families: BTreeMap<u32, String>,
    known: u64,
    /// A fault of the network was a candidate of a chosen family.
    has_network_fault: bool,
    /// The outcome of the best list that fails.
    failed: Option<Outcome>,
    progress: Counting,
}

impl<'w> Lists<'w> {
    /// Draws the requests, and checks the time and the families.
    fn prepare(&mut self) -> Result<(), ExhaustError> {
        let SmallWorld { until, requests, seed, ref families, .. } = *self.small;
        let scenario = self.world.scenario();
        let (nodes, fault_phase) = (*scenario.nodes().start(), scenario.settings().storm);
        if until > fault_phase {
            return Err(ExhaustError::TooLong(fault_phase));
        }
        self.requests = self.world.record(seed, None).deviations;
        self.requests.retain(|deviation| matches!(deviation, Deviation::Request { .. }));
        self.requests.sort_by_key(Deviation::at);
        self.requests.truncate(requests as usize);
        let distance = until / (self.requests.len() as u32 + 1);
        for (request, nth) in self.requests.iter_mut().zip(1..) {
            if let Deviation::Request { at, node, .. } = request {
                (*at, node.0) = (distance * nth, node.0 % nodes);
            }
        }
        self.offers(&[], u64::MAX);
        let offered: Vec<_> = self.families.values().cloned().collect();
        match families.iter().find(|name| !offered.contains(name)) {
            Some(name) => Err(ExhaustError::Family { name: name.clone(), offered }),
            None => Ok(()),
        }
    }

    /// The gaps of a search in a cluster of this size that has found no failure.
    fn gaps(&self, scenario: &dyn Runnable, nodes: u32) -> Vec<Gap> {
        let mut gaps = Vec::new();
        // Lists raise no counters, so the seed shows the gaps of programs. Its history is longer than those of the lists.
        if self.world.scenario().hooks().strategy().is_some() {
            gaps = scenario.run_with_scope(self.small.seed, false).1.gaps;
            gaps.retain(|gap| gap.kind != GapKind::Undecided);
        }
        let wants_faults = self.small.faults > 0;
        if wants_faults && !self.families.values().any(|name| self.small.has(name)) {
            gaps.push(Gap::new(GapKind::Unfaulted, "no fault was tried", "choose a later time"));
        } else if wants_faults && nodes > 1 && !self.has_network_fault {
            let remedy = match self.small.families.is_empty() {
                true => "choose a seed, requests or a time with which the nodes send messages",
                false => "add a family such as `message`",
            };
            gaps.push(Gap::new(GapKind::Unfaulted, "no fault of the network was tried", remedy));
        }
        if self.known > 0 {
            let text = format!("{} ended early with a known defect", counted(self.known, "run"));
            gaps.push(Gap::new(GapKind::Unchecked, text, ""));
        }
        gaps.sort_by_key(|gap| gap.kind);
        gaps
    }

    fn plan(&self, faults: &[DeviationItem<'w>]) -> Vec<Deviation> {
        self.requests.iter().chain(faults.iter().map(|fault| &fault.deviation)).cloned().collect()
    }

    /// The smallest limit of events with which the run of a plan passes the time of the faults, or ends.
    fn horizon(&self, plan: &[Deviation]) -> u64 {
        let run = |most| self.world.replay(self.small.seed, plan, most).outcome;
        let (mut low, mut high) = (1, run(u64::MAX).events + 1);
        while low < high {
            let middle = low.midpoint(high);
            match u128::from(run(middle).time.as_nanos()) > self.small.until.as_nanos() {
                true => high = middle,
                false => low = middle + 1,
            }
        }
        low
    }

    fn write(
        &self,
        scenario: Tested<'_>,
        faults: &[DeviationItem<'w>],
        budget: Budget<'_>,
        out: &Path,
    ) -> Result<Counterexample, ExhaustError> {
        let world = self.world;
        let outcome = self.failed.clone().expect("a list has failed");
        let log = scenario.log_in_time(world, (self.small.seed, self.plan(faults), outcome), None);
        let summary = log.as_ref().and_then(|log| {
            cancel::catch(|| world.summary_while(log, &|| budget.allows(0)))
                .unwrap_or_else(|| Some(bare_summary(world, log)))
        });
        let (log, summary) = log.zip(summary).ok_or(ExhaustError::NotDeterministic)?;
        let name = file_name(scenario.name(), scenario.planted, &log.signature().to_string());
        let path = out.join(format!("{name}-exhaustive.json"));
        let written = write_new(&path, &world.encode(&path, &log)?)?;
        Ok(Counterexample { log: without_copy(&path, written), summary })
    }
}

impl<'w> Space<DeviationItem<'w>> for Lists<'w> {
    fn run(&mut self, faults: &[DeviationItem<'w>], below: u64) -> Run {
        self.progress.one_more(faults.len());
        let outcome = self.world.replay(self.small.seed, &self.plan(faults), below).outcome;
        let is_known = outcome.failure.as_ref().map(|failure| failure.violation.known);
        self.known += u64::from(is_known == Some(true));
        let Outcome { chain, events, .. } = outcome;
        let cost = (is_known == Some(false) && events < below).then_some(events);
        if cost.is_some() {
            self.failed = Some(outcome);
        }
        Run { which: chain, cost }
    }

    fn offers(&mut self, faults: &[DeviationItem<'w>], below: u64) -> Vec<DeviationItem<'w>> {
        // One failure is enough.
        if below < u64::MAX {
            return Vec::new();
        }
        let (world, plan) = (self.world, self.plan(faults));
        let mut offers = world.menu(self.small.seed, &plan, self.horizon(&plan)).deviations;
        offers.retain(|offer| {
            !matches!(offer, Deviation::Nodes { .. })
                && offer.at().is_none_or(|at| at <= self.small.until)
                && self.small.has(
                    self.families.entry(offer.variant()).or_insert_with(|| family(world, offer)),
                )
        });
        self.has_network_fault |= offers.iter().any(is_of_network);
        offers.into_iter().map(|deviation| DeviationItem { deviation, world }).collect()
    }
}

/// True for a fault of messages or of links.
fn is_of_network(fault: &Deviation) -> bool {
    use Deviation::*;
    matches!(fault, Message(_) | Cut(_) | Clog(_) | Throttle(_) | SlowLink(_) | Plane(_))
}

/// The violation and the deviations of a log: a summary that takes no run.
fn bare_summary(world: &dyn AnyWorld, log: &Log) -> Summary {
    let need = |one| Need { deviation: shown(&words_of(one, world)), without: None };
    let (violated, needs) =
        (shown(&log.signature().to_string()), log.deviations.iter().map(need).collect());
    let (steps, irrelevant, stops, repeats, states) = Default::default();
    Summary { violated, needs, steps, irrelevant, stops, repeats, states }
}

/// The name of a fault's family: its first key in a log.
fn family(world: &dyn AnyWorld, fault: &Deviation) -> String {
    let json = world.to_json(std::slice::from_ref(fault)).expect("a fault has no request");
    json.split('"').nth(1).unwrap_or_default().to_owned()
}
