//! [`check`], the campaign of a `cargo test`.

use std::ops::Range;

use stormglass_replay::internal::shown_lines;
use stormglass_replay::shown;
use stormglass_simulator::{STEP_RETURNS, Scenario, UNDECIDED};

use crate::debugger;
use crate::options::Options;
use crate::progress::{capture, note, of_test, phase};
use crate::report::Report;
use crate::results::Searched;
use crate::search::{Deadline, after_baseline, search, triage};
use crate::tested::Tested;
use crate::words::counted;
use crate::worker::{Answer, Launch, Order, Polled, Shown, Task, serve_check, step_limit_of, task};

mod context;
mod environment;
mod folder;
mod harness;
mod inspect;
mod message;
mod origin;
mod printing;
mod rehearsal;
mod replay;
mod running;
mod second_run;
mod shrink;
mod stuck;

use context::Check;
use environment::{Chosen, Purpose};
pub use origin::test_of;
use rehearsal::Rehearsal;
use running::Running;
use second_run::SecondRun;

/// Runs a range of seeds in a `cargo test`, after the logs that are committed with the package.
///
/// A failure is printed as soon as it is found, unless that would break a line of the test harness: with one test thread
/// or `--quiet`, progress is part of the captured output. A failure is shrunk on all cores, and the test panics with its
/// summary, the paths of its log and its page, and the lines that run it again. That takes at most
/// `STORMGLASS_SHRINK_FOR` (50 s) and a few runs. A test that passes prints what its seeds have reached:
/// `cargo test -- --nocapture` shows it. After ten seconds, a test prints its progress at growing intervals.
///
/// Logs in `tests/stormglass` of the package (`.json` or `.bin`) are replayed first, if they are of this
/// scenario. The test fails if the run of one violates anything that is no known defect.
///
/// Variables change what is run: `STORMGLASS_SEEDS=0..100000` runs these seeds, `STORMGLASS_SEED=7` this one
/// and no committed log, and `STORMGLASS_LOG=FILE` replays a log; with `STORMGLASS_SHRINK_FOR`, it shrinks
/// the log further. `STORMGLASS_EXPLAIN=FILE` explains a log, `STORMGLASS_WALK=FILE` steps through its run,
/// and `STORMGLASS_DEBUG=FILE` starts gdb on it. New logs are written to the folder `STORMGLASS_OUT`, by default `stormglass` in Cargo's
/// target folder, or `stormglass-logs` if Cargo has not built the program.
///
/// Other processes run the first seeds a second time, and shrink failures. Such a process runs the test up
/// to this call, after the seeds have been run here, and then ends it like a panic. If a test sets up
/// something that must exist only once, it asks [`is_worker`](crate::is_worker). A step that takes longer
/// than `STORMGLASS_STEP_LIMIT` (5 s, or [that of the scenario](Scenario::step_limit)) ends
/// the process, after a report with its seed, node and input.
/// Under a debugger there is no such limit.
///
/// A failure lists the lines that machines print in its run, each with its node and time, and no others. For that,
/// one process runs the test before the seeds are run here, with a working folder and a temporary folder of its
/// own. If machines print there and a seed fails, or if they have printed in the test's last failure, another
/// process runs the check.
///
/// If the seeds miss a `sometimes` property or an expected counter, the following ones are run as well, until it
/// is seen or [chance no longer explains that](Report::missed).
///
/// If the scenario has an [isolation](Scenario::isolation), other processes run everything. With ten seeds or more, executables
/// also get a sweep of up to five runs for each seed. `STORMGLASS_SWEEP` sets that limit: a number, or `all`.
///
/// ```
/// # use stormglass_campaign::check;
/// # use stormglass_simulator::{Plain, ensure};
/// # use stormglass_machine::{Env, Input, Machine};
/// # struct Sum { total: u64 }
/// # impl Machine for Sum {
/// #     type Message = ();
/// #     type Request = u64;
/// #     type Response = ();
/// #     type Timer = ();
/// #     type Record = ();
/// #     fn restore(&mut self, (): ()) {}
/// #     fn state(&self) -> &'static str { "Adding" }
/// #     fn step(&mut self, input: Input<Self>, _: &mut Env<'_, Self>) {
/// #         if let Input::Request { request, .. } = input { self.total += request }
/// #     }
/// # }
/// // The machine `Sum` adds the number of each request to its `total`.
/// let sums = Plain::new("sums", 3, |_| Sum { total: 0 })
///     .ask(5, |rng| rng.below(10))
///     .always("totals stay small", |world, node| {
///         ensure(world.machine(node).total < 100, || "too large")
///     });
/// check(&sums, 0..20);
/// ```
///
/// # Panics
///
/// If the scenario fails, or cannot be [prepared](Scenario::prepare);
/// if a `sometimes` property or an expected counter is never seen, or most client
/// histories could not be checked; if there are no seeds; if a log cannot be read, or the one of
/// `STORMGLASS_LOG` is of another scenario; or if a variable has no valid value. A test that checks several
/// scenarios replays a log of a later one with `STORMGLASS_SKIP=NAME`, the name of the one before.
#[track_caller]
pub fn check<S: Scenario>(scenario: &S, seeds: Range<u64>) {
    check_seeds(Tested::new(scenario), seeds);
}

