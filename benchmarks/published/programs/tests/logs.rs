//! The committed logs, and the same programs without their bugs.

use stormglass_campaign::{Options, Registry};

#[test]
fn each_planted_bug_has_a_short_log() {
    logs::assert_planted(programs::scenarios);
}

#[test]
fn healthy_programs_pass() {
    let options = Options { out: env!("CARGO_TARGET_TMPDIR").into(), ..Options::new(0..8) };
    for entry in programs::scenarios(Registry::new()).entries() {
        let report = entry.build(None).expect("nothing is planted").campaign(&options);
        assert!(report.failures.is_empty() && report.events > 0, "{report}");
    }
}

#[test]
fn the_logs_of_the_last_release_reproduce() {
    logs::assert_released(programs::scenarios);
}
