//! Lists the places of the run without faults, and carries out the [`Trial`] of a later seed.

use std::time::Duration;

use super::{Aims, Listed, Pass, Trial, recovery};
use crate::strategy::Class;

/// Adds a pass to the list, if the run makes one.
pub fn list(aims: &mut Aims, now: Duration, pass: Pass, faults: usize) {
    if let Some(list) = aims.list.as_mut().filter(|_| now > aims.phase.start) {
        let new = Listed { passes: 0, faults: faults as u32, last: now };
        let place = list.entry(pass.key).or_insert(new);
        (place.passes, place.last) = (place.passes + 1, now);
    }
}

/// The part of a trial in a step.
pub(super) enum Step {
    /// The pass at this position gets a fault: the nth of its [`distinct`] ones, or else any.
    Strikes(usize, Option<usize>),
    Waits,
    /// The seed draws faults at random.
    Free,
}

pub(super) fn follow(
    aims: &mut Aims,
    now: Duration,
    mut passes: impl Iterator<Item = Pass>,
) -> Step {
    let recovery = recovery(aims);
    let Some(Trial { key, skipped, expected, fault, known }) = &mut aims.trial else {
        return Step::Free;
    };
    if aims.tries == 0 {
        let mut is_due = || skipped.checked_sub(1).map(|rest| *skipped = rest).is_none();
        return match passes.position(|pass| pass.key == *key && is_due()) {
            Some(position) => Step::Strikes(position, Some(*fault)),
            None if now < *expected + 2 * recovery => Step::Waits,
            None => Step::Free,
        };
    }
    if now >= aims.outage.end + recovery {
        aims.trial = None;
        return Step::Free;
    }
    let Some(known) = known.as_mut().filter(|_| now >= aims.outage.end) else { return Step::Waits };
    // A recovery mostly begins again after a crash, so one run can interrupt it at one place after the other. Later
    // rounds skip some, and get further.
    let one_in = 1 << (*fault % 4);
    let is_next = |pass: Pass| {
        matches!(pass.class, Class::File | Class::Sending)
            && known.insert(pass.key)
            && aims.rng.below(one_in) == 0
    };
    passes.position(is_next).map_or(Step::Waits, |it| Step::Strikes(it, (*fault == 0).then_some(0)))
}

/// The faults of a list without repetitions, from its end.
pub fn distinct<T: Copy + PartialEq>(all: &[T]) -> Vec<T> {
    let is_last = |position: &usize| !all[position + 1..].contains(&all[*position]);
    (0..all.len()).rev().filter(is_last).map(|position| all[position]).collect()
}
