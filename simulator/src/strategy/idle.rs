//! Seeds without a fault, whose requests come just as a timeout of an idle server ends.
//!
//! A server that closes an idle connection races with the next request on it. The race lasts for one round trip, so
//! random times hardly ever meet it.

use std::time::Duration;

use super::guide::Guide;
use super::times::{times_of_requests, whole_millis};
use crate::Deviation;
use crate::faults::Episodes;

/// Most time by which such a seed lengthens its fault phase.
const LONGEST: Duration = Duration::from_secs(70);

impl Episodes<'_> {
    /// Draws the times of the requests, the earliest first. `latest` is the latest end of the fault phase.
    pub(super) fn idle_times(&mut self, guide: &Guide<'_>, latest: Duration) -> Vec<Duration> {
        let (warm, usual) = (self.scenario.warm_up(), self.settings.storm);
        let end = latest.min(usual + LONGEST);
        let mut at = warm + whole_millis((usual - warm) / 10);
        let mut times = vec![at];
        for _ in 1..times_of_requests(self.plan).filter(|at| **at <= usual).count() {
            // The timeout begins with the previous answer, some round trips after its request.
            let most = 4 << self.rng.below(4);
            let lag = self.settings.latency * (2 * self.rng.below(most) as u32 + 1) / 2;
            let pause = guide.profile.idle_timeout(&mut self.rng, guide.servers) + lag;
            if at + pause <= end {
                at += pause;
                times.push(at);
            }
        }
        times
    }
}

/// Moves the first requests up to the time `end` to these times, and removes the others.
pub(super) fn space_requests(plan: &mut Vec<Deviation>, end: Duration, times: &[Duration]) {
    let mut requests = Vec::from_iter(times_of_requests(plan).filter(|at| **at <= end));
    requests.sort();
    for (nth, at) in requests.into_iter().enumerate() {
        *at = times.get(nth).copied().unwrap_or(Duration::MAX);
    }
    plan.retain(|it| !matches!(it, Deviation::Request { at: Duration::MAX, .. }));
}