/// True if [`check`] would leave all runs of a scenario with an isolation to other processes.
pub fn delegates_runs() -> bool {
    task().is_none() && !is_interactive() && Launch::of_test(0).is_some()
}

/// True if the user walks through a log, or debugs it. The user's input reaches only this process, and a debugger
/// that follows the first child then comes to the run.
fn is_interactive() -> bool {
    environment::purpose().is_some_and(|purpose| {
        matches!(purpose, Purpose::Debug | Purpose::Walk) || debugger::is_attached()
    })
}

/// [`check`] without types.
#[track_caller]
fn check_seeds(scenario: Tested<'_>, seeds: Range<u64>) {
    let nth = Launch::next_check();
    if let Some(task) = task() {
        return serve_check(scenario, &task, nth, run_check);
    }
    let has_open_line = harness::has_open_line();
    if has_open_line {
        capture();
    }
    let verdict = if is_interactive() {
        run_check(scenario, seeds, nth)
    } else {
        of_test::showing(scenario.name(), has_open_line, || run_anywhere(scenario, seeds, nth))
    };
    match verdict {
        Ok(summary) => println!("\n{}", shown_lines(summary.trim_end())),
        Err(message) => panic!("{}", shown_lines(&message)),
    }
}

/// [`run_check`] in this process, or in another one if the scenario or its printed lines need that.
fn run_anywhere(scenario: Tested<'_>, seeds: Range<u64>, nth: u64) -> Result<String, String> {
    let is_replay = environment::purpose().is_some();
    let mut rehearsal = None;
    let mut fails_and_prints = || {
        rehearsal = Rehearsal::of(scenario, &this_test(), &seeds, nth);
        rehearsal.as_ref().is_some_and(|rehearsal| rehearsal.fails_and_prints)
    };
    let elsewhere = if scenario.isolation().is_some() {
        run_elsewhere(scenario, &seeds, nth, Shown::Errors)
    } else if printing::prints(scenario, &this_test(), Launch::of_test(nth).as_ref())
        || fails_and_prints()
    {
        run_elsewhere(scenario, &seeds, nth, Shown::Nothing)
            .filter(|ended| is_replay || ended.is_err())
    } else {
        None
    };
    let verdict = elsewhere.unwrap_or_else(|| run_check(scenario, seeds, nth));
    drop(rehearsal);
    verdict
}

