//! Draws a stress test of short scenes.
//!
//! A *scene* is a burst of requests and operators, with at most one crash and one absent member. One such test tries dozens of
//! overlaps, in states that no single request prepares.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::Pause;
use stormglass_simulator::internal::execution::{Ask, Episode, Example, Holds, Schedule};
use stormglass_simulator::internal::steps::NOTICE;
use stormglass_simulator::internal::strategy::Workload;

use super::draft::{Crashes, Draft};
use super::store::Store;
use crate::System;
use crate::sweep::faults::DOWN;
use crate::sweep::trial::{LEAD, first_request};

/// Most scenes of a test.
const SCENES: u64 = 8;
/// The scenes fill at most so many usual fault phases, if the manifest allows that.
const PHASES: u32 = 2;
/// The longest burst. Slow motion holds a thread for up to a second.
const LONGEST_BURST: Duration = Duration::from_secs(3);
/// Even a short burst may last as long as so many requests in turn. An operator needs some round trips before it works.
const ROUNDS: u32 = 10;
/// Most requests of a test.
const REQUESTS: u64 = 320;
/// Most operators that start in a burst.
const OPERATORS: u64 = 3;
/// One in so many new threads begins late, if any does. The others must be on time to get ahead of it.
const LATE_THREADS: u32 = 4;
/// The odds of graceful stops give a server so many in a usual fault phase, even in a short one. Each stop takes time, so it has fewer.
const STOPS: u32 = 3;
/// The highest odds of a delay in a million.
const DELAYS: u32 = 120_000;

/// The schedule of the test with a seed.
pub(super) fn draw(system: &System, store: &Store, _nth: u64, seed: u64) -> Schedule {
    let mut draft = Draft::new(system, store, Rng::new(seed, "stress", 0));
    let last = (system.warm_up + system.phase() * PHASES).min(system.latest());
    let mut now = first_request(system);
    let (scenes, mut end) = (draft.rng.within(2..=SCENES), now);
    let requests = (REQUESTS >> draft.rng.below(3)) / scenes;
    for _ in 0..scenes {
        if now < last {
            (end, now) = draft.scene(requests, now..last);
        }
    }
    let (holds, random_families) = (draft.holds(), draft.families());
    draft.complete(holds, random_families, end)
}

