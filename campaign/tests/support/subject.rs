//! Runs a test of this program in a process of its own, as its user would.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use stormglass_campaign::check;
use stormglass_simulator::Scenario;
use tempfile::TempDir;

use super::campaigns::folder;

/// A test, with a folder for its package and its logs.
pub struct Subject {
    test: &'static str,
    folder: TempDir,
}

impl Subject {
    pub fn new(test: &'static str) -> Subject {
        Subject { test, folder: folder() }
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The command that runs the test. As by default, the harness captures what the test prints.
    pub fn command(&self, variables: &[(&str, &str)]) -> Command {
        let mut command = Command::new(std::env::current_exe().expect("tests are a file"));
        command
            .args([self.test, "--exact", "--include-ignored"])
            .current_dir(self.folder())
            .env_remove(SHOWN.0);
        for name in ["SEED", "SEEDS", "LOG", "EXPLAIN", "WALK", "SKIP"] {
            command.env_remove(format!("STORMGLASS_{name}"));
        }
        for name in ["STORMGLASS_OUT", "CARGO_MANIFEST_DIR"] {
            command.env(name, self.folder.path());
        }
        command.envs([("SUBJECT", "1"), ("RUST_TEST_THREADS", "2"), ("CARGO_PKG_NAME", "ears")]);
        command.envs(variables.iter().copied());
        command
    }

    /// Returns the exit status of the test, and its output.
    pub fn run(&self, variables: &[(&str, &str)]) -> (ExitStatus, String) {
        let output = self.command(variables).output().expect("it can be started");
        let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        (output.status, text)
    }

    /// The output of a run that must pass.
    #[track_caller]
    pub fn passes(&self, variables: &[(&str, &str)]) -> String {
        let (status, text) = self.run(variables);
        assert!(status.success(), "{text}");
        text
    }

    /// The output of a run that must end as a failed test.
    #[track_caller]
    pub fn fails(&self, variables: &[(&str, &str)]) -> String {
        let (status, text) = self.run(variables);
        assert_eq!(status.code(), Some(101), "{text}");
        text
    }

    /// The path of the only log.
    pub fn log(&self) -> String {
        let files = std::fs::read_dir(self.folder.path()).expect("it is there");
        let mut logs: Vec<PathBuf> = files.map(|file| file.expect("it is there").path()).collect();
        logs.retain(|path| path.extension().is_some_and(|form| form == "json"));
        let [log] = &logs[..] else { panic!("there is not one log: {logs:?}") };
        log.to_str().expect("it has a plain name").to_owned()
    }

    /// Moves the only log to those that each run of the test replays.
    pub fn commit(&self) {
        let committed = self.folder.path().join("tests/stormglass");
        std::fs::create_dir_all(&committed).expect("there is room for a folder");
        std::fs::rename(self.log(), committed.join("bug.json")).expect("it can be moved");
    }
}

/// True in a process that a [`Subject`] has started.
pub fn is_subject() -> bool {
    std::env::var_os("SUBJECT").is_some()
}

/// For a test that needs its own seeds. If a variable chooses other seeds, runs the test in a process without that
/// variable, and returns true.
pub fn has_run_with_own_seeds() -> bool {
    let is_chosen = ["STORMGLASS_SEED", "STORMGLASS_SEEDS"].map(std::env::var_os) != [None, None];
    if is_chosen {
        let test = std::thread::current().name().expect("a test names its thread").to_owned();
        let text = Subject::new(test.leak()).passes(&[]);
        assert!(text.contains("1 passed"), "{text}");
    }
    is_chosen
}

/// The log that the message of a test names first.
#[track_caller]
pub fn named_log(message: &str) -> &str {
    let (_, log) = message.split_once("STORMGLASS_LOG=").expect(message);
    log.split_once(" cargo test").expect(message).0
}

/// The variable with which the harness shows the output of a test.
pub const SHOWN: (&str, &str) = ("RUST_TEST_NOCAPTURE", "1");
/// The variable with which a step that never returns is found soon.
pub const QUICK: (&str, &str) = ("STORMGLASS_STEP_LIMIT", "1s");
/// The variable with which [`check_one_seed`] has no workers.
pub const NO_WORKERS: (&str, &str) = ("NO_WORKERS", "1");

/// Checks seed 0. A thread that the test has started cannot start workers.
pub fn check_one_seed<S: Scenario + Sync>(scenario: &S) {
    if std::env::var_os(NO_WORKERS.0).is_none() {
        return check(scenario, 0..1);
    }
    std::thread::scope(|scope| {
        scope.spawn(|| check(scenario, 0..1));
    });
}
