//! Runs the seeds of mixed scenarios.

use stormglass_simulator::{Failure, Scenario, World};

use crate::mixed::Mixed;
use crate::released::Release;

/// The factor for all numbers of seeds.
fn scale() -> u64 {
    std::env::var("SCALE").map_or(1, |scale| scale.parse().expect("SCALE must be a whole number"))
}

/// Checks that all properties hold, except for known defects and the bugs of the release.
#[track_caller]
pub fn passes<S: Scenario<Machine = R::Today>, R: Release>(scenario: &Mixed<S, R>, seeds: u64) {
    scenario.assert_transparent();
    let (name, seeds) = (scenario.name(), seeds * scale());
    let mut world = World::new(scenario);
    let (mut known, mut fixed) = (0, 0);
    for seed in 0..seeds {
        let Some(failure) = world.search(seed).failure else { continue };
        if failure.violation.known {
            known += 1;
        } else {
            let is_explained = Mixed::excuses(&world, &failure.property);
            assert!(is_explained, "{name}, seed {seed}: {failure:?}");
            fixed += 1;
        }
    }
    let (_, mixed) = world.sometimes()[0];
    println!("{name}: {seeds} seeds, {mixed} mixed, {known} known defects, {fixed} released bugs");
    assert!(mixed >= seeds / 5, "{name}: too few seeds run both releases at once");
    assert!(fixed <= seeds / 4, "{name}: bugs of the release end too many seeds");
}

/// The first failure that is no known defect.
#[track_caller]
pub fn first_failure<S: Scenario>(scenario: &S) -> Failure {
    let mut world = World::new(scenario);
    let mut failures = (0..2_000).filter_map(|seed| world.search(seed).failure);
    failures.find(|failure| !failure.violation.known).expect("one of 2,000 seeds fails")
}
