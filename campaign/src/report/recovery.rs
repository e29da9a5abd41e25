use serde::{Deserialize, Serialize};
use stormglass_simulator::Distribution;

use super::chance;

/// The virtual time from the end of the faults until a liveness property held, over the seeds in which it
/// did. Percentiles are exact to two percent.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Recovery {
    /// Number of seeds in which it held.
    pub count: u64,
    /// The shortest.
    pub min_s: f64,
    /// The median.
    pub median_s: f64,
    /// The confidence interval of the median.
    #[serde(default)]
    pub median_between_s: Between,
    /// The 90th percentile.
    pub p90_s: f64,
    /// The 99th percentile.
    pub p99_s: f64,
    /// The confidence interval of that.
    #[serde(default)]
    pub p99_between_s: Between,
    /// The longest.
    pub max_s: f64,
}

/// A confidence interval of a recovery time, in seconds. It has no upper end if there are too few seeds.
/// The intervals of two equal campaigns are disjoint with a probability of one in 100,000.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Between(pub f64, pub Option<f64>);

impl Between {
    fn new(spans: &Distribution, percent: u32) -> Between {
        let (lower, upper) = chance::ranks(spans.count(), f64::from(percent) / 100.0);
        let at = |rank| spans.at_rank(rank).as_secs_f64();
        let lower = if lower == 0 { 0.0 } else { at(lower) };
        Between(lower, (upper <= spans.count()).then(|| at(upper)))
    }

    pub(crate) fn overlaps(self, other: Between) -> bool {
        let is_below = |one: Between, other: Between| one.1.is_some_and(|upper| upper < other.0);
        !is_below(self, other) && !is_below(other, self)
    }
}

impl From<&Distribution> for Recovery {
    fn from(spans: &Distribution) -> Self {
        let percentile = |percent| spans.percentile(percent).as_secs_f64();
        Recovery {
            count: spans.count(),
            min_s: spans.min().as_secs_f64(),
            median_s: percentile(50),
            median_between_s: Between::new(spans, 50),
            p90_s: percentile(90),
            p99_s: percentile(99),
            p99_between_s: Between::new(spans, 99),
            max_s: spans.max().as_secs_f64(),
        }
    }
}
