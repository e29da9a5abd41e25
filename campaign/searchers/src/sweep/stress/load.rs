//! Draws a stress test with a dense load, which keeps all senders busy for a long time.
//!
//! The start, the recovery and the checks of a run cost as much as hundreds of requests. Such a test pays for them once, and
//! reaches states that need many requests in flight while an operator works.

use stormglass_machine::Rng;
use stormglass_simulator::internal::execution::Schedule;

use super::draft::Draft;
use super::store::Store;
use crate::System;
use crate::sweep::trial::first_request;

/// Most requests of a test.
const REQUESTS: u32 = 2_048;
/// The load lasts so many usual fault phases, if the manifest allows that.
const PHASES: u32 = 2;

/// The schedule of the test with a seed. All senders stay busy, while operators repeat in slow motion.
pub(super) fn draw(system: &System, store: &Store, _: u64, seed: u64) -> Schedule {
    let mut draft = Draft::new(system, store, Rng::new(seed, "dense", 0));
    let start = first_request(system);
    let end = (start + system.phase() * PHASES).min(system.latest());
    let rounds = (end - start).div_duration_f64(draft.usual_time()) as u32;
    draft.keep_busy(start..end, rounds.saturating_mul(system.workload.senders).min(REQUESTS));
    draft.repeat_operators(start..end);
    let holds = draft.slow_motion();
    Schedule { extends_holds: true, ..draft.complete(holds, Vec::new(), end) }
}
