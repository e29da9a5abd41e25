use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::shown;
use stormglass_simulator::{
    NOT_DETERMINISTIC, Outcome, Scenario, Signature, Violation, bounds_events,
};

use crate::clock::Stopwatch;
use crate::deadline::Deadline;
use crate::journal::{Journal, Searched};
use crate::progress::{Done, Progress, note, say};
use crate::second::SecondRun;
use crate::share::{Hit, Share};
use crate::stalls::{NONE, Stalls};
use crate::tested::Tested;
use crate::triage::triage_all;
use crate::worker::{Ended, Launch, Runner, SeedLimit, Task, step_limit};
use crate::{Options, Report};

/// Most seeds that a thread takes at a time: enough that threads rarely meet. Towards the end of a
/// campaign it takes fewer, so that all threads end together.
const BLOCK: u64 = 16;

/// Time between two checks of the time limit, of stalled seeds and of progress.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(100);

/// A search that took less than this is not worth a checkpoint when it ends.
const SHORT: Duration = Duration::from_secs(1);

/// Runs every seed of a scenario. The log of each distinct failure is written when it is found, and
/// replaced by a shrunk one at the end.
///
/// With [`Options::checkpoint`], the checkpoint is still there when this returns, for a program that
/// runs several campaigns: see [`Runnable::discard_checkpoint`](crate::Runnable::discard_checkpoint).
///
/// # Panics
///
/// If there are no seeds: that would be a pass without a run. If it is to be resumed from a checkpoint
/// that is not its own: see [`Runnable::can_resume`](crate::Runnable::can_resume).
#[track_caller]
pub fn campaign<S: Scenario>(scenario: &S, options: &Options) -> Report {
    search_all(Tested::new(scenario), options)
}

/// [`campaign`] without types.
#[track_caller]
pub(crate) fn search_all(scenario: Tested<'_>, options: &Options) -> Report {
    assert_seeds(options);
    with_processes(scenario, options, |processes| campaign_in(scenario, options, processes, None))
}

#[track_caller]
fn assert_seeds(options: &Options) {
    let Range { start, end } = options.seeds;
    assert!(start < end, "a campaign over the seeds {start}..{end} would run none");
}

/// Does some work with the processes of a command.
pub(crate) fn with_processes<T>(
    scenario: Tested<'_>,
    options: &Options,
    work: impl FnOnce(&Processes<'_>) -> T,
) -> T {
    let stuck = |seed, _: &Journal| {
        let name = scenario.name();
        note(&format!("{name}: seed {seed} takes very long; a step may never return"));
    };
    let limit = step_limit().unwrap_or_else(|error| panic!("{error}"));
    let processes = Processes {
        task: Task::of_campaign(scenario, options),
        workers: Launch::of_command(),
        shrinker: Launch::of_command(),
        to_first_fatal: false,
        deadline: None,
        limit,
        seed_limit: &SeedLimit::new(limit),
        stuck: &stuck,
    };
    work(&processes)
}

/// The processes in which a campaign runs its seeds.
pub(crate) struct Processes<'p> {
    pub(crate) task: Task,
    /// Starts workers. Without it, the seeds are run in this process.
    pub(crate) workers: Option<&'p Launch>,
    /// Starts a worker that shrinks. A test can start one only after its seeds.
    pub(crate) shrinker: Option<&'p Launch>,
    /// The search ends at the first step that never returns: each may take twice the limit.
    pub(crate) to_first_fatal: bool,
    /// Limits a test after its first failure. From there on, a test shows its progress.
    pub(crate) deadline: Option<&'p Deadline>,
    /// Limit of the real time of a step.
    pub(crate) limit: Duration,
    /// Limit of the real time that a worker takes for a seed.
    pub(crate) seed_limit: &'p SeedLimit,
    /// Called with a seed that has been running in this process for longer than that.
    pub(crate) stuck: &'p (dyn Fn(u64, &Journal) + Sync),
}

impl Processes<'_> {
    /// True if the time for seeds is over, since one has failed.
    fn ends_search(&self) -> bool {
        self.deadline.is_some_and(Deadline::ends_search)
    }
}

/// Runs a campaign in these processes, and compares its first seeds with a second run of them.
#[track_caller]
pub(crate) fn campaign_in(
    scenario: Tested<'_>,
    options: &Options,
    processes: &Processes<'_>,
    second: Option<SecondRun<'_>>,
) -> Report {
    assert_seeds(options);
    let journal = Journal::open(scenario, options).unwrap_or_else(|error| panic!("{error}"));
    journal.keep_earlier();
    let compared = second.as_ref().map_or(0..0, |second| second.seeds.clone());
    let mut searched = search(scenario, options, &journal, processes, &compared);
    if let Some(mut second) = second {
        // A second run of a step that never returns would not return either.
        let fatal = searched.share.hits.values().filter(|hit| hit.fatal.is_some());
        let end = fatal.map(|hit| hit.seed).min().unwrap_or(second.seeds.end);
        second.seeds.end = second.seeds.end.min(end);
        let outcomes = second.outcomes(scenario, options, &|| !processes.ends_search());
        compare_runs(&mut searched.share, outcomes);
    }
    let hits = std::mem::take(&mut searched.share.hits);
    let (failures, known) = triage_all(scenario, options, &journal, processes, hits);
    Report::new(scenario, options, searched, failures, known)
}

