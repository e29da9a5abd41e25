//! The committed logs.

#[test]
fn each_planted_bug_has_a_short_log() {
    logs::assert_planted(published_openraft::scenarios);
}

#[test]
fn the_logs_of_the_real_bugs_fail() {
    for path in ["logs/early-purge.json", "logs/gap.json"] {
        // In a debug build, an assertion of openraft notices the gap earlier.
        assert_ne!(logs::verdict(published_openraft::scenarios, path.as_ref()), "absent", "{path}");
    }
}
