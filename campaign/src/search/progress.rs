//! The progress of a search on standard error: a bar on a terminal, a line now and then elsewhere.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use stormglass_replay::shown;
use stormglass_searchers::Progress as Swept;
use stormglass_simulator::Signature;

use crate::clock::{Stopwatch, millis};
use crate::options::Options;
use crate::progress::{Bar, note, of_test, phase};
use crate::results::{Searched, runs_away};
use crate::words::{counted, rounded};

/// Time between two lines if there is no bar.
const LINE_EVERY: Duration = Duration::from_secs(60);

/// An explanation takes about as long as so many runs.
const RUNS_OF_EXPLANATION: u32 = 5;

/// With fewer seeds per second, the progress counts seconds per seed.
const FAST: f64 = 10.0;

/// The counters of all threads together. Numbers are written once for each seed, the lists
/// only when a thread meets an entry for the first time.
pub(crate) struct Done<'o> {
    scenario: &'o str,
    options: &'o Options,
    pub(crate) seeds: AtomicU64,
    pub(crate) events: AtomicU64,
    pub(crate) failures: AtomicU64,
    /// A step did not return.
    pub(crate) fatal: AtomicBool,
    /// Number of seeds that did not end.
    runaways: AtomicU64,
    signatures: Mutex<BTreeSet<Signature>>,
    /// Number of these.
    distinct: AtomicUsize,
    /// Number of those that need no more time, since they are explained and need no shrinking.
    pub(crate) settled: AtomicUsize,
    /// The milliseconds that the search leaves to explain a failure of its last run.
    for_explanation: AtomicU64,
    pairs: Mutex<BTreeSet<String>>,
    sweep: Mutex<Swept>,
    /// The weight of the swept runs of this process, and their real time divided among the jobs.
    swept: Mutex<(u64, Duration)>,
    bar: Option<Bar>,
}

impl<'o> Done<'o> {
    /// Continues the counters of an earlier search.
    pub(crate) fn new(scenario: &'o str, options: &'o Options, searched: &Searched) -> Self {
        let (share, hits) = (&searched.part.share, searched.part.hits());
        let failing = || hits.iter().filter(|(signature, hit)| !hit.is_known(signature, options));
        let length = options.time_limit.map_or(options.seeds.end - options.seeds.start, millis);
        // The figures have a line of their own, cut off where the terminal ends.
        let style = "{prefix} {wide_bar} {percent}%, {eta} left\n  {wide_msg}";
        let bar = || Bar::new(&shown(scenario), Some(length), style);
        Done {
            scenario,
            options,
            seeds: share.seeds.into(),
            events: share.events.into(),
            failures: failing().map(|(_, hit)| hit.count).sum::<u64>().into(),
            fatal: AtomicBool::new(false),
            runaways: share.runaways.into(),
            signatures: Mutex::new(failing().map(|(signature, _)| signature.clone()).collect()),
            distinct: failing().count().into(),
            settled: AtomicUsize::new(0),
            for_explanation: AtomicU64::new(0),
            pairs: Mutex::new(share.coverage.pairs.keys().cloned().collect()),
            sweep: searched
                .part
                .swept
                .as_ref()
                .map(|it| it.progress.clone())
                .unwrap_or_default()
                .into(),
            swept: Mutex::default(),
            bar: options.progress.then(bar).flatten(),
        }
    }

    /// Prints a line if progress is wanted. On a terminal it stands above the bar.
    pub(crate) fn say(&self, line: &str) {
        match &self.bar {
            Some(bar) => bar.suspend(|| note(line)),
            None if self.options.progress => note(line),
            None => {}
        }
    }

    /// Counts a seed that does not end, and prints the detail.
    pub(crate) fn runaway(&self, seed: u64, detail: &str) {
        self.runaways.fetch_add(1, Ordering::Relaxed);
        self.say(&format!("{}: seed {seed}: {detail}", self.scenario));
    }

    /// True if most of the time goes into seeds that do not end.
    pub(crate) fn runs_away(&self) -> bool {
        runs_away(self.runaways.load(Ordering::Relaxed), self.seeds.load(Ordering::Relaxed))
    }

    /// True after the first failure, if the campaign is to end there.
    pub(crate) fn fails_fast(&self) -> bool {
        self.options.fail_fast && self.distinct.load(Ordering::Relaxed) > 0
    }

