//! The three claims about each server: its runs repeat, it raises no false alarm, and its losses are found.
//!
//! The seeds are few and begin at 0, so that a commit has one result. No test depends on them. After a change of the
//! kernel, try others:
//!
//! | variable | effect |
//! |---|---|
//! | `STORMGLASS_FIRST_SEED=7` | seeds begin at this one |
//! | `STORMGLASS_TIMES=50` | so many times as many seeds and runs |
//! | `STORMGLASS_ALL_FAULTS=1` | losses are searched for under all faults, which takes longer |

use std::ops::Range;
use std::rc::Rc;

use stormglass_campaign::{Shrunk, check, shrink};
use stormglass_replay::{LogOf, Simulate as _, TypedWorld, Verdict, replay};
use stormglass_shrinker::Budget;
use stormglass_simulator::{Deviation, Faults, Scenario};

/// Crashes that lose all data that is not synced.
pub const POWER_FAILURES: Faults =
    Faults { crash: true, lose_unflushed: true, blackout: true, ..Faults::NONE };

/// Number of seeds within which a loss must be found.
const MOST_SEEDS: u64 = 2_000;
/// Number of failing seeds that are shrunk. A campaign tries as many if the first one stays large.
const MOST_SHRUNK: usize = 8;
/// Number of runs in the first and in the last round of shrinking.
const FIRST_RUNS: u64 = 16;
const MOST_RUNS: u64 = 128;

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}={text:?} is no number")))
}

fn seeds(count: u64) -> Range<u64> {
    let first = variable("STORMGLASS_FIRST_SEED").unwrap_or(0);
    first..first + count
}

fn raised(count: u64) -> u64 {
    count * variable("STORMGLASS_TIMES").unwrap_or(1)
}

/// The faults that suffice for a loss, or all of them if the environment says so.
pub fn narrowed(faults: Faults) -> Faults {
    if variable("STORMGLASS_ALL_FAULTS").is_some_and(|all| all > 0) { Faults::ALL } else { faults }
}

/// Runs one seed so many times, on two threads. All runs must pass, with the same hash. So must runs from snapshots.
#[track_caller]
pub fn assert_repeats(scenario: &impl Scenario, runs: u64) {
    assert_repeats_despite(scenario, runs, None);
}

/// Like [`assert_repeats`], for a server that may violate a property.
#[track_caller]
pub fn assert_repeats_despite(scenario: &impl Scenario, runs: u64, weakness: Option<&str>) {
    scenario.prepare().unwrap_or_else(|error| panic!("{error}"));
    let (seed, runs) = (seeds(1).start, raised(runs));
    let outcomes = std::thread::scope(|scope| {
        let halves = [runs / 2, runs - runs / 2].map(|runs| {
            scope.spawn(move || {
                Vec::from_iter((0..runs).map(|_| scenario.world(false).search(seed)))
            })
        });
        halves.map(|half| half.join().expect("a search does not panic")).concat()
    });
    if !outcomes.iter().all(|outcome| outcome.is_same_run(&outcomes[0])) {
        let difference = scenario.world(false).first_difference(false, seed, 8);
        let words = difference.map(|difference| difference.in_words()).unwrap_or_default();
        panic!("the runs of seed {seed} differ: {outcomes:#?}\n{}", words.join("\n"));
    }
    let failure = outcomes[0].failure.as_ref();
    assert_eq!(
        failure.filter(|it| Some(&*it.signature().property) != weakness),
        None,
        "seed {seed}"
    );
    assert_snapshots_change_nothing(scenario, seed);
}

/// Runs two plans from a snapshot: that of a seed, and the same without its latest episode or request.
#[track_caller]
fn assert_snapshots_change_nothing(scenario: &impl Scenario, seed: u64) {
    let world = scenario.world(false);
    // Without clients, a seed may have no deviation.
    let mut recordings = (seed..seed + 20).map(|seed| (seed, world.record(seed, None)));
    let (seed, recorded) =
        recordings.find(|(_, it)| !it.deviations.is_empty()).expect("a seed has deviations");
    let mut shorter = recorded.deviations.clone();
    let latest = (0..shorter.len()).max_by_key(|position| shorter[*position].at());
    shorter.remove(latest.expect("it has deviations"));
    let from_the_start = world.replay(seed, &shorter, u64::MAX);
    world.use_snapshots();
    let first = world.replay(seed, &recorded.deviations, u64::MAX).outcome;
    assert!(first.is_same_run(&recorded.outcome), "seed {seed}: {first:?}");
    let second = world.replay(seed, &shorter, u64::MAX);
    assert!(second.outcome.is_same_run(&from_the_start.outcome), "seed {seed}: {second:?}");
    assert_eq!(second.matched, from_the_start.matched, "seed {seed}");
    assert!(world.runs().skipped_events() > 0, "seed {seed}: both runs began at the start");
}

