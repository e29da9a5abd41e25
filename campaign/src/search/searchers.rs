//! Gives the [searchers](stormglass_searchers) of a campaign their results, and counts their failures.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use stormglass_machine::Time;
use stormglass_searchers::{
    Depth, Made, Pass, Progress, Rules, Run, SEARCHERS, Scheduler, System, Work,
};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{GapKind, KnownFailure, Outcome, Signature};

use super::bases::Bases;
use super::changes::changed_work;
use super::context::{Campaign, Extras};
use super::verdict::failure_of;
use crate::clock::Stopwatch;
use crate::options::{MANY_SEEDS, Options};
use crate::results::{Hit, Part, SweptPart};
use crate::tested::Tested;
use crate::worker::{Ended, Runner};

/// A campaign of fewer seeds repeats some of them, or tries a manifest out. It has no sweep by default.
const FEWEST_SEEDS: u64 = 10;
/// Most swept runs for each seed by default. They cost about as much as the seed.
const RUNS_PER_SEED: u64 = 5;

/// The user's choice of a sweep.
#[derive(Clone, Copy, Debug, Default)]
pub struct SweepSize {
    /// Most runs, in place of the usual number.
    pub runs: Option<u64>,
    /// Applications also get each fault at each step. It has no limit by default.
    pub is_unreduced: bool,
}

impl SweepSize {
    /// The extras of a campaign with this sweep.
    pub fn extras(self, options: &Options) -> Extras<'static> {
        let seeds = options.seeds.end - options.seeds.start;
        let (swept_runs, depth) = match (self.runs, seeds) {
            _ if self.is_unreduced => (self.runs.unwrap_or(u64::MAX), Depth::Unreduced),
            (Some(u64::MAX), _) if options.time_limit.is_none() => (u64::MAX, Depth::Reduced),
            (Some(runs), _) => (runs, Depth::Checked),
            (None, ..FEWEST_SEEDS) => (0, Depth::Checked),
            (None, ..MANY_SEEDS) => (seeds * RUNS_PER_SEED, Depth::Checked),
            (None, _) => (seeds.saturating_mul(RUNS_PER_SEED), Depth::Open),
        };
        Extras { swept_runs, depth, first_seed: options.seeds.start, ..Extras::default() }
    }
}

/// The searchers of a campaign.
pub struct Searchers {
    pub(super) scheduler: Scheduler,
    /// Its results are in the scheduler.
    pub(super) part: SweptPart,
    pub(super) bases: Bases,
    pub(super) changed_files: BTreeSet<String>,
    /// Their scenario has [deferred](super::Split::First) its scripts.
    lacks_scripts: bool,
    /// No run is left that comes before the scripts.
    pub(super) awaits_scripts: bool,
}

/// The failure of a searcher's run, if it has one.
fn hit_of(run: &Run, made: &Made) -> Option<(Signature, Hit)> {
    let ended = Ended::new(run.proposal.spec.seed, made.observed.outcome.clone());
    let (signature, hit) = failure_of(Ended { fatal: made.fatal.clone(), ..ended }, None)?;
    Some((signature, Hit { swept: Some(run.clone()), ..hit }))
}

impl Searchers {
    /// Continues after earlier results. The work that runs code in one of the `changed_files` comes first. Returns nothing if the scenario has no searchers.
    pub(crate) fn new(
        scenario: Tested<'_>,
        options: &Options,
        extras: Extras<'_>,
        mut part: SweptPart,
        changed_files: &BTreeSet<String>,
    ) -> Option<Searchers> {
        // A merge only counts the runs of its parts.
        if extras.swept_runs > 0 {
            part.depth = extras.depth;
            // A ledger continues the random runs of its first night.
            if part.earlier_runs == 0 {
                part.first_seed = extras.first_seed;
            }
            let tables = options.known.iter().filter_map(KnownFailure::table_of);
            part.wrong_tables = tables.map(str::to_owned).collect();
        }
        let mut system = System::of(scenario.scenario(), part.depth).filter(|_| !options.beyond)?;
        system.first_seed = part.first_seed;
        system.workload.ignored.tables.extend(part.wrong_tables.iter().cloned());
        if let Some(diagnoser) = extras.diagnoser.filter(|_| system.workload.is_self_contained) {
            system.changed = changed_work((scenario, options), &system, diagnoser, changed_files);
        }
        let rules = Rules {
            most: extras.swept_runs,
            earlier: part.earlier_runs,
            part: extras.part,
            known: options.known.clone(),
            strict: options.strict,
            is_timed: options.time_limit.is_some(),
        };
        let results = std::mem::take(&mut part.results);
        let scheduler = Scheduler::new(SEARCHERS, &system, rules, results);
        Some(Searchers {
            scheduler,
            part,
            bases: Bases::default(),
            changed_files: changed_files.clone(),
            lacks_scripts: extras.split.lacks_scripts(),
            awaits_scripts: false,
        })
    }

    /// The next work for a thread. The last pass and the seeds wait for deferred scripts.
    pub(super) fn next_work(&mut self, has_seeds: bool) -> Work {
        if !self.lacks_scripts {
            return self.scheduler.next(has_seeds);
        }
        let is_late = |run: &Run| {
            run.proposal.target.as_ref().is_some_and(|it| it.pass.is_none_or(|it| it == Pass::Rest))
        };
        match self.scheduler.next(false) {
            Work::Run(run) if is_late(&run) => self.scheduler.put_back(&run),
            Work::Done => {}
            work => return work,
        }
        self.awaits_scripts = true;
        Work::Done
    }