    /// The time that the search may take, with the failures so far.
    pub(crate) fn search_time(&self) -> Option<Duration> {
        let [distinct, settled] =
            [&self.distinct, &self.settled].map(|it| it.load(Ordering::Relaxed));
        let for_explanation = Duration::from_millis(self.for_explanation.load(Ordering::Relaxed));
        self.options.search_time_leaving(distinct.saturating_sub(settled), for_explanation)
    }

    /// Lets the search end early enough to explain the failure of a run that takes so long.
    pub(crate) fn leave_time_to_explain(&self, run: Duration) {
        self.for_explanation.fetch_max(millis(run * RUNS_OF_EXPLANATION), Ordering::Relaxed);
    }

    /// Adds a failure that is new to a thread. Returns true if it is new to all.
    pub(crate) fn distinct(&self, signature: &Signature) -> bool {
        let is_new = lock(&self.signatures).insert(signature.clone());
        self.distinct.fetch_add(is_new.into(), Ordering::Relaxed);
        is_new
    }

    /// Notes the progress of the sweep, and prints its size once that is known. The run `took` this share of the real time.
    pub(crate) fn note_sweep(&self, now: Swept, weight_of_run: u64, took: Duration) {
        let before = std::mem::replace(&mut *lock(&self.sweep), now.clone());
        let (weight, time) = &mut *lock(&self.swept);
        (*weight, *time) = (*weight + weight_of_run, *time + took);
        let (name, runs) = (self.scenario, counted(now.left, "run"));
        let steps = counted(now.steps.saturating_sub(before.steps), "step");
        let time = rounded(time.as_secs_f64() * now.weights[1] as f64 / (*weight).max(1) as f64);
        if before.is_in_first_pass() && !now.is_in_first_pass() {
            self.say(&match now.postponed {
                0 => format!("{name}: the first pass is complete: each commit and outside call has had an error"),
                left => format!(
                    "{name}: the first pass leaves {} for later, since similar runs repeat one crash",
                    counted(left, "run")
                ),
            });
        }
        match before.steps {
            _ if now.steps <= before.steps => {}
            0 => {
                let first = match now.left_in_first_pass() {
                    0 => String::new(),
                    left => format!("; the first pass has {left} of these runs"),
                };
                self.say(&format!(
                    "{name}: sweeps {steps} in {runs}, which take about {time}{first}"
                ))
            }
            _ => self.say(&format!("{name}: sweeps {steps} of retries and recoveries in {runs}")),
        }
    }

    /// Adds pairs of state and input kind, some of them new to a thread.
    pub(crate) fn reached(&self, pairs: Vec<String>) {
        lock(&self.pairs).extend(pairs);
    }
}

/// Locks a set. One that a panicking thread has left is still valid.
fn lock<T>(set: &Mutex<T>) -> MutexGuard<'_, T> {
    set.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Shows how far a search is.
pub(crate) struct Progress<'d> {
    done: &'d Done<'d>,
    watch: Stopwatch,
    last_line: Duration,
    /// Time, seeds and events of the process that is continued.
    earlier: (Duration, u64, u64),
    /// Its figures are the [phase] of the command or the test.
    is_phase: bool,
}

impl<'d> Progress<'d> {
    pub(crate) fn new(done: &'d Done<'d>, earlier: Duration, is_phase: bool) -> Self {
        let (seeds, events) =
            (done.seeds.load(Ordering::Relaxed), done.events.load(Ordering::Relaxed));
        let scenario = done.scenario;
        if seeds > 0 {
            done.say(&format!("{scenario}: continues after {}", counted(seeds, "seed")));
        } else if done.bar.is_none() {
            let threads = counted(done.options.jobs.get() as u64, "thread");
            done.say(&format!("{scenario}: begins on {threads}; Ctrl-C ends it"));
        }
        let (watch, earlier) = (Stopwatch::start(), (earlier, seeds, events));
        Progress { done, watch, last_line: Duration::ZERO, earlier, is_phase }
    }

