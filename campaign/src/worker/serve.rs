//! Carries out the orders of the parent, in a worker.

use std::cell::Cell;
use std::io::stdout;
use std::ops::Range;
use std::panic::resume_unwind;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use cpu_time::ProcessTime;
use stormglass_replay::internal::child::{GRACE, receive_orders, send_answer, send_event};
use stormglass_replay::{AnyWorld, Log, RawLog, Reported, RunOf};
use stormglass_shrinker::Budget;
use stormglass_simulator::internal::{measurements, pulse};
use stormglass_simulator::{Deviation, Outcome};

use super::gdb;
use super::launch::Task;
use super::protocol::{Answer, Encoded, Ended, Order, Subject};
use super::seed::{run_proposed, run_seed};
use crate::clock::Stopwatch;
use crate::explain::{Content, FailingLog, Section};
use crate::progress::of_test::Listening;
use crate::results::Share;
use crate::shrink::{Effort, Method, Observer, Runs, ShrunkLog, ShrunkSize, smallest_run};
use crate::tested::Tested;

/// Answers for quick seeds are collected for this long.
const COLLECTED: Duration = Duration::from_millis(10);
/// Counters of quick seeds are sent once in this time. If the worker is lost, the seeds since are run again.
const COUNTED: Duration = Duration::from_secs(1);
/// Counters are sent after each seed that takes this long, since a time limit may kill the worker in the next one.
const SLOW: Duration = Duration::from_millis(100);

/// The processor time between two signs of life. The parent notices a cancellation only in a pause of its worker.
const PULSE: Duration = Duration::from_millis(250);

/// Runs the nth check of a test with these seeds. Returns its summary, or the message of its failure.
type RunCheck = fn(Tested<'_>, Range<u64>, u64) -> Result<String, String>;

static STOP: AtomicBool = AtomicBool::new(false);

/// Carries out orders until the parent closes the standard input, or has ended.
pub(crate) fn serve(scenario: Tested<'_>, task: &Task, check: RunCheck) {
    if let Some(folder) = &task.debugged {
        return gdb::run(scenario, folder);
    }
    let (sender, orders) = mpsc::channel();
    std::thread::spawn(move || {
        for order in receive_orders() {
            match order {
                Order::Stop => STOP.store(true, Ordering::Relaxed),
                order => drop(sender.send(order)),
            }
        }
        STOP.store(true, Ordering::Relaxed);
        drop(sender);
        // The thread with the machine may never come to an end.
        std::thread::park_timeout(GRACE);
        std::process::exit(0);
    });
    // A thread like those of a campaign, with as much stack. Its name is that of the test.
    let name = std::thread::current().name().unwrap_or_default().to_owned();
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name(name);
        let started = thread.spawn_scoped(scope, move || carry_out(scenario, task, orders, check));
        started.expect("a thread can be started");
    });
}

/// Serves in a test, if this is the call of `check` that the parent has come to.
pub(crate) fn serve_check(scenario: Tested<'_>, task: &Task, nth_check: u64, check: RunCheck) {
    // The parent is past the earlier ones.
    if nth_check < task.nth_check {
        return;
    }
    if nth_check > task.nth_check {
        // The test has caught the panic below and goes on.
        std::process::exit(0);
    }
    if task.scenario == scenario.name() {
        serve(scenario, task, check);
    }
    // Ends the test so that its destructors run, and prints nothing.
    resume_unwind(Box::new(()));
}

