//! Adapts logs to changed code by their context, and runs the results.
//!
//! * A removed kind corresponds to the new kind of the same sort, at the same position, with a similar frequency.
//! * A fault in a call of an executable follows its [cause](crate::trace::causes).
//! * Episodes keep their distance from the nearest step. If no such run fails, the second nearest step is used for
//!   the beginnings, the ends, and both.
//! * If the smallest cluster has another size now, the old number of nodes is tried, and the old difference.
//! * Other seeds for the machines' own random numbers are tried.
//! * A log from another processor first gets this processor's names for its system calls.
//! * Finally, the faults get [margins].

use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;

use stormglass_machine::internal::hash_of;
use stormglass_simulator::Deviation;

use crate::dynamic::runs::{Until, most_events};
use crate::dynamic::world::AnyWorld;
use crate::log::context::Context;
use crate::log::format::{Log, resized};
use crate::matching::align::{self, Adaptation, Seeker, renamed};
use crate::matching::margins;
use crate::matching::verdict::{Verdict, verdict};
use crate::trace::steps::Steps;

/// Maximum number of times that deviations are placed again. Moving one may move the places of
/// later ones.
const ROUNDS: usize = 40;
/// Number of latest runs that are remembered. Most adaptations begin with the same run.
const REMEMBERED: usize = 8;

/// Maximum number of runs after which no further adaptation of a log is tried. Margins get half as many again.
const MOST_RUNS: u64 = 1_000;
/// Maximum total number of deviations in these runs. Limits the runs of long lists.
const MOST_WORK: u64 = 1_000_000;
/// Maximum total number of events in these runs, which take some seconds. Limits the number of long
/// runs.
const MOST_EVENTS: u64 = 50_000_000;
/// Maximum total [cost](stormglass_simulator::Isolation::cost) of these runs. Limits those of programs to about a minute.
const MOST_COST: u64 = 10 * MOST_EVENTS;
/// Number of runs that are allowed despite these limits.
const LEAST_RUNS: u64 = 8;

/// A seed for the nodes' random numbers, and a plan.
pub(crate) type Reproduction = Option<(u64, Vec<Deviation>)>;

/// Gets the seed and the plan of each run before it is made.
pub(crate) type Announce<'a> = dyn Fn(u64, &[Deviation]) + 'a;

/// The result of adapting a log.
#[derive(Default)]
pub(crate) struct Adaptations {
    /// The first plan that fails like the log.
    pub(crate) found: Reproduction,
    /// The most plausible plan, if it does not.
    pub(crate) nearest: Option<Vec<Deviation>>,
    pub(crate) runs: u64,
}

/// Adapts a log to the current code by its context. `keep_going` gets the number of runs so far before each run.
pub(crate) fn adapt(
    world: &dyn AnyWorld,
    log: &Log,
    keep_going: &dyn Fn(u64) -> bool,
    announce: Option<&Announce<'_>>,
) -> Adaptations {
    let Some(context) = log.places() else { return Adaptations::default() };
    let events = most_events(log.expected.event);
    let most_runs = (MOST_WORK / (1 + log.deviations.len() as u64))
        .min(MOST_EVENTS / events)
        .min(MOST_COST / world.cost(events))
        .clamp(LEAST_RUNS, MOST_RUNS);
    let (mut runs, mut nearest) = (0, None);
    // Some runtimes make the same calls on all processors, so the names as written get their turn, too.
    let found = log.with_own_calls().iter().chain([log]).find_map(|log| {
        let mut adapter =
            Adapter { announce, runs, ..Adapter::new(world, log, context, keep_going) };
        let found = adapter.search(most_runs, &mut nearest);
        runs = adapter.runs;
        found
    });
    Adaptations { found, nearest, runs }
}

/// Adapts a log in several ways.
pub(crate) struct Adapter<'r> {
    world: &'r (dyn AnyWorld + 'r),
    log: &'r Log,
    context: &'r Context,
    remembered: VecDeque<Remembered>,
    /// Number of runs so far.
    pub(crate) runs: u64,
    /// Gets this number before each run. The adapter stops if it returns false.
    keep_going: &'r dyn Fn(u64) -> bool,
    announce: Option<&'r Announce<'r>>,
}

