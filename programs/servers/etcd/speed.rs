//! Measures the processor time for one virtual second of three lightly loaded members of etcd.
//!
//! ```console
//! $ cargo bench -p stormglass-servers --bench etcd
//! ```

mod scenario;

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_replay::Simulate as _;
use stormglass_simulator::{Faults, Scenario, Settings};

/// The processor time of this process, and of the descendants that have ended.
fn processor_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat").expect("Linux has this file");
    let (_, fields) = stat.rsplit_once(") ").expect("the name is in parentheses");
    let ticks = fields.split(' ').skip(11).take(4).map(|field| field.parse::<f64>());
    ticks.sum::<Result<f64, _>>().expect("they are numbers") / 100.0
}

fn main() {
    let storm = Duration::from_secs(20);
    let etcd =
        scenario::etcd().settings(Settings { storm, faults: Faults::NONE, ..Settings::default() });
    etcd.prepare().unwrap_or_else(|error| panic!("{error}"));
    for seed in 0..3 {
        let before = processor_seconds();
        let outcome = etcd.world(false).search(seed);
        let used = processor_seconds() - before;
        assert_eq!(outcome.failure, None);
        let simulated = outcome.time.since(Time::ZERO).as_secs_f64();
        let each = used / simulated;
        println!(
            "seed {seed}: {simulated:.1} virtual s in {used:.2} CPU s, with the start: {each:.3} each"
        );
    }
}
