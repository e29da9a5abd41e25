//! A swept run that pauses just before its faults, and then continues as any other with the same beginning.
//!
//! The plans of such runs differ only after the requests that they share, so those keep their positions.

use std::time::Duration;

use stormglass_machine::Time;

use crate::decisions::{Decider, Recorder, Search};
use crate::run::Run;
use crate::strategy::places::Aims;
use crate::strategy::sweep::{SEED, SweptRun};
use crate::world::modes::Outcome;
use crate::world::shared_start::{SharedStart, is_setting};
use crate::{Deviation, Scenario, World};

/// Fewest system calls before each pause of a run, with those that it has inherited. A snapshot costs about as much time as the
/// first number. But each also keeps the memory that the next one changes, so further ones must save more.
const FEWEST_CALLS: [u64; 4] = [250, 2_000, 4_000, 8_000];

/// A swept run that has begun in a [`World`].
pub struct SweptUnderway {
    run: SweptRun,
    decisions: Recorder<Search>,
    /// Number of the deviations that were drawn. Those of the faults follow them.
    drawn: usize,
    pauses: usize,
    /// Number of the system calls since the last pause.
    calls: u64,
    /// The latest count of each node, which a restart resets.
    counts: Vec<u64>,
    is_over: bool,
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Continues a warm-up with a swept run.
    pub fn begin_swept(&mut self, start: &SharedStart, run: SweptRun) -> SweptUnderway {
        let mut decisions = Recorder::new(self.draw_swept(run));
        self.take_over(start, SEED, &mut decisions);
        let (drawn, counts) = (self.cluster.plan.len(), Vec::from_iter(self.calls_of_nodes()));
        SweptUnderway { run, decisions, drawn, pauses: 0, calls: 0, counts, is_over: false }
    }

    fn draw_swept(&mut self, run: SweptRun) -> Search {
        self.select_swept(Some(run));
        let search = self.draw(SEED);
        self.cluster.requests.keep_all(&mut self.cluster.plan);
        search
    }

    fn calls_of_nodes(&self) -> impl Iterator<Item = u64> {
        let calls = self.scenario.program_info().map(|info| info.calls);
        let nodes = self.cluster.nodes.iter();
        nodes.map(move |node| calls.zip(node.machine.as_ref()).map_or(0, |(calls, it)| calls(it)))
    }

    /// Runs to the next pause that is worth a snapshot. False if there is none.
    pub fn run_to_fault(&mut self, swept: &mut SweptUnderway) -> bool {
        for fault in swept.run.beginnings() {
            self.run_before(swept, Time::ZERO + fault);
            let is_worth = FEWEST_CALLS.get(swept.pauses).is_some_and(|it| swept.calls >= *it);
            if is_worth && !swept.is_over && self.has_only_shared_past(swept) {
                (swept.calls, swept.pauses) = (0, swept.pauses + 1);
                return true;
            }
        }
        false
    }

    fn run_before(&mut self, swept: &mut SweptUnderway, time: Time) {
        let SweptUnderway { decisions, calls, counts, is_over, .. } = swept;
        self.guard(|world| {
            let mut run = Run::new(world, Decider::Other(decisions), None);
            while !*is_over && run.failure.is_none() && run.cluster.queue.next_time() < Some(time) {
                *is_over = !run.next_event();
                for (count, earlier) in run.calls_of_nodes().zip(&mut *counts) {
                    *calls += count.checked_sub(*earlier).unwrap_or(count);
                    *earlier = count;
                }
            }
        });
        *is_over |= self.failure.is_some();
    }

    /// False if a drawn deviation has had an effect whose position differs between runs, such as a planned restart.
    fn has_only_shared_past(&self, swept: &SweptUnderway) -> bool {
        let plan = &self.cluster.plan[..swept.drawn];
        let shared = plan.iter().take_while(|it| is_setting(it)).count() + swept.run.requests();
        let is_due = |it: &Deviation| it.at().is_some_and(|at| at <= self.elapsed());
        plan.iter().zip(&self.applied).skip(shared).all(|(it, applied)| !applied && !is_due(it))
    }

    fn elapsed(&self) -> Duration {
        self.cluster.now.since(Time::ZERO)
    }

    /// True if another run would have been the same up to this pause.
    pub fn can_sweep_on_as(&self, swept: &SweptUnderway, other: &SweptRun) -> bool {
        swept.run.parts_from(other).is_some_and(|time| self.elapsed() < time)
    }

    /// Continues a paused run as one that it [can continue as](World::can_sweep_on_as).
    pub fn sweep_on_as(&mut self, swept: &mut SweptUnderway, other: SweptRun) {
        if !swept.run.has_plan_of(&other) {
            // The run keeps its own decisions, which have counted the events so far.
            self.draw_swept(other);
            swept.drawn = self.cluster.plan.len();
            self.queue_drawn();
        }
        swept.run = other;
        self.select_swept(Some(other));
        let sites = swept.decisions.inner.sites.as_mut();
        if let Some(aims) = sites.and_then(|sites| sites.search_state_mut::<Aims>()) {
            aims.phase.end = self.cluster.heal.since(Time::ZERO);
            aims.sweep.iter_mut().for_each(|tracker| tracker.continue_as(other));
        }
    }

    /// Runs to the end. The result is that of [`search_from`](World::search_from).
    pub fn finish_swept(&mut self, swept: SweptUnderway) -> (Outcome, Option<Vec<Deviation>>) {
        let SweptUnderway { mut decisions, is_over, .. } = swept;
        if !is_over {
            self.guard(|world| Run::new(world, Decider::Other(&mut decisions), None).finish());
        }
        let plan = self.failing_plan(&decisions).filter(|_| self.scenario.is_expensive());
        self.sites = decisions.inner.sites;
        self.count_run();
        (self.outcome(), plan)
    }

    /// The [types](crate::internal::strategy::sweep::Workload::requests) of the requests in the fault phase of a list.
    pub fn swept_types(&self, plan: &[Deviation]) -> Vec<u32> {
        let end = Deviation::end_of_faults(plan, &self.settings);
        let type_of = |deviation: &Deviation| match deviation {
            Deviation::Request { at, request, .. } if *at <= end => {
                self.scenario.last_requests()?.type_of(&self.cluster.requests[request])
            }
            _ => None,
        };
        plan.iter().filter_map(type_of).collect()
    }
}