/// Adds a failure for each seed whose second run differs from the first.
fn compare_runs(share: &mut Share, mut again: BTreeMap<u64, Outcome>) {
    for (seed, outcome) in std::mem::take(&mut share.compared) {
        let again = again.remove(&seed).filter(|again| !again.is_same_run(&outcome));
        if again.is_some()
            && let Some((signature, hit)) = judge(Ended::new(seed, outcome), again)
        {
            share.hit(signature, hit);
        }
    }
}

/// The reason for which a search ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum End {
    /// All seeds were run, or the time was over.
    Whole,
    /// The user ended it.
    Interrupted,
    /// Too many seeds did not end.
    Early,
}

/// Runs the seeds that the journal does not have yet, on all threads.
pub(crate) fn search(
    scenario: Tested<'_>,
    options: &Options,
    journal: &Journal,
    processes: &Processes<'_>,
    compared: &Range<u64>,
) -> Searched {
    let mut searched = journal.searched();
    if searched.end.is_some() {
        return searched;
    }
    let (watch, earlier) = (Stopwatch::start(), searched.elapsed);
    let next = AtomicU64::new(searched.next);
    let done = Done::new(scenario.name(), options, &searched);
    let mut progress = Progress::new(&done, earlier);
    // Once a thread has left a block unfinished, all have to end.
    let ended = AtomicBool::new(false);
    let over = || {
        let late = |limit| earlier + watch.elapsed() >= limit;
        let fatal = processes.to_first_fatal && done.fatal.load(Ordering::Relaxed);
        let ends_early = options.stopped() || done.runs_away() || done.fails_fast();
        if fatal || ends_early || processes.ends_search() || options.time_limit.is_some_and(late) {
            ended.store(true, Ordering::Relaxed);
        }
        ended.load(Ordering::Relaxed)
    };
    loop {
        let (done, next, over) = (&done, &next, &over);
        let stage = Stage { options, journal, processes, compared, done, next, over };
        searched.share.merge(stage.run(scenario, &mut progress));
        searched.next = next.load(Ordering::Relaxed);
        searched.elapsed = earlier + watch.elapsed();
        if over() || searched.next >= options.seeds.end {
            break;
        }
        journal.advance(searched.clone());
    }
    progress.finish();
    let wanted = options.seeds.end - options.seeds.start;
    let end = match searched.share.seeds < wanted {
        true if options.stopped() || done.fails_fast() => End::Interrupted,
        true if done.runs_away() => End::Early,
        _ => End::Whole,
    };
    searched.end = Some(end);
    if end != End::Interrupted && searched.elapsed >= SHORT {
        journal.advance(searched.clone());
    }
    searched
}

/// The part of a search between two checkpoints.
struct Stage<'a> {
    options: &'a Options,
    journal: &'a Journal<'a>,
    processes: &'a Processes<'a>,
    /// Seeds that are compared with a second run.
    compared: &'a Range<u64>,
    done: &'a Done<'a>,
    /// The first seed that no thread has taken.
    next: &'a AtomicU64,
    /// Returns true if the search has to end, be it in the middle of a block of seeds.
    over: &'a (dyn Fn() -> bool + Sync),
}

