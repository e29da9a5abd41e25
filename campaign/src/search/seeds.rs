//! Makes the runs of a campaign on all threads, and counts their failures.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use stormglass_replay::internal::shown_lines;
use stormglass_replay::shown;
use stormglass_searchers::{Run, Target, Work};
use stormglass_simulator::internal::cancel::Scope;
use stormglass_simulator::{NOT_DETERMINISTIC, Outcome, Signature, bounds_events};

use super::context::Campaign;
use super::other_cause::rank_of_other_kind;
use super::progress::{Done, Progress};
use super::searchers::Searchers;
use super::stalls::{NONE, POLL_EVERY, Stalls};
use super::verdict::failure_of;
use crate::clock::Stopwatch;
use crate::limit::LAST_RUN;
use crate::needs::{Harsh, Need};
use crate::progress::say;
use crate::results::{Hit, Share};
use crate::worker::{Ended, Runner};

/// Most seeds that a thread takes at a time: enough that threads rarely meet. Towards the end of a
/// campaign it takes fewer, so that all threads end together.
const BLOCK: u64 = 16;
/// The same while searchers have runs left. A seed of an application may take as long as twenty swept runs.
const SHORT_BLOCK: u64 = 4;
/// Number of the first failing seeds that are printed, if seeds are expensive. One check may see several bugs.
const MOST_NAMED: u64 = 20;

/// Interval at which a thread looks whether the others have completed a wave.
const POLL: Duration = Duration::from_millis(5);

/// A failure whose first log no second run has confirmed.
pub(super) struct Unconfirmed {
    signature: Signature,
    hit: Hit,
    ended: Ended,
}

/// The part of a search between two checkpoints.
pub(super) struct Stage<'a> {
    pub(super) campaign: &'a Campaign<'a>,
    /// Seeds that are compared with a second run.
    pub(super) compared: &'a Range<u64>,
    pub(super) done: &'a Done<'a>,
    /// The first seed that no thread has taken.
    pub(super) next: &'a AtomicU64,
    /// Without them, threads run only seeds.
    pub(super) searchers: Option<&'a Mutex<Searchers>>,
    /// The failures whose explanations wait for the end of the sweep's first pass.
    pub(super) waiting: &'a Mutex<VecDeque<Unconfirmed>>,
    /// No process can be started for their runs.
    pub(super) has_given_up: &'a AtomicBool,
    /// Returns true if the search has to end, be it in the middle of a block of seeds.
    pub(super) over: &'a (dyn Fn() -> bool + Sync),
    /// The time since then.
    pub(super) ended: &'a Arc<OnceLock<Stopwatch>>,
}

