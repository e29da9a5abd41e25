//! One seed is one run: alone, in a batch, on one thread or two, and in each build.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::Path;

use stormglass::campaigns::Options;
use stormglass::reports::Report;

/// The seeds for the scenarios of a machine, whose names begin with its name. A run of the fabric has
/// thousands of events.
fn seeds(name: &str) -> Range<u64> {
    0..match name.split('-').next() {
        Some("fabric") => 6,
        Some("raft") => 48,
        Some("faction") => 300,
        _ => 100,
    }
}

type Hashes = BTreeMap<&'static str, Vec<u64>>;

/// The run hashes of each scenario for a part of its seeds, each run in a world of its own.
fn alone(divisor: u64) -> Hashes {
    let registry = stormglass_scenarios::registry();
    let hashes = registry.entries().iter().map(|entry| {
        let scenario = entry.build(None).expect("nothing is planted");
        let hash = |seed| u64::from_str_radix(&scenario.run(seed, false).chain, 16);
        let hash = |seed| hash(seed).expect("a run hash is hexadecimal");
        (entry.name, (0..seeds(entry.name).end / divisor).map(hash).collect())
    });
    hashes.collect()
}

/// The digest of run hashes that a campaign reports.
fn digest(hashes: &[u64]) -> String {
    let sum = (0..)
        .zip(hashes)
        .fold(0_u64, |sum, (seed, hash)| sum.wrapping_add(hash.wrapping_mul(seed * 2 + 1)));
    format!("{sum:016x}")
}

/// A campaign on this number of threads.
fn campaign(name: &str, jobs: usize) -> Report {
    let registry = stormglass_scenarios::registry();
    let entry = registry.find(name).expect("it is listed");
    let scenario = entry.build(None).expect("nothing is planted");
    let jobs = NonZeroUsize::new(jobs).expect("not zero");
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("determinism");
    scenario.campaign(&Options { jobs, out, shrink_attempts: 0, ..Options::new(seeds(name)) })
}

#[test]
#[ignore = "slow"]
fn a_seed_is_the_same_run_alone_and_in_a_batch_on_any_thread_and_in_each_build() {
    let alone = alone(1);
    check_digests("digests.txt", &alone);
    for (name, hashes) in &alone {
        assert_eq!(BTreeSet::from_iter(hashes).len(), hashes.len(), "{name} has equal runs");
        let (one, two) = (campaign(name, 1), campaign(name, 2));
        assert_eq!(one.chains, digest(hashes), "{name} on one thread");
        assert_eq!(two.chains, one.chains, "{name} on two threads");
        assert_eq!(two.events, one.events, "{name}");
        assert_eq!(two.sometimes, one.sometimes, "{name}");
        assert_eq!(two.coverage.pairs, one.coverage.pairs, "{name}");
    }
}

/// Compares the digest of each scenario with its line in a file.
fn check_digests(file: &str, hashes: &Hashes) {
    let digests = hashes.iter().map(|(name, hashes)| format!("{name} {}\n", digest(hashes)));
    let file = format!("{}/tests/{file}", env!("CARGO_MANIFEST_DIR"));
    stormglass_generated::check(&file, &String::from_iter(digests));
}

/// The quick tier compares the digests of two machines without optimisation, and a nightly shard compares all.
#[test]
fn a_seed_is_the_same_run_with_and_without_optimisation() {
    check_digests("first-digests.txt", &alone(6));
}
