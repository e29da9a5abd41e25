//! The test of a package's committed logs.

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

/// Replays each log in the folder `logs` of the package under test.
///
/// # Panics
///
/// If there is no log, or if a run does not fail exactly as its log says.
pub fn assert_all_fail(scenarios: fn(Registry) -> Registry) {
    let registry = scenarios(Registry::new());
    let files: Vec<_> = std::fs::read_dir("logs").expect("the package has logs").collect();
    assert!(!files.is_empty(), "the folder of logs is empty");
    for file in files {
        let path = file.expect("the folder can be read").path();
        let log = RawLog::open(&path).expect("the file is a log");
        let scenario = registry.of(&log, false).expect("the package has its scenario");
        let replay = scenario.replay(&log).expect("the log fits its scenario");
        assert_eq!(replay.verdict, "exact", "{}: {}", path.display(), replay.expected);
    }
}