/// [`run_check`] in another process, if one can be started. For scenarios that start a process for each run: here
/// it might wait for ever for a lock that another test held when this process was copied.
fn run_elsewhere(
    scenario: Tested<'_>,
    seeds: &Range<u64>,
    nth: u64,
    shown: Shown,
) -> Option<Result<String, String>> {
    let (launch, limit) = (Launch::of_test(nth)?, step_limit_of(scenario).ok()?);
    let mut worker = launch.start(&Task::of(scenario, false), limit, shown)?;
    worker.order(&Order::Check { seeds: seeds.clone(), nth });
    loop {
        match worker.poll() {
            Polled::Answer(Answer::Checked(result)) => return Some(result),
            Polled::Answer(Answer::Phase(words)) => _ = phase::begin(&words),
            // Its last words were not shown. A run here finds the reason again.
            Polled::End if shown == Shown::Nothing => return None,
            Polled::End => return Some(Err(format!("its process has ended: {}", worker.end()))),
            Polled::Answer(_) | Polled::Nothing => {}
        }
    }
}

/// Runs the seeds of the test, or what the environment chooses. Returns a summary, or the message of the
/// failure.
pub(crate) fn run_check(
    scenario: Tested<'_>,
    seeds: Range<u64>,
    nth: u64,
) -> Result<String, String> {
    let (chosen, shrink_for) = (environment::chosen()?, environment::shrink_for()?);
    scenario.prepare().map_err(|error| format!("{}: {error}", scenario.name()))?;
    let mut check = Check {
        scenario,
        nth,
        test: this_test(),
        launch: Launch::of_test(nth),
        out: environment::out(),
        limit: step_limit_of(scenario)?,
        deadline: Deadline::new(shrink_for),
        swept_runs: environment::swept_runs()?,
        running: None,
    };
    if let Some(Chosen::Log(path)) = chosen {
        return check.replay_named(&path, shrink_for.is_some());
    }
    check.running =
        check.launch.is_some().then(|| Running::begin(scenario.name(), &check.test, &check.out));
    let has_own_seeds = chosen.is_none();
    let (mut seeds, logs) = match chosen {
        Some(Chosen::Seed(seed)) => (seed..seed + 1, 0),
        Some(Chosen::Seeds(seeds)) => (seeds, check.replay_committed()?),
        _ => (seeds, check.replay_committed()?),
    };
    if let Some(most) = scenario.hooks().affordable_seeds().filter(|_| has_own_seeds) {
        seeds.end = seeds.end.min(seeds.start + most);
    }
    if seeds.is_empty() {
        return Err(format!("a check of the seeds {seeds:?} would run none"));
    }
    let mut searched = Searched { next: seeds.start, ..Searched::default() };
    let mut report = check.run_seeds(seeds.clone(), &mut searched);
    while let Some((end, reason)) =
        more_seeds(&report).filter(|(end, _)| has_own_seeds && *end > seeds.end)
    {
        note(&format!(
            "{}: also runs the seeds {}..{end}, since {reason}",
            scenario.name(),
            seeds.end
        ));
        seeds.end = end;
        report = check.run_seeds(seeds.clone(), &mut searched);
    }
    check.verdict(&report, seeds.end - seeds.start)?;
    let replayed = match logs {
        0 => String::new(),
        logs => format!("  replayed {}, none fails\n", counted(logs, "committed log")),
    };
    Ok(format!("{}{replayed}", report.summary()))
}

/// A later end for the seeds of a report, if it has passed and they were too few for a verdict. With the reason.
/// There are at most four times as many seeds then.
fn more_seeds(report: &Report) -> Option<(u64, String)> {
    let (start, run) = (report.first_seed, report.seeds_run);
    let undecided = report.facts.get(UNDECIDED).map_or(0, |tally| tally.runs);
    let (enough, reason) = match report.inconclusive().min_by_key(|(_, seeds)| *seeds) {
        _ if !report.passed => return None,
        Some((state, seeds)) => (seeds, format!("{run} have not reached: {state}")),
        // Enough of these make the report fail.
        None if undecided > run / 2 => {
            (u64::MAX, format!("{undecided} of {run} could not be checked"))
        }
        None => return None,
    };
    Some((start.checked_add(enough.min(4 * run))?, reason))
}

