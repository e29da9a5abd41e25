//! Runs that continue from a snapshot or a kept start.

use serde::de::DeserializeOwned;
use stormglass_simulator::internal::{Anchored, Start};
use stormglass_simulator::{Deviation, Outcome, Replayed};

use super::{Isolated, portable};
use crate::dynamic::pausable::Order;
use crate::dynamic::queries::{Query, Wanted};
use crate::dynamic::runs::{Traced, Until};
use crate::dynamic::totals::Totals;

/// Most deviations of a plan whose run is remembered.
const LONGEST_REMEMBERED: usize = 200;

impl Isolated<'_> {
    /// Makes a run from a snapshot, if they are in use for it.
    pub(super) fn resume(&self, order: Order<&[Deviation]>) -> Option<Anchored> {
        let uses_snapshots = match order.plan {
            Some(_) => self.reuses_processes.get(),
            None => self.scenario.seeds_per_start() > 1,
        };
        let mut stack = self.stack.as_ref().filter(|_| uses_snapshots)?.borrow_mut();
        let known = &*self.known.borrow();
        let kept = || self.starts.get()?.open_stack(&self.start_of(&order)?, known);
        let json = order.clone().with_plan(|plan| portable(&*self.here, plan));
        let (replayed, totals, plan, swept) = stack.run(json, known, &kept)?;
        self.swept.set(swept);
        self.failing_plan.set(plan);
        self.totals.borrow_mut().add(totals);
        Some(replayed)
    }

    fn start_of(&self, order: &Order<&[Deviation]>) -> Option<Start> {
        if let Some(plan) = order.plan {
            return Some(Start::of(self.scenario, order.seed, plan));
        }
        let world = self.scenario.world_here(self.beyond);
        world.continue_after(&self.known.borrow());
        world.select_swept(order.swept);
        world.draw_start(Some(order.seed))
    }

    /// Makes the run of a plan in a copy of its kept start, if it has one.
    pub(super) fn ask<T: DeserializeOwned>(
        &self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
        wanted: Wanted,
    ) -> Option<T> {
        let (starts, start) = (self.starts.get()?, Start::of(self.scenario, seed, plan));
        let query = Query::Plan { seed, plan: portable(&*self.here, plan), most_events, wanted };
        Some(self.counted(starts.ask(&start, &query)?.0))
    }

    /// The same for a usual seed. Returns its plan in JSON.
    pub(super) fn ask_for_seed(&self, seed: u64) -> Option<(Outcome, String)> {
        let is_usual = self.selected.get().is_none() && self.known.borrow().is_empty();
        let starts =
            self.starts.get().filter(|_| is_usual && self.scenario.seeds_per_start() > 1)?;
        let start = self.start_of(&Order::new(seed, None, u64::MAX))?;
        Some(self.counted(starts.ask(&start, &Query::Seed { seed, profile: starts.profile() })?.0))
    }

    fn counted<T>(&self, (result, totals): (T, Totals)) -> T {
        self.totals.borrow_mut().add(totals);
        result
    }

    pub(super) fn ask_for_trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Option<Traced> {
        let (Until::Events(most) | Until::Exactly(most)) = until else { return None };
        let (ends_exactly, digests) = (matches!(until, Until::Exactly(_)), digests.map(Into::into));
        self.ask(seed, plan, most, Wanted::Trace { ends_exactly, digests })
    }

    /// [`resume`](Isolated::resume) for a plan. An expensive run is not made twice.
    pub(super) fn resume_plan(
        &self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
    ) -> Option<Replayed> {
        let resume = || Some(self.resume(Order::new(seed, Some(plan), most_events))?.replayed);
        if plan.len() > LONGEST_REMEMBERED || !self.scenario.is_expensive() {
            return resume();
        }
        let key = (seed, portable(&*self.here, plan));
        let is_whole = |run: &Replayed| run.outcome.events < most_events;
        let earlier = self.remembered.borrow().get(&key).cloned().filter(is_whole);
        let replayed = earlier.or_else(resume)?;
        if is_whole(&replayed) {
            self.remembered.borrow_mut().insert(key, replayed.clone());
        }
        Some(replayed)
    }
}
