//! The three claims about each server: its runs repeat, it raises no false alarm, and its losses are found.
//!
//! The seeds are few and fixed, so that a commit has one result. After a change of the kernel, try others:
//!
//! | variable | effect |
//! |---|---|
//! | `STORMGLASS_FIRST_SEED=7` | seeds begin at this one |
//! | `STORMGLASS_TIMES=50` | so many times as many seeds and runs |

use std::ops::Range;
use std::path::Path;

use stormglass_campaign::{Options, campaign, check};
use stormglass_replay::{RawLog, Simulate as _, Verdict, replay};
use stormglass_simulator::{Deviation, Scenario};

/// Number of seeds within which a loss must be found. The search ends at the first failure.
const MOST_SEEDS: u64 = 2_000;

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

/// Runs one seed so many times, on two threads. All runs must pass, with the same hash.
#[track_caller]
pub fn assert_repeats(scenario: &impl Scenario, runs: u64) {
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
    assert_eq!(outcomes[0].failure, None, "seed {seed}");
}

/// Runs so many seeds, which must pass.
#[track_caller]
pub fn assert_no_false_alarm(scenario: &impl Scenario, count: u64) {
    check(scenario, seeds(raised(count)));
}

/// Searches for the first failure, which must violate this property. Shrinks it, within so many runs, to a log
/// that replays exactly and has at most `most` deviations besides requests. Returns its story.
#[track_caller]
pub fn assert_found<S: Scenario>(
    scenario: &S,
    property: &str,
    most: usize,
    attempts: u64,
) -> String {
    assert_found_from(0, scenario, property, most, attempts)
}

/// Like [`assert_found`], from another seed on. For servers that are too slow for a long search.
#[track_caller]
pub fn assert_found_from<S: Scenario>(
    first: u64,
    scenario: &S,
    property: &str,
    most: usize,
    attempts: u64,
) -> String {
    let first = variable("STORMGLASS_FIRST_SEED").unwrap_or(first);
    let options = Options {
        fail_fast: true,
        shrink_attempts: attempts,
        out: Path::new(env!("CARGO_TARGET_TMPDIR")).join("servers"),
        ..Options::new(first..first + MOST_SEEDS)
    };
    let report = campaign(scenario, &options);
    let violated: Vec<_> = report.failures.iter().map(|found| &found.property).collect();
    let is_expected = !violated.is_empty() && violated.iter().all(|other| *other == property);
    assert!(is_expected, "expected only a violation of {property:?}:\n{report}");
    let path = report.failures[0].log.as_ref().expect("a failure has a log");
    let log = RawLog::open(path).and_then(|raw| raw.read(scenario)).expect("the log can be read");
    let story = log.story.join("\n");
    assert!(!log.deviations.is_empty(), "it fails without faults and requests:\n{story}");
    let is_fault = |deviation: &&Deviation<_>| !matches!(deviation, Deviation::Request { .. });
    let faults = log.deviations.iter().filter(is_fault).count();
    assert!(faults <= most, "{faults} deviations besides requests in {}:\n{story}", path.display());
    assert_eq!(replay(scenario, &log).verdict, Verdict::Exact, "{}", path.display());
    story
}
