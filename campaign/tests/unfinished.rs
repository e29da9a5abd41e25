//! Replays that do not finish, or end with another violation than that of their log.

use stormglass_machine::{Env, Input, Machine};
use stormglass_simulator::{Faults, Plain, Settings, Violation, ensure};

use crate::subject::{NO_WORKERS, Subject, assert_has, check_one_seed, is_subject};

/// Counts requests, and calls its bug at each.
struct Counter {
    count: u64,
    bug: fn(),
}

impl Machine for Counter {
    type Message = ();
    type Request = ();
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, _: &mut Env<Self>) {
        if let Input::Request { .. } = input {
            self.count += 1;
            (self.bug)();
        }
    }

    fn state(&self) -> &'static str {
        "Counting"
    }
}

fn counters(bug: fn()) -> Plain<Counter> {
    Plain::from_fn("counters", 1, move |_| Counter { count: 0, bug })
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .ask(2, |_| ())
}

fn limited(counters: Plain<Counter>) -> Plain<Counter> {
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

const QUICK: (&str, &str) = ("STORMGLASS_STEP_LIMIT", "1s");

#[test]
fn a_replay_that_does_not_finish_fails() {
    if is_subject() {
        return check_counters();
    }
    let test = Subject::new("unfinished::a_replay_that_does_not_finish_fails");
    test.run(&[("BUG", "count")]);
    let log = ("STORMGLASS_LOG", &*test.log());
    for (bug, symptom) in [("loop", "no end after 1s"), ("abort", "signal"), ("exit", "status")] {
        let (passed, text) = test.run(&[("BUG", bug), log, QUICK]);
        assert!(!passed, "{text}");
        assert_has(&text, &["did not finish", "does not return from Request", symptom]);
    }
    let (passed, text) = test.run(&[("BUG", "loop"), log, QUICK, NO_WORKERS]);
    assert!(!passed, "{text}");
    assert_has(&text, &["does not return from Request", "no end after 1s"]);
    assert!(test.run(&[log]).0);
}

#[test]
fn a_replay_with_another_violation_fails_or_names_the_known_defect() {
    if is_subject() {
        return check_counters();
    }
    let test =
        Subject::new("unfinished::a_replay_with_another_violation_fails_or_names_the_known_defect");
    test.run(&[("BUG", "count")]);
    let log = ("STORMGLASS_LOG", &*test.log());
    let (passed, text) = test.run(&[("BUG", "panic"), log]);
    assert!(!passed, "{text}");
    assert_has(&text, &["Another violation than in", "another bug"]);

    let said = "ends early with a known defect";
    let (passed, text) = test.run(&[("BUG", "known"), log]);
    assert!(passed && text.contains(said), "{text}");
    test.commit();
    let (passed, text) = test.run(&[("BUG", "known")]);
    assert!(passed && text.contains(said), "{text}");
}

#[test]
fn a_committed_log_of_an_endless_step_is_replayed_without_workers() {
    if is_subject() {
        return check_counters();
    }
    let test =
        Subject::new("unfinished::a_committed_log_of_an_endless_step_is_replayed_without_workers");
    test.run(&[("BUG", "loop"), QUICK]);
    test.commit();
    let (passed, text) = test.run(&[NO_WORKERS]);
    assert!(passed && !text.contains("not replayed"), "{text}");
    let (passed, text) = test.run(&[("BUG", "loop"), QUICK, NO_WORKERS]);
    assert!(!passed, "{text}");
    assert_has(&text, &["does not return from Request", "bug.json"]);
}

#[cfg(unix)]
#[test]
fn no_operation_calls_a_violation_absent_if_the_replay_does_not_finish() {
    use stormglass_campaign::{Options, Runnable as _};
    use stormglass_replay::RawLog;
    use stormglass_shrinker::Budget;

    use crate::isolation::threads::{Threads, abort};

    let out = tempfile::tempdir().expect("there is room for a folder");
    let options = Options { out: out.path().to_owned(), ..Options::new(0..1) };
    let found = limited(counters(|| {})).campaign(&options).failures.remove(0);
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