/// A run that did not reproduce the violation.
struct Remembered {
    seed: u64,
    deviations: Vec<Deviation>,
    steps: Rc<Steps>,
}

/// A log that is adapted to the current code.
pub(crate) struct Adapted {
    /// Seed of the nodes' random numbers.
    pub(crate) seed: u64,
    pub(crate) deviations: Vec<Deviation>,
    /// True if its run reproduces the violation.
    pub(crate) fails: bool,
}

impl<'r> Adapter<'r> {
    pub(crate) fn new(
        world: &'r (dyn AnyWorld + 'r),
        log: &'r Log,
        context: &'r Context,
        keep_going: &'r dyn Fn(u64) -> bool,
    ) -> Self {
        Adapter {
            world,
            log,
            context,
            remembered: VecDeque::new(),
            runs: 0,
            keep_going,
            announce: None,
        }
    }

    /// Tries all adaptations. Then it adds margins to the first one, and to the log as it is written.
    fn search(&mut self, most_runs: u64, nearest: &mut Option<Vec<Deviation>>) -> Reproduction {
        let (scenario, seed, keep_going) = (self.world.scenario(), self.log.seed, self.keep_going);
        let mut first = None;
        for adaptation in align::adaptations(self.context, *scenario.nodes().start()) {
            let adapted = self.apply(adaptation);
            if adapted.fails {
                return Some((adapted.seed, adapted.deviations));
            }
            first.get_or_insert(adapted.deviations);
            if self.runs > most_runs || !keep_going(self.runs) {
                break;
            }
        }
        let lists = [first?, self.log.plan_for(scenario)];
        nearest.get_or_insert_with(|| lists[0].clone());
        let mut tried = BTreeSet::from_iter(lists.iter().map(hash_of));
        let variants = lists.iter().flat_map(|list| margins::variants(list, scenario));
        for variant in variants.filter(|it| tried.insert(hash_of(it))).take(most_runs as usize / 2)
        {
            keep_going(self.runs).then_some(())?;
            if self.run(seed, &variant).is_none() {
                return Some((seed, variant));
            }
        }
        None
    }

    /// Moves the deviations to their places and runs them, until they no longer move. Ends early if
    /// a run reproduces the violation.
    pub(crate) fn apply(&mut self, adaptation: Adaptation) -> Adapted {
        let nodes = self.world.scenario().nodes();
        let (log, fewest) = (self.log, *nodes.start());
        let then = Deviation::cluster_size(&log.deviations).unwrap_or(self.context.fewest);
        let relative = then.saturating_add(fewest).saturating_sub(self.context.fewest);
        let wanted = if adaptation.relative { relative } else { then };
        let count = wanted.clamp(fewest, *nodes.end());
        let seed = log.seed.wrapping_add(adaptation.seed_offset);
        let mut deviations = resized(&log.deviations, fewest, count);
        for _ in 0..ROUNDS {
            if !(self.keep_going)(self.runs) {
                break;
            }
            let Some(steps) = self.run(seed, &deviations) else {
                return Adapted { seed, deviations, fails: true };
            };
            let placed = self.placed(adaptation, &deviations, &steps);
            let next = resized(&placed, fewest, count);
            if next == deviations {
                break;
            }
            deviations = next;
        }
        Adapted { seed, deviations, fails: false }
    }

    fn placed(&self, adaptation: Adaptation, plan: &[Deviation], steps: &Steps) -> Vec<Deviation> {
        let renamed = renamed(self.context, steps);
        let places = self.log.deviations.iter().zip(&self.context.places).enumerate();
        let placed = places.map(|(position, (deviation, place))| {
            let choice = adaptation.choice_of(position);
            Seeker { steps, renamed: &renamed, choice, plan }.placed(deviation, place)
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
                self.announce.inspect(|announce| announce(seed, deviations));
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