fn carry_out(scenario: Tested<'_>, task: &Task, orders: Receiver<Order>, check: RunCheck) {
    let postpones = task.is_lazy && scenario.hooks().sharing().is_some();
    if !postpones && scenario.prepare().is_err() {
        // The files have changed since the command's own preparation. The command must not take that for a fatal step.
        if !measurements::inherited().is_empty() {
            return;
        }
        // It has no world, and only a check can report the reason.
        answer(&Answer::Ready);
        if let Ok(Order::Check { seeds, nth }) = orders.recv() {
            answer(&Answer::Checked(check(scenario, seeds, nth)));
        }
        return;
    }
    let mut search =
        Search { scenario, task, world: task.world(scenario), counted: Stopwatch::start() };
    // No state outlives a run that has a process of its own.
    let mut is_second = task.again && scenario.isolation().is_none();
    // The explanation of an expensive failure reuses the snapshots and the runs of its shrinking.
    let mut shrunk_in = None;
    answer(&Answer::Ready);
    for order in orders {
        match order {
            Order::Run(seeds) => {
                if std::mem::take(&mut is_second) {
                    task.world(scenario).search(seeds.start);
                }
                pulse::during(show_life, || search.run(seeds));
            }
            Order::Execute(spec) => {
                answer(&Answer::Ended(vec![run_proposed(&*search.world, &spec)]))
            }
            Order::Trace(subject) => {
                if let Some((seed, outcome)) = trace(scenario, task, &subject) {
                    answer(&Answer::Ended(vec![Ended::new(seed, outcome)]));
                }
            }
            Order::Adapt(log) => {
                let world = &*scenario.scenario().world(false);
                if let Some(log) = read_log(world, log) {
                    world.announce_adaptations(&log, &|seed, plan| {
                        answer(&Answer::Attempt(0, Encoded::new(world, seed, plan)));
                    });
                }
            }
            Order::Shrink { run, method, attempts, effort, reported_from } => {
                let world = &**shrunk_in.insert(scenario.scenario().world(false));
                let observer = Attempts {
                    world,
                    count: Cell::new(0),
                    fewest: Cell::new(usize::MAX),
                    since: Cell::new(Stopwatch::start()),
                    reported_from,
                };
                let shrunk = shrunk(scenario, &run, &method, (attempts, effort), &observer);
                answer(&Answer::Shrunk(shrunk));
                shrunk_in.take_if(|_| !scenario.hooks().is_expensive());
            }
            Order::Explain(part, log, runs) => {
                let new = scenario.scenario().world(false);
                let world = shrunk_in.as_ref().unwrap_or(&new);
                answer(&Answer::Explained(explain((scenario, &**world), part, log, runs)))
            }
            Order::Check { seeds, nth } => {
                let _listening = Listening::new(|phase| answer(&Answer::Phase(phase.to_owned())));
                answer(&Answer::Checked(check(scenario, seeds, nth)));
            }
            Order::Count => search.count(),
            Order::Stop => unreachable!("the thread that reads orders has taken it"),
        }
        answer(&Answer::Done);
    }
}

/// Runs seeds, and sends their outcomes and counters.
struct Search<'s> {
    scenario: Tested<'s>,
    task: &'s Task,
    world: Box<dyn AnyWorld + 's>,
    counted: Stopwatch,
}

impl Search<'_> {
    fn run(&mut self, seeds: Range<u64>) {
        let (mut ended, mut since) = (Vec::new(), Stopwatch::start());
        for seed in seeds.take_while(|_| !STOP.load(Ordering::Relaxed)) {
            let is_alive = || answer(&Answer::Explaining);
            let run = run_seed((self.scenario, self.task), &*self.world, seed, &is_alive);
            let failure = run.outcome.failure.as_ref().zip(run.signature());
            let is_last = failure.map(|(it, signature)| self.task.ends_at(it, &signature));
            ended.push(run);
            if is_last == Some(true) {
                break;
            }
            // A failure does not wait for the next seed, which may be cancelled.
            if is_last.is_some() || since.elapsed() >= COLLECTED {
                self.send(std::mem::take(&mut ended), since);
                since = Stopwatch::start();
            }
        }
        self.send(ended, since);
    }

    fn send(&mut self, ended: Vec<Ended>, since: Stopwatch) {
        answer(&Answer::Ended(ended));
        let interval = match self.scenario.isolation() {
            None => COUNTED,
            // The seeds of functions may be quick.
            Some(isolation) if isolation.snapshots().is_some_and(|it| it.rewinds()) => SLOW,
            Some(_) => Duration::ZERO,
        };
        if since.elapsed() >= SLOW || self.counted.elapsed() >= interval {
            self.count();
        }
    }

    fn count(&mut self) {
        answer(&Answer::Counted(Box::new(Share::of(self.world.totals(), self.task.beyond))));
        if !self.world.runs().reset_totals() {
            self.world = self.task.world(self.scenario);
        }
        self.counted = Stopwatch::start();
    }
}

fn read_log(world: &dyn AnyWorld, json: String) -> Option<Log> {
    world.read(&RawLog::parse(PathBuf::new(), json.into_bytes()).ok()?).ok()
}

