//! Adapts logs to changed code by their context, and runs the results.

use std::collections::VecDeque;
use std::rc::Rc;

use stormglass_simulator::Deviation;
use stormglass_simulator::any::AnyScenario;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::context::Context;
use crate::log::format::Log;
use crate::matching::align::{Reading, Seeker, renamed};
use crate::matching::replay::{Verdict, most_events, verdict};
use crate::trace::steps::Steps;

/// Maximum number of times that deviations are placed again. Moving one may move the places of
/// later ones.
const ROUNDS: usize = 40;
/// Number of latest runs that are remembered. Most readings begin with the same run.
const REMEMBERED: usize = 8;

/// Reads a log in several ways.
pub(crate) struct Reader<'r> {
    world: &'r (dyn AnyWorld + 'r),
    log: &'r Log,
    context: &'r Context,
    remembered: VecDeque<Remembered>,
    /// Number of runs so far.
    pub(crate) runs: u64,
    /// Gets this number before each run. Reading ends if it returns false.
    keep_going: &'r dyn Fn(u64) -> bool,
}

/// A run that did not reproduce the violation.
struct Remembered {
    seed: u64,
    deviations: Vec<Deviation>,
    steps: Rc<Steps>,
}

/// A log that is adapted to the current code.
pub(crate) struct Read {
    /// Seed of the nodes' random numbers.
    pub(crate) seed: u64,
    pub(crate) deviations: Vec<Deviation>,
    /// True if its run reproduces the violation.
    pub(crate) fails: bool,
}

impl<'r> Reader<'r> {
    pub(crate) fn new(
        world: &'r (dyn AnyWorld + 'r),
        log: &'r Log,
        context: &'r Context,
        keep_going: &'r dyn Fn(u64) -> bool,
    ) -> Self {
        Reader { world, log, context, remembered: VecDeque::new(), runs: 0, keep_going }
    }

    /// Moves the deviations to their places and runs them, until they no longer move. Ends early if
    /// a run reproduces the violation.
    pub(crate) fn read(&mut self, reading: Reading) -> Read {
        let nodes = self.world.scenario().nodes();
        let (log, fewest) = (self.log, *nodes.start());
        let then = Deviation::cluster_size(&log.deviations).unwrap_or(self.context.fewest);
        let relative = then.saturating_add(fewest).saturating_sub(self.context.fewest);
        let wanted = if reading.relative { relative } else { then };
        let count = wanted.clamp(fewest, *nodes.end());
        let seed = log.seed.wrapping_add(reading.seed_offset);
        let mut deviations = resized(&log.deviations, fewest, count);
        for _ in 0..ROUNDS {
            if !(self.keep_going)(self.runs) {
                break;
            }
            let Some(steps) = self.run(seed, &deviations) else {
                return Read { seed, deviations, fails: true };
            };
            let placed = self.placed(reading, &steps);
            let next = resized(&placed, fewest, count);
            if next == deviations {
                break;
            }
            deviations = next;
        }
        Read { seed, deviations, fails: false }
    }

    fn placed(&self, reading: Reading, steps: &Steps) -> Vec<Deviation> {
        let renamed = renamed(self.context, steps);
        let places = self.log.deviations.iter().zip(&self.context.places).enumerate();
        let placed = places.map(|(position, (deviation, place))| {
            let choice = reading.choice_of(position);
            Seeker { steps, renamed: &renamed, choice }.placed(deviation, place)
        });
        placed.collect()
    }

    /// The steps of a list's run. `None` if the run reproduces the violation.
    fn run(&mut self, seed: u64, deviations: &[Deviation]) -> Option<Rc<Steps>> {
        let known = self
            .remembered
            .iter()
            .position(|one| one.seed == seed && one.deviations.as_slice() == deviations);
        let remembered = match known.and_then(|known| self.remembered.remove(known)) {
            Some(remembered) => remembered,
            None => {
                self.runs += 1;
                let expected = &self.log.expected;
                let until = Until::Events(most_events(expected.event));
                let made = self.world.run(seed, deviations, until);
                if verdict(expected, &made.replayed.outcome) != Verdict::Absent {
                    return None;
                }
                let (deviations, steps) = (deviations.to_vec(), Rc::new(made.steps));
                Remembered { seed, deviations, steps }
            }
        };
        let steps = Rc::clone(&remembered.steps);
        self.remembered.push_back(remembered);
        if self.remembered.len() > REMEMBERED {
            self.remembered.pop_front();
        }
        Some(steps)
    }
}

/// Changes the size of the cluster to the nearest that the scenario allows.
pub(crate) fn fitting(scenario: &dyn AnyScenario, all: &[Deviation]) -> Vec<Deviation> {
    let (fewest, most) = scenario.nodes().into_inner();
    match Deviation::cluster_size(all).unwrap_or(fewest) {
        count if (fewest..=most).contains(&count) => all.to_vec(),
        count => resized(all, fewest, count.clamp(fewest, most)),
    }
}

/// Changes the size of the cluster to `count`.
fn resized(all: &[Deviation], fewest: u32, count: u32) -> Vec<Deviation> {
    let size = (count > fewest).then_some(Deviation::Nodes { count });
    let others = all.iter().filter(|one| !matches!(one, Deviation::Nodes { .. }));
    size.into_iter().chain(others.cloned()).collect()
}
