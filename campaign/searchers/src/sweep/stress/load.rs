//! Draws a stress test with a dense load, which keeps all senders busy for a long time.
//!
//! The start, the recovery and the checks of a run cost as much as hundreds of requests. Such a test pays for them once, and
//! reaches states that need many requests in flight while an operator works.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::internal::execution::{Holds, Schedule};
use stormglass_simulator::internal::strategy::whole_millis;

use super::draft::Draft;
use super::store::Store;
use crate::System;
use crate::sweep::faults::LONGEST_HOLD;
use crate::sweep::roles::Roles;
use crate::sweep::trial::first_request;

/// Most requests of a test.
const REQUESTS: u32 = 2_048;
/// A steady load lasts so many usual fault phases, if the manifest allows that.
const PHASES: u32 = 2;
/// A hold of a slow operator lasts as long as so many requests in turn.
const ROUNDS_OF_HOLD: u32 = 4;
/// The load lasts as long as so many holds before a slow operator starts, and as so many after that.
const HOLDS_OF_LOAD: (u32, u32) = (4, 16);

/// The schedule of the test with a number and a seed. The first tests pair each operator with each type of request. Later ones
/// repeat the pairs, in turn with steady loads.
pub(super) fn draw(system: &System, store: &Store, nth: u64, seed: u64) -> Schedule {
    let mut draft = Draft::new(system, store, Rng::new(seed, "dense", 0));
    let (start, operators) = (first_request(system), Vec::from_iter(system.plain_operators()));
    let count = operators.len() as u64;
    let pairs = count * u64::from(system.types());
    let pair = match nth.checked_sub(pairs) {
        None => Some(nth),
        Some(later) => (later / 2).checked_rem(pairs).filter(|_| later % 2 == 1),
    };
    let (holds, end) = match pair.map(|it| (operators[(it % count) as usize], (it / count) as u32))
    {
        Some(pair) => draft.slow_operator(pair, nth < pairs, start),
        None => draft.steady_load(start),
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
}
