//! The committed logs.

#[test]
fn each_planted_bug_has_a_short_log() {
    logs::assert_planted(published_chitchat::scenarios);
}

#[test]
fn the_log_of_the_real_bug_fails() {
    logs::assert_all_fail(published_chitchat::scenarios);
}
