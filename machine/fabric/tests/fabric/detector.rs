//! The detector: its limits, its bugs, and a comparison with the formula in fractions.

use std::time::Duration;

use proptest::prelude::*;
use stormglass_fabric::membership::{Detector, DetectorOptions};
use stormglass_fabric::strategy::{FabricStrategy, PhiThreshold};
use stormglass_fabric::{Bug, Planted};
use stormglass_machine::Time;

pub fn at(millis: u64) -> Time {
    Time::from_nanos(millis * 1_000_000)
}

fn options() -> DetectorOptions {
    DetectorOptions::new(&FabricStrategy::homelab().membership)
}

/// Options without the failsafe.
fn patient() -> DetectorOptions {
    DetectorOptions { failsafe: Duration::MAX, ..options() }
}

/// A detector with heartbeats at these milliseconds, by both clocks.
fn heard(options: &DetectorOptions, millis: impl IntoIterator<Item = u64>) -> Detector {
    let mut detector = Detector::default();
    millis.into_iter().for_each(|one| detector.arrival(at(one), at(one), options));
    detector
}

fn is_alive(detector: &Detector, millis: u64, options: &DetectorOptions) -> bool {
    detector.is_alive(at(millis), at(millis), options)
}

#[test]
fn a_member_is_alive_after_its_first_interval() {
    let options = options();
    assert!(!is_alive(&Detector::default(), 0, &options));
    assert!(!is_alive(&heard(&options, [0]), 0, &options));
    assert!(is_alive(&heard(&options, [0, 100]), 100, &options));
}

#[test]
fn a_silence_of_eight_mean_intervals_counts_as_death() {
    // Intervals as long as expected: the mean is 100 ms.
    let options = patient();
    let detector = heard(&options, (0..=20).map(|n| 100 * n));
    assert!(is_alive(&detector, 2_800, &options));
    assert!(!is_alive(&detector, 2_801, &options));
    // One interval of 700 ms among the expected ones: (700 + 5 × 100) / 6 = 200.
    let detector = heard(&options, [0, 700]);
    assert!(is_alive(&detector, 700 + 1_600, &options));
    assert!(!is_alive(&detector, 700 + 1_601, &options));
}

#[test]
fn a_silence_as_long_as_the_failsafe_counts_as_death() {
    let options = options();
    let detector = heard(&options, (0..=20).map(|n| 100 * n));
    assert!(is_alive(&detector, 2_299, &options));
    assert!(!is_alive(&detector, 2_300, &options));
    let zero = DetectorOptions { failsafe: Duration::ZERO, ..options };
    assert!(!is_alive(&detector, 2_000, &zero));
}

#[test]
fn a_long_absence_is_not_measured_as_an_interval() {
    let options = patient();
    let detector = heard(&options, [0, 100, 10_100, 20_101]);
    assert_eq!(detector.intervals(), 2, "10 s is one, a millisecond more is not");
    assert_eq!(detector.last(), Some(at(20_101)));
}

#[test]
fn a_returning_member_starts_with_an_empty_window() {
    let options = patient();
    let mut detector = heard(&options, [0, 100, 200]);
    detector.reset();
    assert_eq!((detector.intervals(), detector.last()), (0, Some(at(200))));
    assert!(!is_alive(&detector, 200, &options));
    detector.arrival(at(300), at(300), &options);
    assert!(is_alive(&detector, 300, &options));
}

#[test]
fn the_window_is_bounded_and_forgets_the_oldest() {
    let options = patient();
    // 1,000 short intervals, then 1,000 long ones: only the long ones count.
    let early = (0..=1_000).map(|n| 10 * n);
    let late = (1..=1_000).map(|n| 10_000 + 100 * n);
    let detector = heard(&options, early.chain(late));
    assert_eq!(detector.intervals(), 1_000);
    assert!(is_alive(&detector, 110_000 + 800, &options));
    assert!(!is_alive(&detector, 110_000 + 801, &options));
}

#[test]
fn extreme_thresholds_do_not_overflow() {
    let with = |phi| DetectorOptions {
        phi_threshold: PhiThreshold::try_from(phi).expect("it is finite"),
        ..patient()
    };
    let never = Time::MAX;
    let detector = heard(&with(1e300), [0, 100]);
    assert!(detector.is_alive(never, never, &with(1e300)));
    assert!(!detector.is_alive(never, never, &with(8.0)));
    assert!(!is_alive(&detector, 101, &with(-1.0)));
    assert!(is_alive(&detector, 100, &with(0.0)), "there is no silence yet");
}

#[test]
fn each_planted_bug_has_an_effect() {
    let steady = || (0..=20).map(|n| 100 * n);
    let none = DetectorOptions { planted: Planted::new(Bug::NoFailsafe), ..options() };
    assert!(is_alive(&heard(&none, steady()), 2_300, &none));
    let wall = DetectorOptions { planted: Planted::new(Bug::FailsafeByWallClock), ..options() };
    let detector = heard(&wall, steady());
    assert!(!detector.is_alive(at(2_010), at(602_010), &wall), "the clock was set ten minutes on");
    assert!(options().failsafe < Duration::from_secs(1));
    let sound = options();
    assert!(heard(&sound, steady()).is_alive(at(2_010), at(602_010), &sound));
}

proptest! {
    /// The integer comparison agrees with fractions, except where these are rounded.
    #[test]
    fn the_integer_ratio_equals_the_fraction(
        intervals in proptest::collection::vec(1..3_000_u64, 1..40),
        silence in 0..40_000_u64,
        threshold in 1..2_000_u32,
    ) {
        let phi = f64::from(threshold) / 100.0;
        let options = DetectorOptions {
            phi_threshold: PhiThreshold::try_from(phi).expect("it is finite"),
            ..patient()
        };
        let mut times = vec![0];
        intervals.iter().for_each(|one| times.push(times.last().expect("there is one") + one));
        let last = *times.last().expect("there is one");
        let detector = heard(&options, times);
        let count = intervals.len() as f64;
        let mean = (intervals.iter().sum::<u64>() as f64 + 500.0) / (count + 5.0);
        let suspicion = silence as f64 / mean;
        prop_assume!((suspicion - phi).abs() > 1e-6);
        prop_assert_eq!(is_alive(&detector, last + silence, &options), suspicion <= phi);
    }
}