impl Stage<'_> {
    /// Lets all threads work. At each interval of checkpoints, `needs_pause` says whether they must end their blocks.
    pub(super) fn run(
        &self,
        (progress, stalled): (&mut Progress, &dyn Fn(u64)),
        needs_pause: &mut dyn FnMut() -> bool,
    ) -> Share {
        let Campaign { options, processes, .. } = self.campaign;
        let (mut watch, pause) = (Stopwatch::start(), &AtomicBool::new(false));
        let mut rest = || {
            if options.checkpoint.is_some_and(|interval| watch.elapsed() >= interval) {
                pause.fetch_or(needs_pause(), Ordering::Relaxed);
                watch = Stopwatch::start();
            }
            // Starts the clock of the last seeds, even if all threads are within one.
            (self.over)();
        };
        let mut all = Share::default();
        let (sender, shares) = mpsc::channel();
        let under_way: Vec<_> = (0..options.jobs.get()).map(|_| AtomicU64::new(NONE)).collect();
        let mut stalls = Stalls::new(&under_way);
        let limits = &Scope::current();
        std::thread::scope(|scope| {
            for under_way in &under_way {
                let sender = sender.clone();
                scope.spawn(move || {
                    let share =
                        limits.run(|| self.work_in_test(pause, under_way)).unwrap_or_default();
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
                        if let Some(seed) = stalls.poll(POLL_EVERY, processes.limit) {
                            stalled(seed);
                        }
                    }
                    Err(RecvTimeoutError::Disconnected) => break,
                }
            }
        });
        all
    }

    /// [`work`](Stage::work), which names the seed that aborts a test.
    fn work_in_test(&self, pause: &AtomicBool, under_way: &AtomicU64) -> Share {
        let work = || self.work(pause, under_way);
        #[cfg(target_os = "linux")]
        if let Campaign { scenario, test: Some(test), .. } = *self.campaign
            && scenario.isolation().is_none()
        {
            return crate::abort::naming_seed(scenario.name(), test, under_way, work);
        }
        work()
    }

    /// The scope of this thread, which is also cancelled shortly after the end of the search.
    fn scope(&self) -> Scope {
        let ended = Arc::clone(self.ended);
        Scope::current().until(move || ended.get().is_some_and(|it| it.elapsed() >= LAST_RUN))
    }

    /// Makes runs until none is left or a checkpoint is due, at least one block of seeds or one run of a searcher.
    fn work(&self, pause: &AtomicBool, under_way: &AtomicU64) -> Share {
        let Stage { campaign, done, over, .. } = *self;
        let Campaign { scenario, options, ref processes, .. } = *campaign;
        let runner = |again| Runner::new(scenario, options, processes, under_way, again);
        let scope = &self.scope();
        let runners = scope.run(|| (runner(false), options.twice.then(|| runner(true))));
        let Some((mut runs, mut twin)) = runners else { return Share::default() };
        let (mut share, mut pairs) = (Share::default(), 0);
        while !over() {
            if let Some(failure) = self.next_waiting() {
                self.confirm(&failure);
                continue;
            }
            match self.next_work() {
                Work::Run(run) => {
                    under_way.store(NONE, Ordering::Relaxed);
                    self.make(&mut runs, scope, &run);
                }
                Work::Wait => std::thread::park_timeout(POLL),
                Work::Done => break,
                Work::Seeds => {
                    let Some(block) = self.claim() else { continue };
                    runs.begin(block);
                    while let Some(ended) = runs.next(scope, over) {
                        // A second run of a step that never returns would not return either.
                        let twin = twin.as_mut().filter(|_| ended.fatal.is_none());
                        let again = twin.and_then(|twin| twin.run(scope, ended.seed));
                        self.searchers()
                            .iter_mut()
                            .for_each(|it| it.scheduler.charge_seeds(ended.cost));
                        self.add(&mut share, ended, again);
                    }
                    runs.reached(&mut pairs).into_iter().for_each(|it| done.reached(it));
                }
            }
            if pause.load(Ordering::Relaxed) {
                break;
            }
        }
        share.merge(runs.finish());
        share
    }

    /// The searchers, unless the campaign has none or has given them up.
    pub(super) fn searchers(&self) -> Option<MutexGuard<'_, Searchers>> {
        let searchers = self.searchers.filter(|_| !self.has_given_up.load(Ordering::Relaxed))?;
        Some(searchers.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// True if a searcher has runs left that this campaign should make.
    pub(super) fn is_searching(&self) -> bool {
        self.searchers().is_some_and(|it| !it.scheduler.is_done())
    }

    /// True if the [first half](super::Split::First) of a campaign has made all its runs.
    pub(super) fn awaits_scripts(&self) -> bool {
        self.searchers().is_some_and(|it| it.awaits_scripts)
    }

    fn next_work(&self) -> Work {
        let has_seeds = self.next.load(Ordering::Relaxed) < self.campaign.options.seeds.end;
        match self.searchers() {
            Some(mut searchers) => searchers.next_work(has_seeds),
            None if has_seeds => Work::Seeds,
            None => Work::Done,
        }
    }

    /// Makes the run of a searcher.
    fn make(&self, runner: &mut Runner<'_>, scope: &Scope, run: &Run) {
        let Stage { campaign: &Campaign { scenario, options, ref journal, .. }, done, .. } = *self;
        let watch = Stopwatch::start();
        let ended = runner.execute(scope, &run.proposal.spec);
        // The result also counts if another thread has given up meanwhile.
        let (took, Some(searchers)) = (watch.elapsed(), self.searchers) else { return };
        let mut searchers = searchers.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(ended) = ended else {
            if !self.has_given_up.swap(true, Ordering::Relaxed) && !(self.over)() {
                done.say(&format!(
                    "{}: the sweep ends, since no worker can make its next run",
                    scenario.name()
                ));
            }
            return searchers.scheduler.put_back(run);
        };
        let recorded = ended.plan.is_some().then(|| ended.clone());
        let share = took / options.jobs.get() as u32;
        let failure = searchers.add(run, ended.made(), share);
        done.note_sweep(searchers.progress(), run.proposal.weight(), share);
        if self.campaign.extras.diagnoser.is_some() {
            done.leave_time_to_explain(took);
        }
        let Some((signature, hit)) = failure else { return };
        let runs = run.proposal.is_sample.then(|| searchers.runs_with(&signature));
        drop(searchers);
        done.fatal.fetch_or(hit.fatal.is_some(), Ordering::Relaxed);
        if hit.is_known(&signature, options) {
            return;
        }
        if done.distinct(&signature) {
            if let Some(Target { name, .. }) = &run.proposal.target {
                done.say(&format!("{}: a fault at this step fails: {name}", scenario.name()));
            }
            self.announce(&signature, &hit, recorded);
            journal.note_run_time(&signature, took);
        } else if let Some(rank) = runs.and_then(|it| rank_of_other_kind(run, &it)) {
            self.announce_other_kind(&signature, (&hit, rank), recorded);
        }
    }

    /// Writes a second log of a failure that two searchers have found. The run with the rank 0 gets the plain signature.
    fn announce_other_kind(
        &self,
        signature: &Signature,
        (hit, rank): (&Hit, usize),
        recorded: Option<Ended>,
    ) {
        let is_wanted = |it: &Signature| recorded.is_some() && self.campaign.wants_hidden(it);
        let Some(other) = Need::OtherRuns.beside(signature).filter(is_wanted) else { return };
        if rank > 0 {
            self.announce(&other, hit, recorded);
        } else if self.campaign.journal.rename(signature, other) {
            self.announce(signature, hit, recorded);
        }
    }

    /// Claims the next block of seeds for a thread.
    fn claim(&self) -> Option<Range<u64>> {
        let options = self.campaign.options;
        let (end, jobs) = (options.seeds.end, options.jobs.get() as u64);
        let sharing = u64::from(self.campaign.scenario.hooks().seeds_per_start());
        let block = if self.is_searching() { SHORT_BLOCK } else { BLOCK };
        let after = |start: u64| {
            // Two threads would each make the start that their blocks share.
            let most = if sharing > 1 { block.min(sharing - start % sharing) } else { block };
            start + ((end - start) / jobs.saturating_mul(4)).clamp(1, most)
        };
        let claim = |start: u64| (start < end).then(|| after(start));
        let start = self.next.try_update(Ordering::Relaxed, Ordering::Relaxed, claim).ok()?;
        Some(start..after(start))
    }

    /// Adds a seed to the results of a thread; `again` is the outcome of its second run.
    fn add(&self, share: &mut Share, ended: Ended, again: Option<Outcome>) {
        let Stage { campaign: &Campaign { scenario, options, .. }, done, .. } = *self;
        let (seed, outcome) = (ended.seed, &ended.outcome);
        share.count(seed, outcome);
        done.seeds.fetch_add(1, Ordering::Relaxed);
        done.events.fetch_add(outcome.events, Ordering::Relaxed);
        if self.compared.contains(&seed) {
            share.compared.push((seed, outcome.clone()));
        }
        let recorded = ended.plan.is_some().then(|| ended.clone());
        let Some((signature, hit)) = failure_of(ended, again) else { return };
        if let Some(fatal) = &hit.fatal {
            done.fatal.store(true, Ordering::Relaxed);
            done.say(&format!("{}: seed {seed}: {}", scenario.name(), fatal.detail));
        } else if bounds_events(&signature.property) {
            share.runaways += 1;
            let events = share.events;
            done.runaway(seed, &format!("does not end, {events} events so far"));
        }
        let counts = !hit.is_known(&signature, options);
        let earlier = done.failures.fetch_add(counts.into(), Ordering::Relaxed);
        if counts && !share.hits.contains_key(&signature) && done.distinct(&signature) {
            self.announce(&signature, &hit, recorded);
        } else if counts && !options.fail_fast {
            if earlier < MOST_NAMED && scenario.hooks().is_expensive() {
                let (name, heading) = (scenario.name(), scenario.heading(&signature));
                let detail = hit.detail.lines().next().unwrap_or_default();
                done.say(&format!("{name}: seed {seed} fails, too: {heading}: {detail}"));
            }
            self.announce_milder(&signature, &hit, recorded);
        }
        share.hit(signature, hit);
    }

    /// Announces a further seed of a failure, if it lacks harsh faults that all logs of that failure have.
    fn announce_milder(&self, signature: &Signature, hit: &Hit, recorded: Option<Ended>) {
        let mut mildest = None;
        for faults in Harsh::ALL {
            if hit.without(faults).is_some()
                && self.campaign.journal.has(mildest.as_ref().unwrap_or(signature), faults)
                && let Some(hidden) = faults.absent_from(signature)
            {
                if !self.campaign.options.known.contains(&hidden) {
                    self.announce(&hidden, hit, recorded.clone());
                }
                mildest = Some(hidden);
            }
        }
    }

    /// Prints a line about a failure. A test has no summary until its end, so it also prints the detail.
    fn print(&self, hit: &Hit, line: &str) {
        if self.campaign.deadline.is_none() {
            return self.done.say(line);
        }
        let detail = hit.detail.lines().next().unwrap_or_default();
        say(&shown_lines(format!("{}\n  {}", shown(line), shown(detail)).trim_end()));
    }

    /// Writes the log of a new failure, and prints it. A swept run has so few faults that it is explained at once.
    ///
    /// An explanation costs about ten runs. So after one of them, the others wait for the end of the sweep's first pass.
    fn announce(&self, signature: &Signature, hit: &Hit, recorded: Option<Ended>) {
        let (journal, print) = (&self.campaign.journal, |line: String| self.print(hit, &line));
        self.campaign.deadline.inspect(|deadline| deadline.start());
        let Some(ended) = recorded.filter(|_| signature.property != NOT_DETERMINISTIC) else {
            journal.found(signature, hit).into_iter().for_each(print);
            return self.explain(signature, hit);
        };
        if journal.found_recorded((signature, hit), &ended, &print).is_none() {
            return;
        }
        let failure = Unconfirmed { signature: signature.clone(), hit: hit.clone(), ended };
        if self.done.settled.load(Ordering::Relaxed) > 0 && self.is_in_first_pass() {
            self.waiting().push_back(failure);
        } else {
            self.confirm(&failure);
        }
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<Unconfirmed>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_in_first_pass(&self) -> bool {
        self.searchers().is_some_and(|it| it.progress().is_in_first_pass())
    }

    /// Takes a failure whose explanation has waited, if the first pass has ended.
    fn next_waiting(&self) -> Option<Unconfirmed> {
        let has_any = !self.waiting().is_empty();
        (has_any && !self.is_in_first_pass()).then(|| self.waiting().pop_front())?
    }

    /// Explains a failure, and then confirms its first log.
    fn confirm(&self, Unconfirmed { signature, hit, ended }: &Unconfirmed) {
        self.explain(signature, hit);
        self.campaign.journal.confirm((signature, hit), ended, &|line| self.print(hit, &line));
    }

    fn explain(&self, signature: &Signature, hit: &Hit) {
        let (campaign, print) = (self.campaign, |line: String| self.print(hit, &line));
        let is_explained =
            hit.swept.is_some() && campaign.diagnose_at_once(signature, &print).is_some();
        if is_explained && campaign.is_small(signature, hit) {
            campaign.journal.settle(signature);
            self.done.settled.fetch_add(1, Ordering::Relaxed);
        }
    }
}
