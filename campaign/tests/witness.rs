//! The smallest witness of a failure whose first seed stays large.

use std::ops::Range;

use stormglass_campaign::{Found, Options, Runnable, campaign, shrink};
use stormglass_machine::{Dice, Env, Input, Machine, NodeId};
use stormglass_replay::RawLog;
use stormglass_shrinker::Budget;
use stormglass_simulator::{Faults, Plain, Settings, World, ensure};

/// Adds up requests.
#[derive(Default)]
struct Sum {
    sum: u64,
    /// Drawn at the start, unless it is given.
    limit: Option<u64>,
}

impl Machine for Sum {
    type Message = ();
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = ();

    fn restore(&mut self, (): ()) {}

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Request { request, .. } => self.sum += request,
            _ => self.limit = self.limit.or(Some(env.rng().within(2..=20))),
        }
    }

    fn state(&self) -> &'static str {
        "Adding"
    }
}

/// Twenty requests, whose sum must stay below the limit.
fn scenario(request: fn(&mut Dice) -> u64, machine: fn(NodeId) -> Sum) -> Plain<Sum> {
    Plain::new("sum", 1, machine)
        .settings(Settings { faults: Faults::NONE, ..Settings::default() })
        .ask(20, request)
        .always("the sum is small", |world, node| {
            let node = world.machine(node);
            ensure(Some(node.sum) < node.limit, || node.sum.to_string())
        })
}

/// The number of deviations that shrinking leaves of a seed.
fn alone(scenario: &Plain<Sum>, seed: u64) -> usize {
    let deviations = World::new(scenario).record(seed).deviations;
    shrink(scenario, seed, deviations, Budget::new(1_000)).expect("it fails").log.deviations.len()
}

/// The failure of a campaign, whose log must replay.
fn found(scenario: &Plain<Sum>, seeds: Range<u64>, jobs: usize) -> Found {
    let folder = tempfile::tempdir().unwrap();
    let (out, jobs) = (folder.path().to_owned(), jobs.try_into().unwrap());
    let options = Options { out, jobs, shrink_attempts: 6_000, ..Options::new(seeds.clone()) };
    let found = campaign(scenario, &options).failures.remove(0);
    let log = folder.path().join(format!("sum-the-sum-is-small-{}.json", seeds.start));
    assert_eq!((found.seed, found.log.as_ref()), (seeds.start, Some(&log)));
    assert_eq!(scenario.replay(&RawLog::open(&log).unwrap()).unwrap().verdict, "exact");
    found
}

#[test]
fn another_seed_replaces_a_large_first_one_on_any_number_of_threads() {
    let rare = scenario(
        |rng| if rng.below(20) == 0 { 12 } else { 1 },
        |_| Sum { sum: 0, limit: Some(12) },
    );
    let first = (0..).find(|seed| alone(&rare, *seed) == 12).unwrap();
    assert_eq!(found(&rare, first..first + 1, 1).deviations, Some(12));
    let [one, three] = [1, 3].map(|jobs| found(&rare, first..first + 40, jobs));
    assert_eq!((one.deviations, one.story), (Some(1), three.story));
}

#[test]
fn a_smaller_world_replaces_the_only_seed() {
    let lucky = scenario(|_| 1, |_| Sum::default());
    let first = (0..).find(|seed| alone(&lucky, *seed) > 15).unwrap();
    let size = found(&lucky, first..first + 1, 1).shrunk.unwrap();
    assert!(size.before.deviations > 15 && size.after.deviations <= 5 && size.minimal, "{size:?}");
}
