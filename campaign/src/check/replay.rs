//! Replays the log that the user names, and those that are committed with the package.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use stormglass_replay::internal::shown_line;
use stormglass_replay::{AnyWorld, Comparison, Log, LogError, RawLog, Verdict, shown};
use stormglass_simulator::{Failure, STEP_RETURNS};

use super::context::Check;
use super::environment::{self, Purpose};
use super::running::Running;
use crate::debugger;
use crate::progress::{phase, say_now};
use crate::shrink::FailingRun;
use crate::words::quoted;
use crate::worker::{Replayed, debug, replay_log, stack_of};

impl Check<'_> {
    /// Replays a log that a variable names. Returns its story if it finishes without a violation. With `shrinks`, a
    /// log that still fails is shrunk.
    pub(super) fn replay_named(&self, path: &Path, shrinks: bool) -> Result<String, String> {
        let raw = RawLog::open(path).map_err(|error| unreadable(&error))?;
        let (name, of) = (self.scenario.name(), &raw.head().scenario);
        let purpose = environment::purpose().unwrap_or(Purpose::Replay);
        if name != of {
            return match environment::is_skipped(name) {
                true => Ok(format!("{} is a log of {of:?}; {name:?} is skipped.", path.display())),
                // A test that does nothing would pass, and look like a replay in which the bug is gone.
                false => Err(of_another_scenario(purpose, path, name, of)),
            };
        }
        if purpose == Purpose::Debug {
            let Err(problem) =
                debug(self.scenario, &raw, environment::step()?, &[], self.launch.as_ref());
            return Err(problem);
        }
        phase::begin("replays the log");
        let world = &*self.scenario.scenario().world(false);
        let replayed = world.read(&raw).and_then(|log| self.replay_traced(world, path, &log));
        let Replayed { comparison, not_deterministic } =
            replayed.map_err(|error| error.to_string())?;
        let story = story_of(&comparison);
        if not_deterministic {
            return Err(format!(
                "\n{story}\n\nThe run differs in another process: the machine is not deterministic.\n"
            ));
        }
        if purpose == Purpose::Walk {
            self.walk(path, &comparison)?;
        }
        let is_absent = comparison.verdict == Verdict::Absent;
        let failure = match &comparison.outcome.failure {
            None if self.note_inconclusive(path, &comparison) => return Ok(story),
            None => return Ok(format!("{story}\n\nIt no longer happens.")),
            Some(failure) if is_absent && failure.violation.known => {
                self.note_known(path, failure);
                return Ok(story);
            }
            Some(failure) => failure,
        };
        let is_fatal = failure.property == STEP_RETURNS;
        let compared = compared(&comparison, path);
        if purpose == Purpose::Walk {
            let signature = shown(&failure.signature().to_string());
            return Err(format!("\n{}: VIOLATED: {signature}\n{compared}", shown(name)));
        }
        let fails_alike = !is_absent && !is_fatal;
        if purpose == Purpose::Explain
            && fails_alike
            && let Some(explanation) = self.explain(world, path, &comparison)
        {
            return Err(explanation);
        }
        if purpose == Purpose::Replay && shrinks && fails_alike {
            let run = FailingRun { seed: comparison.seed, plan: comparison.deviations.clone() };
            return Err(self.shrink_further(world, path, run, failure));
        }
        // The stack and the page repeat the run, which would not return, or come to a breakpoint again.
        if is_absent && is_fatal || debugger::is_attached() {
            return Err(format!("\n{story}\n\n{compared}"));
        }
        let stack = stack_of(world, Some(failure), (comparison.seed, &comparison.deviations));
        let stack = stack.map(|stack| format!("{stack}\n\n")).unwrap_or_default();
        Err(format!("\n{story}\n\n{stack}{compared}{}", self.page(path, None)))
    }

    /// Replays a log after a worker has traced it. Without a worker, a step that never returns ends this process.
    fn replay_traced(
        &self,
        world: &dyn AnyWorld,
        path: &Path,
        log: &Log,
    ) -> Result<Replayed, LogError> {
        if self.launch.is_none() && !debugger::is_attached() {
            self.end_if_a_step_is_stuck(world, path, log);
            return Ok(Replayed { comparison: world.replay_log(log), not_deterministic: false });
        }
        replay_log(self.scenario, world, path, log, self.launch.as_ref())
    }

    /// Prints that a replay has ended at a known defect. The harness would not show the output of a test that passes.
    fn note_known(&self, path: &Path, failure: &Failure) {
        say_now(&shown_line(&format!(
            "{}: the replay of {} ends early with a known defect, which may hide its violation: {}",
            self.scenario.name(),
            path.display(),
            failure.signature(),
        )));
    }

    /// Prints that a replay has passed without meeting a fault of its log, and returns true, if it has.
    fn note_inconclusive(&self, path: &Path, comparison: &Comparison) -> bool {
        let Some(reason) = comparison.timeline.inconclusive() else { return false };
        let (name, path) = (self.scenario.name(), path.display());
        say_now(&shown_line(&format!("{name}: the replay of {path} is inconclusive: {reason}")));
        true
    }

    /// Replays the logs of this scenario that are committed with the package. Returns their number, or the
    /// message of the first that fails.
    pub(super) fn replay_committed(&self) -> Result<u64, String> {
        let folder = environment::committed();
        let in_every_test = |error: LogError| {
            format!(
                "{error}\nEvery `cargo test` replays the logs in {}: fix this one, or remove it.",
                folder.display()
            )
        };
        let mut count = 0;
        for path in logs(&folder).map_err(in_every_test)? {
            let raw = RawLog::open(&path).map_err(in_every_test)?;
            if raw.head().scenario == self.scenario.name() {
                count += 1;
                phase::begin(&format!("replays {}", path.display()));
                let comparison = self.replay_one(&raw).map_err(in_every_test)?;
                self.check_committed(&path, &comparison)?;
            }
        }
        Ok(count)
    }

    /// Replays a committed log.
    fn replay_one(&self, raw: &RawLog) -> Result<Comparison, LogError> {
        let world = &*self.scenario.scenario().world(false);
        let log = world.read(raw)?;
        if self.launch.is_some() && !self.has_died() && log.expected.property != STEP_RETURNS {
            return Ok(self.replay_watched(world, raw.path(), &log));
        }
        Ok(self.replay_traced(world, raw.path(), &log)?.comparison)
    }

    /// Returns the message if the run of a committed log violates anything but a known defect.
    fn check_committed(&self, path: &Path, comparison: &Comparison) -> Result<(), String> {
        self.note_inconclusive(path, comparison);
        let Some(failure) = &comparison.outcome.failure else { return Ok(()) };
        if failure.violation.known {
            if comparison.verdict == Verdict::Absent {
                self.note_known(path, failure);
            }
            return Ok(());
        }
        let page = match &*failure.property {
            // Its run cannot be repeated in this process.
            STEP_RETURNS => {
                self.running.iter().for_each(Running::keep);
                String::new()
            }
            _ => self.page(path, None),
        };
        Err(format!(
            "\n{}: VIOLATED: {}\n\n{}\n\n{}Again:\n{}{page}",
            self.scenario.name(),
            shown(&failure.signature().to_string()),
            story_of(comparison),
            compared(comparison, path),
            self.replays(path),
        ))
    }
}

