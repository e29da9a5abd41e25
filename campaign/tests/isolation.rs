//! Scenarios that start a process for each run.

#![cfg(unix)]

use std::cell::Cell;
use std::panic::{catch_unwind, resume_unwind};

use stormglass_campaign::{Options, campaign, check, is_worker};
use stormglass_machine::{Env, Input, Machine};
use stormglass_simulator::{Plain, STEP_RETURNS, World, ensure};

#[path = "../../replay/tests/isolation/threads.rs"]
pub mod threads;

use threads::{Threads, abort};

thread_local! {
    /// Number of requests to the machines of this thread.
    static REQUESTS: Cell<u64> = const { Cell::new(0) };
}

/// Writes the number of requests so far, and aborts once the sum of its requests is large.
struct Counter {
    sum: u64,
    most: u64,
}

impl Machine for Counter {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = (u64, u64);

    fn restore(&mut self, (sum, _): (u64, u64)) {
        self.sum = sum;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Request { request, .. } = input {
            self.sum += request;
            if self.sum > self.most {
                abort();
            }
            env.persist((self.sum, REQUESTS.replace(REQUESTS.get() + 1)));
        }
    }

    fn state(&self) -> &'static str {
        "Counting"
    }
}

/// Nodes that abort if they are asked for more than `MOST` in sum.
fn counters<const MOST: u64>() -> Plain<Counter> {
    Plain::new("counters", 2, |_| Counter { sum: 0, most: MOST })
        .ask(5, |rng| 1 + rng.below(50))
        .isolation(&Threads)
}

#[test]
fn a_test_leaves_isolated_runs_to_another_process() {
    let elsewhere = || {
        let is_elsewhere =
            |_: &World<'_, _>, _| ensure(is_worker(), || "it is run by the test itself");
        counters::<1_000>().always("another process runs the seeds", is_elsewhere)
    };
    check(&elsewhere(), 0..50);
    let small = elsewhere().finally("sums are small", |world| {
        ensure(world.live().all(|(_, counter)| counter.sum < 50), || "one is not")
    });
    let failed = catch_unwind(|| check(&small, 0..50)).expect_err("some sum is large");
    // In the other process there is no message.
    let text = failed.downcast::<String>().unwrap_or_else(|end| resume_unwind(end));
    let test = "cargo test isolation::a_test_leaves_isolated_runs_to_another_process -- --exact";
    for part in ["VIOLATED: sums are small", "is asked: ", test] {
        assert!(text.contains(part), "{part} is not in:\n{text}");
    }
}

#[test]
fn a_step_that_ends_the_process_of_its_run_is_shrunk() {
    let out = tempfile::tempdir().expect("there is room for a folder");
    let options = Options { twice: true, out: out.path().to_owned(), ..Options::new(0..50) };
    let report = campaign(&counters::<40>(), &options);
    let [found] = &report.failures[..] else { panic!("{report}") };
    assert_eq!(found.property, STEP_RETURNS);
    assert!(found.detail.contains("does not return from Request"), "{report}");
    assert!(found.log.is_some() && found.shrunk.is_some_and(|size| size.minimal), "{report}");
}
