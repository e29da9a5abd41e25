//! Draws the schedule of a stress test.
//!
//! A *scene* is a burst of requests and operators, with at most one crash and one absent member. Each test first draws its own
//! mix, as swarm testing does: an operator, a read or a restart can repair the state that shows a bug.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::{Ask, Episode, Example, Holds, Schedule};
use stormglass_simulator::internal::steps::NOTICE;
use stormglass_simulator::internal::strategy::places::Harm;
use stormglass_simulator::internal::strategy::{Workload, time_in, whole_millis};
use stormglass_simulator::{Clog, Cut, Pause};

use super::store::Store;
use crate::System;
use crate::sweep::faults::DOWN;
use crate::sweep::roles::Roles;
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
/// The usual number of callers of system calls in an operator, or in the start of a server. A quarter concern files.
const CALLERS: u32 = 320;
/// So many holds in a row fill a second.
const HOLDS_PER_SECOND: u32 = 4;
/// One in so many new threads begins late, if any does. The others must be on time to get ahead of it.
const LATE_THREADS: u32 = 4;
/// The odds of graceful stops give a server so many in a usual fault phase, even in a short one. Each stop takes time, so it has fewer.
const STOPS: u32 = 3;
/// The highest odds of a delay in a million.
const DELAYS: u32 = 120_000;
/// The first round is below this number, so that the tests have different values.
const FIRST_ROUNDS: u64 = 120;

/// The damage of the crashes of a test.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Crashes {
    None,
    Kills,
    /// A power failure loses all unsynced changes.
    Losses,
    /// It keeps some of them, in any order.
    Reorderings,
}

pub(super) struct Draft<'d> {
    pub(super) system: &'d System,
    pub(super) store: &'d Store,
    pub(super) rng: Rng,
    /// The types of requests. Frequent ones occur several times.
    pub(super) kinds: Vec<u32>,
    /// The position of an operator, once for each of its remaining starts.
    starts: Vec<u32>,
    /// The writer that gets most faults.
    focus: NodeId,
    pub(super) crashes: Crashes,
    has_absences: bool,
    has_stops: bool,
    is_slow: bool,
    /// The time from which each sender is probably free.
    free: Vec<Duration>,
    pub(super) round: u32,
    pub(super) asks: Vec<Ask>,
    pub(super) episodes: Vec<Episode>,
}