impl Draft<'_> {
    /// Adds a scene with up to so many requests, at the beginning of the time that is left. Returns its end, and the beginning of
    /// the next scene.
    fn scene(&mut self, requests: u64, left: Range<Duration>) -> (Duration, Duration) {
        let is_long = self.is_slow || self.has_stops;
        let longest = LONGEST_BURST / (1 << self.rng.below(if is_long { 2 } else { 6 }));
        let longest = longest.max(self.usual_time() * ROUNDS).min(LONGEST_BURST);
        let burst = left.start..left.end.min(left.start + self.time_in(&(longest / 2..longest)));
        let operator = self.add_operators(&burst);
        let answered = self.add_requests(requests, &burst, operator).clamp(burst.end, left.end);
        if self.has_absences && self.rng.below(3) == 0 {
            self.add_absence(&burst);
        }
        let delay = LONGEST_BURST / (1 << self.rng.below(8));
        let window = match self.rng.below(3) {
            0 => burst.clone(),
            1 => operator..left.end.min(operator + delay),
            // Any later write could sync the changes that a quiet time leaves in the page cache.
            _ => answered..left.end.min(answered + delay),
        };
        let crash = self.time_in(&window);
        if self.crashes == Crashes::None || self.rng.below(3) == 0 || !self.add_crash(crash) {
            return (burst.end, burst.end);
        }
        let end = burst.end.max(crash + DOWN);
        let start = self.system.strategy.time_to_start(self.system.warm_up);
        (end, end + start * self.rng.below(2) as u32)
    }

    /// Gives requests to the senders that are free, and some of them just after the start of an operator. Returns the time at which
    /// all are probably answered.
    fn add_requests(&mut self, most: u64, burst: &Range<Duration>, operator: Duration) -> Duration {
        let rounds = (burst.end - burst.start).div_duration_f64(self.usual_time()) as u64;
        let soon = operator..burst.end.min(operator + self.system.settings.latency * 8);
        let count = most.min((2 * rounds + 1) * self.free.len() as u64);
        let mut times = Vec::from_iter(
            (0..count).map(|nth| self.time_in(if nth % 8 == 0 { &soon } else { burst })),
        );
        times.sort();
        // Later requests are often quicker than the measured first ones. So in half of the bursts, requests wait for busy senders.
        let early = (burst.end - burst.start) / 2 * self.rng.below(2) as u32;
        for at in times {
            let client = (0..self.free.len()).min_by_key(|it| self.free[*it]);
            let Some(client) = client.filter(|it| self.free[*it] <= at + early) else { continue };
            let kind = *self.rng.pick(&self.kinds);
            self.free[client] = self.free[client].max(at) + self.store.times[kind as usize];
            self.round += 1;
            self.asks.push(Ask::Fresh(Example {
                kind,
                round: self.round,
                client: client as u32,
                at,
            }));
        }
        self.free.iter().copied().max().unwrap_or_default()
    }

    /// Starts operators in the first half of a burst. Returns the time of one start.
    fn add_operators(&mut self, burst: &Range<Duration>) -> Duration {
        let early = burst.start..burst.start + (burst.end - burst.start) / 2;
        let times =
            Vec::from_iter((0..self.rng.within(1..=OPERATORS)).map(|_| self.time_in(&early)));
        for at in &times {
            self.asks.extend(self.starts.pop().map(|it| self.system.start_of(it, *at)));
        }
        times[0]
    }

    /// Lets a member miss the burst or a part of it, and perhaps later scenes.
    fn add_absence(&mut self, burst: &Range<Duration>) -> Option<()> {
        let (System { profile, settings, .. }, roles) = (self.system, &self.store.roles);
        let (node, at) = (self.pick(roles.members.iter().copied())?, self.time_in(burst));
        let at = *self.rng.pick(&[burst.start, at]);
        let lasts = profile.outage(&mut self.rng, node, settings.latency, self.system.phase());
        let lasts = lasts.max(self.time_in(&(Duration::ZERO..self.system.phase() * 3 / 4)));
        let [cut, clog] = roles.isolations(self.system, node, at, lasts);
        let pause = self.system.allowed(Episode::Pause(Pause { node, at, lasts }));
        let all = [cut, clog, pause, self.system.crash_losing(0, node, at, lasts)];
        let absence = self.pick(all.into_iter().flatten());
        absence.map(|it| self.episodes.push(it))
    }

    /// Stalls the disk of the focus, for at least a quarter of the usual fault phase.
    fn stall(&mut self) -> Option<(NodeId, Holds)> {
        let (warm_up, phase) = (self.system.warm_up, self.system.phase());
        let at = self.time_in(&(warm_up + phase / LEAD..warm_up + phase / 2));
        let lasts = self.time_in(&(phase / 4..phase));
        Some((self.focus, self.system.stall(at, lasts)?))
    }

    fn holds(&mut self) -> Vec<(NodeId, Holds)> {
        let mut holds = Vec::from_iter((self.rng.below(5) == 0).then(|| self.stall()).flatten());
        // A start after a graceful stop is quick, so requests can overtake a late thread.
        if self.has_stops || self.rng.below(3) == 0 {
            let late = Holds::AtStarts { one_in: LATE_THREADS };
            holds.extend(self.store.roles.writers.iter().map(|it| (*it, late)));
        }
        if self.is_slow {
            holds.extend(self.slow_motion());
        }
        holds
    }

    /// The families that occur at random calls, each with its odds.
    fn families(&mut self) -> Vec<(u32, u32)> {
        let Workload { reorderings, delays, stops, .. } = &self.system.workload;
        let has_delays = self.rng.below(4) == 0;
        let chances = self.system.phase().div_duration_f64(NOTICE) as u32;
        let stop = 1_000_000 / (chances / STOPS).max(1);
        let reorderings = reorderings.iter().filter(|_| self.crashes == Crashes::Reorderings);
        let all = reorderings.map(|it| (*it, 500_000));
        let all = all.chain(delays.iter().filter(|_| has_delays).map(|it| (*it, DELAYS)));
        let varied = all.map(|(family, most)| (family, most >> self.rng.below(5)));
        varied.chain(stops.iter().filter(|_| self.has_stops).map(|it| (*it, stop))).collect()
    }
}
