//! Each planted bug is found by the expected property, and its log shrinks to a few deviations.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use stormglass_campaign::{Entry, Options, Planted, Registry};
use stormglass_replay::Listed;
use stormglass_scenarios::{fabric, faction, raft, replica, workflow};

/// The effort for each bug of a machine, and the bounds for the resulting logs.
struct Limits {
    /// Number of seeds within which a bug must be found.
    seeds: u64,
    /// Number of runs for shrinking. The result need not be minimal.
    attempts: u64,
    /// Largest number of deviations in the median log.
    median: usize,
    /// Largest number of deviations in any log, if the attempts suffice for all.
    most: Option<usize>,
}

/// Number of deviations in the shrunk log of the first seed that violates the expected property.
fn size(entry: &Entry, bug: &Planted, limits: &Limits) -> usize {
    let Planted { name, caught_by, .. } = *bug;
    let scenario = entry.build(Some(name)).expect("a scenario knows the bugs it lists");
    let by_expected = |seed: &u64| {
        let signature = scenario.run(*seed, false).signature;
        let cause = signature.as_ref().and_then(|signature| signature.strip_prefix(caught_by));
        cause.is_some_and(|cause| cause.is_empty() || cause.starts_with(" ["))
    };
    let seed = (0..limits.seeds).find(by_expected);
    let seed = seed.unwrap_or_else(|| panic!("{name} is not found by {caught_by:?}"));
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("planted").join(entry.name);
    let options = Options { out, shrink_attempts: limits.attempts, ..Options::new(seed..seed + 1) };
    let found = scenario.campaign(&options).failures.into_iter().next();
    let found = found.expect("the same seed is the same run");
    assert_eq!(found.property, caught_by, "{name}");
    assert!(found.log.is_some_and(|log| log.is_file()), "{name} has no log: {:?}", found.trouble);
    found.deviations.expect("a log has a size")
}

/// Finds and shrinks the bugs of these scenarios, on all cores. Returns their names.
fn check(list: Vec<Listed>, limits: &Limits) -> BTreeSet<&'static str> {
    let registry = Registry::new().with_list(list);
    let entries = registry.entries().iter();
    let bugs = entries.flat_map(|entry| entry.bugs.iter().map(move |bug| (entry, bug)));
    let (bugs, next) = (Vec::from_iter(bugs), AtomicUsize::new(0));
    let work = || {
        let taken = std::iter::from_fn(|| bugs.get(next.fetch_add(1, Ordering::Relaxed)));
        Vec::from_iter(taken.map(|(entry, bug)| (size(entry, bug, limits), bug.name)))
    };
    let threads = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let mut sizes: Vec<_> = std::thread::scope(|scope| {
        let all: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        all.into_iter().flat_map(|thread| thread.join().expect("each bug is found")).collect()
    });
    sizes.sort_unstable();
    assert!(sizes[sizes.len() / 2].0 <= limits.median, "{sizes:?}");
    assert!(limits.most.is_none_or(|most| sizes[sizes.len() - 1].0 <= most), "{sizes:?}");
    let names: BTreeSet<_> = sizes.iter().map(|(_, name)| *name).collect();
    assert_eq!(names.len(), sizes.len(), "a bug is planted twice: {sizes:?}");
    names
}

#[test]
fn every_bug_of_faction_is_found_and_shrinks() {
    let limits = Limits { seeds: 2_000, attempts: 1_000, median: 3, most: Some(6) };
    let all = stormglass_faction::Bug::ALL.iter().map(|bug| bug.name());
    assert_eq!(check(faction::list(), &limits), all.collect());
}

#[test]
#[ignore = "slow"]
fn every_bug_of_replica_is_found_and_shrinks() {
    let limits = Limits { seeds: 200, attempts: 1_000, median: 3, most: Some(11) };
    let all = stormglass_replica::Bug::ALL.iter().map(|bug| bug.name());
    assert_eq!(check(replica::list(), &limits), all.collect());
}

#[test]
#[ignore = "slow"]
fn every_bug_of_raft_is_found_and_shrinks() {
    let limits = Limits { seeds: 2_000, attempts: 300, median: 8, most: None };
    let all = stormglass_raft::Bug::ALL.iter().map(|bug| bug.name());
    assert_eq!(check(raft::list(), &limits), all.collect());
}

#[test]
#[ignore = "slow"]
fn every_bug_of_the_fabric_is_found_and_shrinks() {
    let limits = Limits { seeds: 2_000, attempts: 100, median: 8, most: None };
    let all = stormglass_fabric::Bug::ALL.iter().map(|bug| bug.name());
    assert_eq!(check(fabric::list(), &limits), all.collect());
}

/// The longest log is of a race, in which a store refuses a commit while an input and an answer are
/// under way. The examples have bugs of their own, besides those of the runtime.
#[test]
#[ignore = "slow"]
fn every_bug_of_the_workflows_is_found_and_shrinks() {
    let limits = Limits { seeds: 400, attempts: 1_000, median: 3, most: Some(20) };
    let planted = check(workflow::list(), &limits);
    for bug in stormglass_workflow::Bug::ALL {
        assert!(planted.contains(bug.name()), "{} is planted nowhere", bug.name());
    }
}