impl Stage<'_> {
    fn run(&self, scenario: Tested<'_>, progress: &mut Progress) -> Share {
        let (watch, pause) = (Stopwatch::start(), AtomicBool::new(false));
        let rest = || {
            let due = self.options.checkpoint.is_some_and(|every| watch.elapsed() >= every);
            pause.store(due, Ordering::Relaxed);
        };
        let mut all = Share::default();
        let (sender, shares) = mpsc::channel();
        let under_way: Vec<_> =
            (0..self.options.jobs.get()).map(|_| AtomicU64::new(NONE)).collect();
        let mut stalls = Stalls::new(&under_way);
        std::thread::scope(|scope| {
            for under_way in &under_way {
                let (sender, pause) = (sender.clone(), &pause);
                scope.spawn(move || {
                    let share = self.work(scenario, pause, under_way);
                    under_way.store(NONE, Ordering::Relaxed);
                    sender.send(share).unwrap_or_else(|_| unreachable!("this scope receives it"));
                });
            }
            drop(sender);
            loop {
                rest();
                match shares.recv_timeout(POLL_EVERY) {
                    Ok(share) => all.merge(share),
                    Err(RecvTimeoutError::Timeout) => {
                        progress.show();
                        if let Some(seed) = stalls.poll(POLL_EVERY, self.processes.limit) {
                            (self.processes.stuck)(seed, self.journal);
                        }
                    }
                    Err(RecvTimeoutError::Disconnected) => break,
                }
            }
        });
        all
    }

    /// Runs blocks of seeds until none is left or a checkpoint is due, at least one.
    fn work(&self, scenario: Tested<'_>, pause: &AtomicBool, under_way: &AtomicU64) -> Share {
        let Stage { options, processes, done, over, .. } = *self;
        let runner = |again| Runner::new(scenario, options, processes, under_way, again);
        let mut runs = runner(false);
        let mut twin = options.twice.then(|| runner(true));
        let (mut share, mut pairs) = (Share::default(), 0);
        while !over()
            && let Some(block) = self.claim()
        {
            let (seeds, events, mut failures) = (share.seeds, share.events, 0);
            runs.begin(block);
            while let Some(ended) = runs.next(over) {
                // A second run of a step that never returns would not return either.
                let twin = twin.as_mut().filter(|_| ended.fatal.is_none());
                let again = twin.and_then(|twin| twin.run(ended.seed));
                failures += u64::from(self.add(&mut share, scenario, ended, again));
            }
            done.seeds.fetch_add(share.seeds - seeds, Ordering::Relaxed);
            done.events.fetch_add(share.events - events, Ordering::Relaxed);
            done.failures.fetch_add(failures, Ordering::Relaxed);
            if let Some(reached) = runs.reached(&mut pairs) {
                done.reached(reached);
            }
            if pause.load(Ordering::Relaxed) {
                break;
            }
        }
        share.merge(runs.finish());
        share
    }

    /// Claims the next block of seeds for a thread.
    fn claim(&self) -> Option<Range<u64>> {
        let (end, jobs) = (self.options.seeds.end, self.options.jobs.get() as u64);
        let after = |start: u64| start + ((end - start) / jobs.saturating_mul(4)).clamp(1, BLOCK);
        let claim = |start: u64| (start < end).then(|| after(start));
        let start = self.next.fetch_update(Ordering::Relaxed, Ordering::Relaxed, claim).ok()?;
        Some(start..after(start))
    }

    /// Adds a seed to the results of a thread; `again` is the outcome of its second run. Returns true if
    /// it failed, and not by a known defect.
    fn add(
        &self,
        share: &mut Share,
        scenario: Tested<'_>,
        ended: Ended,
        again: Option<Outcome>,
    ) -> bool {
        let Stage { options, done, .. } = *self;
        let (seed, outcome) = (ended.seed, &ended.outcome);
        share.count(seed, outcome);
        if self.compared.contains(&seed) {
            share.compared.push((seed, outcome.clone()));
        }
        let Some((signature, hit)) = judge(ended, again) else { return false };
        if let Some(fatal) = &hit.fatal {
            done.fatal.store(true, Ordering::Relaxed);
            done.say(&format!("{}: seed {seed}: {}", scenario.name(), fatal.detail));
        } else if bounds_events(&signature.property) {
            share.runaways += 1;
            let events = share.events;
            done.runaway(seed, &format!("does not end, {events} events so far"));
        }
        let counts = !options.tolerates(&signature, &hit);
        if counts && !share.hits.contains_key(&signature) && done.distinct(&signature) {
            self.announce(scenario, &signature, &hit);
        }
        share.hit(signature, hit);
        counts
    }

    /// Writes the log of a new failure, and prints it.
    fn announce(&self, scenario: Tested<'_>, signature: &Signature, hit: &Hit) {
        let deadline = self.processes.deadline.inspect(|deadline| deadline.start());
        let Some(line) = self.journal.found(scenario, signature, hit) else { return };
        match deadline {
            None => self.done.say(&line),
            Some(_) => {
                let detail = hit.detail.lines().next().unwrap_or_default();
                say(format!("{}\n  {}", shown(&line), shown(detail)).trim_end());
            }
        }
    }
}

/// The failure of a seed, if there is one; `again` is the outcome of its second run.
fn judge(ended: Ended, again: Option<Outcome>) -> Option<(Signature, Hit)> {
    let Ended { seed, outcome, fatal } = ended;
    if again.is_some_and(|again| !again.is_same_run(&outcome)) {
        let property = NOT_DETERMINISTIC.to_owned();
        let detail = "run twice, it is two runs".to_owned();
        let hit = Hit::new(seed, outcome.chain, detail);
        return Some((Signature { property, cause: String::new() }, hit));
    }
    let failure = outcome.failure?;
    let (signature, violation) = (failure.signature(), failure.violation);
    let Violation { known, follows_known, detail, .. } = violation;
    Some((signature, Hit { known, follows_known, fatal, ..Hit::new(seed, outcome.chain, detail) }))
}