    /// The searchers of a coordinator.
    pub fn of(scenario: Tested<'_>, options: &Options, size: SweepSize) -> Option<Searchers> {
        let extras = Some(size.extras(options)).filter(|it| it.swept_runs > 0)?;
        Searchers::new(scenario, options, extras, SweptPart::default(), &BTreeSet::new())
    }

    /// Number of the searchers that a campaign may have.
    pub const COUNT: usize = stormglass_searchers::SEARCHER_COUNT;

    /// Takes the next run, unless it needs the results of others.
    pub fn take(&mut self) -> Option<Run> {
        if let Work::Run(run) = self.scheduler.next(false) { Some(*run) } else { None }
    }

    /// Takes the result of a run from a part of [`Part::of_runs`]. The search goes on if the part lacks it.
    pub fn add_from(&mut self, run: &Run, part: &Part) {
        let results = part.swept.as_ref().map(|it| &it.results);
        match results.and_then(|it| it.get(&run.proposal.spec)).filter(|it| it.is_plausible()) {
            Some(made) => {
                let each = part.elapsed().div_f64(part.seeds().len().max(1) as f64);
                self.add(run, made.clone(), each);
            }
            None => self.scheduler.skip(run),
        }
    }

    /// Takes the result of a run, which has taken this share of the real time. Returns its failure.
    pub(super) fn add(
        &mut self,
        run: &Run,
        mut made: Made,
        took: Duration,
    ) -> Option<(Signature, Hit)> {
        let failure = hit_of(run, &made);
        let basis = self.bases.entry(run.proposal.request).or_default();
        basis.sources.extend(made.observed.sources.drain(..));
        basis.scope.extend(made.observed.scope.iter().cloned());
        self.part.scope.extend(made.observed.scope.drain(..));
        self.part.skipped.remove(&run.proposal.request);
        self.part.elapsed = self.part.elapsed.saturating_add(took);
        self.scheduler.add(run, made);
        failure
    }

    /// The runs that have a failure, in the order in which a report prefers them.
    pub(super) fn runs_with(&self, signature: &Signature) -> Vec<Run> {
        let all = self.scheduler.failures().filter_map(|(run, made)| hit_of(&run, made));
        let mut hits = Vec::from_iter(all.filter(|it| it.0 == *signature).map(|it| it.1));
        hits.sort_by_key(|it| it.follows_known);
        hits.into_iter().filter_map(|it| it.swept).collect()
    }

    /// True if a run has shown a new failure.
    pub fn have_failed(&self) -> bool {
        self.scheduler.has_failed()
    }

    pub(super) fn progress(&self) -> Progress {
        self.scheduler.progress()
    }

    /// The results so far.
    pub(crate) fn results(&self) -> SweptPart {
        let mut hits = BTreeMap::new();
        let mut missed = BTreeSet::new();
        for (run, made) in self.scheduler.failures() {
            let Some((signature, hit)) = hit_of(&run, made) else { continue };
            // Samples follow all other runs of their searcher.
            if run.proposal.is_sample && !hits.contains_key(&signature) {
                missed.insert(signature.to_string());
            }
            hit.add_to(&mut hits, signature);
        }
        // A part may have made a run that the whole search does not need. Its failure is real all the same.
        for (signature, hit) in &self.part.hits {
            hits.entry(signature.clone()).or_insert_with(|| Hit { count: 1, ..hit.clone() });
        }
        let (results, mut progress) = (self.scheduler.results().clone(), self.progress());
        if self.lacks_scripts {
            // The number of their runs is unknown, but the second pass is not complete without them.
            progress.left += 1;
            progress.passes[Pass::Races as usize][1] += 1;
            let gap =
                GapKind::Unfaulted.of("no script has had a run", "give the campaign more time");
            progress.coverage.gaps.insert(gap.to_string());
        }
        SweptPart {
            results,
            progress,
            table: self.scheduler.table(),
            hits,
            missed,
            ..self.part.clone()
        }
    }

    /// Adds the results so far to those of seeds.
    pub fn add_to(&self, part: Part) -> Part {
        Part { swept: Some(self.results()), ..part }
    }
}

/// See [`Part::of_runs`].
pub(crate) fn make_runs(campaign: &Campaign<'_>, runs: &[Run]) -> Part {
    let Campaign { scenario, options, ref processes, .. } = *campaign;
    let (watch, under_way, scope) = (Stopwatch::start(), AtomicU64::new(0), campaign.limit.scope());
    let (mut part, mut swept) = (Part::default(), SweptPart::default());
    let runner = scope.run(|| Runner::new(scenario, options, processes, &under_way, false));
    let Some(mut runner) = runner else { return part };
    for run in runs {
        let Some(ended) = runner.execute(&scope, &run.proposal.spec) else {
            if scope.run(cancel::check).is_none() {
                break;
            }
            // The coordinator would offer it for ever. Without a result, it counts as left.
            let outcome = Outcome { failure: None, chain: 0, events: 0, time: Time::ZERO };
            part.share.count(run.position, &outcome);
            continue;
        };
        part.share.count(run.position, &ended.outcome);
        swept.results.add(&run.proposal.spec, ended.made());
    }
    Part { elapsed: watch.elapsed(), swept: Some(swept), ..part }
}
