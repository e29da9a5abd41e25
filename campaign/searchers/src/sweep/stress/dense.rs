//! Draws the schedule of a *dense* stress test, which lasts for several fault phases, keeps its senders busy, and repeats its operators.
//!
//! The start, the recovery and the checks of a run cost as much as hundreds of requests. A dense test pays for them once, and
//! reaches states that need many requests in flight, or several faults and operators at a time. Its holds and stalls outlast
//! the timeouts of the system.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::{Ask, Episode, Example, Holds, Schedule};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};
use stormglass_simulator::{Clog, Cut, Pause};

use super::scenes::{Crashes, Draft};
use super::store::Store;
use crate::System;
use crate::sweep::faults::LONGEST_HOLD;
use crate::sweep::roles::Roles;
use crate::sweep::trial::{LONG_OUTAGES, RECOVERY, first_request};

/// Most requests of a test.
const REQUESTS: u32 = 2_048;
/// Most scenes of a test with outages.
const SCENES: u64 = 4;
/// The times between two starts of an operator.
const INTERVALS: Range<Duration> = Duration::from_millis(300)..Duration::from_millis(1_500);
/// Of so many later tests, one has a steady load, one a slow operator, and the others have outages.
const TURN: u64 = 5;
/// A steady load lasts so many usual fault phases, if the manifest allows that.
const PHASES: u32 = 2;
/// A hold of a slow operator lasts as long as so many requests in turn.
const ROUNDS_OF_HOLD: u32 = 4;
/// The load lasts as long as so many holds before a slow operator starts, and as so many after that.
const HOLDS_OF_LOAD: (u32, u32) = (4, 16);

/// The kinds of dense tests.
enum Shape {
    SlowOperator { operator: u32, kind: u32, is_first: bool },
    SteadyLoad,
    Outages,
}

impl Shape {
    /// The first tests pair each operator with each type of request. Later ones repeat the pairs, in turn with the other shapes.
    fn of(system: &System, nth: u64) -> Shape {
        let operators = Vec::from_iter(system.plain_operators());
        let count = operators.len() as u64;
        let pairs = count * u64::from(system.types());
        let pair = match nth.checked_sub(pairs).map(|it| (it / TURN, it % TURN)) {
            None => nth,
            Some((_, 3)) => return Shape::SteadyLoad,
            Some((turn, 4)) if pairs > 0 => turn % pairs,
            Some(_) => return Shape::Outages,
        };
        Shape::SlowOperator {
            operator: operators[(pair % count) as usize],
            kind: (pair / count) as u32,
            is_first: nth < pairs,
        }
    }
}

/// The schedule of the dense test with a number and a seed.
pub(super) fn draw(system: &System, store: &Store, (nth, seed): (u64, u64)) -> Schedule {
    let mut draft = Draft::new(system, store, Rng::new(seed, "dense", 0));
    let start = first_request(system);
    let (holds, end) = match Shape::of(system, nth) {
        Shape::SlowOperator { operator, kind, is_first } => {
            draft.slow_operator((operator, kind), is_first, start)
        }
        Shape::SteadyLoad => draft.steady_load(start),
        Shape::Outages => draft.overlapping_outages(start),
    };
    Schedule { extends_holds: true, ..draft.complete(holds, Vec::new(), end) }
}

