//! The shrunk logs of the bugs in benchmarks/published/README.md.

#[test]
fn all_logs_still_fail() {
    logs::assert_all_fail(published_smoltcp::scenarios);
}

/// Otherwise, shrinking would replace a stall by two requests without any fault.
#[test]
fn a_number_that_is_requested_twice_is_one_message() {
    let log = "tests/sent-twice.json".as_ref();
    assert_eq!(logs::verdict(published_smoltcp::scenarios, log), "absent");
}