/// The schedule of the test with a seed.
pub(super) fn draw(system: &System, store: &Store, seed: u64) -> Schedule {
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

impl<'d> Draft<'d> {
    pub(super) fn new(system: &'d System, store: &'d Store, mut rng: Rng) -> Self {
        let mut kinds = Vec::new();
        for kind in 0..system.types() {
            kinds.extend((0..*rng.pick(&[0, 0, 1, 1, 4])).map(|_| kind));
        }
        if kinds.is_empty() {
            kinds.extend(0..system.types());
        }
        let mut starts = Vec::new();
        for (operator, nth) in system.workload.operators.iter().zip(0..) {
            // A server may be unable to join or leave twice in a row.
            let times = if operator.affects_server { 1 } else { operator.times };
            starts.extend((0..times * u32::from(rng.below(4) > 0)).map(|_| nth));
        }
        rng.shuffle(&mut starts);
        // Clients and operators give some writers more work than others.
        let Roles { writers, asked, .. } = &store.roles;
        let operated = starts.iter().map(|it| system.workload.operators[*it as usize].node);
        let all = writers.iter().chain(asked).chain(asked).copied().chain(operated);
        let focus = *rng.pick(&Vec::from_iter(all.filter(|it| writers.contains(it))));
        let has_stops = rng.below(4) == 0;
        use Crashes::{Kills, Losses, Reorderings};
        Draft {
            system,
            store,
            kinds,
            starts,
            focus,
            crashes: *rng.pick(&[Crashes::None, Kills, Kills, Losses, Losses, Reorderings]),
            has_absences: rng.below(2) == 0,
            has_stops,
            // In slow motion, one start can take the whole fault phase.
            is_slow: !has_stops && rng.below(4) > 0,
            free: vec![Duration::ZERO; system.workload.senders as usize],
            round: rng.below(FIRST_ROUNDS) as u32,
            asks: Vec::new(),
            episodes: Vec::new(),
            rng,
        }
    }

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

    pub(super) fn time_in(&mut self, times: &Range<Duration>) -> Duration {
        time_in(&mut self.rng, &(whole_millis(times.start)..times.end))
    }

    /// The mean time of its requests.
    pub(super) fn usual_time(&self) -> Duration {
        let all = self.kinds.iter().map(|it| self.store.times[*it as usize]);
        all.sum::<Duration>() / self.kinds.len() as u32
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
        let shape = roles.links_of(node);
        let all = [
            self.system.allowed(Episode::Cut(Cut { shape: shape.clone(), at, lasts })),
            self.system.allowed(Episode::Clog(Clog { shape, at, lasts })),
            self.system.allowed(Episode::Pause(Pause { node, at, lasts })),
            self.system.crash_losing(0, node, at, lasts),
        ];
        let absence = self.pick(all.into_iter().flatten());
        absence.map(|it| self.episodes.push(it))
    }

    /// Crashes one writer, or all. Returns false if the scenario allows none of that.
    pub(super) fn add_crash(&mut self, at: Duration) -> bool {
        let (system, writers) = (self.system, &self.store.roles.writers);
        let lose = match self.crashes {
            Crashes::None | Crashes::Kills => 0,
            Crashes::Losses => Harm::ALL_RECORDS,
            Crashes::Reorderings => 1,
        };
        let one = match self.rng.below(4) {
            0 => None,
            1 => self.pick(writers.iter().copied()),
            _ => Some(self.focus),
        };
        let crash = |node: &NodeId| {
            [lose, 0].into_iter().find_map(|lose| system.crash_losing(lose, *node, at, DOWN))
        };
        let before = self.episodes.len();
        let nodes = writers.iter().filter(|it| one.is_none_or(|one| one == **it));
        self.episodes.extend(nodes.filter_map(crash));
        self.episodes.len() > before
    }

    pub(super) fn pick<T: Clone>(&mut self, all: impl Iterator<Item = T>) -> Option<T> {
        let all = Vec::from_iter(all);
        (!all.is_empty()).then(|| self.rng.pick(&all).clone())
    }

    /// Holds the threads of the focus, or of all writers, at their rare calls.
    pub(super) fn slow_motion(&mut self) -> Vec<(NodeId, Holds)> {
        let (writers, only_files) = (&self.store.roles.writers, self.rng.below(2) == 0);
        // The holds of an operator or of a start must leave time for the rest of its work.
        let holds = self.system.phase().as_secs().clamp(1, 20) as u32 * HOLDS_PER_SECOND;
        let callers = (if only_files { CALLERS / 4 } else { CALLERS }) << self.rng.below(5);
        let holds = Holds::AtRareCalls { one_in: (callers / holds).max(1), only_files };
        let has_all = self.rng.below(3) == 0;
        writers.iter().filter(|it| has_all || **it == self.focus).map(|it| (*it, holds)).collect()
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

    /// Completes the schedule, whose last scene ends at a time.
    pub(super) fn complete(
        mut self,
        holds: Vec<(NodeId, Holds)>,
        random_families: Vec<(u32, u32)>,
        end: Duration,
    ) -> Schedule {
        self.asks.sort_by_key(Ask::at);
        let asks = Some(self.asks);
        let schedule = Schedule { asks, random_families, holds, ..Schedule::default() };
        let mut schedule = match self.crashes {
            Crashes::Losses => self.system.with_lossy_episodes(schedule, self.episodes),
            _ => Schedule { episodes: self.episodes, ..schedule },
        };
        let needed = schedule.fit_episodes(&self.system.strategy, self.system.latest());
        let stalled = schedule.holds.iter().filter_map(|(_, it)| match *it {
            Holds::AtSyncs { at, lasts } => Some(at + self.system.strategy.span_of_outage(lasts)),
            _ => None,
        });
        let end = stalled.fold(needed.max(end), Duration::max);
        Schedule { extension: self.system.extension_until(end), ..schedule }
    }
}
