//! Maps a seed to its plan. No other code takes a seed's number apart.
//!
//! A seed of a real application costs seconds, so a campaign may end after twenty. The kinds of seeds therefore take
//! turns by their numbers, and not by chance: each short range of seeds has all of them, wherever it begins. With a
//! learned profile, [`CYCLE`] has the turns.
//!
//! So seed 7 is the third seed that tries places, and [`PlacePlan::new`] gives its details.
//!
//! For a new kind of seed, add a variant to [`SeedKind`] and to [`Turn`], and give it turns in [`CYCLE`]. The compiler then
//! points to `kind_of` here, and to `Episodes::follow` in `guide.rs`. The kind has only the faults that it draws there.

use serde::Serialize;

use self::Turn::{Few, Idle, Places, Storm, Timing};
use super::Strategy;

/// A [`SeedKind`] without its details.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Turn {
    Few,
    Places,
    Timing,
    Storm,
    Idle,
}

/// The kinds of twelve successive seeds. A storm is expensive, and its failure takes long to shrink, so storms are rare
/// and come last. Unless the strategy aims requests, the idle seed is a storm, too.
const CYCLE: [Turn; 12] =
    [Few, Places, Few, Few, Places, Timing, Few, Places, Timing, Idle, Places, Storm];
/// Without a learned profile, this is the first seed that may try places. Such seeds are cheap, and random faults find
/// the shallow bugs.
const FIRST_PLACE: u64 = 100;
/// Of each [`MASKING_PERIOD`] seeds, those from this one on have the families of [`Theme::Masking`](super::Theme::Masking), which would hide other
/// failures. Without a learned profile, all later seeds do.
const FIRST_MASKING: u64 = 100;
/// A multiple of the length of [`CYCLE`], so that all kinds of seeds meet these families.
const MASKING_PERIOD: u64 = 120;
/// One of so many seeds lets the whole recovery time pass before its last requests, since some losses show late.
const PATIENT: u64 = 5;

/// The decisions that follow from the number of a seed. All others are random.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct SeedPlan {
    /// The way in which it chooses its faults.
    #[serde(flatten)]
    pub kind: SeedKind,
    /// It may have the families of [`Theme::Masking`](super::Theme::Masking).
    pub allows_masking_faults: bool,
    /// Its last requests begin soon after the faults.
    pub checks_early: bool,
}

/// The way in which a seed chooses its faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum SeedKind {
    /// Random faults of all nodes, without a profile.
    Random,
    /// One or two faults. It becomes a storm if the scenario allows none of them.
    Few {
        /// Number of earlier seeds of this kind. It selects the first fault and its target.
        nth: u64,
    },
    /// Many faults of timing, and no crash, which could heal a broken state.
    Timing,
    /// Many faults of many families.
    Storm,
    /// No random faults, but some at places of the programs.
    Places(PlacePlan),
    /// No faults. Each request comes just as a timeout of the idle system ends.
    Idle,
}

/// A class of places. A seed tries only some classes, so that numerous places do not crowd out the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Class {
    /// An operation on a file.
    File,
    /// The sending of a message.
    Sending,
    /// The arrival of a message.
    Arrival,
    /// A call that can fail or be slow.
    Call,
    /// A printed line.
    Line,
}

/// The plan of a seed that tries places.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct PlacePlan {
    /// The classes from which it draws places.
    pub classes: &'static [Class],
    /// A fault may hit the recovery from the previous one.
    pub interrupts_recovery: bool,
    /// If it has the class of files, it crashes a node that starts quickly at each operation on a file.
    pub repeats_crashes: bool,
    /// It makes all syncs of the other nodes slow. That costs no processor time, and lets requests overlap.
    pub slows_syncs: bool,
    /// It holds threads at some of their system calls.
    pub holds_threads: bool,
}

