use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_replay::AnyWorld;
use stormglass_simulator::internal::cancel::{self, Scope};
use stormglass_simulator::internal::execution::{End, RunSpec};
use stormglass_simulator::{FatalStep, Outcome};

use super::examine::{Examined, examine};
use super::launch::{Launch, Task};
use super::limit::SeedLimit;
use super::process::{Polled, Shown, Worker};
use super::protocol::{Answer, Ended, Order, Subject};
use super::seed::{run_proposed, run_seed};
use super::setup::Processes;
use crate::clock::Stopwatch;
use crate::options::Options;
use crate::progress::note;
use crate::results::{Share, pair_name};
use crate::tested::Tested;

/// Number of attempts to start another process, and the pause between them: memory may be short for a
/// while.
const TRIES: u32 = 10;
const PAUSE: Duration = Duration::from_secs(1);

/// Runs the seeds of one thread of a campaign: in a worker, or in this process if there is none.
pub(crate) struct Runner<'s> {
    scenario: Tested<'s>,
    launch: Option<&'s Launch>,
    task: Task,
    step_limit: Duration,
    shared_limit: &'s SeedLimit,
    /// The shared limit when the block began.
    limit: Duration,
    shown: Shown,
    /// Runs the seeds if there is no worker.
    world: Box<dyn AnyWorld + 's>,
    /// The seed that it runs.
    under_way: &'s AtomicU64,
    worker: Option<Worker>,
    /// The rest of the block.
    seeds: Range<u64>,
    /// Seeds that the worker has run, and that were not returned yet.
    ended: VecDeque<Ended>,
    /// Counters of workers.
    tallies: Share,
    /// Seeds that were run since the worker has last sent its counters.
    uncounted: Vec<Range<u64>>,
}

impl<'s> Runner<'s> {
    /// Runs seeds in workers, if they can be started. `again` is for seeds that another runner has run before.
    pub(crate) fn new(
        scenario: Tested<'s>,
        options: &Options,
        processes: &'s Processes<'s>,
        under_way: &'s AtomicU64,
        again: bool,
    ) -> Self {
        // Learns once for all workers.
        scenario.hooks().profile();
        let task = Task { again, ..processes.task.clone() }.with_measurements(scenario);
        let mut runner = Runner {
            scenario,
            launch: processes.workers,
            world: task.world(scenario),
            task,
            step_limit: processes.limit,
            shared_limit: &processes.seed_limit,
            limit: processes.seed_limit.get(),
            shown: if options.progress { Shown::All } else { Shown::Nothing },
            under_way,
            worker: None,
            seeds: 0..0,
            ended: VecDeque::new(),
            tallies: Share::default(),
            uncounted: Vec::new(),
        };
        runner.start(!again);
        runner
    }

    fn start(&mut self, is_lazy: bool) {
        let task = &Task { is_lazy, ..self.task.clone() };
        self.worker = self.launch.and_then(|launch| launch.start(task, self.limit, self.shown));
    }

    /// Starts another worker after one was lost. In this process, the next such seed would end the
    /// campaign.
    fn restart(&mut self) {
        for _ in 0..TRIES {
            self.start(false);
            if self.worker.is_some() {
                return;
            }
            cancel::check();
            std::thread::park_timeout(PAUSE);
        }
    }

    /// Begins a block. The one before must have come to its end.
    pub(crate) fn begin(&mut self, seeds: Range<u64>) {
        self.seeds = seeds;
        self.limit = self.shared_limit.get();
        self.order_the_rest();
    }

    fn order_the_rest(&mut self) {
        if let Some(worker) = &mut self.worker {
            worker.order(&Order::Run(self.seeds.clone()));
        }
    }

    /// Returns the next seed of the block after its run; nothing at the end of the block or of the campaign. If the scope
    /// is cancelled, the seed under way is left out.
    pub(crate) fn next(&mut self, scope: &Scope, over: &dyn Fn() -> bool) -> Option<Ended> {
        scope.run(|| self.wait_for_next(over)).unwrap_or_else(|| {
            if let Some(worker) = self.worker.take() {
                worker.kill();
                if self.shown == Shown::All && !self.seeds.is_empty() {
                    let (name, seed) = (self.scenario.name(), self.seeds.start);
                    let run = if self.task.again { "second run" } else { "run" };
                    note(&format!("{name}: the search has ended during the {run} of seed {seed}"));
                }
            }
            self.seeds.start = self.seeds.end;
            self.ended.pop_front()
        })
    }

