//! The test of a package's committed logs.

use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

/// Replays each log in the folder `logs` of the package under test.
///
/// # Panics
///
/// If there is no log, or if a run does not fail exactly as its log says.
pub fn assert_all_fail(scenarios: fn(Registry) -> Registry) {
    let files: Vec<_> = std::fs::read_dir("logs").expect("the package has logs").collect();
    assert!(!files.is_empty(), "the folder of logs is empty");
    for file in files {
        let path = file.expect("the folder can be read").path();
        assert_eq!(verdict(scenarios, &path), "exact", "{}", path.display());
    }
}

/// Replays a log. Returns `exact`, `drifted` or `absent`.
pub fn verdict(scenarios: fn(Registry) -> Registry, path: &Path) -> &'static str {
    let log = RawLog::open(path).expect("the file is a log");
    let scenario = scenarios(Registry::new()).of(&log, false).expect("its scenario exists");
    scenario.replay(&log).expect("the log fits its scenario").verdict
}
