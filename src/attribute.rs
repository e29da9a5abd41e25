//! The run-time part of `#[stormglass::test]`.

use std::ops::Range;

use stormglass_campaign::check;
use stormglass_campaign::internal::delegates_runs;
pub use stormglass_process::internal::{Body, Runtime, Test};

/// Checks a test. It is not generic, so no test program compiles the simulator again.
#[track_caller]
pub fn check_test(test: Test, seeds: Option<Range<u64>>) {
    // This process has the threads of other tests, so it must not fork for a run.
    let scenario = if delegates_runs() { test.draft() } else { test.scenario(seeds.is_none()) };
    check(&scenario, seeds.unwrap_or(0..Test::MOST_SEEDS));
}
