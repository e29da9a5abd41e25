//! The logs of the bugs in openraft.

use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

#[test]
fn both_logs_reproduce() {
    let registry = published_openraft::scenarios(Registry::new());
    for path in ["tests/found/early-purge.json", "tests/found/gap.json"] {
        let log = RawLog::open(Path::new(path)).unwrap();
        let replay = registry.of(&log, false).unwrap().replay(&log).unwrap();
        // In a debug build, an assertion of openraft notices the gap earlier.
        assert_ne!(replay.verdict, "absent", "{path}");
    }
}
