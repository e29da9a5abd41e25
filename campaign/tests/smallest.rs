//! The smallest run of a failure whose first seed stays large.

use std::ops::Range;

use stormglass_campaign::{Found, Options, Runnable, shrink};
use stormglass_machine::{Input, Rng};
use stormglass_replay::RawLog;
use stormglass_shrinker::Budget;
use stormglass_simulator::{Faults, Plain, World, ensure};

use crate::support::{Node, nodes, only, options, run_with};

/// Twenty requests, whose sum must stay below a limit. The node draws that at its start, and keeps it as its count.
fn scenario(request: fn(&mut Rng) -> u64, limit: fn(&mut Rng) -> u64) -> Plain<Node> {
    let sum = nodes("sum", 1, move |node, input, env| match input {
        Input::Request { request, .. } => node.value += request,
        _ => node.count = limit(env.rng()),
    });
    sum.settings(only(Faults::NONE)).ask(20, request).always("the sum is small", |world, node| {
        let node = world.machine(node);
        ensure(node.value < node.count, || node.value.to_string())
    })
}

/// The number of deviations that shrinking leaves of a seed.
fn alone(scenario: &Plain<Node>, seed: u64) -> usize {
    let deviations = World::new(scenario).record(seed).deviations;
    shrink(scenario, seed, deviations, Budget::new(1_000)).expect("it fails").log.deviations.len()
}

/// The failure of a campaign, whose log must replay.
fn found(scenario: &Plain<Node>, seeds: Range<u64>, jobs: usize) -> Found {
    let options = Options { shrink_attempts: 6_000, ..options(seeds.clone(), jobs) };
    let (mut report, folder) = run_with(scenario, options);
    let found = report.failures.remove(0);
    let log = folder.path().join(format!("sum-the-sum-is-small-{}.json", seeds.start));
    assert_eq!((found.seed, found.log.as_ref()), (seeds.start, Some(&log)));
    assert_eq!(scenario.replay(&RawLog::open(&log).unwrap()).unwrap().verdict, "exact");
    found
}

#[test]
fn another_seed_replaces_a_large_first_one_on_any_number_of_threads() {
    let rare = scenario(|rng| if rng.below(20) == 0 { 12 } else { 1 }, |_| 12);
    let first = (0..).find(|seed| alone(&rare, *seed) == 12).unwrap();
    assert_eq!(found(&rare, first..first + 1, 1).deviations, Some(12));
    let [one, three] = [1, 3].map(|jobs| found(&rare, first..first + 40, jobs));
    assert_eq!((one.deviations, one.story), (Some(1), three.story));
}

#[test]
fn a_smaller_world_replaces_the_only_seed() {
    let lucky = scenario(|_| 1, |rng| rng.within(2..=20));
    let first = (0..).find(|seed| alone(&lucky, *seed) > 15).unwrap();
    let size = found(&lucky, first..first + 1, 1).shrunk.unwrap();
    assert!(size.before.deviations > 15 && size.after.deviations <= 5 && size.minimal, "{size:?}");
}
