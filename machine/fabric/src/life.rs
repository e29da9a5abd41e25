//! Incarnation numbers, which the disk keeps.

use stormglass_machine::Rng;

/// Range from which an incarnation is drawn if the disk has lost the last one.
const LIVES: u64 = 1 << 32;

/// The incarnation of a node with an empty disk, which may be a replaced one.
///
/// Draws from a copy of the generator. The node's other random numbers stay the same, and saved logs
/// depend on them.
pub(crate) fn first(rng: &Rng) -> u64 {
    next(0, true, &mut rng.clone())
}

/// The incarnation after the last one on disk. After a gap in the records there may have been later
/// ones, and two lives must not share a number: a random one is unlikely to have been used.
pub(crate) fn next(last: u64, has_gap: bool, rng: &mut Rng) -> u64 {
    let unknown = if has_gap { rng.below(LIVES) } else { 0 };
    last.saturating_add(1 + unknown)
}
