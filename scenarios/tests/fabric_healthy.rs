//! Without planted bugs no property fails, and with all defects of the original most of them are
//! detected.

use std::path::Path;

use stormglass_campaign::{Options, Registry, Report};
use stormglass_replay::RawLog;
use stormglass_scenarios::fabric::{self, Fabric};
use stormglass_simulator::World;

/// Enough seeds for frequent failures; campaigns run more.
const SEEDS: u64 = 24;

fn reports() -> Vec<Report> {
    let registry = Registry::new().with_list(fabric::list());
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("fabric-healthy");
    let report = |entry: &stormglass_campaign::Entry| {
        let scenario = entry.build(None).expect("a scenario without a bug");
        scenario.campaign(&Options {
            strict: true,
            out: out.clone(),
            shrink_attempts: 100,
            ..Options::new(0..SEEDS)
        })
    };
    registry.entries().iter().map(report).collect()
}

#[test]
fn sound_nodes_violate_nothing_and_defects_are_detected() {
    // With so few seeds the rarest defects may not show.
    let mut named = 0;
    for report in reports() {
        assert!(report.failures.is_empty() && report.known.is_empty(), "{report}");
        named += report.reached.len();
    }
    assert!(named >= 10, "{named} defects of the original were named");
}

#[test]
fn the_logs_of_fixed_defects_pass() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fabric/regressions");
    let files = Vec::from_iter(std::fs::read_dir(folder).expect("the folder exists"));
    assert!(!files.is_empty());
    for file in files {
        let path = file.expect("the folder is readable").path();
        let raw = RawLog::open(&path).expect("it is a log");
        let scenario = Fabric::named(&raw.head().scenario).expect("it is of the composed node");
        let log = raw.read(&scenario).expect("it fits its scenario");
        let replayed = World::new(&scenario).replay(log.seed, &log.deviations, u64::MAX);
        assert_eq!(replayed.outcome.failure, None, "{}", path.display());
    }
}
