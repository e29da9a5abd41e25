//! Bugs that only a part of the workload finds: its mix, the memory of clients, steady load, faulty nodes.

mod faulty;
mod load;
mod memory;
mod mix;

use std::ops::Range;

use stormglass_replay::LogOf;
use stormglass_simulator::Scenario;

use crate::support::{exact_log, only_failure, run};

/// The shrunk log of the only failure, which violates this property.
#[track_caller]
fn found<S: Scenario>(scenario: &S, seeds: Range<u64>, property: &str) -> LogOf<S> {
    let (report, _logs) = run(scenario, seeds);
    let found = only_failure(&report);
    assert_eq!(found.property, property, "{report}");
    exact_log(scenario, found)
}

#[track_caller]
fn assert_passes(scenario: &impl Scenario, seeds: Range<u64>) {
    let (report, _logs) = run(scenario, seeds);
    assert!(report.passed, "{report}");
}
