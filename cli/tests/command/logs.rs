//! Logs for the tests, written by campaigns of the counter.

use std::path::{Path, PathBuf};

use tempfile::{TempDir, tempdir};

use crate::{run, text};

/// The log of a shrunk failure. Shrinking takes longer than most tests, so they share this file.
const SMALL: &str = "tests/golden/counter-answers-first-what-was-answered-is-kept-2.json";

/// Writes the log of the first failure with a planted bug, shrunk in at most so many runs.
pub fn find(folder: &Path, bug: &str, runs: &str) -> PathBuf {
    let out = tempdir().expect("a folder");
    let campaign = ["campaign", "counter", "--seeds", "20", "--json", "--out", text(out.path())];
    let ran = run(&[&campaign[..], &["--planted", bug, "--shrink-runs", runs]].concat());
    assert_eq!(ran.code, 1, "{ran:?}");
    copy(ran.object()["failures"][0]["log"].as_str().expect("a log").as_ref(), folder)
}

fn copy(log: &Path, folder: &Path) -> PathBuf {
    let copy = folder.join(log.file_name().expect("a name"));
    std::fs::copy(log, &copy).expect("the folder is writable");
    copy
}

/// Writes the log of a shrunk failure.
pub fn small(folder: &Path) -> PathBuf {
    copy(SMALL.as_ref(), folder)
}

#[test]
fn a_campaign_writes_the_shared_log() {
    let folder = tempdir().expect("a folder");
    let log = find(folder.path(), "answers-first", "50000");
    assert_eq!(log.file_name(), Path::new(SMALL).file_name());
    stormglass_generated::check(SMALL, &std::fs::read_to_string(log).expect("it is text"));
}

/// A new folder with that log.
pub fn small_log() -> (TempDir, PathBuf) {
    let folder = tempdir().expect("a folder");
    let log = small(folder.path());
    (folder, log)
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