/// Makes a run and reports each event. Returns nothing if the log makes no sense.
fn trace(scenario: Tested<'_>, task: &Task, subject: &Subject) -> Option<(u64, Outcome)> {
    let (world, witness, log);
    let each = &mut |event: Reported<'_>| send_event(event, &mut stdout().lock());
    let (seed, run) = match subject {
        Subject::Seed(seed) => {
            world = task.world(scenario);
            (*seed, RunOf::Seed(*seed))
        }
        Subject::Proposed(spec) => {
            world = task.world(scenario);
            let numbered = spec.with_list(|json| world.numbered(json));
            return Some((spec.seed, world.runs().follow(&numbered.borrowed(), each)));
        }
        Subject::Plan(run) => {
            world = scenario.scenario().world(false);
            witness = run.read(&*world)?;
            (witness.seed, RunOf::Plan(witness.seed, &witness.plan))
        }
        Subject::Log(text) => {
            world = scenario.scenario().world(false);
            log = read_log(&*world, text.clone())?;
            (log.seed, RunOf::Log(&log))
        }
    };
    Some((seed, world.report(run, each)))
}

/// A part of the explanation of a log; none if the log makes no sense.
fn explain(
    (scenario, world): (Tested<'_>, &dyn AnyWorld),
    part: Section,
    log: String,
    runs: u64,
) -> Option<Box<Content>> {
    let log = read_log(world, log)?;
    let made = AtomicU64::new(0);
    let keep_going = || {
        answer(&Answer::Explaining);
        !STOP.load(Ordering::Relaxed) && made.fetch_add(1, Ordering::Relaxed) < runs
    };
    Some(Box::new(part.find(&FailingLog::new(scenario, world, &log, &keep_going))))
}

/// Shrinks a failing run.
fn shrunk(
    scenario: Tested<'_>,
    run: &Encoded,
    method: &Method,
    (attempts, effort): (u64, Effort),
    observer: &Attempts<'_>,
) -> Option<(Encoded, ShrunkSize)> {
    let world = observer.world;
    let keep_going = || {
        observer.report_now_and_then();
        !STOP.load(Ordering::Relaxed)
    };
    let (budget, first) = (Budget::new(attempts).keep_going(&keep_going), run.read(world)?);
    let ShrunkLog { log, size } = Runs::with((scenario, world), effort, |runs| {
        smallest_run((scenario, runs), first, method, budget, observer)
    })?;
    Some((Encoded::new(world, log.seed, &log.deviations), size))
}

/// Reports the number of attempts now and then, and from one of them on each before it is made: a line for
/// each takes as long as many of the runs.
struct Attempts<'w> {
    world: &'w dyn AnyWorld,
    count: Cell<u64>,
    /// Number of deviations of the shortest list that has failed.
    fewest: Cell<usize>,
    since: Cell<Stopwatch>,
    reported_from: u64,
}

impl Attempts<'_> {
    fn report_now_and_then(&self) {
        if self.since.get().elapsed() >= COLLECTED {
            answer(&Answer::Attempts(self.count.get()));
            self.since.set(Stopwatch::start());
        }
    }
}

impl Observer for Attempts<'_> {
    fn attempt(&self, seed: u64, deviations: &[Deviation]) {
        let count = self.count.get() + 1;
        self.count.set(count);
        if count >= self.reported_from {
            answer(&Answer::Attempt(count, Encoded::new(self.world, seed, deviations)));
        } else {
            self.report_now_and_then();
        }
    }

    fn fails(&self, seed: u64, deviations: &[Deviation], outcome: &Outcome) {
        if deviations.len() < self.fewest.get() {
            self.fewest.set(deviations.len());
            answer(&Answer::Fails(Encoded::new(self.world, seed, deviations), outcome.clone()));
        }
    }

    fn needs_story(&self) -> bool {
        false
    }

    fn better(&self, seed: u64, deviations: &[Deviation]) {
        answer(&Answer::Better(Encoded::new(self.world, seed, deviations)));
    }
}

/// Called in the process of a run, while the worker waits for it. The real clock would make `RDTSC` trap there.
fn show_life() {
    thread_local!(static SHOWN: Cell<Duration> = const { Cell::new(Duration::ZERO) });
    let Ok(now) = ProcessTime::try_now().map(|it| it.as_duration()) else { return };
    if now.abs_diff(SHOWN.get()) >= PULSE {
        SHOWN.set(now);
        answer(&Answer::Alive);
    }
}

fn answer(answer: &Answer) {
    send_answer(answer, &mut stdout().lock());
}
