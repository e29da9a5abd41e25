//! The logs of the planted bugs.

use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

/// A log contains its run hash, so this also compares debug and release builds.
#[test]
fn each_bug_has_a_short_log_that_replays_exactly() {
    for entry in published_chitchat::scenarios(Registry::new()).entries() {
        for bug in &entry.bugs {
            let path = format!("tests/planted/{}-{}.json", entry.name, bug.name);
            let log = RawLog::open(Path::new(&path)).unwrap();
            let replay = entry.build(Some(bug.name)).unwrap().replay(&log).unwrap();
            assert_eq!(replay.verdict, "exact", "{path}: {:?}", replay.first_difference);
            assert_eq!(replay.property.as_deref(), Some(bug.caught_by), "{path}");
            assert!(replay.deviations <= 5, "{path}");
        }
    }
}