impl Draft<'_> {
    /// All senders stay busy with one type of request, while an operator is held after each new read of the files that they use.
    /// The operator starts only once, since a second start may repair the damage of the first one.
    fn slow_operator(
        &mut self,
        (operator, kind): (u32, u32),
        is_first: bool,
        start: Duration,
    ) -> (Vec<(NodeId, Holds)>, Duration) {
        self.kinds = vec![kind];
        let (system, round, (before, after)) = (self.system, self.usual_time(), HOLDS_OF_LOAD);
        let room = system.latest().saturating_sub(start) / (before + after);
        let hold = whole_millis((round * ROUNDS_OF_HOLD).min(LONGEST_HOLD).min(room));
        let (from, end) = (start + hold * before, start + hold * (before + after));
        // Later requests are often twice as quick as the measured first one.
        let rounds = (end - start).div_duration_f64(round / 2) as u32;
        self.keep_busy(start..end, rounds.saturating_mul(system.workload.senders).min(REQUESTS));
        let at = self.time_in(&(from..from + hold / 2));
        self.asks.push(system.start_of(operator, at));
        let holds = Holds::AfterSharedReads { from, milliseconds: hold.as_millis() as u32 };
        // Holds in a synchronous replica would stop the load, so the first test of a pair has them in only one server.
        let Roles { writers, asked, .. } = &self.store.roles;
        let first = writers.intersection(asked).next().filter(|_| is_first);
        let nodes = writers.iter().filter(|it| first.is_none_or(|first| first == *it));
        (nodes.map(|it| (*it, holds)).collect(), end)
    }

    /// All senders stay busy, while operators repeat in slow motion.
    fn steady_load(&mut self, start: Duration) -> (Vec<(NodeId, Holds)>, Duration) {
        let system = self.system;
        let end = (start + system.phase() * PHASES).min(system.latest());
        let rounds = (end - start).div_duration_f64(self.usual_time()) as u32;
        self.keep_busy(start..end, rounds.saturating_mul(system.workload.senders).min(REQUESTS));
        self.repeat_operators(start..end);
        (self.slow_motion(), end)
    }

    /// Scenes in which members are away or stalled at the same time, while operators repeat.
    fn overlapping_outages(&mut self, start: Duration) -> (Vec<(NodeId, Holds)>, Duration) {
        // A restart repairs all state in memory.
        if self.rng.below(2) == 0 {
            self.crashes = Crashes::None;
        }
        let (scenes, latest) = (self.rng.within(2..=SCENES), self.system.latest());
        let requests = (REQUESTS >> self.rng.within(2..=5)) / scenes as u32;
        let (mut holds, mut now) = (Vec::new(), start);
        for _ in 0..scenes {
            if now < latest {
                now = self.scene_of_outages(requests, now, &mut holds).min(latest);
            }
        }
        self.repeat_operators(start..now);
        (holds, now)
    }

    /// Adds a burst of requests, and the outages that begin within it. Returns the end of the scene.
    fn scene_of_outages(
        &mut self,
        requests: u32,
        start: Duration,
        holds: &mut Vec<(NodeId, Holds)>,
    ) -> Duration {
        let (system, round) = (self.system, self.usual_time());
        let rounds = requests.div_ceil(system.workload.senders);
        let burst =
            start..(start + whole_millis(round * rounds) + MILLISECOND).min(system.latest());
        self.keep_busy(burst.clone(), requests);
        // An outage in the last round leaves no backlog, which would soon change the state that the outage has left.
        let last_round = burst.end.saturating_sub(round).max(start)..burst.end;
        let onset = if self.rng.below(2) == 0 { last_round } else { burst };
        let (at, lasts) = (self.time_in(&onset), self.time_in(&LONG_OUTAGES));
        let Some(member) = self.pick(self.store.roles.members.iter().copied()) else {
            self.add_crash_of_scene(at);
            return at + RECOVERY;
        };
        let others = self.store.roles.members.iter().copied().filter(move |it| *it != member);
        let second = if self.rng.below(2) == 0 {
            self.add_outage(member, at, lasts, holds);
            self.pick(others)
        } else {
            // The member can still exchange heartbeats with the others, but they store nothing.
            holds.extend(others.filter_map(|it| Some((it, self.stall_at(at, lasts)?))));
            Some(member)
        };
        if let Some(second) = second.filter(|_| self.rng.below(4) > 0) {
            let at = self.time_in(&(at + lasts / 2..at + lasts));
            let lasts = self.time_in(&(RECOVERY / 2..RECOVERY));
            self.add_outage(second, at, lasts, holds);
        }
        let quiet = self.time_in(&(at + lasts / 2..at + lasts));
        let few = self.rng.below(u64::from(system.workload.senders)) as u32;
        self.keep_busy(quiet..(quiet + round).min(system.latest()), few);
        self.add_crash_of_scene(at + lasts);
        at + lasts + RECOVERY * 2
    }

    fn stall_at(&self, at: Duration, lasts: Duration) -> Option<Holds> {
        self.system.stall_until(self.system.latest(), at, lasts)
    }

    /// Partitions, clogs, pauses or stalls a member, as far as the scenario allows that.
    fn add_outage(
        &mut self,
        node: NodeId,
        at: Duration,
        lasts: Duration,
        holds: &mut Vec<(NodeId, Holds)>,
    ) {
        let (system, shape) = (self.system, self.store.roles.links_of(node));
        if self.rng.below(5) == 0 {
            return holds.extend(self.stall_at(at, lasts).map(|it| (node, it)));
        }
        let cut = Episode::Cut(Cut { shape: shape.clone(), at, lasts });
        let clog = Episode::Clog(Clog { shape, at, lasts });
        let all = [cut.clone(), cut, clog, Episode::Pause(Pause { node, at, lasts })];
        let allowed = all.into_iter().filter_map(|it| system.allowed(it));
        let outage = self.pick(allowed.filter(|_| at < system.latest()));
        self.episodes.extend(outage);
    }

    fn add_crash_of_scene(&mut self, at: Duration) {
        if self.crashes != Crashes::None && at < self.system.latest() && self.rng.below(3) == 0 {
            self.add_crash(at);
        }
    }

    /// Spreads so many requests evenly over a time. The senders take turns.
    fn keep_busy(&mut self, times: Range<Duration>, requests: u32) {
        let length = times.end.saturating_sub(times.start);
        for nth in (0..requests).take_while(|_| !length.is_zero()) {
            self.round += 1;
            self.asks.push(Ask::Fresh(Example {
                kind: *self.rng.pick(&self.kinds),
                round: self.round,
                client: nth % self.system.workload.senders,
                at: whole_millis(times.start + length * nth / requests),
            }));
        }
    }

    /// Draws a mix of the operators that leave their servers running. It has one at least, if there is any.
    fn some_operators(&mut self) -> Vec<u32> {
        let sure = self.pick(self.system.plain_operators());
        let all = self.system.plain_operators();
        all.filter(|it| Some(*it) == sure || self.rng.below(3) == 0).collect()
    }

    /// Starts each operator of a mix again and again, as often as it may.
    fn repeat_operators(&mut self, times: Range<Duration>) {
        for operator in self.some_operators() {
            let (most, length) = (self.system.most_starts(operator), times.end - times.start);
            let interval = self.time_in(&INTERVALS).max(whole_millis(length / most));
            let first = self.time_in(&(times.start..times.start + interval));
            let starts =
                (0..most).map(|nth| first + interval * nth).take_while(|it| *it < times.end);
            self.asks.extend(starts.map(|at| self.system.start_of(operator, at)));
        }
    }
}
