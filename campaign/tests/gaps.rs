//! A pass of state machines names the work that its search has left undone.

use std::sync::atomic::AtomicBool;

use stormglass_campaign::internal::OPEN_SEEDS;
use stormglass_campaign::{JobResult, Options, Part, Report, Reporter, SeedSet};

use crate::support::rumours::{repeats, rumours};
use crate::support::{options, run, run_with};

/// The report of a campaign of so many seeds whose time has ended after three.
fn after_three(seeds: u64) -> Report {
    let scenario = rumours(repeats);
    let part = Part::search(&scenario, &options(0..3, 1));
    let (missing, deadly) = (SeedSet::default(), SeedSet::default());
    Reporter::new(&scenario, &options(0..seeds, 1)).report(JobResult { part, missing, deadly })
}

#[test]
fn a_time_limit_is_a_gap_unless_the_seeds_have_no_end() {
    let report = after_three(10);
    assert!(report.passed && !report.is_complete());
    assert_eq!(report.verdict().to_string(), "rumours: passed, but only 3 of 10 seeds were run\n");
    for report in [after_three(3), after_three(OPEN_SEEDS), run(&rumours(repeats), 0..3).0] {
        assert!(report.is_complete() && report.scope().is_empty(), "{report}");
        assert_eq!(report.verdict().to_string(), "rumours: passed\n");
    }
}

#[test]
fn an_interrupted_campaign_is_incomplete() {
    static STOP: AtomicBool = AtomicBool::new(true);
    let (report, _) = run_with(&rumours(repeats), Options { stop: &STOP, ..options(0..9, 1) });
    assert!(!report.is_complete());
    assert_eq!(report.scope().reservations(), ["the search was stopped after 0 seeds"]);
}
