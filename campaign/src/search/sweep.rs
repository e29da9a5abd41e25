//! Makes the runs of a [sweep](stormglass_simulator::internal::strategy::sweep) on all threads.
//!
//! The sweep has the first turn. If that does not complete it, it takes turns with the seeds, since a large system has
//! thousands of steps, and its bug may need several faults. The turns change the time of a result, and not the result.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use stormglass_simulator::internal::strategy::sweep::{Sweep, Turn};

use super::context::{Campaign, Extras};
use super::nights::KeptSweep;
use super::seeds::{Stage, judge};
use crate::clock::Stopwatch;
use crate::options::Options;
use crate::results::{Hit, SweptPart};
use crate::worker::{Ended, Runner};

/// The least length of the first turn. The seeds start the system in each of their turns, so each further turn is twice as long.
const FIRST_TURN: Duration = Duration::from_secs(30);
/// The same for flows. One of their seeds costs as much as twenty swept runs, and its failure takes minutes to shrink.
const FIRST_TURN_OF_FLOWS: Duration = Duration::from_secs(300);
/// A campaign of fewer seeds repeats some of them, or tries a manifest out. It has no sweep by default.
const FEWEST_SEEDS: u64 = 10;
/// Most swept runs for each seed by default. They cost about as much as the seed.
const RUNS_PER_SEED: u64 = 5;
/// With a time limit of fewer fault-free runs than this, a sweep would leave no time for a seed. No first turn is shorter.
const FEWEST_STARTS: u32 = 4;
/// Interval at which a thread looks whether the others have completed a wave.
const POLL: Duration = Duration::from_millis(5);

/// The number of swept runs that a campaign makes at most, unless its user sets it.
pub fn usual_swept_runs(options: &Options) -> u64 {
    let seeds = options.seeds.end - options.seeds.start;
    if seeds < FEWEST_SEEDS { 0 } else { seeds.saturating_mul(RUNS_PER_SEED) }
}

/// A sweep under way.
pub(super) struct Sweeper {
    part: Mutex<SweptPart>,
    most: u64,
    kept: Option<KeptSweep>,
    /// The length of the next turn.
    turn: Duration,
}

impl Sweeper {
    /// Begins the sweep of a campaign, or continues an `earlier` one. Returns nothing if the campaign has none.
    pub(super) fn of(campaign: &Campaign<'_>, earlier: Option<SweptPart>) -> Option<Sweeper> {
        let Campaign { scenario, options, limit, extras: Extras { swept_runs: most, .. }, .. } =
            *campaign;
        let (time, left) = (limit.time.unwrap_or(Duration::MAX), limit.left());
        let has_time = left.is_none_or(|left| left >= (time - left) * FEWEST_STARTS);
        let is_wanted = most > 0 && !options.beyond && has_time;
        let new =
            || is_wanted.then(|| Sweep::new(scenario.scenario())).flatten().map(SweptPart::new);
        let workload = scenario.scenario().strategy().and_then(|it| it.swept.as_ref());
        let has_flows = workload.is_some_and(|it| it.is_self_contained);
        let least = if has_flows { FIRST_TURN_OF_FLOWS } else { FIRST_TURN };
        // The campaign has made one start so far, so another one takes about as long.
        let turn = least.max(limit.elapsed() * FEWEST_STARTS);
        let mut part = earlier.or_else(new)?;
        let kept = KeptSweep::of(campaign);
        if part.sweep.completeness().made == 0 {
            part = kept.as_ref().and_then(|it| it.read(options.progress)).unwrap_or(part);
        }
        Some(Sweeper {
            most: most.saturating_add(part.earlier_runs),
            part: part.into(),
            kept,
            turn,
        })
    }

    /// The results so far.
    pub(super) fn results(&self) -> SweptPart {
        self.lock().clone()
    }

    /// Leaves the results to the next night, if the campaign has a ledger.
    pub(super) fn keep(&self) {
        self.kept.iter().for_each(|kept| kept.write(&self.lock()));
    }

    fn lock(&self) -> MutexGuard<'_, SweptPart> {
        self.part.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Number of the runs that have ended.
    pub(super) fn made(&self) -> u64 {
        self.lock().sweep.completeness().made
    }

    pub(super) fn is_done(&self) -> bool {
        self.lock().sweep.is_done(self.most)
    }

    /// The length of the next turn of the sweep, and of that of the seeds after it, with so much time left.
    pub(super) fn next_turn(&mut self, left: Option<Duration>) -> Duration {
        let next = self.turn.saturating_mul(2);
        std::mem::replace(&mut self.turn, next).min(left.map_or(Duration::MAX, |left| left / 2))
    }

    /// Adds the real time of a turn, and returns the results so far.
    pub(super) fn end_turn(&self, began: Stopwatch) -> SweptPart {
        self.lock().elapsed += began.elapsed();
        self.results()
    }

    /// Makes runs until none is left or the turn ends.
    pub(super) fn work(&self, stage: &Stage<'_>, pause: &AtomicBool, under_way: &AtomicU64) {
        let Campaign { scenario, options, ref processes, .. } = *stage.campaign;
        let scope = &stage.scope();
        let runner = scope.run(|| Runner::new(scenario, options, processes, under_way, false));
        let Some(mut runner) = runner else { return };
        while !(stage.over)() && !pause.load(Ordering::Relaxed) && !self.is_done() {
            let Some(turn) = self.lock().sweep.take(self.most) else {
                std::thread::park_timeout(POLL);
                continue;
            };
            let watch = Stopwatch::start();
            match runner.sweep(scope, turn.run) {
                Some(ended) => self.add(stage, turn, ended, watch.elapsed()),
                None => return self.lock().sweep.put_back(turn),
            }
        }
    }

    fn add(&self, stage: &Stage<'_>, turn: Turn, mut ended: Ended, took: Duration) {
        let Stage { campaign: &Campaign { scenario, options, .. }, done, .. } = *stage;
        let mut swept = ended.swept.take().unwrap_or_default();
        let recorded = ended.plan.is_some().then(|| ended.clone());
        let failure = judge(ended, None).map(|(it, hit)| (it, Hit { swept: Some(turn), ..hit }));
        let is_new = failure.as_ref().is_some_and(|(it, hit)| !hit.is_known(it, options));
        let mut part = self.lock();
        let step = part.sweep.step_of(&turn).map(str::to_owned);
        part.scope.extend(swept.scope.drain(..));
        part.sweep.add(scenario.scenario(), turn, swept, is_new);
        done.note_sweep(part.sweep.completeness(), took);
        let Some((signature, hit)) = failure else { return };
        hit.clone().add_to(&mut part.hits, signature.clone());
        drop(part);
        if is_new && done.distinct(&signature) {
            let name = scenario.name();
            step.inspect(|step| done.say(&format!("{name}: a fault at this step fails: {step}")));
            stage.announce(&signature, &hit, recorded);
            stage.campaign.journal.note_run_time(&signature, took);
        }
    }
}
