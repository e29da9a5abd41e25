//! `test`: runs existing tests without a manifest.
//!
//! 1. The [`runners`] build and list the tests on this computer. Each test becomes a [`Case`].
//! 2. Each test is *surveyed* by one run without faults. That shows whether it skips itself, whether faults could
//!    change its run, and how long it takes.
//! 3. The tests that faults could change get a generated [`manifest`], and an ordinary campaign.
//!
//! Each [`step`] of a test has a child process from the [`pool`], so tests run side by side and share no state.

mod case;
mod manifest;
mod native;
mod pool;
mod runners;
mod step;
mod summary;
mod trust;
mod verdict;

use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use serde_json::json;
use stormglass_campaign::internal::{Limit, phase};
use stormglass_campaign::{counted, say};
use stormglass_manifest::internal::computer;
use stormglass_replay::internal::shown_line;
use stormglass_replay::write_whole;

use self::case::{Case, Suite};
use self::pool::Pool;
pub(crate) use self::step::of_test;
use self::step::{Answer, Search, Step, Survey, Work};
use self::summary::Summary;
pub(super) use self::trust::project_of;
use self::verdict::{Status, Verdict};
use crate::arguments::{Seeds, Test};
use crate::exit::Exit;
use crate::platform::UNDER_EMULATION;
use crate::problem::Problem;
use crate::replaced::{self, Kind};
use crate::session::Session;

/// The searched tests share so many seeds by default.
const SEEDS_OF_SUITE: u64 = 1_000;
/// The bounds of the share of one test.
const FEWEST_SEEDS: u64 = 20;
const MOST_SEEDS: u64 = 200;

/// The real time for the search of one test, without `--seeds` and `--for`.
const USUAL_SEARCH_TIME: Duration = Duration::from_secs(60);
/// The real time for the survey of one test.
const LONGEST_SURVEY: Duration = Duration::from_mins(5);

/// The real time for the run of a test outside of the simulator.
const LONGEST_NATIVE_RUN: Duration = Duration::from_secs(60);

/// Most tests in an error.
const MOST_LISTED: usize = 10;

pub(crate) fn test(session: &mut Session, arguments: &Test) -> Result<Exit, Problem> {
    if let Some(file) = &arguments.step {
        return pool::serve(session, file);
    }
    check(arguments)?;
    let scratch = native::private_folder()?;
    let build_limit = Limit::new(session.interrupt.heed(), None);
    let Suite { cases, ignored, left_out } =
        match runners::list(arguments, scratch.path(), build_limit) {
            Err(_) if session.interrupt.is_raised() => return Ok(Exit::Interrupted),
            suite => suite?,
        };
    let mut tests = Tests::new(session, arguments, &cases, scratch.path());
    if arguments.print_manifest {
        let text = tests.only_manifest()?;
        match session.json {
            true => session.screen.json(&json!({ "manifest": text })),
            false => session.screen.page(&text),
        }
        return Ok(Exit::Fine);
    }
    let searched = tests.survey()?;
    tests.search(&searched)?;
    let verdicts = tests.verdicts.into_iter().chain(ignored).collect();
    report(session, arguments, &Summary::new(verdicts, left_out))
}

/// Finds the mistakes that would otherwise show only after the build.
fn check(arguments: &Test) -> Result<(), Problem> {
    if let (Some(Seeds { start, end: None }), None) = (arguments.seeds, arguments.time_limit) {
        return Err(Problem::new(format!(
            "--seeds {start}..: tests need an end; add one, or a time limit with --for"
        )));
    }
    Session::probe_logs(&arguments.out, "--out")?;
    if let Some(path) = &arguments.junit {
        replaced::check(path, Kind::JUnit, "--junit")?;
    }
    computer::probe().map_err(|error| Problem::with_details(error.to_string(), UNDER_EMULATION))?;
    Ok(())
}

fn report(session: &mut Session, arguments: &Test, summary: &Summary) -> Result<Exit, Problem> {
    if let Some(problem) = summary.common_problem() {
        let (line, details) = problem.split_once('\n').unwrap_or((problem, ""));
        return Err(Problem::with_details(line, details));
    }
    let written = arguments.junit.as_ref().map(|it| write_whole(it, summary.junit().as_bytes()));
    if !session.json || !matches!(written, Some(Err(_))) {
        session.print(summary, || summary.to_string());
    }
    written.transpose()?;
    Ok(session.exit(summary.passed, summary.has_failures()))
}

/// The tests of a command, with their verdicts so far.
struct Tests<'t> {
    arguments: &'t Test,
    cases: &'t [Case],
    verdicts: Vec<Verdict>,
    pool: Pool<'t>,
    jobs: NonZeroUsize,
    limit: Limit,
    /// The name of this program, for lines to paste.
    program: String,
    shows_progress: bool,
}

impl<'t> Tests<'t> {
    fn new(session: &Session, arguments: &'t Test, cases: &'t [Case], scratch: &'t Path) -> Self {
        let cores = || std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
        let jobs = arguments.jobs.unwrap_or_else(cores);
        let limit = session.interrupt.limit(arguments.time_limit);
        Tests {
            arguments,
            cases,
            verdicts: cases.iter().map(|case| Verdict::new(&case.name, Status::NotRun)).collect(),
            pool: Pool::new(session, scratch, jobs, limit),
            jobs,
            limit,
            program: session.program.clone(),
            shows_progress: session.progress,
        }
    }

