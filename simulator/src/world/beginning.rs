//! The beginning of a run: its settings, and the first content of its event queue.

use stormglass_machine::{NodeId, Time};

use crate::decisions::deviation::Deviation;
use crate::faults::{FAULTY_NODE, LOAD, Onset, Setting, WrongClock, load_gap};
use crate::strategy::Outage;
use crate::strategy::timing::INSTANT_WORK;
use crate::world::clock::Clock;
use crate::world::cluster::Cluster;
use crate::world::queued::QueuedEvent;
use crate::world::run_hash::Chain;
use crate::{Scenario, World};

impl<S: Scenario> World<'_, S> {
    /// Fills the event queue of a new run from `self.cluster.plan`.
    #[inline(never)]
    pub(crate) fn begin(&mut self, seed: u64, most_events: u64) {
        let fewest = *self.scenario.nodes().start();
        let count = Deviation::cluster_size(&self.cluster.plan).unwrap_or(fewest);
        self.cluster.reset(seed, count, Time::MAX);
        self.set_phases();
        self.ghost = S::Ghost::default();
        self.chain = Chain::default();
        self.events = 0;
        // A step that panicked has left some.
        self.effects.clear();
        self.set_bounds(most_events);
        self.failure = None;
        self.excused.clear();
        self.undecided.set(0);
        self.tolerated.clear();
        self.seed = seed;
        self.unseen.clear();
        if !self.cluster.beyond {
            self.unseen.extend(0..self.sometimes.len());
        }
        self.applied.clear();
        self.applied.resize(self.cluster.plan.len(), false);
        for node in &self.planner.victims {
            self.cluster.nodes[node.index()].losable = true;
        }
        // Before all other events of that time: a request then belongs to the recovery phase.
        self.cluster.queue.push(self.cluster.heal, QueuedEvent::Heal);
        for node in self.cluster.ids() {
            self.cluster.queue.push(Time::ZERO, QueuedEvent::Start { node, boot: 0 });
        }
        let mut date = self.scenario.start_date();
        for position in 0..self.cluster.plan.len() {
            self.begin_deviation(position, &mut date);
        }
        (0..self.cluster.plan.len()).for_each(|position| self.note_unhealed(position));
        for (node, id) in self.cluster.nodes.iter_mut().zip(0..) {
            node.clock.start_on(date + self.scenario.hooks().clock_lead(NodeId(id)));
        }
        self.cluster.queue.push(self.planned_end(), QueuedEvent::End);
        if let Some(gap) = self.cluster.made.gap {
            let first = Time::ZERO + self.scenario.warm_up() + gap;
            self.cluster.queue.push(first, QueuedEvent::Load { nth: 0 });
        }
    }

    /// Applies a setting of the plan, or queues a request or an episode. A knob may change the `date` of the start.
    fn begin_deviation(&mut self, position: usize, date: &mut Time) {
        let count = self.cluster.count();
        let Cluster { plan, nodes, queue, knobs, made, .. } = &mut self.cluster;
        let deviation = &plan[position];
        // A list for a larger cluster may name nodes that do not exist.
        if deviation.last_node().is_some_and(|node| node.0 >= count) {
            return;
        }
        match (deviation, deviation.onset()) {
            (&Deviation::Request { at, .. }, _) | (_, Some(Onset::At(at, _))) => {
                queue.push(Time::ZERO + at, QueuedEvent::Planned(position));
            }
            (_, Some(Onset::Start(Setting::Clock(clock)))) => {
                let &WrongClock { node, ahead_ns, drift_ppm } = clock;
                nodes[node.index()].clock = Clock { ahead_ns, drift_ppm, ..Clock::default() };
                self.applied[position] = true;
            }
            (_, Some(Onset::Start(Setting::Knob(knob)))) => {
                *date = knob.start_date().unwrap_or(*date);
                self.applied[position] = match knob.name.as_str() {
                    _ if knob.start_date().is_some() || knobs.turn(&knob.name, knob.value) => true,
                    INSTANT_WORK => {
                        knobs.is_work_instant = true;
                        true
                    }
                    _ if knob.changes_only_end() => true,
                    _ if knob.keeps_log() => self.scenario.hooks().strategy().is_some(),
                    LOAD if made.gap.is_none() && self.scenario.load().is_some() => {
                        made.gap = load_gap(knob.value);
                        made.gap.is_some()
                    }
                    FAULTY_NODE => {
                        let servers = self.scenario.hooks().server_count(count);
                        knobs.add_faulty(knob.value, servers, self.scenario.most_faulty(count))
                    }
                    _ => false,
                };
            }
            (_, Some(Onset::Heal(..) | Onset::Event(_) | Onset::Start(Setting::KnownFailure))) => {}
            (_, None) => self.applied[position] = true,
        }
    }

    /// Notes a deviation of the plan that outlasts the fault phase, if enough nodes heal without its own. Otherwise it
    /// has no effect: the shrinker may have made the cluster smaller, or the code may have changed.
    pub(crate) fn note_unhealed(&mut self, position: usize) {
        let (deviation, count) = (&self.cluster.plan[position], self.cluster.count());
        let Some(Onset::Heal(nodes, _)) = deviation.onset() else { return };
        let left = self.cluster.core().filter(|node| nodes.binary_search(node).is_err()).count();
        let strategy = self.scenario.hooks().strategy();
        let may_be_out =
            |node: &NodeId| strategy.is_none_or(|it| self.cluster.admits(it, *node, Outage::Crash));
        if deviation.last_node().is_none_or(|node| node.0 < count)
            && nodes.iter().all(may_be_out)
            && self.scenario.core(count).is_some_and(|core| left >= core as usize)
        {
            self.cluster.unhealed.push(position);
        }
    }
}
