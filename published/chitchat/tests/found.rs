//! The log of the bug in chitchat.

use std::path::Path;

use stormglass_campaign::Registry;
use stormglass_replay::RawLog;

#[test]
fn the_log_replays_exactly() {
    let registry = published_chitchat::scenarios(Registry::new());
    let log = RawLog::open(Path::new("tests/found/deleted-key.json")).unwrap();
    assert_eq!(registry.of(&log, false).unwrap().replay(&log).unwrap().verdict, "exact");
}
