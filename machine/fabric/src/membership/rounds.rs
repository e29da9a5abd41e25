//! Selection of partners for a round of gossip.

use alloc::vec::Vec;

use stormglass_machine::{NodeId, Rng};

/// Maximal number of live partners in a round.
const LIVE_MAX: usize = 3;

/// Draws up to three live members; at times a dead one, which may be back; and at times a seed, so
/// that separated halves of a cluster find each other again.
pub(super) fn partners(
    live: &[NodeId],
    dead: &[NodeId],
    seeds: &[NodeId],
    dice: &mut Rng,
) -> Vec<NodeId> {
    let mut chosen = if live.is_empty() { dead.to_vec() } else { live.to_vec() };
    dice.shuffle(&mut chosen);
    chosen.truncate(LIVE_MAX);
    let of = |share: usize, all: usize| (share * 1_000_000 / all.max(1)).min(1_000_000) as u32;
    if !dead.is_empty() && dice.per_million(of(dead.len(), live.len() + 1)) {
        chosen.push(*dice.pick(dead));
    }
    let meets_seed = chosen.iter().any(|node| seeds.contains(node));
    if !seeds.is_empty() && (!meets_seed || live.len() < seeds.len()) {
        let odds = match live.is_empty() {
            true => 1_000_000,
            false => of(seeds.len(), live.len() + dead.len()),
        };
        if dice.per_million(odds) {
            chosen.push(*dice.pick(seeds));
        }
    }
    chosen.sort_unstable();
    chosen.dedup();
    chosen
}