/// The logs in a folder, in the order of their names; none if there is no such folder.
fn logs(folder: &Path) -> Result<Vec<PathBuf>, LogError> {
    let paths = std::fs::read_dir(folder)
        .and_then(|files| files.map(|file| Ok(file?.path())).collect::<Result<Vec<_>, _>>());
    let mut paths = match paths {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Err(source) => return Err(LogError::File { path: folder.to_owned(), source }),
        Ok(paths) => paths,
    };
    paths.retain(|path| path.extension().is_some_and(|form| form == "json" || form == "bin"));
    paths.sort();
    Ok(paths)
}

/// The story of a replay, and the inputs that have changed.
fn story_of(comparison: &Comparison) -> String {
    let story = comparison.story.join("\n");
    match comparison.drift.changed_inputs() {
        Some(changed) => format!("{story}\n\n{}", shown(&changed)),
        None => story,
    }
}

/// A sentence that compares a run that fails with its log.
fn compared(comparison: &Comparison, path: &Path) -> String {
    let path = path.display();
    let fatal =
        comparison.outcome.failure.as_ref().filter(|failure| failure.property == STEP_RETURNS);
    match (comparison.verdict, fatal) {
        (Verdict::Absent, Some(fatal)) => format!(
            "The replay of {path} did not finish, so its violation may still be there: {}\n",
            shown(&fatal.violation.detail)
        ),
        (Verdict::Exact, _) => format!("The very same run as in {path}.\n"),
        (Verdict::Drifted, _) => {
            format!("The same violation as in {path}, but the run has changed since.\n")
        }
        (Verdict::Absent, None) => {
            format!("Another violation than in {path} ends the run, and may hide that one.\n")
        }
    }
}

fn of_another_scenario(purpose: Purpose, path: &Path, name: &str, of: &str) -> String {
    format!(
        "{}: nothing was replayed: this test checks {name:?}, and the log is of {of:?}\n\
         Run only the test that checks {of:?}, by its full name:\n    \
         {}={} cargo test NAME -- --exact\n\
         If it is this one, and it checks {name:?} first, add STORMGLASS_SKIP={}",
        path.display(),
        purpose.variable(),
        quoted(path),
        quoted(Path::new(name)),
    )
}

/// The error of a log that cannot be opened, with a frequent reason.
fn unreadable(error: &LogError) -> String {
    match error {
        LogError::File { source, .. } if source.kind() == ErrorKind::NotFound => format!(
            "{error}\ngit removes a log of the repository when it checks out an older commit: for \
             git bisect, copy the log to another folder first"
        ),
        _ => error.to_string(),
    }
}
