//! The runs of single places, in their order.

use std::collections::BTreeMap;

use stormglass_machine::internal::{Passed, Touch};
use stormglass_simulator::internal::execution::Preemptions;

use super::Key;

/// The milliseconds of a short hold.
pub(super) const SHORT: u32 = 10;
/// Most milliseconds of each hold at a slow place.
pub(super) const SLOW: u32 = 100;
/// Most preemptions at one place. Each is a deviation that the shrinker must try to remove.
pub(super) const MOST_TIMES: u32 = 256;
/// Number of the places that get their shorter runs before any of them gets its longer one.
const BLOCK: usize = 4;

/// The kinds of runs for one place, the shortest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// The thread with this number gives way once.
    Switch(u32),
    /// The first thread is held once.
    ShortHold,
    /// Each thread gives way at each pass.
    Crowd,
    /// Each thread is held at each pass.
    Slow,
}

impl Kind {
    pub(super) fn at(self, place: u64) -> Preemptions {
        let (thread, times, milliseconds) = match self {
            Kind::Switch(thread) => (Some(thread), 1, 0),
            Kind::ShortHold => (None, 1, SHORT),
            Kind::Crowd => (None, MOST_TIMES, 0),
            Kind::Slow => (None, MOST_TIMES, SLOW),
        };
        Preemptions { place, thread, one_in: 1, times, milliseconds }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Kind::Switch(_) => "a thread gives way once",
            Kind::ShortHold => "a thread is held once",
            Kind::Crowd | Kind::Slow => "each thread waits at one place",
        }
    }
}

/// One run for a place.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    /// The number of the survey that has listed the place.
    pub(super) survey: u64,
    pub(super) place: Key,
    pub(super) kind: Kind,
}

/// The places by what they touch. Within one rank, the nodes and the parts of their programs take turns, so that neither a large
/// library nor the program's own code displaces the other.
pub(super) fn ranked(places: &[Passed]) -> Vec<Passed> {
    let mut places = places.to_vec();
    places.sort_by_key(|it| it.position);
    let mut turns = BTreeMap::<_, u32>::new();
    let mut with_turns = Vec::from_iter(places.into_iter().map(|it| {
        let turn = turns.entry((it.touch, it.node, it.part)).or_default();
        *turn += 1;
        (*turn, it)
    }));
    with_turns.sort_by_key(|(turn, it)| (it.touch, *turn, it.part));
    with_turns.into_iter().map(|(_, place)| place).collect()
}

/// The kinds of runs that may have an effect at a place: those that come first, and the others. Without timers, a hold seldom
/// differs from a switch.
fn kinds(place: &Passed) -> [Vec<Kind>; 2] {
    let mut switches = place.threads.iter().map(|thread| Kind::Switch(*thread));
    let crowd = place.threads.first().map(|_| Kind::Crowd);
    let [short, slow] = [Kind::ShortHold, Kind::Slow].map(|it| place.may_hold.then_some(it));
    let (first, later) = match switches.next() {
        Some(switch) if !place.is_timed || !place.may_hold => {
            ([Some(switch), crowd], [short, slow])
        }
        switch => ([switch, slow], [short, crowd]),
    };
    [first.into_iter().flatten().collect(), switches.chain(later.into_iter().flatten()).collect()]
}

pub(super) fn first_kinds(place: &Passed) -> Vec<Kind> {
    let [first, _] = kinds(place);
    first
}

fn later_kinds(place: &Passed) -> Vec<Kind> {
    let [_, later] = kinds(place);
    later
}

/// Some runs for each of the [`ranked`] places. The shorter runs of a few places precede their longer runs.
pub(super) fn attempts(
    survey: u64,
    places: &[Passed],
    kinds: fn(&Passed) -> Vec<Kind>,
) -> Vec<Attempt> {
    let of_block = |block: &[Passed]| {
        let of_place = |it: &Passed| {
            let place = (it.node, it.place);
            kinds(it).into_iter().map(move |kind| Attempt { survey, place, kind })
        };
        let mut all = Vec::from_iter(block.iter().flat_map(of_place));
        all.sort_by_key(|it| it.kind.max(Kind::Switch(u32::MAX)));
        all
    };
    places.chunks(BLOCK).flat_map(of_block).collect()
}

/// All runs for the [`ranked`] places, except the first ones of the shared places. Private places come last, since a switch there
/// usually equals one at a later place.
pub(super) fn further_attempts(survey: u64, places: &[Passed]) -> Vec<Attempt> {
    let end_of = |touch| places.partition_point(|it| it.touch <= touch);
    let (shared, ranked) = (end_of(Touch::Shared), end_of(Touch::Atomic));
    [
        attempts(survey, &places[shared..ranked], first_kinds),
        attempts(survey, &places[..ranked], later_kinds),
        attempts(survey, &places[ranked..], first_kinds),
        attempts(survey, &places[ranked..], later_kinds),
    ]
    .concat()
}
