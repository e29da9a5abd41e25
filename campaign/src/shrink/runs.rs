//! Makes the runs of the shrinker: counts their cost, and makes slow ones ahead on other threads.
//!
//! The shrinker asks for one run after the other, and names those that it probably asks for next. A run is a
//! function of its plan, and only the runs that are asked for count. So the result and the cost do not depend on the
//! number of threads.

use std::cell::{Cell, OnceCell, RefCell};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::AnyWorld;
use stormglass_replay::internal::{Clues, Symptom};
use stormglass_simulator::{Deviation, Outcome, Replayed};

use super::helper::{Attempt, Helper, Made, Mode};
use crate::clock::Stopwatch;
use crate::tested::Tested;

/// Quicker runs take no longer than handing them to another thread.
const SLOW: Duration = Duration::from_micros(500);

/// The resources for shrinking one failure.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Effort {
    /// Limit of the [cost](stormglass_simulator::Isolation::cost) of all runs.
    pub(crate) cost: u64,
    pub(crate) threads: usize,
    /// Shrinking [ends soon](super::patience) after its last gain.
    pub(crate) ends_soon: bool,
}

/// The plans that are probably run next, each with its limit of events.
pub(crate) type Ahead<'a> = &'a mut dyn Iterator<Item = (Vec<Deviation>, u64)>;

/// The runs for one failure.
pub(crate) struct Runs<'w> {
    world: &'w (dyn AnyWorld + 'w),
    limit: u64,
    pub(super) ends_soon: bool,
    spent: Cell<u64>,
    helpers: Vec<Helper>,
    /// The latest run of this thread took long enough to use the helpers.
    is_slow: Cell<bool>,
    /// The latest runs of the helpers.
    ready: RefCell<Vec<(Attempt, Made)>>,
    /// The symptom of the first run, if runs are expensive.
    symptom: OnceCell<Symptom>,
}

impl<'w> Runs<'w> {
    /// Runs on this thread, at any cost.
    pub(crate) fn unlimited(world: &'w dyn AnyWorld) -> Self {
        world.use_snapshots();
        let (ends_soon, spent, helpers, is_slow, ready, symptom) = Default::default();
        Runs { world, limit: u64::MAX, ends_soon, spent, helpers, is_slow, ready, symptom }
    }

    /// Does some work with these resources. The world must be within the tolerance of the scenario.
    pub(crate) fn with<T>(
        (scenario, world): (Tested<'_>, &'w dyn AnyWorld),
        effort: Effort,
        work: impl FnOnce(&Runs<'w>) -> T,
    ) -> T {
        std::thread::scope(|scope| {
            let helpers = (1..effort.threads).map_while(|_| Helper::start(scope, scenario));
            let Effort { cost: limit, ends_soon, .. } = effort;
            work(&Runs { limit, ends_soon, helpers: helpers.collect(), ..Runs::unlimited(world) })
        })
    }

    pub(crate) fn world(&self) -> &'w (dyn AnyWorld + 'w) {
        self.world
    }

    /// The cost of the runs so far.
    pub(super) fn spent(&self) -> u64 {
        self.spent.get()
    }

    /// True if the runs so far have cost less than this percentage of the limit.
    pub(crate) fn is_below(&self, percent: u64) -> bool {
        self.spent.get() < self.limit / 100 * percent
    }

    /// The number of runs of so many events that the whole limit allows.
    pub(crate) fn affordable(&self, events: u64) -> u64 {
        self.limit / self.world.cost(events)
    }

    /// Counts a run of so many events.
    pub(crate) fn count(&self, events: u64) {
        self.spent.update(|spent| spent.saturating_add(self.world.cost(events)));
    }

    /// Demands the symptom of the first run from all smaller ones.
    pub(super) fn keep(&self, symptom: Symptom) {
        self.symptom.get_or_init(|| symptom);
    }

    /// True if a failing plan has the symptom that is kept. It takes a further run, unless that symptom is empty.
    pub(super) fn shows_symptom(&self, seed: u64, plan: &[Deviation]) -> bool {
        self.symptom.get().filter(|it| !it.is_empty()).is_none_or(|kept| {
            let Clues { replayed, symptom, .. } = Clues::of(self.world, seed, plan);
            self.count(replayed.outcome.events);
            kept.is_in(&symptom)
        })
    }

    /// See [`AnyWorld::replay`].
    pub(crate) fn replay(
        &self,
        seed: u64,
        plan: &[Deviation],
        most: u64,
        ahead: Ahead,
    ) -> Replayed {
        let ahead = &mut ahead.map(|(plan, most)| (plan, most, Mode::Plain));
        self.make(seed, (plan, most, &Mode::Plain), ahead).replayed()
    }

    /// The outcome of a plan, if the world has snapshots of it without its last deviation. The plans ahead differ
    /// from it in their last deviation only.
    pub(crate) fn extend(&self, seed: u64, plan: &[Deviation], most: u64, ahead: Ahead) -> Outcome {
        let ahead = &mut ahead.map(|(plan, most)| (plan, most, Mode::Extended));
        self.make(seed, (plan, most, &Mode::Extended), ahead).outcome
    }

    /// Makes the run of a plan with its limit of events.
    pub(super) fn make(
        &self,
        seed: u64,
        wanted @ (plan, most, mode): (&[Deviation], u64, &Mode),
        ahead: &mut dyn Iterator<Item = (Vec<Deviation>, u64, Mode)>,
    ) -> Made {
        let run = || mode.run(self.world, seed, plan, most);
        let mut ready = self.ready.borrow_mut();
        let is_wanted = |(one, _): &(Attempt, Made)| {
            one.seed == seed && (&one.plan[..], one.most_events, &one.mode) == wanted
        };
        let made = match ready.iter().position(is_wanted) {
            Some(place) => ready.swap_remove(place).1,
            None if self.helpers.is_empty() => run(),
            None => {
                let helpers = self.helpers.iter().filter(|_| self.is_slow.get());
                let attempts = ahead.map(|(plan, most_events, mode)| Attempt {
                    seed,
                    plan,
                    most_events,
                    mode,
                });
                let busy = Vec::from_iter(helpers.zip(attempts));
                busy.iter().for_each(|(helper, attempt)| helper.begin(self.world, attempt));
                let watch = Stopwatch::start();
                let made = run();
                self.is_slow.set(watch.elapsed() >= SLOW);
                // No helper runs while the shrinker works: a new process would copy the locks that it holds.
                let ended = |(helper, attempt): (&Helper, _)| Some((attempt, helper.end()?));
                *ready = busy.into_iter().filter_map(ended).collect();
                made
            }
        };
        self.count(made.outcome.events);
        made
    }
}
