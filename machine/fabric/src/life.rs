//! Incarnation numbers, which the disk keeps.

use stormglass_machine::Rng;

/// Range from which an incarnation is drawn if the disk has lost the last one.
const LIVES: u64 = 1 << 32;

/// The incarnation after the last one on disk. After a gap in the records there may have been later
/// ones, and two lives must not share a number: a random one is unlikely to have been used.
pub(crate) fn next(last: u64, has_gap: bool, dice: &mut Rng) -> u64 {
    let unknown = if has_gap { dice.below(LIVES) } else { 0 };
    last.saturating_add(1 + unknown)
}
