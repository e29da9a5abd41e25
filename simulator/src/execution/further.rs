//! Lets another seed draw the rest of a run: its faults, its requests, and the random numbers of its nodes.

use std::collections::BTreeMap;
use std::mem::{replace, take};

use stormglass_machine::{NodeId, Time};

use super::drawn::Drawn;
use super::underway::{Course, Underway};
use super::{Further, RunSpec};
use crate::decisions::deviation::Deviation;
use crate::decisions::{Layers, Recorder, Search};
use crate::faults::Lies;
use crate::world::node::node_rng;
use crate::world::queued::QueuedEvent;
use crate::{Scenario, World};

impl<S: Scenario> World<'_, S> {
    pub(super) fn go_further(&mut self, run: &mut Underway, further: Further) {
        if let Course::Drawn(drawn) = &mut run.course {
            self.return_sites(drawn);
        }
        let (drawn, plan, victims) = self.draw_beside(further.seed);
        // The run keeps its faulty nodes.
        let mut drawn =
            drawn.with_lies(Lies::of(further.seed, &self.cluster.plan, self.settings.storm));
        if let Some(sites) = &mut drawn.sites {
            sites.pause(self.cluster.paced.is_paused);
            if self.events > 0 && !self.cluster.in_fault_phase() {
                sites.close();
            }
        }
        let decisions = Recorder::new(Layers { listed: None, drawn });
        self.seed = further.seed;
        for (slot, id) in self.cluster.nodes.iter_mut().zip(0..) {
            slot.rng = node_rng(further.seed, NodeId(id), slot.boot);
        }
        self.guard(|world| world.continue_with(plan, victims));
        let spec = RunSpec { further: Some(further), ..RunSpec::of_seed(further.seed) };
        run.course = Course::Drawn(Box::new(Drawn { decisions, spec, paused_at: 0 }));
        run.is_over = self.failure.is_some();
    }

    /// Draws the decisions, the plan and the victims of a seed, and keeps the plan of the run under way.
    fn draw_beside(&mut self, seed: u64) -> (Search, Vec<Deviation>, Vec<NodeId>) {
        let (plan, victims) = (take(&mut self.cluster.plan), take(&mut self.planner.victims));
        let search = self.draw_rest(seed, self.cluster.extension());
        self.cluster.requests.keep_all(&mut self.cluster.plan);
        (search, replace(&mut self.cluster.plan, plan), replace(&mut self.planner.victims, victims))
    }

    /// Replaces all that is still to come of the plan by another plan, which may destroy the data of these victims.
    fn continue_with(&mut self, plan: Vec<Deviation>, victims: Vec<NodeId>) {
        self.planner.admit_victims(self.scenario, self.cluster.count(), victims);
        for node in &self.planner.victims {
            self.cluster.nodes[node.index()].losable = true;
        }
        // The order of events at one time is that of a run that has the new ones from the start.
        let (mut starts, mut end, mut others) = (Vec::new(), None, Vec::new());
        while let Some((time, event)) = self.cluster.queue.pop() {
            match event {
                QueuedEvent::Planned(_) => {}
                QueuedEvent::Heal | QueuedEvent::Start { boot: 0, .. } => {
                    starts.push((time, event));
                }
                QueuedEvent::End => end = Some((time, event)),
                _ => others.push((time, event)),
            }
        }
        self.cluster.queue.clear_at(self.cluster.now);
        starts.into_iter().for_each(|(time, event)| self.cluster.queue.push(time, event));
        let now = (self.cluster.now, self.events == 0);
        for (at, deviation) in to_come(plan, now, self.cluster.count(), &self.cluster.plan) {
            self.cluster.queue.push(at, QueuedEvent::Planned(self.cluster.plan.len()));
            self.cluster.plan.push(deviation);
            self.applied.push(false);
        }
        let others = end.into_iter().chain(others);
        others.for_each(|(time, event)| self.cluster.queue.push(time, event));
    }
}

/// The requests and episodes of a plan that begin later, with their times. Those at this moment do so as well if
/// it `is_first`. Those of nodes that do not exist are left out.
fn to_come(
    plan: Vec<Deviation>,
    (now, is_first): (Time, bool),
    count: u32,
    asked: &[Deviation],
) -> Vec<(Time, Deviation)> {
    let begins = |deviation: Deviation| {
        let at = Time::ZERO + deviation.at()?;
        let is_to_come = at > now || at == now && is_first;
        let exists = deviation.last_node().is_none_or(|node| node.0 < count);
        (is_to_come && exists).then_some((at, deviation))
    };
    let mut plan = plan.into_iter().filter_map(begins).collect();
    number_requests(asked, &mut plan);
    plan
}

/// Numbers the requests of a plan anew, for clients that have already asked those of another plan.
fn number_requests(asked: &[Deviation], plan: &mut Vec<(Time, Deviation)>) {
    // For each client, the number of its next request.
    let mut next = BTreeMap::new();
    for deviation in asked {
        if let Deviation::Request { client, nth, .. } = deviation {
            let next = next.entry(*client).or_insert(0);
            *next = nth.saturating_add(1).max(*next);
        }
    }
    plan.retain_mut(|(_, deviation)| {
        if let Deviation::Request { client, nth, .. } = deviation {
            let next = next.entry(*client).or_insert(0);
            // A hostile log may have used up the numbers.
            let Some(after) = next.checked_add(1) else { return false };
            (*nth, *next) = (*next, after);
        }
        true
    });
}