impl PlacePlan {
    /// The plan of the nth such seed. The periods 4, 3 and 5 have no common factor, so all combinations occur.
    pub(crate) fn new(nth: u64) -> PlacePlan {
        use Class::{Arrival, Call, File, Line, Sending};
        // Each set has messages and another class, since many systems lack one of them.
        const CLASSES: [&[Class]; 4] =
            [&[File, Arrival], &[File, Sending], &[Call, Arrival], &[File, Sending, Line]];
        let length = CLASSES.len() as u64;
        let (round, position) = (nth / length, nth % length);
        let stresses_disks = nth % 3 == 1;
        PlacePlan {
            classes: CLASSES[position as usize],
            // The first round lets the system recover between its faults, so that failures are easy to read.
            interrupts_recovery: round > 0,
            repeats_crashes: stresses_disks && round > 0,
            slows_syncs: stresses_disks,
            holds_threads: matches!(nth % 5, 2 | 3),
        }
    }
}

impl Strategy {
    /// The plan of a seed.
    pub fn plan(&self, seed: u64) -> SeedPlan {
        SeedPlan {
            kind: self.kind_of(seed),
            allows_masking_faults: FIRST_MASKING
                <= if self.learns { seed % MASKING_PERIOD } else { seed },
            checks_early: self.is_prompt && !seed.is_multiple_of(PATIENT),
        }
    }

    fn kind_of(&self, seed: u64) -> SeedKind {
        let turn = |it: &Turn| match it {
            Places if !self.tries_places => Few,
            Idle if !self.aims_requests => Storm,
            _ => *it,
        };
        let length = CYCLE.len() as u64;
        let (round, position) = (seed / length, (seed % length) as usize);
        let own = turn(&CYCLE[position]);
        let count = |among: &[Turn]| among.iter().filter(|it| turn(it) == own).count() as u64;
        let nth = round * count(&CYCLE) + count(&CYCLE[..position]);
        match own {
            Places if self.learns => SeedKind::Places(PlacePlan::new(nth)),
            Places if seed >= FIRST_PLACE => {
                SeedKind::Places(PlacePlan::new(nth - FIRST_PLACE * count(&CYCLE) / length))
            }
            _ if !self.learns => SeedKind::Random,
            Few | Places => SeedKind::Few { nth },
            Timing => SeedKind::Timing,
            Storm => SeedKind::Storm,
            Idle => SeedKind::Idle,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_manifest() -> Strategy {
        Strategy { learns: true, tries_places: true, is_prompt: true, ..Strategy::default() }
    }

    #[test]
    fn the_seeds_of_each_kind_are_numbered_without_gaps() {
        let (mut few, mut places) = (0.., (0..).map(PlacePlan::new));
        for seed in 0..100 {
            match of_manifest().plan(seed).kind {
                SeedKind::Few { nth } => assert_eq!(Some(nth), few.next()),
                SeedKind::Places(plan) => assert_eq!(Some(plan), places.next()),
                SeedKind::Random | SeedKind::Timing | SeedKind::Storm | SeedKind::Idle => {}
            }
        }
    }

    #[test]
    fn each_range_of_seeds_has_the_same_mixture() {
        let mixture = |first: u64| {
            let plans = Vec::from_iter((first..first + 120).map(|seed| of_manifest().plan(seed)));
            let count = |is: fn(&SeedPlan) -> bool| plans.iter().filter(|it| is(it)).count();
            let of_kinds =
                [count(|it| it.kind == SeedKind::Timing), count(|it| it.kind == SeedKind::Storm)];
            (of_kinds, count(|it| it.allows_masking_faults))
        };
        for first in [0, 7, 667_175, u64::MAX - 120] {
            assert_eq!(mixture(first), ([20, 20], 20));
        }
    }

    #[test]
    fn the_manual_shows_the_plan_of_seed_7() {
        let plan = serde_json::to_string(&of_manifest().plan(7)).expect("a plan is JSON");
        let page = std::fs::read_to_string("../docs/internals/search.md").expect("it exists");
        assert!(page.replace([' ', '\n'], "").contains(&plan), "{plan}");
    }
}
