//! The outcomes of flushes and records: drawn from a seed, or according to a list.

use std::mem::{Discriminant, discriminant};
use std::time::Duration;

use smallvec::SmallVec;
use stormglass_machine::{NodeId, Rng};

use super::Table;
use crate::decisions::deviation::Deviation;
use crate::faults::{Drawn, ENTRIES, Faults};
use crate::world::disk::RecordOutcome;

/// The outcome of a flush.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FlushOutcome {
    /// Additional duration.
    pub(crate) slow: Duration,
    /// Number of times that it fails.
    pub(crate) fails: u32,
    /// Number of the latest unflushed records that are gone if it fails.
    pub(crate) lose: u32,
    /// It is acknowledged, and nothing is durable.
    pub(crate) lost: bool,
    /// Number of flushes that fail from this one on and leave their records in the page cache only.
    pub(crate) cached: u32,
}

impl FlushOutcome {
    /// Adds the outcome that another family of faults contributes.
    fn add(&mut self, other: FlushOutcome) {
        self.slow += other.slow;
        self.fails = self.fails.saturating_add(other.fails);
        self.lose = self.lose.saturating_add(other.lose);
        self.lost |= other.lost;
        self.cached = self.cached.saturating_add(other.cached);
    }
}

/// The odds of a family in this seed, and its random numbers.
#[derive(Default)]
pub(super) struct Chance {
    per_million: u32,
    rng: Option<Rng>,
}

impl Chance {
    /// Never in half of the seeds; otherwise from one in a thousand to about every second.
    pub(super) fn new(seed: u64, stream: &str, allowed: bool) -> Self {
        if !allowed {
            return Chance::default();
        }
        let mut rng = Rng::new(seed, stream, 0);
        match rng.per_million(500_000) {
            true => Chance { per_million: 1_000 << rng.below(10), rng: Some(rng) },
            false => Chance::default(),
        }
    }

    /// With these odds.
    #[cfg(test)]
    pub(super) fn of(seed: u64, stream: &str, per_million: u32) -> Self {
        Chance { per_million, rng: Some(Rng::new(seed, stream, 0)) }
    }

    /// The same chance, but every second time if at all: for rare events.
    fn often(self) -> Self {
        Chance { per_million: 500_000, ..self }
    }

    /// The random numbers for the details, if the fault is applied this time.
    pub(super) fn strike(&mut self) -> Option<&mut Rng> {
        let rng = self.rng.as_mut()?;
        rng.per_million(self.per_million).then_some(rng)
    }
}

struct FlushChance {
    chance: Chance,
    destroys: bool,
    draw: fn(&mut Rng) -> FlushOutcome,
}

struct RecordChance {
    chance: Chance,
    draw: fn(&mut Rng) -> RecordOutcome,
}

/// Draws the outcomes of flushes and records. Has only the families that this seed draws.
pub(crate) struct DiskChances {
    flushes: SmallVec<FlushChance, 4>,
    records: SmallVec<RecordChance, 4>,
    torn: Chance,
}

impl DiskChances {
    pub(crate) fn new(seed: u64, faults: &Faults) -> Self {
        let torn = Chance::new(seed, "torn-record", faults.torn_record).often();
        Self::with(torn, |stream, allowed| Chance::new(seed, stream, allowed(faults)))
    }

    /// Each family has these odds.
    #[cfg(test)]
    pub(super) fn of(seed: u64, per_million: u32) -> Self {
        let chance = |stream: &str| Chance::of(seed, stream, per_million);
        Self::with(chance("torn-record"), |stream, _| chance(stream))
    }

    fn with(torn: Chance, chance: impl Fn(&str, fn(&Faults) -> bool) -> Chance) -> Self {
        let mut chances = DiskChances { flushes: SmallVec::new(), records: SmallVec::new(), torn };
        for entry in ENTRIES {
            match entry.drawn {
                Drawn::Flushes { stream, allowed, destroys, draw } => {
                    let chance = chance(stream, allowed);
                    if chance.rng.is_some() {
                        chances.flushes.push(FlushChance { chance, destroys, draw });
                    }
                }
                Drawn::Records { stream, allowed, draw } => {
                    let chance = chance(stream, allowed);
                    if chance.rng.is_some() {
                        chances.records.push(RecordChance { chance, draw });
                    }
                }
                Drawn::Episodes(_) | Drawn::Otherwise => {}
            }
        }
        chances
    }

