//! The committed logs.

#[test]
fn each_planted_bug_has_a_short_log() {
    logs::assert_planted(published_openraft::scenarios);
}

#[test]
fn the_logs_of_the_real_bugs_fail() {
    let scenarios = published_openraft::scenarios;
    assert_ne!(logs::verdict(scenarios, "logs/early-purge.json".as_ref()), "absent");
    // In a debug build, an assertion of openraft notices the gap earlier: that is another panic.
    let violated = logs::violated(scenarios, "logs/gap.json".as_ref());
    assert_eq!(violated.as_deref(), Some(stormglass_simulator::NO_PANIC));
}

#[test]
fn the_logs_of_the_last_release_reproduce() {
    logs::assert_released(published_openraft::scenarios);
}
