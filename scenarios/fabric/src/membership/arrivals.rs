//! An independent implementation of the failure detector, which keeps all heartbeats instead of a
//! window.

use std::time::Duration;

use stormglass_machine::Time;

/// The heartbeats of one life of a member, as one node has received them.
#[derive(Clone, Debug, Default)]
pub struct Arrivals {
    /// The sum of the measured intervals after each of them.
    totals: Vec<u128>,
    last: Option<Time>,
}

/// The parameters of the detector.
pub struct Rule {
    /// Silence that counts as death, in millionths of the mean interval.
    pub threshold_per_million: u128,
    /// The expected interval, which counts as five measured ones.
    pub expected: Duration,
    /// Silence that counts as death in any case.
    pub failsafe: Duration,
}

const LONGEST_INTERVAL: Duration = Duration::from_secs(10);

impl Arrivals {
    /// Records a heartbeat.
    pub fn hear(&mut self, now: Time) {
        let interval = self.last.map(|last| now.since(last));
        if let Some(interval) = interval.filter(|one| *one <= LONGEST_INTERVAL) {
            self.totals.push(self.total(self.totals.len()) + interval.as_nanos());
        }
        self.last = Some(now);
    }

    /// Forgets the measured intervals.
    pub fn forget(&mut self) {
        self.totals.clear();
    }

    /// Describes the figures by which the member is alive or dead.
    pub fn describe(&self, now: Time, rule: &Rule) -> String {
        let Some(last) = self.last else { return "without any heartbeat".to_owned() };
        let (count, sum) = self.window(rule);
        let limit_ms = rule.threshold_per_million * sum / (count + 5) / 1_000_000_000_000;
        format!(
            "after {}ms of monotonic silence; limits: failsafe {:?}, {limit_ms}ms by the {count} \
             intervals since it appeared or came back",
            now.since(last).as_millis(),
            rule.failsafe,
        )
    }

    /// Number of recent intervals, and their sum with five expected ones.
    fn window(&self, rule: &Rule) -> (u128, u128) {
        let (first, end) = (self.totals.len().saturating_sub(1_000), self.totals.len());
        let sum = self.total(end) - self.total(first);
        ((end - first) as u128, sum + 5 * rule.expected.as_nanos())
    }

    /// The sum of the first `count` intervals.
    fn total(&self, count: usize) -> u128 {
        self.totals[..count].last().copied().unwrap_or(0)
    }

    /// True if the member is alive.
    pub fn is_alive(&self, now: Time, rule: &Rule) -> bool {
        let Some(last) = self.last else { return false };
        let silence = now.since(last);
        let (count, sum) = self.window(rule);
        if count == 0 || silence >= rule.failsafe {
            return false;
        }
        silence.as_nanos() * (count + 5) * 1_000_000 <= rule.threshold_per_million * sum
    }
}