/// Runs so many seeds, which must pass.
#[track_caller]
pub fn assert_no_false_alarm(scenario: &impl Scenario, count: u64) {
    check(scenario, seeds(raised(count)));
}

/// Searches for a failure whose signature begins with `expected`, and shrinks it to at most so many deviations
/// besides requests. Any other failure fails the test.
#[track_caller]
pub fn assert_found(scenario: &impl Scenario, expected: &str, faults: usize) {
    Loss::new(expected, faults).assert_found(scenario);
}

/// A failure that a search must find.
pub struct Loss<'l> {
    /// The beginning of its signature.
    pub expected: &'l str,
    /// Further failures that the same weakness may cause: their properties, or parts of their details.
    pub others: &'l [&'l str],
    /// Limits of the shrunk log.
    pub faults: usize,
    pub requests: usize,
}

impl<'l> Loss<'l> {
    pub fn new(expected: &'l str, faults: usize) -> Self {
        Loss { expected, others: &[], faults, requests: usize::MAX }
    }

    /// Shrinks failing seeds until a log is within the limits. It must replay exactly.
    #[track_caller]
    pub fn assert_found<S: Scenario>(&self, scenario: &S) {
        scenario.prepare().unwrap_or_else(|error| panic!("{error}"));
        let mut story = format!("none of {MOST_SEEDS} seeds fails in this way");
        for seed in seeds(MOST_SEEDS).filter(|seed| self.shows(scenario, *seed)).take(MOST_SHRUNK) {
            let log = self.shrink(scenario, seed);
            story = log.story.join("\n");
            assert!(!log.deviations.is_empty(), "it fails without faults and requests:\n{story}");
            if self.is_small(&log.deviations) {
                assert_eq!(replay(scenario, &log).verdict, Verdict::Exact, "{story}");
                return println!("{story}");
            }
        }
        panic!("no small log of {:?}:\n{story}", self.expected);
    }

    fn shows(&self, scenario: &impl Scenario, seed: u64) -> bool {
        let Some(failure) = scenario.world(false).search(seed).failure else { return false };
        let signature = failure.signature();
        let is_expected = signature.to_string().starts_with(self.expected);
        let is_other = |it: &&str| failure.property == *it || failure.violation.detail.contains(it);
        let is_known = is_expected || self.others.iter().any(is_other);
        assert!(is_known, "seed {seed} violates another property: {failure:#?}");
        is_expected
    }

    /// Runs of servers are slow, so this shrinks in ever longer rounds, and stops within the limits.
    fn shrink<S: Scenario>(&self, scenario: &S, seed: u64) -> LogOf<S> {
        let world = Rc::new(TypedWorld::new(scenario));
        let mut deviations = world.deviations(world.any().record(seed, None).deviations);
        let mut runs = FIRST_RUNS;
        loop {
            let Shrunk { log, size } =
                shrink(scenario, seed, deviations, Budget::new(runs)).expect("it fails again");
            let (before, after) = (size.before.deviations, size.after.deviations);
            println!("seed {seed}: from {before} to {after} deviations in {} runs", size.attempts);
            if self.is_small(&log.deviations) || size.minimal || runs >= MOST_RUNS {
                return log;
            }
            (deviations, runs) = (log.deviations, 2 * runs);
        }
    }

    fn is_small<R>(&self, deviations: &[Deviation<R>]) -> bool {
        let is_request = |deviation: &&Deviation<R>| matches!(deviation, Deviation::Request { .. });
        let requests = deviations.iter().filter(is_request).count();
        requests <= self.requests && deviations.len() - requests <= self.faults
    }
}
