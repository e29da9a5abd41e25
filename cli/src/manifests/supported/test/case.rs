//! A single test, as it would run on this computer.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::{Deserialize, Serialize};

use super::verdict::Verdict;

/// The tests of a command.
#[derive(Default)]
pub(super) struct Suite {
    pub(super) cases: Vec<Case>,
    /// The tests that their runner would not start.
    pub(super) ignored: Vec<Verdict>,
    /// Sentences on the parts of the command that are not simulated. Each continues "passed, but".
    pub(super) left_out: Vec<String>,
}

/// A command that runs one test. Its paths are those of this computer.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Case {
    pub(super) name: String,
    pub(super) harness: Harness,
    /// The folder that the test sees as `/project`.
    pub(super) project: PathBuf,
    pub(super) working_folder: PathBuf,
    pub(super) words: Vec<String>,
    pub(super) env: BTreeMap<String, String>,
    /// The variables that may be secret: those of `--env-file`, and some that its runner adds. Its files have them, too.
    pub(super) secrets: BTreeMap<String, String>,
    /// Files with the variables that no log may contain.
    pub(super) env_files: Vec<PathBuf>,
    /// Further files and folders that the test sees at their own paths.
    pub(super) mounts: Vec<PathBuf>,
}

/// The code that calls a test within its program.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Harness {
    Unknown,
    /// That of Rust's standard library.
    Libtest,
    /// Go's package `testing`, with the name of the test's function.
    Go(String),
    /// The script in this folder, which runs a Python program.
    Python(PathBuf),
    /// pytest, with the plugin in this folder.
    Pytest(PathBuf),
}

/// The parts of a test that have not run, although it has ended with success.
#[derive(Default)]
pub(super) struct Skips {
    /// The reason, if that is the whole test.
    pub(super) whole: Option<String>,
    /// Its skipped parts, such as the names of subtests.
    pub(super) parts: Vec<String>,
}

impl Skips {
    /// Notes that the program has exited before its harness could report a result.
    pub(super) fn add_early_exit(&mut self) {
        self.parts.push("the code after an early exit".to_owned());
    }
}

impl Case {
    /// A program that runs in its project's folder.
    pub(super) fn new(name: String, words: Vec<String>, folder: &Path) -> Case {
        Case {
            name,
            harness: Harness::Unknown,
            project: folder.to_owned(),
            working_folder: folder.to_owned(),
            words,
            env: BTreeMap::new(),
            secrets: BTreeMap::new(),
            env_files: Vec::new(),
            mounts: Vec::new(),
        }
    }

    /// The command that runs it outside of the simulator, with all variables of this process.
    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.words[0]);
        command
            .args(&self.words[1..])
            .current_dir(&self.working_folder)
            .envs(&self.secrets)
            .envs(&self.env);
        command
    }
}

pub(super) fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
