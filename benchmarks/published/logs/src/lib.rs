//! The test of a package's committed logs.

use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

/// Replays each log in the folder `logs` of the package under test. `STORMGLASS_REGENERATE=1` renews the logs.
///
/// # Panics
///
/// If there is no log, or if a run does not fail exactly as its log says.
pub fn assert_all_fail(scenarios: fn(Registry) -> Registry) {
    let files: Vec<_> = std::fs::read_dir("logs").expect("the package has logs").collect();
    assert!(!files.is_empty(), "the folder of logs is empty");
    for file in files {
        let path = file.expect("the folder can be read").path();
        renew_on_request(scenarios, &path);
        assert_eq!(verdict(scenarios, &path), "exact", "{}", path.display());
    }
}

/// Replays the log of each planted bug in the folder `tests/planted`. A log contains its run hash, so this also
/// compares debug and release builds. `STORMGLASS_REGENERATE=1` renews the logs.
///
/// # Panics
///
/// If a log is missing, has more than five deviations, or does not fail exactly as it says.
pub fn assert_planted(scenarios: fn(Registry) -> Registry) {
    for entry in scenarios(Registry::new()).entries() {
        for bug in &entry.bugs {
            let path = format!("tests/planted/{}-{}.json", entry.name, bug.name);
            renew_on_request(scenarios, Path::new(&path));
            let log = RawLog::open(Path::new(&path)).expect("the bug has a log");
            let scenario = entry.build(Some(bug.name)).expect("the bug can be planted");
            let replay = scenario.replay(&log).expect("the log fits its scenario");
            assert_eq!(replay.verdict, "exact", "{path}: {:?}", replay.first_difference);
            assert_eq!(replay.property.as_deref(), Some(bug.caught_by), "{path}");
            assert!(replay.deviations <= 5, "{path}");
        }
    }
}

fn renew_on_request(scenarios: fn(Registry) -> Registry, path: &Path) {
    if std::env::var_os("STORMGLASS_REGENERATE").is_some() {
        let log = RawLog::open(path).expect("the file is a log");
        let scenario = scenarios(Registry::new()).of(&log, false).expect("its scenario exists");
        scenario.repair(&log, &|runs| runs < 200, path).expect("the log can be written");
    }
}

/// Replays the logs that the last release has written, in the folder `tests/released`.
///
/// # Panics
///
/// If there is none, or if one no longer reproduces its violation.
pub fn assert_released(scenarios: fn(Registry) -> Registry) {
    let files = std::fs::read_dir("tests/released").expect("the package has such logs");
    let paths = Vec::from_iter(files.map(|file| file.expect("the folder can be read").path()));
    let absent = Vec::from_iter(paths.iter().filter(|path| verdict(scenarios, path) == "absent"));
    assert!(!paths.is_empty() && absent.is_empty(), "{absent:?}");
}

/// Replays a log. Returns the property that its run violates.
pub fn violated(scenarios: fn(Registry) -> Registry, path: &Path) -> Option<String> {
    let log = RawLog::open(path).expect("the file is a log");
    let scenario = scenarios(Registry::new()).of(&log, false).expect("its scenario exists");
    scenario.replay(&log).expect("the log fits its scenario").property
}

/// Replays a log. Returns `exact`, `drifted` or `absent`.
pub fn verdict(scenarios: fn(Registry) -> Registry, path: &Path) -> &'static str {
    let log = RawLog::open(path).expect("the file is a log");
    let scenario = scenarios(Registry::new()).of(&log, false).expect("its scenario exists");
    scenario.replay(&log).expect("the log fits its scenario").verdict
}
