//! The schedule of a stress test while it is drawn, and the parts that all kinds of tests use.
//!
//! Each test first draws its own mix, as swarm testing does: an operator, a read or a restart can repair the state that shows a bug.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::{Ask, Episode, Example, Holds, Schedule};
use stormglass_simulator::internal::strategy::places::Harm;
use stormglass_simulator::internal::strategy::{time_in, whole_millis};

use super::store::Store;
use crate::System;
use crate::sweep::faults::DOWN;
use crate::sweep::roles::Roles;

/// The usual number of callers of system calls in an operator, or in the start of a server. A quarter concern files.
const CALLERS: u32 = 320;
/// So many holds in a row fill a second.
const HOLDS_PER_SECOND: u32 = 4;
/// The first round is below this number, so that the tests have different values.
const FIRST_ROUNDS: u64 = 120;
/// The times between two starts of an operator that repeats.
const INTERVALS: Range<Duration> = Duration::from_millis(300)..Duration::from_millis(1_500);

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
    pub(super) starts: Vec<u32>,
    /// The writer that gets most faults.
    pub(super) focus: NodeId,
    pub(super) crashes: Crashes,
    pub(super) has_absences: bool,
    pub(super) has_stops: bool,
    pub(super) is_slow: bool,
    /// The time from which each sender is probably free.
    pub(super) free: Vec<Duration>,
    pub(super) round: u32,
    pub(super) asks: Vec<Ask>,
    pub(super) episodes: Vec<Episode>,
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

    pub(super) fn time_in(&mut self, times: &Range<Duration>) -> Duration {
        time_in(&mut self.rng, &(whole_millis(times.start)..times.end))
    }

    /// The mean time of its requests.
    pub(super) fn usual_time(&self) -> Duration {
        let all = self.kinds.iter().map(|it| self.store.times[*it as usize]);
        all.sum::<Duration>() / self.kinds.len() as u32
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

    /// Spreads so many requests evenly over a time. The senders take turns.
    pub(super) fn keep_busy(&mut self, times: Range<Duration>, requests: u32) {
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
    pub(super) fn some_operators(&mut self) -> Vec<u32> {
        let sure = self.pick(self.system.plain_operators());
        let all = self.system.plain_operators();
        all.filter(|it| Some(*it) == sure || self.rng.below(3) == 0).collect()
    }

    /// Starts each operator of a mix again and again, as often as it may.
    pub(super) fn repeat_operators(&mut self, times: Range<Duration>) {
        for operator in self.some_operators() {
            let (most, length) = (self.system.most_starts(operator), times.end - times.start);
            let interval = self.time_in(&INTERVALS).max(whole_millis(length / most));
            let first = self.time_in(&(times.start..times.start + interval));
            let starts =
                (0..most).map(|nth| first + interval * nth).take_while(|it| *it < times.end);
            self.asks.extend(starts.map(|at| self.system.start_of(operator, at)));
        }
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
