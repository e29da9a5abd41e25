//! Runs the seeds A..B of each scenario of a machine, and prints one line for each scenario:
//! its name, and the digest of its run hashes that a campaign reports.

use std::ops::Range;
use std::process::ExitCode;

use stormglass_campaign::{Catalogue, Planted, parse_seeds, with_chain};
use stormglass_simulator::{Scenario, World};

/// The digest of the run hashes of these seeds, for each scenario.
struct Hashes {
    seeds: Range<u64>,
    /// Prefix of the names of the scenarios.
    machine: String,
    digests: Vec<(&'static str, u64)>,
}

impl Catalogue for Hashes {
    fn with_planted<S: Scenario + 'static>(
        mut self,
        name: &'static str,
        _about: &'static str,
        _bugs: Vec<Planted>,
        build: impl Fn(Option<&'static str>) -> S + Send + Sync + 'static,
    ) -> Self {
        if !name.starts_with(&self.machine) {
            return self;
        }
        let scenario = build(None);
        let mut world = World::new(&scenario);
        let digest = self.seeds.clone().fold(0_u64, |sum, seed| {
            world.search(seed);
            with_chain(sum, seed, world.chain())
        });
        self.digests.push((name, digest));
        self
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let asked = match &arguments[..] {
        [seeds, machine] => parse_seeds(seeds).map_err(|error| error.to_string()).map(|seeds| {
            let machine = machine.clone();
            Hashes { seeds, machine, digests: Vec::new() }
        }),
        _ => Err("give a range of seeds and a machine, such as 0..48 raft".to_owned()),
    };
    let hashes = match asked {
        Ok(hashes) => stormglass_scenarios::register(hashes),
        Err(problem) => {
            eprintln!("{problem}");
            return ExitCode::from(2);
        }
    };
    for (name, digest) in hashes.digests {
        println!("{name} {digest:016x}");
    }
    ExitCode::SUCCESS
}