    /// The outcome of a flush, except for its duration.
    #[inline]
    pub(super) fn flush(&mut self, losable: bool) -> FlushOutcome {
        if self.flushes.is_empty() { FlushOutcome::default() } else { self.draw_flush(losable) }
    }

    #[inline(never)]
    fn draw_flush(&mut self, losable: bool) -> FlushOutcome {
        let mut outcome = FlushOutcome::default();
        for FlushChance { chance, destroys, draw } in &mut self.flushes {
            if (losable || !*destroys)
                && let Some(rng) = chance.strike()
            {
                outcome.add(draw(rng));
            }
        }
        outcome
    }

    pub(super) fn record(&mut self) -> RecordOutcome {
        let mut chances = self.records.iter_mut();
        let drawn = chances.find_map(|RecordChance { chance, draw }| chance.strike().map(*draw));
        drawn.unwrap_or_default()
    }

    pub(super) fn torn(&mut self, first: u32, last: u32) -> Option<u32> {
        let rng = self.torn.strike()?;
        Some(rng.within(u64::from(first)..=u64::from(last)) as u32)
    }
}

/// A flush or a record of a node, by its number.
type DiskSubject = (NodeId, u32);

/// What a deviation of a list contributes to the outcome of a flush.
#[derive(Clone)]
struct Listed {
    variant: Discriminant<Deviation>,
    position: usize,
    outcome: FlushOutcome,
}

/// The outcomes of flushes and records according to a list, each with the position of its
/// deviation.
#[derive(Clone, Default)]
pub(super) struct DiskOutcomes {
    flushes: Table<DiskSubject, SmallVec<Listed, 1>>,
    records: Table<DiskSubject, (usize, RecordOutcome)>,
    /// Records that a crash tears, in the order of the list.
    torn: Vec<(usize, DiskSubject)>,
}

impl DiskOutcomes {
    /// Adds the outcome of a flush. Of several deviations of one variant, the last one counts.
    pub(super) fn add_flush(
        &mut self,
        position: usize,
        deviation: &Deviation,
        place: DiskSubject,
        outcome: FlushOutcome,
    ) {
        let variant = discriminant(deviation);
        let listed = self.flushes.entry(place).or_default();
        listed.retain(|other| other.variant != variant);
        listed.push(Listed { variant, position, outcome });
    }

    /// Adds the outcome of a record. Of several, a rotten one counts, or else the first.
    pub(super) fn add_record(
        &mut self,
        position: usize,
        place: DiskSubject,
        outcome: RecordOutcome,
    ) {
        if outcome == RecordOutcome::Rotten {
            self.records.insert(place, (position, outcome));
        } else {
            self.records.entry(place).or_insert((position, outcome));
        }
    }

    pub(super) fn add_torn(&mut self, position: usize, place: DiskSubject) {
        self.torn.push((position, place));
    }

    /// True if the list names this flush.
    pub(super) fn knows_flush(&self, place: DiskSubject) -> bool {
        self.flushes.contains_key(&place)
    }

    /// True if the list names this record.
    pub(super) fn knows_record(&self, place: DiskSubject) -> bool {
        self.records.contains_key(&place) || self.torn.iter().any(|(_, torn)| *torn == place)
    }

    pub(super) fn flush(
        &self,
        place: DiskSubject,
        losable: bool,
        matched: &mut [bool],
    ) -> FlushOutcome {
        let mut all = FlushOutcome::default();
        for Listed { position, outcome, .. } in self.flushes.get(&place).into_iter().flatten() {
            if losable || !outcome.lost {
                matched[*position] = true;
                all.add(*outcome);
            }
        }
        all
    }

    pub(super) fn record(&self, place: DiskSubject, matched: &mut [bool]) -> RecordOutcome {
        let Some((position, outcome)) = self.records.get(&place) else {
            return RecordOutcome::Sound;
        };
        matched[*position] = true;
        *outcome
    }

    pub(super) fn torn(
        &self,
        node: NodeId,
        first: u32,
        last: u32,
        matched: &mut [bool],
    ) -> Option<u32> {
        let named = |(whose, nth): DiskSubject| whose == node && (first..=last).contains(&nth);
        let (position, (_, nth)) = self.torn.iter().find(|(_, place)| named(*place))?;
        matched[*position] = true;
        Some(*nth)
    }
}
