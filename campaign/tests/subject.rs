//! Runs a test of this program in a process of its own, as its user would.

use std::path::PathBuf;
use std::process::Command;

use stormglass_campaign::check;
use stormglass_simulator::Scenario;
use tempfile::TempDir;

/// A test, with a folder for its package and its logs.
pub struct Subject {
    test: &'static str,
    folder: TempDir,
}

impl Subject {
    pub fn new(test: &'static str) -> Subject {
        Subject { test, folder: tempfile::tempdir().expect("there is room for a folder") }
    }

    /// The command that runs the test. As by default, the harness captures what the test prints.
    pub fn command(&self, variables: &[(&str, &str)]) -> Command {
        let mut command = Command::new(std::env::current_exe().expect("tests are a file"));
        command.args([self.test, "--exact"]).env_remove("RUST_TEST_NOCAPTURE");
        for name in ["STORMGLASS_OUT", "CARGO_MANIFEST_DIR"] {
            command.env(name, self.folder.path());
        }
        command.envs([("SUBJECT", "1"), ("RUST_TEST_THREADS", "2")]);
        command.envs(variables.iter().copied());
        command
    }

    /// Returns true if the test passes, and its output.
    pub fn run(&self, variables: &[(&str, &str)]) -> (bool, String) {
        let output = self.command(variables).output().expect("it can be started");
        let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
        (output.status.success(), text)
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

#[track_caller]
pub fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
}
