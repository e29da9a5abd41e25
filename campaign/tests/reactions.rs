//! Machines that panic or end their process while they react to a fault. The log must contain that fault.

use std::process::Command;

use stormglass_campaign::check;
use stormglass_machine::{AfterFlush, Effect, Env, FlushError, Input, Machine, NodeId};
use stormglass_simulator::{Faults, Plain, Settings};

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
    let machine: fn(NodeId) -> Fragile = match aborts {
        true => |_| Fragile { aborts: true },
        false => |_| Fragile { aborts: false },
    };
    let fragile = Plain::new("fragile", 1, machine)
        .ask(5, |rng| rng.below(10))
        .settings(Settings { faults, ..Settings::default() });
    check(&fragile, 0..100);
}

/// Runs the test for each fault in another process, and replays the log that it writes.
fn assert_logs_fail(test: &str, aborts: bool, violated: &str) {
    if let Ok(fault) = std::env::var("FAULT") {
        return check_fragile(&fault, aborts);
    }
    for (fault, deviation) in [("point", "a rare path"), ("flush", "flush"), ("crash", "crash")] {
        let out = tempfile::tempdir().expect("there is room for a folder");
        let run = |log: &str| {
            let mut command = Command::new(std::env::current_exe().expect("tests are a file"));
            command.args([&format!("reactions::{test}"), "--exact", "--nocapture"]);
            command.env("FAULT", fault).env("STORMGLASS_OUT", out.path());
            let output = command.env("STORMGLASS_LOG", log).output().expect("it can be started");
            String::from_utf8_lossy(&output.stderr).into_owned()
        };
        // After an abort, the next run of a test lets workers run its seeds.
        let errors = if aborts { run("") + &run("") } else { run("") };
        assert!(errors.contains(violated), "{fault}:\n{errors}");
        let log = errors.split_once("STORMGLASS_LOG=").expect("there is a log").1;
        let log = log.split_whitespace().next().expect("it has a name");
        let text = std::fs::read_to_string(log).expect("the log is there");
        let json: serde_json::Value = serde_json::from_str(&text).expect("the log is JSON");
        assert!(json["deviations"].to_string().contains(deviation), "{fault}:\n{text}");
        let errors = run(log);
        assert!(errors.contains("The very same run as in"), "{fault}:\n{errors}");
    }
}

#[test]
fn a_panic_at_a_fault_is_replayed() {
    assert_logs_fail("a_panic_at_a_fault_is_replayed", false, "VIOLATED: nothing panics");
}

#[test]
fn an_abort_at_a_fault_is_replayed() {
    assert_logs_fail("an_abort_at_a_fault_is_replayed", true, "VIOLATED: each step returns");
}
