//! Logs for the tests, written by campaigns of the counter.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use tempfile::{TempDir, tempdir};

use crate::{run, text};

type NamedFile = (PathBuf, Vec<u8>);

/// Writes the log of the first failure with a planted bug, shrunk in at most so many runs.
pub fn find(folder: &Path, bug: &'static str, runs: &'static str) -> PathBuf {
    /// Shrinking takes longer than most tests, so they share its result.
    static FOUND: Mutex<BTreeMap<[&str; 2], NamedFile>> = Mutex::new(BTreeMap::new());
    let mut found = FOUND.lock().expect("the earlier campaigns have found their bugs");
    let (name, content) = found.entry([bug, runs]).or_insert_with(|| {
        let out = tempdir().expect("a folder");
        let campaign =
            ["campaign", "counter", "--seeds", "20", "--json", "--out", text(out.path())];
        let ran = run(&[&campaign[..], &["--planted", bug, "--shrink-runs", runs]].concat());
        assert_eq!(ran.code, 1, "{ran:?}");
        let log = PathBuf::from(ran.object()["failures"][0]["log"].as_str().expect("a log"));
        (log.file_name().expect("a name").into(), std::fs::read(&log).expect("it was written"))
    });
    std::fs::write(folder.join(&name), content).expect("the folder is writable");
    folder.join(name)
}

/// Writes the log of a shrunk failure.
pub fn small(folder: &Path) -> PathBuf {
    find(folder, "answers-first", "50000")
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
