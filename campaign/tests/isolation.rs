//! Scenarios that start a process for each run.

#![cfg(unix)]

use std::cell::Cell;

use stormglass_campaign::{Options, check, is_worker};
use stormglass_machine::Input;
use stormglass_simulator::{Plain, STEP_RETURNS, World, ensure};

use crate::support::{
    Node, assert_has, has_run_with_own_seeds, message_of, nodes, only_failure, run_with,
};

#[path = "../../replay/tests/isolation/threads.rs"]
pub mod threads;

use threads::{Threads, abort};

thread_local! {
    /// Number of requests to the machines of this thread.
    static REQUESTS: Cell<u64> = const { Cell::new(0) };
}

/// Nodes that answer with the number of requests so far, and abort if they are asked for more than `most` in sum.
fn counters(most: u64) -> Plain<Node> {
    let counters = nodes("counters", 2, move |node, input, env| {
        if let Input::Request { id, request } = input {
            node.value += request;
            if node.value > most {
                abort();
            }
            env.persist(node.value);
            env.respond(id, REQUESTS.replace(REQUESTS.get() + 1));
        }
    });
    counters.ask(5, |rng| 1 + rng.below(50)).isolation(&Threads)
}

#[test]
#[ignore = "slow"]
fn a_test_leaves_isolated_runs_to_another_process() {
    if has_run_with_own_seeds() {
        return;
    }
    let elsewhere = || {
        let is_elsewhere =
            |_: &World<'_, _>, _| ensure(is_worker(), || "it is run by the test itself");
        counters(1_000).always("another process runs the seeds", is_elsewhere)
    };
    check(&elsewhere(), 0..50);
    let small = elsewhere().finally("sums are small", |world| {
        ensure(world.live().all(|(_, counter)| counter.value < 50), || "one is not")
    });
    let text = message_of(|| check(&small, 0..50));
    let test = "cargo test isolation::a_test_leaves_isolated_runs_to_another_process -- --exact";
    assert_has(&text, &["VIOLATED: sums are small", "is asked: ", test]);
}

#[test]
#[ignore = "slow"]
fn a_step_that_ends_the_process_of_its_run_is_shrunk() {
    let (report, _out) = run_with(&counters(40), Options { twice: true, ..Options::new(0..50) });
    let found = only_failure(&report);
    assert_eq!(found.property, STEP_RETURNS);
    assert!(found.detail.contains("does not return from Request"), "{report}");
    assert!(found.log.is_some() && found.shrunk.is_some_and(|size| size.minimal), "{report}");
}