    fn wait_for_next(&mut self, over: &dyn Fn() -> bool) -> Option<Ended> {
        let mut stopped = false;
        loop {
            if let Some(ended) = self.ended.pop_front() {
                return Some(ended);
            }
            let Some(worker) = &mut self.worker else {
                let seed = self.seeds.next().filter(|_| !over())?;
                self.under_way.store(seed, Ordering::Relaxed);
                return Some(run_seed((self.scenario, &self.task), &*self.world, seed, &|| {}));
            };
            if !stopped && over() {
                worker.order(&Order::Stop);
                stopped = true;
            }
            match worker.poll() {
                Polled::Answer(Answer::Ended(ended)) => {
                    if let Some(last) = ended.last() {
                        let next = last.seed + 1;
                        self.uncounted.push(self.seeds.start..next);
                        self.seeds.start = next;
                    }
                    self.ended.extend(ended);
                }
                Polled::Answer(Answer::Counted(tallies)) => self.count(*tallies),
                Polled::Answer(Answer::Done) => return None,
                Polled::Answer(_) => {}
                Polled::Nothing if !worker.is_silent(self.limit) => {}
                Polled::Nothing | Polled::End => self.replace(over),
            }
        }
    }

    /// Runs one seed.
    pub(crate) fn run(&mut self, scope: &Scope, seed: u64) -> Option<Outcome> {
        self.begin(seed..seed + 1);
        let ended = self.next(scope, &|| false)?;
        // A worker also reports the end of the block.
        while self.next(scope, &|| false).is_some() {}
        Some(ended.outcome)
    }

    /// Makes the run of a searcher. Returns nothing if the scope is cancelled, or if no process can be started.
    pub(crate) fn execute(&mut self, scope: &Scope, spec: &RunSpec) -> Option<Ended> {
        scope.run(|| self.wait_for_run(spec)).unwrap_or_else(|| {
            self.worker.take()?.kill();
            None
        })
    }

    fn wait_for_run(&mut self, spec: &RunSpec) -> Option<Ended> {
        let (Some(launch), Some(worker)) = (self.launch, &mut self.worker) else {
            return Some(run_proposed(&*self.world, spec));
        };
        worker.order(&Order::Execute(Box::new(spec.clone())));
        self.limit = self.shared_limit.get();
        if let Some(ended) = self.wait() {
            return ended.into_iter().next();
        }
        let was_slow = self.worker.take().is_some_and(|it| it.is_silent(self.limit));
        let subject = Subject::Proposed(Box::new(spec.clone()));
        let examined = examine(launch, &self.task, subject, self.step_limit, &|| true);
        self.restart();
        self.count_again();
        match examined {
            // The run takes longer than the limit, and comes to an end. Only an untraced run lists its steps.
            Examined::Ended(_) if was_slow => {
                self.shared_limit.raise(self.limit);
                self.worker.as_ref()?;
                self.wait_for_run(spec)
            }
            Examined::Ended(ended) => Some(*ended),
            Examined::Fatal(step) => Some(up_to(self.scenario, &self.task, spec.clone(), step)),
            Examined::Unknown => None,
        }
    }

    /// The counters of all seeds.
    pub(crate) fn finish(mut self) -> Share {
        if let Some(worker) = &mut self.worker {
            worker.order(&Order::Count);
            cancel::catch(|| self.wait());
        }
        self.tallies.merge(Share::of(self.world.totals(), self.task.beyond));
        self.tallies
    }

    /// The pairs of state and input kind that were reached, if there are more than so many.
    pub(crate) fn reached(&self, known: &mut usize) -> Option<Vec<String>> {
        let (here, there) = (self.world.totals().pairs, &self.tallies.coverage.pairs);
        let count = here.len() + there.len();
        let more = count > *known;
        *known = count;
        more.then(|| here.keys().map(pair_name).chain(there.keys().cloned()).collect())
    }

