//! Chooses the passes of places that get a fault.
//!
//! The chance of a pass falls with the number of earlier ones. So each place gets about as many faults as any other,
//! however frequent it is. That also reaches the places that no [list](super::trial) has.

use std::ops::Range;
use std::time::Duration;

use stormglass_machine::internal::aims::{Aims, Reached};
use stormglass_machine::internal::hash_of;

use super::trial::{Step, distinct, follow};

/// Most faults at places in one run.
pub(super) const MOST_TRIES: u32 = 8;
/// The same in the turns that crash a cheap node again and again.
const MOST_DENSE: u32 = 32;
/// Most places that a run names. Names with random words would have no end.
const MOST_NAMED: usize = 500;
/// A place is rare if its passes so far would make fewer than this in the whole fault phase.
const RARE: u32 = 7;
/// A chance of 1.
const CERTAIN: u64 = 1 << 40;

/// A kind of place. Each turn tries some of them, so that the numerous ones do not crowd out the others.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    File,
    Sending,
    Arrival,
    /// A call that can fail or be slow.
    Call,
    Line,
}

impl Class {
    /// Each turn has files and messages, since many systems lack one of them.
    const TURNS: [&[Class]; 4] = {
        use Class::{Arrival, Call, File, Line, Sending};
        [&[File, Arrival], &[File, Sending], &[Call, Arrival], &[File, Sending, Line]]
    };

    pub(super) fn is_tried(self, aims: &Aims) -> bool {
        aims.turn
            .is_some_and(|turn| Class::TURNS[turn as usize % Class::TURNS.len()].contains(&self))
    }
}

/// One pass of a place.
#[derive(Clone, Copy)]
pub(super) struct Pass {
    pub(super) class: Class,
    /// The hash of the place.
    pub(super) place: u64,
    /// The same with its context, such as the request that a message answers.
    pub(super) key: u64,
    /// Number of passes in this context before the current step.
    pub(super) earlier: u32,
    /// A restart of the node costs little.
    pub(super) is_cheap: bool,
}

impl Pass {
    fn is_rare(&self, aims: &Aims, now: Duration) -> bool {
        let Range { start, end } = aims.phase;
        self.earlier < RARE && now > start + (end - start) / RARE * (self.earlier + 1)
    }
}

/// Notes a place for the report. Calls `name` only at its first pass.
pub(super) fn reach(aims: &mut Aims, place: u64, name: impl FnOnce() -> String) {
    if aims.places.len() < MOST_NAMED {
        aims.places.entry(place).or_insert_with(|| Reached { name: name(), is_tried: false });
    }
}

/// A pass that gets a fault.
#[derive(Clone, Copy)]
pub(super) struct Chosen {
    /// Its position among those of the step.
    pub(super) position: usize,
    /// The number of its fault, unless that is drawn.
    nth: Option<usize>,
}

impl Chosen {
    pub(super) fn fault<T: Copy + PartialEq>(self, aims: &mut Aims, all: &[T]) -> Option<T> {
        match self.nth {
            Some(nth) => distinct(all).into_iter().cycle().nth(nth),
            None => (!all.is_empty()).then(|| *aims.rng.pick(all)),
        }
    }
}

/// Counts the passes of one step. Returns the one that gets a fault.
pub(super) fn choose(
    aims: &mut Aims,
    now: Duration,
    passes: impl Iterator<Item = Pass> + Clone,
) -> Option<Chosen> {
    passes.clone().for_each(|pass| *aims.passes.entry(pass.key).or_default() += 1);
    if aims.tries >= MOST_DENSE || now <= aims.phase.start || aims.list.is_some() {
        return None;
    }
    match follow(aims, now, passes.clone()) {
        Step::Strikes(position, nth) => {
            (aims.tries < MOST_TRIES).then_some(Chosen { position, nth })
        }
        Step::Waits => None,
        Step::Free => draw(aims, now, passes).map(|position| Chosen { position, nth: None }),
    }
}

fn draw(
    aims: &mut Aims,
    now: Duration,
    passes: impl Iterator<Item = Pass> + Clone,
) -> Option<usize> {
    // Further output must not change the turns that try no lines.
    passes.clone().find(|pass| pass.class.is_tried(aims))?;
    let pace = Pace::of(aims);
    let (luck, pick) = (aims.rng.below(CERTAIN), aims.rng.next_u64());
    // Each with its number of passes. Those of a rare place count only within the step.
    let chances = passes.map(|pass| {
        let forgiven = if pass.is_rare(aims, now) { pass.earlier } else { 0 };
        let count = u64::from(aims.passes[&pass.key] - forgiven);
        let one_in = pace.one_in(aims, now, pass).filter(|_| pass.class.is_tried(aims));
        (one_in.map_or(0, |one_in| CERTAIN / one_in / count), count)
    });
    // A step with many places must leave a chance to the next one.
    if luck >= chances.clone().map(|(chance, _)| chance).sum::<u64>().min(CERTAIN / 4 * 3) {
        return None;
    }
    let mut weights = chances.map(|(chance, count)| chance.div_ceil(count.isqrt()));
    let mut left = pick % weights.clone().sum::<u64>();
    weights.position(|weight| left.checked_sub(weight).map(|rest| left = rest).is_none())
}

/// The time in which a system is taken to recover after the end of a fault.
pub(super) fn recovery(aims: &Aims) -> Duration {
    (aims.phase.end - aims.phase.start) / 16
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
            // The first round of turns tries single faults.
            _ if aims.turn < Some(Class::TURNS.len() as u64) => recovered,
            0 => aims.outage.start,
            1..6 => aims.outage.end,
            _ => recovered,
        };
        let rest = aims.phase.end.saturating_sub(recovered) * rest.into() / 320;
        let rest = [rest, rest, rest / 4, Duration::ZERO][usize::from(scale % 4)];
        Pace {
            one_in: [1, 1, 2, 6][usize::from(rarity % 4)],
            pairs_from,
            recovered,
            rests_until: recovered + rest,
        }
    }

    /// The odds of a pass, before they are divided by the number of passes. `None` if it is spared.
    fn one_in(&self, aims: &Aims, now: Duration, pass: Pass) -> Option<u64> {
        let Pass { class, is_cheap, .. } = pass;
        if is_cheap
            && class == Class::File
            && aims.turn.is_some_and(|turn| turn % 3 == 1 && turn > 1)
        {
            Some(1)
        } else if aims.tries >= MOST_TRIES {
            None
        } else if now < self.recovered {
            (now >= self.pairs_from).then_some(self.one_in)
        } else if pass.is_rare(aims, now) {
            Some(self.one_in)
        } else {
            (now >= self.rests_until).then_some(3 * self.one_in)
        }
    }
}
