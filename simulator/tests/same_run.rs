//! Assertions that searches, recordings, scripts and replays are the same run.

use stormglass_simulator::{Failure, Outcome, Recorded, RequestOf, Scenario, Script, World};

/// Searches a seed, records it and replays the recording. All three must be the same run.
pub fn assert_same_run<S: Scenario>(world: &mut World<'_, S>, seed: u64) -> Recorded<RequestOf<S>> {
    let searched = world.search(seed);
    let recorded = world.record(seed);
    assert_eq!(recorded.outcome, searched, "seed {seed} recorded");
    let replayed = world.replay(seed, &recorded.deviations, u64::MAX);
    assert_eq!(replayed.outcome, searched, "seed {seed} replayed");
    recorded
}

/// The first failure within a hundred seeds, each of which is also recorded and replayed.
pub fn first_failure<S: Scenario>(scenario: S) -> Option<Failure> {
    let mut world = World::new(&scenario);
    (0..100).find_map(|seed| assert_same_run(&mut world, seed).outcome.failure)
}

/// The property of the [first failure](first_failure).
pub fn violated<S: Scenario>(scenario: S) -> Option<String> {
    first_failure(scenario).map(|failure| failure.property)
}

/// Replays the deviations of a script, which must be the same run.
pub fn assert_replayable<S: Scenario>(cluster: &Script<'_, S>) -> Outcome {
    let list = cluster.deviations();
    let mut world = World::new(cluster.scenario());
    let replayed = world.replay(Script::<S>::SEED, &list, u64::MAX);
    assert_eq!(replayed.outcome, cluster.outcome(), "{list:?}");
    replayed.outcome
}
