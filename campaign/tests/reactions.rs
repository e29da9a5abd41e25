//! Machines that panic or end their process while they react to a fault. The log must contain that fault.

use stormglass_campaign::check;
use stormglass_machine::{AfterFlush, Effect, Env, FlushError, Input, Machine};
use stormglass_simulator::{Faults, Plain};

use crate::support::{Subject, assert_has, named_log, only};

/// Writes its requests to the disk, and fails at the kind of fault that a variable names.
struct Fragile {
    aborts: bool,
}

impl Fragile {
    fn react(&self, fault: &str) {
        if std::env::var("FAULT").is_ok_and(|chosen| chosen == fault) {
            assert!(self.aborts, "the reaction has a bug");
            std::process::abort();
        }
    }
}

impl Machine for Fragile {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, _: u64) {}

    fn flush_failed(&mut self, _: FlushError) -> AfterFlush {
        self.react("flush");
        AfterFlush::Stop
    }

    fn killed(&mut self, _: &[Effect<Self>], _: &mut Env<'_, Self>) {
        self.react("crash");
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { request, .. } = input {
            env.persist(request);
            env.sometimes_here("a harmless path");
            if env.sometimes_here("a rare path") {
                self.react("point");
            }
        }
    }

    fn state(&self) -> &'static str {
        "Fragile"
    }
}

fn check_fragile(fault: &str, aborts: bool) {
    let faults = match fault {
        "point" => Faults { sites: true, ..Faults::NONE },
        "flush" => Faults { failing_flush: true, ..Faults::NONE },
        _ => Faults { crash: true, ..Faults::NONE },
    };
    let fragile = Plain::from_fn("fragile", 1, move |_| Fragile { aborts })
        .ask(5, |rng| rng.below(10))
        .settings(only(faults));
    check(&fragile, 0..100);
}

/// Runs the test for each fault in another process, and replays the log that it writes.
fn assert_logs_fail(test: &'static str, aborts: bool, violated: &str) {
    if let Ok(fault) = std::env::var("FAULT") {
        return check_fragile(&fault, aborts);
    }
    for (fault, deviation) in [("point", "a rare path"), ("flush", "flush"), ("crash", "crash")] {
        let (test, chosen) = (Subject::new(test), ("FAULT", fault));
        if aborts {
            // The next run of the test lets workers run its seeds.
            test.run(&[chosen]);
        }
        let message = test.fails(&[chosen]);
        assert_has(&message, &[violated]);
        let log = named_log(&message);
        let text = std::fs::read_to_string(log).expect("the log is there");
        let json: serde_json::Value = serde_json::from_str(&text).expect("the log is JSON");
        assert!(json["deviations"].to_string().contains(deviation), "{fault}:\n{text}");
        assert_has(&test.fails(&[chosen, ("STORMGLASS_LOG", log)]), &["The very same run as in"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_panic_at_a_fault_is_replayed() {
    assert_logs_fail(
        "reactions::a_panic_at_a_fault_is_replayed",
        false,
        "VIOLATED: nothing panics",
    );
}

#[test]
#[ignore = "slow"]
fn an_abort_at_a_fault_is_replayed() {
    assert_logs_fail(
        "reactions::an_abort_at_a_fault_is_replayed",
        true,
        "VIOLATED: each step returns",
    );
}
