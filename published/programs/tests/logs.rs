//! The committed logs.

#[test]
fn each_planted_bug_has_a_short_log() {
    logs::assert_planted(programs::scenarios);
}
