//! New keys, optional requests and concurrency each find a bug that a workload without them misses.

use std::collections::BTreeSet;

use stormglass_machine::Rng;
use stormglass_simulator::Scenario as _;

use crate::Project;
use crate::checkers::project;
use crate::last::compiled;

const CONSISTENT: &str = "results are consistent";
const COMPACT: &str = "requests = [{ type = \"compact\" }]";

/// Returns a function of a checker, further keys and a flaw.
fn pressed() -> impl Fn(&str, &str, &str) -> Project {
    compiled("tests/pressed.c")
}

#[test]
fn new_keys_appear_and_retired_ones_are_read() {
    let with = pressed();
    for flaw in ["eight-slots", "grows-badly"] {
        with("store", "", flaw).assert_fails(12, CONSISTENT, "");
        with("store", "keys = 2", flaw).assert_passes(2);
    }
}

#[test]
fn transactions_keep_to_four_keys_unless_the_client_takes_more() {
    let highest_keys = |keys| {
        let project =
            project(&format!("[clients]\nrun = \"cat\"\nchecker = \"transactions\"\n{keys}"));
        let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
        BTreeSet::from_iter((0..20).filter_map(|seed| {
            let mut asked = Vec::new();
            scenario.requests(3, &mut Rng::new(seed, "test", 0), &mut asked);
            let text = format!("{asked:?}");
            (0..100).rev().find(|key| text.contains(&format!("to key {key}")))
        }))
    };
    assert_eq!(highest_keys("").last(), Some(&3));
    assert!(highest_keys("keys = 100").len() > 8);
}

#[test]
#[ignore = "slow"]
fn deletions_and_comparisons_are_judged_and_go_only_to_clients_that_support_them() {
    let (with, both) = (pressed(), "supports = [\"delete\", \"cas\"]");
    with("store", &format!("{both}\nconcurrency = 4\n{COMPACT}"), "none").assert_passes(6);
    for (flaw, signature) in [
        ("ignores-delete", CONSISTENT),
        ("refuses-delete", "changes complete after the faults [delete]"),
        ("always-swaps", CONSISTENT),
        ("never-swaps", CONSISTENT),
    ] {
        with("store", both, flaw).assert_fails(4, signature, "");
        with("store", "", flaw).assert_passes(1);
    }
}

#[test]
fn a_client_has_several_requests_in_flight_only_with_concurrency() {
    let with = pressed();
    with("store", "", "shares-buffer").assert_passes(2);
    with("store", "concurrency = 4", "shares-buffer").assert_fails(2, CONSISTENT, "-1");
}

#[test]
fn watches_seek_any_position() {
    let with = pressed();
    with("stream", "", "skips-late").assert_passes(2);
    with("stream", "supports = \"seek\"", "skips-late").assert_fails(4, CONSISTENT, "begins at");
}

#[test]
fn own_requests_mix_with_those_of_a_checker() {
    let with = pressed();
    // So no last request is a compaction.
    with("store", &format!("{COMPACT}\nmay_fail = \"compact\""), "compacts-badly")
        .assert_fails(2, CONSISTENT, "");
    with("stream", &format!("{COMPACT}\nsupports = \"seek\""), "none").assert_passes(4);
    with("stream", &format!("{COMPACT}\noperations = 3"), "compacts-badly").assert_fails(
        1,
        "confirmed changes take effect",
        "its watches lack",
    );
}

#[test]
fn an_option_must_fit_its_checker() {
    for (keys, problem) in [
        ("checker = \"set\"\nkeys = 3", "only checker = \"store\" or \"transactions\""),
        ("checker = \"bank\"\nsupports = \"cas\"", "only checker = \"store\" or \"stream\""),
        ("checker = \"stream\"\nsupports = \"cas\"", "seek"),
        ("checker = \"store\"\nrequests = [{ type = \"read\" }]", "give yours another"),
    ] {
        let error = project(&format!("[clients]\nrun = \"cat\"\n{keys}")).open().expect_err(keys);
        assert!(error.contains(problem), "{error}");
    }
}
