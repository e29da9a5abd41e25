//! The variables and folders that change what a test runs.

use std::env;
use std::ffi::OsString;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::folder::of_tests;
use crate::options::{parse_seed, parse_seeds};
use crate::worker::time_variable;

/// The runs that the user chooses instead of the test's own.
pub(super) enum Chosen {
    Log(PathBuf),
    Seed(u64),
    Seeds(Range<u64>),
}

/// The purpose for which the user names a log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Debug,
    Walk,
    Explain,
    Replay,
}

impl Purpose {
    /// The variable that names the log.
    pub(super) fn variable(self) -> &'static str {
        match self {
            Purpose::Debug => "STORMGLASS_DEBUG",
            Purpose::Walk => "STORMGLASS_WALK",
            Purpose::Explain => "STORMGLASS_EXPLAIN",
            Purpose::Replay => "STORMGLASS_LOG",
        }
    }
}

/// The purpose of the first variable that names a log, if there is one.
pub(super) fn purpose() -> Option<Purpose> {
    let all = [Purpose::Debug, Purpose::Walk, Purpose::Explain, Purpose::Replay];
    all.into_iter().find(|purpose| variable(purpose.variable()).is_some())
}

/// The choice of the user, if there is one.
pub(super) fn chosen() -> Result<Option<Chosen>, String> {
    if let Some(path) = purpose().and_then(|purpose| variable(purpose.variable())) {
        return Ok(Some(Chosen::Log(find(Path::new(&path)))));
    }
    let text = |name| variable(name).map(|value| value.to_string_lossy().into_owned());
    if let Some(text) = text("STORMGLASS_SEED") {
        return match parse_seed(&text) {
            Some(u64::MAX) => Err(format!("the last seed is {}", u64::MAX - 1)),
            Some(seed) => Ok(Some(Chosen::Seed(seed))),
            None => Err(format!("STORMGLASS_SEED={text:?} is no seed; write a number like 7")),
        };
    }
    let seeds = text("STORMGLASS_SEEDS").map(|text| parse_seeds(&text)).transpose();
    seeds
        .map(|seeds| seeds.map(Chosen::Seeds))
        .map_err(|error| format!("STORMGLASS_SEEDS: {error}"))
}

/// The step at which a debugger stops, if the user has named one.
pub(super) fn step() -> Result<Option<usize>, String> {
    let parse = |text: OsString| {
        let step = text.to_str().and_then(|text| text.parse().ok());
        step.ok_or_else(|| format!("STORMGLASS_STEP={text:?} is no step; write a number like 7"))
    };
    variable("STORMGLASS_STEP").map(parse).transpose()
}

/// The user's limit of the time after the first failure, if there is one.
pub(super) fn shrink_for() -> Result<Option<Duration>, String> {
    time_variable("STORMGLASS_SHRINK_FOR")
}

/// The user's limit of the runs of the sweep, if there is one.
pub(super) fn swept_runs() -> Result<Option<u64>, String> {
    let parse = |text: OsString| {
        let runs =
            text.to_str().and_then(|it| if it == "all" { Some(u64::MAX) } else { parse_seed(it) });
        runs.ok_or_else(|| {
            format!(
                "STORMGLASS_SWEEP={text:?} is no number of runs; write a number like 200, or all"
            )
        })
    };
    variable("STORMGLASS_SWEEP").map(parse).transpose()
}

/// True if a log of another scenario may pass over this one.
pub(super) fn is_skipped(scenario: &str) -> bool {
    let skipped = variable("STORMGLASS_SKIP").unwrap_or_default();
    skipped.to_string_lossy().split(',').any(|skipped| skipped == scenario)
}

/// The folder for new logs and pages.
pub(super) fn out() -> PathBuf {
    let out = variable("STORMGLASS_OUT").map_or_else(of_tests, PathBuf::from);
    // Tests run in the folder of their package, and the user may paste the path elsewhere.
    std::path::absolute(&out).unwrap_or(out)
}

/// The folder of the logs that are committed with the package.
pub(super) fn committed() -> PathBuf {
    let package = variable("CARGO_MANIFEST_DIR").map_or_else(current_folder, PathBuf::from);
    package.join("tests").join("stormglass")
}

/// A variable that is set and not empty.
fn variable(name: &str) -> Option<OsString> {
    env::var_os(name).filter(|value| !value.is_empty())
}

fn current_folder() -> PathBuf {
    env::current_dir().unwrap_or_default()
}

/// Finds a file that the user has typed. Tests run in the folder of their package, and the path may be
/// relative to a folder above, such as that of the workspace.
fn find(path: &Path) -> PathBuf {
    let here = current_folder();
    let found = here.ancestors().map(|folder| folder.join(path)).find(|path| path.is_file());
    found.unwrap_or_else(|| here.join(path))
}