    pub(crate) fn show(&mut self) {
        let Progress { done, earlier: (time, ..), .. } = *self;
        if !done.options.progress && !of_test::is_listening() {
            return;
        }
        let elapsed = self.watch.elapsed();
        match &done.bar {
            Some(bar) => {
                let seeds = done.seeds.load(Ordering::Relaxed);
                let limit = done.options.time_limit;
                bar.set_position(limit.map_or(seeds, |_| millis(time + elapsed)));
                bar.set_message(self.figures(elapsed));
            }
            None if self.is_phase && done.fails_fast() => _ = phase::begin("confirms the failure"),
            None if self.is_phase => {
                let left = self.time_left(elapsed).unwrap_or_default();
                phase::begin(&format!("searches: {}{left}", self.figures(elapsed)));
            }
            None if elapsed >= self.last_line + LINE_EVERY => {
                self.last_line = elapsed;
                note(&format!("{}: {}", done.scenario, self.figures(elapsed)));
            }
            None => {}
        }
    }

    /// The time up to the limit of the search. Without one, it extrapolates the sweep, and later the seeds.
    fn time_left(&self, elapsed: Duration) -> Option<String> {
        let Progress { done, earlier: (time, seeds_before, _), .. } = *self;
        if let Some(limit) = done.search_time() {
            let left = limit.saturating_sub(time + elapsed);
            return Some(format!("; at most {} left", rounded(left.as_secs_f64())));
        }
        let (seeds, wanted) = (done.seeds.load(Ordering::Relaxed), &done.options.seeds);
        let (swept, of_sweep) = *lock(&done.swept);
        let (part, made, took, left) = match seeds - seeds_before {
            0 if lock(&done.sweep).steps == 0 => return None,
            0 => ("the sweep", swept, of_sweep, lock(&done.sweep).weights[1]),
            _ if wanted.end == u64::MAX => return None,
            made => {
                let left = (wanted.end - wanted.start).saturating_sub(seeds);
                ("the seeds", made, elapsed.saturating_sub(of_sweep), left)
            }
        };
        let time = || rounded(took.as_secs_f64() * left as f64 / made as f64);
        (made > 0 && left > 0).then(|| format!("; about {} left for {part}", time()))
    }

    /// The counters in words, after so much time in this process.
    fn figures(&self, elapsed: Duration) -> String {
        let Progress { done, earlier: (_, seeds_before, events_before), .. } = *self;
        let elapsed = elapsed.saturating_sub(lock(&done.swept).1);
        let per_second = |count: u64| count as f64 / elapsed.as_secs_f64().max(1e-9);
        let seeds = done.seeds.load(Ordering::Relaxed);
        let events = per_second(done.events.load(Ordering::Relaxed) - events_before) / 1e6;
        let failing = done.failures.load(Ordering::Relaxed);
        let (distinct, pairs) = (lock(&done.signatures).len(), lock(&done.pairs).len());
        let rate = per_second(seeds - seeds_before);
        if rate < FAST {
            let pace =
                if rate > 0.0 { format!(", {:.2} s per seed", 1.0 / rate) } else { String::new() };
            let (failing, distinct) =
                (counted(failing, "failing seed"), counted(distinct as u64, "distinct failure"));
            let swept = match *lock(&done.sweep) {
                Swept { made: 0, .. } => String::new(),
                Swept { made, left, .. } => {
                    format!("{made} of {} swept runs, ", made + left)
                }
            };
            return format!("{swept}{}{pace}, {failing}, {distinct}", counted(seeds, "seed"));
        }
        format!(
            "{}, {rate:.0} seeds/s, {events:.1} M events/s, {failing} failing seeds, {distinct} \
             distinct failures, {pairs} pairs reached",
            counted(seeds, "seed"),
        )
    }

    pub(crate) fn finish(self) {
        self.done.bar.iter().for_each(Bar::clear);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_leaves_time_for_the_next_explanation_and_for_unsettled_failures() {
        let seconds = Duration::from_secs;
        let options = Options { time_limit: Some(seconds(400)), ..Options::new(0..1) };
        let done = Done::new("shop", &options, &Searched::default());
        assert_eq!(done.search_time(), Some(seconds(400)));
        [2, 4, 1].into_iter().for_each(|run| done.leave_time_to_explain(seconds(run)));
        assert_eq!(done.search_time(), Some(seconds(380)));
        done.distinct(&Signature { property: "atomic".to_owned(), cause: String::new() });
        assert_eq!(done.search_time(), Some(seconds(300)));
        done.settled.fetch_add(1, Ordering::Relaxed);
        assert_eq!(done.search_time(), Some(seconds(380)));
        done.leave_time_to_explain(seconds(999));
        assert_eq!(done.search_time(), Some(seconds(300)));
    }
}