    fn count(&mut self, tallies: Share) {
        self.tallies.merge(tallies);
        self.uncounted.clear();
    }

    /// Waits until an order is carried out, and returns its runs. Returns nothing if the worker is lost.
    fn wait(&mut self) -> Option<Vec<Ended>> {
        let mut all = Vec::new();
        loop {
            let worker = self.worker.as_mut()?;
            match worker.poll() {
                Polled::Answer(Answer::Counted(tallies)) => self.count(*tallies),
                Polled::Answer(Answer::Ended(ended)) => {
                    let seeds = ended.iter().filter(|it| it.observed.is_none());
                    self.uncounted.extend(seeds.map(|it| it.seed..it.seed + 1));
                    all.extend(ended);
                }
                Polled::Answer(Answer::Done) => return Some(all),
                Polled::Answer(_) => {}
                Polled::Nothing if !worker.is_silent(self.limit) => {}
                Polled::Nothing | Polled::End => return None,
            }
        }
    }

    /// Replaces a worker that was lost: finds the seed that ended it, and continues after that.
    fn replace(&mut self, over: &dyn Fn() -> bool) {
        let (Some(launch), Some(mut worker)) = (self.launch, self.worker.take()) else { return };
        let block = self.seeds.clone();
        let symptom = (!worker.is_silent(self.limit)).then(|| worker.end());
        drop(worker);
        let (mut fatal, mut tries, mut longest) = (None, 0, Duration::ZERO);
        while fatal.is_none() && !self.seeds.is_empty() && !over() {
            let seed = self.seeds.start;
            let (subject, watch) = (Subject::Seed(seed), Stopwatch::start());
            let ended = match examine(launch, &self.task, subject, self.step_limit, &|| !over()) {
                Examined::Ended(ended) => {
                    longest = longest.max(watch.elapsed());
                    self.uncounted.push(seed..seed + 1);
                    *ended
                }
                Examined::Fatal(step) => {
                    fatal = Some(seed);
                    up_to(self.scenario, &self.task, RunSpec::of_seed(seed), step)
                }
                Examined::Unknown if over() => break,
                Examined::Unknown if tries < TRIES => {
                    tries += 1;
                    std::thread::park_timeout(PAUSE);
                    continue;
                }
                Examined::Unknown => {
                    let name = &self.task.scenario;
                    note(&format!("{name}: seed {seed} is left out: no process can be started"));
                    self.seeds.start += 1;
                    break;
                }
            };
            self.ended.push_back(ended);
            self.seeds.start += 1;
        }
        match symptom {
            _ if fatal.is_some() || over() => {}
            Some(symptom) => note(&format!(
                "{}: a process has ended ({symptom}) while it ran the seeds {}..{}; run one by one, \
                 none of them ends it",
                self.task.scenario, block.start, block.end
            )),
            // The seed takes longer than the limit, and comes to an end.
            None => longest = longest.max(self.limit),
        }
        // The next worker repeats these seeds for their counters, and needs the time for the longest one.
        if longest >= self.limit {
            self.limit = self.shared_limit.raise(longest);
        }
        if over() {
            self.seeds.start = self.seeds.end;
        }
        self.restart();
        self.count_again();
        self.order_the_rest();
    }

    /// Lets a new worker run the seeds whose counters the lost one has not sent.
    fn count_again(&mut self) {
        for seeds in std::mem::take(&mut self.uncounted) {
            if let Some(worker) = &mut self.worker {
                worker.order(&Order::Run(seeds));
            }
            if self.wait().is_none() {
                // The rest of the counters is not worth a third process.
                self.uncounted.clear();
                self.restart();
                break;
            }
        }
    }
}

/// A run up to its fatal step.
fn up_to(scenario: Tested<'_>, task: &Task, spec: RunSpec, fatal: FatalStep) -> Ended {
    let ended = run_proposed(&*task.world(scenario), &spec.ending(End::Fatal(fatal.clone())));
    Ended { fatal: Some(fatal), ..Ended::new(ended.seed, ended.outcome) }
}
