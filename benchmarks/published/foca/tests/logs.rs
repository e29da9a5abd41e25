//! The shrunk logs of the bugs in benchmarks/published/README.md.

#[test]
fn all_logs_still_fail() {
    logs::assert_all_fail(published_foca::scenarios);
}
