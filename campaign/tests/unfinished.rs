//! Replays that do not finish, or end with another violation than that of their log.

use stormglass_machine::Input;
use stormglass_simulator::{Faults, Plain, Violation, ensure};

use crate::support::{
    NO_WORKERS, Node, QUICK, Subject, assert_has, check_one_seed, is_subject, nodes, only, run,
};

/// A node that counts requests, and calls its bug at each.
fn counters(bug: fn()) -> Plain<Node> {
    let counters = nodes("counters", 1, move |node, input, _| {
        if let Input::Request { .. } = input {
            node.count += 1;
            bug();
        }
    });
    counters.settings(only(Faults::NONE)).ask(2, |_| 0)
}

fn limited(counters: Plain<Node>) -> Plain<Node> {
    counters.always("one request is enough", |world, node| {
        ensure(world.machine(node).count < 2, || "there is another")
    })
}

/// Checks counters with the bug of the variable `BUG`.
fn check_counters() {
    let counters = match std::env::var("BUG").unwrap_or_default().as_str() {
        "count" => limited(counters(|| {})),
        "loop" => limited(counters(|| {
            loop {
                std::thread::park();
            }
        })),
        "abort" => limited(counters(|| std::process::abort())),
        "exit" => limited(counters(|| std::process::exit(0))),
        "panic" => limited(counters(|| panic!("another bug"))),
        "known" => counters(|| {}).always("nothing is counted", |world, node| {
            match world.machine(node).count {
                0 => Ok(()),
                _ => Err(Violation::new("one is").known("it counts")),
            }
        }),
        _ => counters(|| {}),
    };
    check_one_seed(&counters);
}

#[test]
#[ignore = "slow"]
fn a_replay_that_does_not_finish_fails() {
    if is_subject() {
        return check_counters();
    }
    let test = Subject::new("unfinished::a_replay_that_does_not_finish_fails");
    test.run(&[("BUG", "count")]);
    let log = ("STORMGLASS_LOG", &*test.log());
    for (bug, symptom) in [("loop", "no end after 1s"), ("abort", "signal"), ("exit", "status")] {
        let text = test.fails(&[("BUG", bug), log, QUICK]);
        assert_has(&text, &["did not finish", "does not return from Request", symptom]);
    }
    let text = test.fails(&[("BUG", "loop"), log, QUICK, NO_WORKERS]);
    assert_has(&text, &["does not return from Request", "no end after 1s"]);
    test.passes(&[log]);
}

#[test]
#[ignore = "slow"]
fn a_replay_with_another_violation_fails_or_names_the_known_defect() {
    if is_subject() {
        return check_counters();
    }
    let test =
        Subject::new("unfinished::a_replay_with_another_violation_fails_or_names_the_known_defect");
    test.run(&[("BUG", "count")]);
    let log = ("STORMGLASS_LOG", &*test.log());
    let text = test.fails(&[("BUG", "panic"), log]);
    assert_has(&text, &["Another violation than in", "another bug"]);

    let said = "ends early with a known defect";
    assert_has(&test.passes(&[("BUG", "known"), log]), &[said]);
    test.commit();
    assert_has(&test.passes(&[("BUG", "known")]), &[said]);
}

#[test]
#[ignore = "slow"]
fn a_committed_log_of_an_endless_step_is_replayed_without_workers() {
    if is_subject() {
        return check_counters();
    }
    let test =
        Subject::new("unfinished::a_committed_log_of_an_endless_step_is_replayed_without_workers");
    test.run(&[("BUG", "loop"), QUICK]);
    test.commit();
    let text = test.passes(&[NO_WORKERS]);
    assert!(!text.contains("not replayed"), "{text}");
    let text = test.fails(&[("BUG", "loop"), QUICK, NO_WORKERS]);
    assert_has(&text, &["does not return from Request", "bug.json"]);
}

#[cfg(unix)]
#[test]
fn no_operation_calls_a_violation_absent_if_the_replay_does_not_finish() {
    use stormglass_campaign::Runnable as _;
    use stormglass_replay::RawLog;
    use stormglass_shrinker::Budget;

    use crate::isolation::threads::{Threads, abort};

    let (mut report, out) = run(&limited(counters(|| {})), 0..1);
    let found = report.failures.remove(0);
    let log = RawLog::open(&found.log.expect("it has a log")).expect("it can be read");
    let aborting = limited(counters(|| abort())).isolation(&Threads);
    let new = out.path().join("new.json");
    for error in [
        aborting.shrink(&log, Budget::new(10), None, &new).err(),
        aborting.repair(&log, &|tried| tried < 10, &new).err(),
        aborting.explain(&log, &|| true).err(),
        aborting.picture(&log).err(),
    ] {
        let error = error.expect("it is refused").to_string();
        assert_has(&error, &["did not finish", "does not return from Request"]);
    }
}
