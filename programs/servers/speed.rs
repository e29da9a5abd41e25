//! Measures the processor time of a seed of etcd, and the time to shrink the lost write of Redis with Sentinel.
//!
//! ```console
//! $ cargo bench -p stormglass-servers --bench speed -- etcd
//! $ cargo bench -p stormglass-servers --bench speed -- sentinel
//! ```

#[path = "etcd/scenario.rs"]
mod etcd;
mod numbers;
#[path = "redis/scenario.rs"]
mod redis;

use std::rc::Rc;
use std::time::Duration;

use stormglass_campaign::shrink;
use stormglass_machine::Time;
use stormglass_replay::{Simulate as _, TypedWorld};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Faults, Scenario, Settings};

const SEEDS: u64 = 40;
/// Number of failing seeds that are shrunk, and the limit of the runs for each.
const FAILURES: usize = 3;
const MOST_RUNS: u64 = 300;

/// The processor time of this process, and of the descendants that have ended.
fn processor_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux has this file");
    let (_, fields) = stat.rsplit_once(") ").expect("the name is in parentheses");
    let ticks = fields.split(' ').skip(11).take(4).map(|field| field.parse::<f64>());
    ticks.sum::<Result<f64, _>>().expect("they are numbers") / 100.0
}

fn measured<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let before = processor_seconds();
    (work(), processor_seconds() - before)
}

fn seeds_of_etcd() {
    for (name, faults, seeds_per_start) in [
        ("no faults", Faults::NONE, 1),
        ("all faults", Faults::ALL, 1),
        ("all faults, from a ready cluster", Faults::ALL, 10),
    ] {
        let settings = Settings { storm: Duration::from_secs(20), faults, ..Settings::default() };
        let etcd = etcd::etcd().settings(settings).seeds_per_start(seeds_per_start);
        etcd.prepare().unwrap_or_else(|error| panic!("{error}"));
        let (simulated, used) = measured(|| {
            let world = etcd.world(false);
            let virtual_seconds = |seed| {
                let outcome = world.search(seed);
                assert_eq!(outcome.failure, None, "seed {seed}");
                outcome.time.since(Time::ZERO).as_secs_f64()
            };
            (0..SEEDS).map(virtual_seconds).sum::<f64>()
        });
        let [simulated, used] = [simulated, used].map(|sum| sum / SEEDS as f64);
        let each = 20.0 * used / simulated;
        println!(
            "{name}: a seed has {simulated:.1} virtual s in {used:.2} CPU s, or 20 in {each:.2}"
        );
    }
}

fn shrinking_of_sentinel() {
    let faults = Faults { cut: true, ..Faults::NONE };
    let [without, with] =
        [false, true].map(|on| redis::with_sentinel(faults.clone()).snapshots(on));
    [&without, &with].iter().for_each(|it| it.prepare().unwrap_or_else(|error| panic!("{error}")));
    let fails = |seed: &u64| with.world(false).search(*seed).failure.is_some();
    for seed in (0..).filter(fails).take(FAILURES) {
        let world = Rc::new(TypedWorld::new(&with));
        let deviations = world.deviations(world.any().record(seed, None).deviations);
        let [(slow, slow_s), (quick, quick_s)] = [&without, &with].map(|scenario| {
            let budget = Budget::new(MOST_RUNS);
            measured(|| shrink(scenario, seed, deviations.clone(), budget).expect("it fails again"))
        });
        assert_eq!(slow.log.deviations, quick.log.deviations, "snapshots change no result");
        let size = quick.size;
        println!(
            "seed {seed}: from {} to {} deviations in {} runs, and in {slow_s:.1} CPU s; with snapshots in \
             {quick_s:.1}, {:.1} times as fast",
            size.before.deviations,
            size.after.deviations,
            size.attempts,
            slow_s / quick_s,
        );
    }
}

fn main() {
    let wanted = std::env::args().skip(1).find(|argument| !argument.starts_with('-'));
    for (name, measure) in [("etcd", seeds_of_etcd as fn()), ("sentinel", shrinking_of_sentinel)] {
        if wanted.as_ref().is_none_or(|wanted| wanted == name) {
            measure();
        }
    }
}