    fn survey_of(&self, case: &Case) -> Step {
        // A test that never ends must leave time for the others.
        let share = if self.cases.len() == 1 { 1 } else { 2 };
        let time = self.limit.left().map_or(LONGEST_SURVEY, |left| left / share);
        let manifest = manifest::text(case, self.arguments.longest_stall, None);
        Step { case: case.clone(), manifest, work: Work::Survey(time) }
    }

    /// The manifest of the only test.
    fn only_manifest(&self) -> Result<String, Problem> {
        let [case] = self.cases else {
            let tests = counted(self.cases.len() as u64, "test");
            let line = format!("--print-manifest: the command has {tests}; select one of them");
            let names = self.cases.iter().take(MOST_LISTED).map(|case| shown_line(&case.name));
            return Err(Problem::with_details(line, &Vec::from_iter(names).join("\n")));
        };
        let mut survey = None;
        self.pool.run(1, &|_| self.survey_of(case), &mut |_, answer| {
            survey = answer.into_survey();
            true
        })?;
        let (stall, project) =
            (self.arguments.longest_stall, shown_line(&case::text(&case.project)));
        Ok(format!(
            "# Save this file in {project}\n{}",
            manifest::text(case, stall, survey.as_ref())
        ))
    }

    /// Runs each test once. Returns the positions of the tests that need a search, with their surveys.
    fn survey(&mut self) -> Result<Vec<(usize, Survey)>, Problem> {
        let (count, mut verdicts) = (self.cases.len(), std::mem::take(&mut self.verdicts));
        let searches_all = count == 1 || self.arguments.seeds.is_some();
        let (mut searched, mut done) = (Vec::new(), 0);
        phase::begin("runs the tests without faults");
        self.pool.run(count, &|nth| self.survey_of(&self.cases[nth]), &mut |nth, answer| {
            done += 1;
            phase::begin(&format!("runs the tests without faults: {done} of {count}"));
            let survey = match answer {
                Answer::Surveyed(survey) => survey,
                Answer::Judged(verdict) => {
                    verdicts[nth] = verdict;
                    return true;
                }
            };
            let (has_failed, name) = (survey.failure.is_some(), &self.cases[nth].name);
            let needs_search = has_failed || survey.is_concurrent || searches_all;
            verdicts[nth] = Verdict::of_survey(name, &survey, needs_search);
            searched.extend(needs_search.then_some((nth, survey)));
            !(has_failed && self.arguments.fail_fast)
        })?;
        self.verdicts = verdicts;
        // The failures without faults are cheap, so they come first.
        searched.sort_by_key(|(nth, survey)| (survey.failure.is_none(), *nth));
        Ok(searched)
    }

    fn search(&mut self, searched: &[(usize, Survey)]) -> Result<(), Problem> {
        let (count, mut verdicts) = (searched.len(), std::mem::take(&mut self.verdicts));
        let shows_lines = self.shows_progress && self.cases.len() > 1;
        if shows_lines {
            let tests = counted(self.cases.len() as u64, "test");
            say(&format!("{count} of {tests} need a search; Ctrl-C ends it"));
        }
        match self.cases.len() {
            1 => phase::end(),
            _ => _ = phase::begin("searches"),
        }
        let step = |nth: usize| {
            let (position, survey) = &searched[nth];
            self.search_of(&self.cases[*position], survey, count, count - nth)
        };
        let mut done = 0;
        self.pool.run(count, &step, &mut |nth, answer| {
            let verdict = &mut verdicts[searched[nth].0];
            if let Answer::Judged(searched) = answer {
                verdict.update(searched);
            }
            done += 1;
            if shows_lines {
                say(&shown_line(&format!("[{done}/{count}] {}", verdict.line())));
            }
            !(verdict.has_failed() && self.arguments.fail_fast)
        })?;
        self.verdicts = verdicts;
        Ok(())
    }

    /// The search of one of `count` tests. It is among the `waiting` ones, which share the time that is left.
    fn search_of(&self, case: &Case, survey: &Survey, count: usize, waiting: usize) -> Step {
        let Test { seeds, longest_stall, shrink_for, .. } = *self.arguments;
        let side_by_side = self.pool.width().min(count);
        let rounds = waiting.div_ceil(side_by_side) as u32;
        let usual_time = seeds.is_none().then_some(USUAL_SEARCH_TIME);
        let manifest = manifest::text(case, longest_stall, Some(survey));
        let share = self.limit.left().map(|left| left / rounds);
        let native_time = share.map_or(LONGEST_NATIVE_RUN, |it| it.min(LONGEST_NATIVE_RUN));
        let search = Search {
            seeds: self.seeds(count),
            time_limit: share.or(usual_time),
            shrink_time: shrink_for,
            jobs: NonZeroUsize::new(self.jobs.get() / side_by_side).unwrap_or(NonZeroUsize::MIN),
            out: self.arguments.out.clone(),
            program: self.program.clone(),
            shows_progress: self.shows_progress && self.cases.len() == 1,
            native_time: (!self.arguments.no_native_run).then_some(native_time),
        };
        Step { case: case.clone(), manifest, work: Work::Search(search) }
    }

    /// The seeds of each of so many tests.
    fn seeds(&self, count: usize) -> Range<u64> {
        match (self.arguments.seeds, self.arguments.time_limit) {
            (Some(seeds), _) => seeds.range(),
            (None, Some(_)) => 0..u64::MAX,
            (None, None) => 0..(SEEDS_OF_SUITE / count as u64).clamp(FEWEST_SEEDS, MOST_SEEDS),
        }
    }
}
