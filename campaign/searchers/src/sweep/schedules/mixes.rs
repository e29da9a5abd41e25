//! Runs that preempt threads at several places, with random priorities and other random numbers of the nodes.

use stormglass_machine::Rng;
use stormglass_machine::internal::{Passed, Touch};
use stormglass_simulator::internal::execution::{Holds, Plan, Preemptions, RunSpec, Schedule};

use super::order::{MOST_TIMES, SHORT, SLOW};

/// The seed before that of the first mix. Successive seeds share their start.
const FIRST_SEED: u64 = 490_000_000;
/// Most places of a mix that preempts a few passes of each.
const MANY_PLACES: u64 = 64;

/// Most holds at one place.
const MOST_HOLDS: u32 = 24;

/// The mix with a number, for places in the order of their ranks.
pub(super) fn draw(plain: &Schedule, places: &[Passed], nth: u64) -> RunSpec {
    let rng = &mut Rng::new(nth, "mix", 0);
    let shared = places.partition_point(|it| it.touch <= Touch::Shared);
    let places = if shared > 0 && rng.below(8) > 0 { &places[..shared] } else { places };
    // Either a few places are slow, or many have some preemptions.
    let is_timed = rng.pick(places).is_timed;
    let is_slow = rng.below(4) < if is_timed { 3 } else { 2 };
    let count = if is_slow { 2 + rng.below(4) } else { MANY_PLACES >> rng.below(5) };
    let one_in = if is_slow { 1 + rng.below(2) as u32 } else { 2 << rng.below(3) };
    let mut holds = Vec::new();
    for _ in 0..count {
        let passed = rng.pick(places);
        let is_held = passed.may_hold && (passed.threads.is_empty() || passed.is_timed && is_slow);
        let milliseconds = u32::from(is_held) * if is_slow { SLOW } else { SHORT };
        // A frequent place must leave time for the others.
        let times = (MOST_TIMES / count as u32).min(if is_held { MOST_HOLDS } else { u32::MAX });
        let preemptions =
            Preemptions { place: passed.place, thread: None, one_in, times, milliseconds };
        holds.push((passed.node, Holds::AtPlace(preemptions)));
    }
    if rng.below(4) > 0 {
        holds.push((holds[0].0, Holds::ByPriorities));
    }
    RunSpec::new(FIRST_SEED + nth, Plan::Scheduled(Schedule { holds, ..plain.clone() }))
}
