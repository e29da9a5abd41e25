//! Logs for the tests, written by campaigns of the counter.

use std::path::{Path, PathBuf};

use crate::{run, text};

/// Plants a bug in the counter and returns the log of the first failure, shrunk in at most so many
/// attempts.
pub fn find(folder: &Path, bug: &str, attempts: &str) -> PathBuf {
    let campaign = ["campaign", "counter", "--seeds", "20", "--json", "--out", text(folder)];
    let found = run(&[&campaign[..], &["--planted", bug, "--shrink-runs", attempts]].concat());
    assert_eq!(found.code, 1, "{found:?}");
    found.object()["failures"][0]["log"].as_str().expect("the first failure has a log").into()
}

/// A log of a shrunk failure.
pub fn small(folder: &Path) -> PathBuf {
    find(folder, "answers-first", "50000")
}

/// The first crash among the deviations of a log.
pub fn crash(log: &mut serde_json::Value) -> &mut serde_json::Value {
    let deviations = log["deviations"].as_array_mut().expect("a list");
    deviations.iter_mut().find_map(|one| one.get_mut("crash")).expect("the log has a crash")
}

/// Writes a copy of a log with another run hash.
pub fn drifted(log: &Path) -> PathBuf {
    changed(log, "drifted.json", |log| log["expected"]["chain"] = "0123456789abcdef".into())
}

/// Writes a copy of a log with the scenario `ledger`, which the command does not have.
pub fn unknown(log: &Path) -> PathBuf {
    changed(log, "unknown.json", |log| log["scenario"] = "ledger".into())
}

/// Writes a changed copy of a JSON log into the same folder.
pub fn changed(log: &Path, name: &str, change: impl FnOnce(&mut serde_json::Value)) -> PathBuf {
    let bytes = std::fs::read(log).expect("the log is there");
    let mut value = serde_json::from_slice(&bytes).expect("the log is JSON");
    change(&mut value);
    let path = log.with_file_name(name);
    std::fs::write(&path, value.to_string()).expect("the folder can be written to");
    path
}
