use std::cell::Cell;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::AnyWorld;
use stormglass_simulator::internal::{USUAL_STEP_LIMIT, measurements, profile_of_test};
use stormglass_simulator::{Failure, Signature};

use crate::build::this_program;
use crate::options::Options;
use crate::tested::Tested;

/// The variable with the task of a worker. No other process has it.
const TASK: &str = "STORMGLASS_WORKER";

/// The variable with the limit of the real time of a step.
const STEP_LIMIT: &str = "STORMGLASS_STEP_LIMIT";

/// The scenario that a worker runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Task {
    pub(crate) scenario: String,
    pub(crate) planted: Option<String>,
    pub(crate) beyond: bool,
    pub(crate) known: Vec<Signature>,
    pub(crate) strict: bool,
    pub(crate) fail_fast: bool,
    /// The number of calls of [`check`](crate::check()) before this one in a test.
    pub(crate) nth_check: u64,
    /// Another process has run the seeds before. State that outlives a run must differ from its state there.
    pub(crate) again: bool,
    /// The worker may postpone its preparation while a kept start makes its runs. If it fails there, its successor may not.
    pub(crate) is_lazy: bool,
    /// The folder with a run that it makes for a debugger, in place of taking orders.
    pub(crate) debugged: Option<PathBuf>,
    /// The results of the parent's trial runs.
    #[serde(skip)]
    pub(crate) measurements: Option<String>,
}

impl Task {
    pub(crate) fn of(tested: Tested<'_>, beyond: bool) -> Task {
        let (scenario, planted) = (tested.entry.to_owned(), tested.built_with.map(str::to_owned));
        Task { scenario, planted, beyond, ..Task::default() }.with_measurements(tested)
    }

    /// A test passes none on, since several of its scenarios may have the same name. One with the attribute has only one.
    pub(super) fn with_measurements(self, tested: Tested<'_>) -> Task {
        let is_unique = Launch::of_command().is_some() || tested.hooks().has_acts();
        Task { measurements: is_unique.then(|| tested.hooks().measurements()).flatten(), ..self }
    }

    pub(crate) fn of_campaign(tested: Tested<'_>, options: &Options) -> Task {
        let Options { strict, fail_fast, beyond, .. } = *options;
        Task { known: options.known.clone(), strict, fail_fast, ..Task::of(tested, beyond) }
    }

    /// True if no further seed may begin after a failure that is counted under this signature.
    pub(super) fn ends_at(&self, failure: &Failure, signature: &Signature) -> bool {
        self.fail_fast
            && (self.strict || !failure.violation.known)
            && !self.known.contains(signature)
    }

    /// The world in which its seeds are run.
    pub(crate) fn world<'s>(&self, scenario: Tested<'s>) -> Box<dyn AnyWorld + 's> {
        let world = scenario.world_for_seeds(self.beyond, &self.known);
        world.use_snapshots();
        if self.again {
            world.runs().avoid_kept_starts();
        }
        world
    }
}

/// The task of this process, if it is a worker.
pub(crate) fn task() -> Option<Task> {
    serde_json::from_str(&std::env::var(TASK).ok()?).ok()
}

/// True if this process was started to run seeds for another one.
///
/// A test can ask before it sets up what exists once for all processes, such as a folder with a fixed name
/// that it uses after [`check`](crate::check()).
pub fn is_worker() -> bool {
    task().is_some()
}

/// Starts this program again, with arguments that lead to the same scenario.
#[derive(Clone, Debug)]
pub(crate) struct Launch {
    arguments: Vec<OsString>,
    nth_check: u64,
    /// The working folder and temporary folder, unless they are those of this process.
    folder: Option<PathBuf>,
}

static COMMAND: OnceLock<Launch> = OnceLock::new();

thread_local! {
    static CHECKS: Cell<u64> = const { Cell::new(0) };
}

impl Launch {
    /// From now on, campaigns of this process run their seeds in workers.
    pub(crate) fn enable() {
        let arguments = std::env::args_os().skip(1).collect();
        let _ = COMMAND.set(Launch { arguments, nth_check: 0, folder: None });
    }

    /// Starts workers of this command, if it can serve as one.
    pub(crate) fn of_command() -> Option<&'static Launch> {
        COMMAND.get()
    }

    /// Starts workers of the test on this thread. Returns nothing in a doctest, and on a thread that a test
    /// has started: the name of a test does not lead there.
    pub(crate) fn of_test(nth_check: u64) -> Option<Launch> {
        let program = std::env::current_exe().ok()?;
        let is_test = profile_of_test(&program).is_some();
        let thread = std::thread::current();
        let name = thread.name().filter(|name| is_test && *name != "main")?;
        let arguments = [name, "--exact", "--include-ignored", "--nocapture"];
        let arguments = arguments.map(OsString::from).to_vec();
        Some(Launch { arguments, nth_check, folder: None })
    }

    /// Starts workers that have this working folder and temporary folder.
    pub(crate) fn in_folder(self, folder: PathBuf) -> Launch {
        Launch { folder: Some(folder), ..self }
    }

    /// Counts the calls of `check` on this thread.
    pub(crate) fn next_check() -> u64 {
        CHECKS.replace(CHECKS.get() + 1)
    }

    pub(super) fn command(&self, task: &Task) -> io::Result<Command> {
        let task = Task { nth_check: self.nth_check, ..task.clone() };
        let mut command = Command::new(this_program()?);
        command.args(&self.arguments).env(TASK, serde_json::to_string(&task)?);
        command.envs(measurements::variables(task.measurements.as_deref().unwrap_or_default()));
        if let Some(folder) = &self.folder {
            command.current_dir(folder).envs(["TMPDIR", "TMP", "TEMP"].map(|name| (name, folder)));
        }
        Ok(command)
    }
}

/// Limit of the real time of a step. One that takes longer counts as a step that never returns, unless a
/// debugger is attached.
///
/// # Errors
///
/// If `STORMGLASS_STEP_LIMIT` is no time.
pub fn step_limit() -> Result<Duration, String> {
    Ok(time_variable(STEP_LIMIT)?.unwrap_or(USUAL_STEP_LIMIT))
}

/// [`step_limit`] for a scenario, which may have another default.
pub(crate) fn step_limit_of(scenario: Tested<'_>) -> Result<Duration, String> {
    Ok(time_variable(STEP_LIMIT)?.unwrap_or_else(|| scenario.step_limit()))
}

/// The time in a variable, if that is set and not empty.
pub(crate) fn time_variable(name: &str) -> Result<Option<Duration>, String> {
    let Some(text) = std::env::var_os(name).filter(|text| !text.is_empty()) else {
        return Ok(None);
    };
    let time = text.to_str().and_then(|text| humantime::parse_duration(text).ok());
    let time = time.filter(|time| !time.is_zero());
    time.map(Some).ok_or_else(|| format!("{name}={text:?} is no time; write 5s or 2min"))
}
