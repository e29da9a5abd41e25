//! Replaces the holds of threads by the least that a failure needs of them: a switch, a late answer, or a shorter hold.

use std::time::Duration;

use stormglass_simulator::Deviation;
use stormglass_simulator::internal::strategy::{MILLISECOND, Strategy, whole_millis};

use super::candidates::{Failing, without};
use crate::needs::Severity;

/// More holds are not joined, since each pair takes a run.
const MOST_JOINED: usize = 4;

/// Simplifies the holds of a failing list, whose run has so many events. `fails` makes a run, and is true if its list
/// becomes the best one. Returns true if any has.
pub(super) fn simplify_holds(
    failing: &Failing<'_>,
    (list, events): (Vec<Deviation>, u64),
    fails: &mut dyn FnMut(&[Deviation]) -> bool,
) -> bool {
    let Some(strategy) = failing.world.scenario().hooks().strategy() else { return false };
    let mut holds = Holds { strategy, list, fails, has_changed: false };
    holds.switch();
    if holds.positions().is_empty() {
        return holds.has_changed;
    }
    holds.join();
    failing.observer.attempt(failing.seed, &holds.list);
    failing.runs.count(events);
    for (hold, faults) in failing.world.late_answers(failing.seed, &holds.list) {
        faults.into_iter().any(|fault| holds.replace(|it| (*it == hold).then(|| fault.clone())));
    }
    // Beside a grave fault, the length of a hold tells little, and a real server would pay a dozen runs for it.
    let is_timing = |it: &Deviation| Severity::of(failing.world, it) <= Severity::Preemption;
    if holds.list.iter().all(is_timing) {
        holds.shorten();
    }
    holds.has_changed
}

struct Holds<'h> {
    strategy: &'h Strategy,
    list: Vec<Deviation>,
    fails: &'h mut dyn FnMut(&[Deviation]) -> bool,
    has_changed: bool,
}

impl Holds<'_> {
    fn positions(&self) -> Vec<usize> {
        (0..self.list.len()).filter(|it| self.length(*it).is_some()).collect()
    }

    fn length(&self, position: usize) -> Option<Duration> {
        self.strategy.length_of_hold(&self.list[position])
    }

    fn adopt(&mut self, list: Vec<Deviation>) -> bool {
        let is_better = list != self.list && (self.fails)(&list);
        if is_better {
            (self.list, self.has_changed) = (list, true);
        }
        is_better
    }

    /// Tries the list with other versions of some deviations.
    fn replace(&mut self, version: impl Fn(&Deviation) -> Option<Deviation>) -> bool {
        self.adopt(self.list.iter().map(|it| version(it).unwrap_or_else(|| it.clone())).collect())
    }

    /// Lets threads only give way: all at once, or else each.
    fn switch(&mut self) {
        let (strategy, positions) = (self.strategy, self.positions());
        if !self.replace(|it| strategy.as_switch(it)) && positions.len() > 1 {
            for position in positions {
                let hold = self.list[position].clone();
                self.replace(|it| strategy.as_switch(it).filter(|_| *it == hold));
            }
        }
    }

    /// Replaces two holds by one that is as long as both.
    fn join(&mut self) {
        let positions = self.positions();
        let pairs = positions.iter().flat_map(|kept| positions.iter().map(|other| (*kept, *other)));
        for (kept, other) in pairs.filter(|(a, b)| a != b && positions.len() <= MOST_JOINED) {
            let sum = [kept, other].into_iter().filter_map(|it| self.length(it)).sum();
            let Some(joined) = self.strategy.with_length(&self.list[kept], sum) else { continue };
            let mut list = self.list.clone();
            list[kept] = joined;
            if self.adopt(without(&list, &[other])) {
                return self.join();
            }
        }
    }

    /// Finds the shortest length of each hold by bisection. Equal holds stay equal.
    fn shorten(&mut self) {
        for position in self.positions() {
            if self.list[..position]
                .iter()
                .any(|it| self.strategy.are_alike(it, &self.list[position]))
            {
                continue;
            }
            let Some(mut fails) = self.length(position) else { continue };
            // A hold that is the shortest already costs one run, and so does one that needs hardly any time.
            let (mut passes, mut guesses) =
                (Duration::ZERO, vec![MILLISECOND, fails - MILLISECOND]);
            while fails - passes > MILLISECOND {
                let length = guesses.pop().unwrap_or_else(|| whole_millis((passes + fails) / 2));
                let (strategy, hold) = (self.strategy, self.list[position].clone());
                let shorter = |it: &Deviation| {
                    strategy.with_length(it, length).filter(|_| strategy.are_alike(it, &hold))
                };
                *if self.replace(shorter) { &mut fails } else { &mut passes } = length;
            }
        }
    }
}
