use alloc::collections::VecDeque;
use core::time::Duration;

use stormglass_machine::{Time, flawed_by};

use crate::bug::Planted;
use crate::strategy::{MembershipConfig, PhiThreshold};

/// Maximal number of remembered intervals.
const WINDOW_MAX: usize = 1000;
/// Weight of the expected interval, as a number of measured ones.
const PRIOR_WEIGHT: u128 = 5;

/// The options of the failure detector.
#[derive(Clone, Copy, Debug)]
pub struct DetectorOptions {
    /// Silence that counts as death, in mean intervals.
    pub phi_threshold: PhiThreshold,
    /// The expected heartbeat interval: one round of gossip.
    pub expected_interval: Duration,
    /// Longest interval that is measured. After a longer one the member was away.
    pub interval_max: Duration,
    /// Silence that counts as death in any case.
    pub failsafe: Duration,
    /// The planted bugs.
    pub planted: Planted,
}

impl DetectorOptions {
    /// The options that a strategy asks for.
    pub fn new(config: &MembershipConfig) -> DetectorOptions {
        DetectorOptions {
            phi_threshold: config.phi_threshold,
            expected_interval: config.gossip_cadence(),
            interval_max: Duration::from_secs(10),
            failsafe: config.failure_detector_timeout(),
            planted: Planted::default(),
        }
    }

    /// True if a silence has reached the failsafe timeout. `_by_wall` is the same silence by the
    /// wall clock, which only a planted bug trusts.
    #[flawed_by(NoFailsafe, FailsafeByWallClock)]
    fn is_expired(&self, silence: Duration, _by_wall: Duration) -> bool {
        silence >= self.failsafe
    }
}

/// Failure detector for one life of a member.
///
/// With `n` intervals in the window, the mean is (their sum + 5 expected intervals) / (n + 5), and
/// the suspicion is the present silence over the mean (after Hayashibara et al. 2004, without the
/// logarithm). Comparing without a division avoids rounding.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Detector {
    window: VecDeque<u64>,
    sum: u64,
    last: Option<Time>,
    /// The last heartbeat by the wall clock, for a planted bug.
    last_wall: Time,
}

impl Detector {
    /// Records a heartbeat. The first one only starts an interval.
    #[inline]
    pub fn arrival(&mut self, now: Time, wall: Time, options: &DetectorOptions) {
        if let Some(last) = self.last {
            let interval = now.as_nanos().saturating_sub(last.as_nanos());
            if u128::from(interval) <= options.interval_max.as_nanos() {
                self.push(interval);
            }
        }
        (self.last, self.last_wall) = (Some(now), wall);
    }

    fn push(&mut self, interval: u64) {
        if self.window.len() == WINDOW_MAX {
            self.sum -= self.window.pop_front().unwrap_or(0);
        }
        self.sum += interval;
        self.window.push_back(interval);
    }

    /// True if the member is alive. Before the first full interval it is not.
    pub fn is_alive(&self, now: Time, wall: Time, options: &DetectorOptions) -> bool {
        let Some(last) = self.last.filter(|_| !self.window.is_empty()) else { return false };
        let silence = now.since(last);
        let is_expired = options.is_expired(silence, wall.since(self.last_wall));
        !is_expired && self.is_below_threshold(silence, options)
    }

    fn is_below_threshold(&self, silence: Duration, options: &DetectorOptions) -> bool {
        let expected = PRIOR_WEIGHT * options.expected_interval.as_nanos();
        let (sum, count) = (u128::from(self.sum) + expected, self.window.len() as u128);
        let threshold = u128::from(options.phi_threshold.per_million());
        // Saturation does no harm: both sides are then far beyond the reading of any clock.
        let silence = silence.as_nanos().saturating_mul(1_000_000 * (count + PRIOR_WEIGHT));
        silence <= threshold.saturating_mul(sum)
    }

    /// Forgets the intervals of a dead member, which would mislead if it came back.
    pub fn reset(&mut self) {
        self.window.clear();
        self.sum = 0;
    }

    /// Time of the last heartbeat.
    pub fn last(&self) -> Option<Time> {
        self.last
    }

    /// Number of remembered intervals.
    pub fn intervals(&self) -> usize {
        self.window.len()
    }
}
