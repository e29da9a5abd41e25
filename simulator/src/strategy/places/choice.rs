//! Chooses the passes of places that get a fault.
//!
//! The chance of a pass falls with the number of earlier ones. So each place gets about as many faults as any other,
//! however frequent it is.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::internal::hash_of;

use super::{Aims, Reached};
use crate::strategy::Class;

/// Most faults at places in one run.
pub const MOST_TRIES: u32 = 8;
/// Most faults in a seed that crashes a cheap node again and again.
const MOST_DENSE: u32 = 32;
/// Most places that a run names. Names with random words would have no end.
const MOST_NAMED: usize = 500;
/// A place is rare if its passes so far would make fewer than this in the whole fault phase.
const RARE: u32 = 7;
/// A chance of 1.
const CERTAIN: u64 = 1 << 40;
/// The highest chance of a step. A step with many places must leave a chance to the next one.
const HIGHEST_CHANCE: u64 = CERTAIN / 4 * 3;
/// A fault draws one of these odds for the first pass of a rare place. Half of the faults take the next such pass. The
/// others let some go by, so that later places get faults, too.
const ODDS_OF_RARE: [u64; 4] = [1, 1, 2, 6];
/// The first pass of a frequent place has so many times lower odds, since it has many further passes.
const FREQUENT: u64 = 3;
/// A byte divided by this is the share of the remaining fault phase for which frequent places are spared: up to four
/// fifths. Otherwise they would use up all faults of the run at its beginning.
const REST_DIVISOR: u32 = 320;
/// A recovery is taken to last this fraction of the fault phase, so that [`MOST_TRIES`] of them fill half of it.
const RECOVERIES: u32 = 2 * MOST_TRIES;

/// One pass of a place.
#[derive(Clone, Copy, Debug)]
pub struct Pass {
    /// The class of the place.
    pub class: Class,
    /// The hash of the place.
    pub place: u64,
    /// The same with its context, such as the request that a message answers.
    pub key: u64,
    /// Number of passes in this context before the current step.
    pub earlier: u32,
    /// A restart of the node costs little.
    pub is_cheap: bool,
}

impl Pass {
    fn is_tried(&self, aims: &Aims) -> bool {
        aims.plan.is_some_and(|plan| plan.classes.contains(&self.class))
    }

    fn is_rare(&self, aims: &Aims, now: Duration) -> bool {
        let Range { start, end } = aims.phase;
        self.earlier < RARE && now > start + (end - start) / RARE * (self.earlier + 1)
    }
}

/// Notes a place for the report. Calls `name` only at its first pass.
pub fn reach(aims: &mut Aims, place: u64, name: impl FnOnce() -> String) {
    if aims.places.len() < MOST_NAMED {
        aims.places.entry(place).or_insert_with(|| Reached { name: name(), is_tried: false });
    }
}

/// Counts the passes of one step. Returns the position of the one that gets a fault.
pub fn choose(
    aims: &mut Aims,
    now: Duration,
    passes: impl Iterator<Item = Pass> + Clone,
) -> Option<usize> {
    passes.clone().for_each(|pass| *aims.passes.entry(pass.key).or_default() += 1);
    if aims.tries >= MOST_DENSE || now <= aims.phase.start {
        return None;
    }
    // Further output must not change the seeds that try no lines.
    passes.clone().find(|pass| pass.is_tried(aims))?;
    let pace = Pace::of(aims);
    let (luck, pick) = (aims.rng.below(CERTAIN), aims.rng.next_u64());
    // Each with its number of passes. Those of a rare place count only within the step.
    let chances = passes.map(|pass| {
        let forgiven = if pass.is_rare(aims, now) { pass.earlier } else { 0 };
        let count = u64::from(aims.passes[&pass.key] - forgiven);
        let one_in = pace.one_in(aims, now, pass).filter(|_| pass.is_tried(aims));
        (one_in.map_or(0, |one_in| CERTAIN / one_in / count), count)
    });
    if luck >= chances.clone().map(|(chance, _)| chance).sum::<u64>().min(HIGHEST_CHANCE) {
        return None;
    }
    let mut weights = chances.map(|(chance, count)| chance.div_ceil(count.isqrt()));
    let mut left = pick % weights.clone().sum::<u64>();
    weights.position(|weight| left.checked_sub(weight).map(|rest| left = rest).is_none())
}

/// The time in which a system is taken to recover after the end of a fault.
pub fn recovery(aims: &Aims) -> Duration {
    (aims.phase.end - aims.phase.start) / RECOVERIES
}

/// The rule for the next fault of a run.
struct Pace {
    /// The first pass of a rare place gets it in one of so many cases.
    one_in: u64,
    /// The time from which it may hit the recovery from the last fault.
    pairs_from: Duration,
    /// The end of that recovery.
    recovered: Duration,
    /// The time until which it waits for a rare place.
    rests_until: Duration,
}

impl Pace {
    fn of(aims: &Aims) -> Pace {
        let [rarity, pair, rest, scale, ..] = hash_of((aims.seed, aims.tries)).to_le_bytes();
        let recovered = aims.outage.end + recovery(aims) * aims.tries.min(1);
        let pairs_from = match pair % 8 {
            _ if !aims.plan.is_some_and(|plan| plan.interrupts_recovery) => recovered,
            // Most faults hit the recovery, which no other seed aims at. One in eight overlaps the outage.
            0 => aims.outage.start,
            1..6 => aims.outage.end,
            _ => recovered,
        };
        let rest = aims.phase.end.saturating_sub(recovered) * rest.into() / REST_DIVISOR;
        // Half of the rests are short or missing, so that some faults follow each other closely.
        let rest = [rest, rest, rest / 4, Duration::ZERO][usize::from(scale % 4)];
        Pace {
            one_in: ODDS_OF_RARE[usize::from(rarity) % ODDS_OF_RARE.len()],
            pairs_from,
            recovered,
            rests_until: recovered + rest,
        }
    }

    /// The odds of a pass, before they are divided by the number of passes. `None` if it is spared.
    fn one_in(&self, aims: &Aims, now: Duration, pass: Pass) -> Option<u64> {
        let Pass { class, is_cheap, .. } = pass;
        if is_cheap && class == Class::File && aims.plan.is_some_and(|plan| plan.repeats_crashes) {
            Some(1)
        } else if aims.tries >= MOST_TRIES {
            None
        } else if now < self.recovered {
            (now >= self.pairs_from).then_some(self.one_in)
        } else if pass.is_rare(aims, now) {
            Some(self.one_in)
        } else {
            (now >= self.rests_until).then_some(FREQUENT * self.one_in)
        }
    }
}