/// The arguments of `cargo test` that run this test and no other. `NAME` stands for a test on the main
/// thread, as with `--test-threads=1`: its name is unknown.
fn this_test() -> String {
    let thread = std::thread::current();
    let name = thread.name().filter(|name| *name != "main").unwrap_or("NAME");
    format!("{name} -- --exact")
}

impl Check<'_> {
    /// Runs the seeds that `searched` does not have yet, adds them to it, and returns the report of all.
    ///
    /// They are run in this process, where a debugger and captured state work. If that has died in the last run,
    /// workers run them first. If each run has a process of its own, workers start these.
    fn run_seeds(&self, seeds: Range<u64>, searched: &mut Searched) -> Report {
        let options = self.options(seeds);
        if self.has_died() {
            let report = self.search(&options, self.launch.as_ref(), None, &mut searched.clone());
            // Otherwise the process was not ended by a step, but by Ctrl-C for example.
            if report.failures.iter().any(|found| found.property == STEP_RETURNS) {
                self.running.iter().for_each(Running::keep);
            }
            // The time limit has begun with the first failure, so a second search might not reach it.
            if !report.failures.is_empty() {
                return report;
            }
        }
        // Another process for each of many checks would take too long.
        let elsewhere = self.launch.as_ref().filter(|_| self.nth == 0);
        let second = SecondRun::new(searched.next..options.seeds.end, elsewhere, self.limit);
        let workers = self.launch.as_ref().filter(|_| self.scenario.isolation().is_some());
        self.search(&options, workers, Some(second), searched)
    }

    fn search(
        &self,
        options: &Options,
        workers: Option<&Launch>,
        second: Option<SecondRun<'_>>,
        searched: &mut Searched,
    ) -> Report {
        let campaign = self.campaign(options, workers);
        after_baseline(&campaign, || {
            campaign.journal.advance(Searched { end: None, ..searched.clone() });
            let compared = second.as_ref().map_or(0..0, |second| second.seeds.clone());
            *searched =
                search(&campaign, &compared, &|seed| self.end_if_seed_is_stuck(&campaign, seed));
            if let Some(second) = second {
                phase::begin("runs the first seeds a second time");
                second.compare(&campaign, &mut searched.part.share);
            }
            let (failures, known) = triage(&campaign, &searched.part.hits());
            Report::new(self.scenario, options, searched.clone(), failures, known)
        })
    }

    /// Returns the message if the report for so many seeds does not pass.
    fn verdict(&self, report: &Report, wanted: u64) -> Result<(), String> {
        let (scenario, seeds) = (&report.scenario, report.seeds_run);
        if let Some(found) = report.failures.first() {
            printing::note_failure(self.scenario, &self.test, found);
            return Err(self.failure(report, found, wanted));
        }
        if report.unjudged().next().is_some() {
            return Err(report.verdict().to_string());
        }
        let never: Vec<_> = report.missed().collect();
        if !never.is_empty() {
            return Err(format!(
                "{scenario}: never seen in {}: {}\nMore seeds may reach it: STORMGLASS_SEEDS=0..{} \
                 cargo test {}",
                counted(seeds, "seed"),
                shown(&never.join("; ")),
                seeds.saturating_mul(10),
                self.test,
            ));
        }
        match report.mostly_undecided() {
            None if report.passed => Ok(()),
            None => Err(report.verdict().to_string()),
            Some(undecided) => Err(format!(
                "{scenario}: in {undecided} of {seeds} seeds the history of the clients could not be \
                 checked within the bounds\nRaise the bounds, or let the clients send fewer requests."
            )),
        }
    }
}
