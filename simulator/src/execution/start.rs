//! The warm-up that several seeds [share](crate::internal::AnyHooks::seeds_per_start). It runs once, and copies of its process continue
//! with one run each.
//!
//! A seed draws an outcome for each message, timer and flush of the warm-up, without any effect. So the shared
//! warm-up notes these questions, and each seed is asked them afterwards.

use std::time::Duration;

use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{NodeId, Sites};

use super::underway::{Course, Underway, Watched};
use super::{Plan, Spec};
use crate::decisions::deviation::Deviation;
use crate::decisions::{Decisions, FlushOutcome, Passage};
use crate::faults::{Fate, Onset};
use crate::run::Run;
use crate::strategy::timing::Timing;
use crate::world::disk::RecordOutcome;
use crate::{Event, Scenario, World};

/// The part of a run that decides its warm-up.
#[derive(Debug, Hash)]
pub struct Start {
    seed: u64,
    settings: Vec<Deviation>,
}

impl Start {
    /// The start of the run of a list.
    pub fn of(scenario: &dyn crate::any::AnyScenario, seed: u64, plan: &[Deviation]) -> Start {
        let logged = Timing::of(scenario.hooks().strategy(), plan).seeds_per_start;
        let sharing = logged.unwrap_or(scenario.hooks().seeds_per_start().max(1).into());
        let settings = plan.iter().filter(|it| is_setting(it)).cloned().collect();
        Start { seed: seed - seed % sharing, settings }
    }

    /// Its knobs, wrong clocks and known failures.
    pub fn settings(&self) -> &[Deviation] {
        &self.settings
    }

    /// The positions of these settings in a list.
    pub fn positions_in(plan: &[Deviation]) -> impl Iterator<Item = usize> {
        (0..plan.len()).filter(|position| is_setting(&plan[*position]))
    }
}

/// The decisions for which a warm-up has asked.
#[derive(Default)]
pub(super) struct Questions(Vec<Question>);

enum Question {
    Message(NodeId, NodeId, &'static str),
    Timer(NodeId, &'static str),
    Flush(NodeId),
    Record(NodeId, u32),
    /// Only this outcome has an effect in a warm-up, on a program that exits there.
    Torn,
}

/// No client asks in a warm-up, and no buggify point counts.
impl Decisions for Questions {
    fn message(&mut self, from: NodeId, to: NodeId, kind: &'static str) -> Fate {
        self.0.push(Question::Message(from, to, kind));
        Fate::Dull
    }

    fn timer(&mut self, node: NodeId, kind: &'static str) -> Duration {
        self.0.push(Question::Timer(node, kind));
        Duration::ZERO
    }

    fn flush(&mut self, node: NodeId, _: bool) -> FlushOutcome {
        self.0.push(Question::Flush(node));
        FlushOutcome::default()
    }

    fn record(&mut self, node: NodeId, nth: u32) -> RecordOutcome {
        self.0.push(Question::Record(node, nth));
        RecordOutcome::Sound
    }

    fn torn(&mut self, _: NodeId, _: u32, _: u32) -> Option<u32> {
        self.0.push(Question::Torn);
        None
    }

    fn client_link(&mut self, _: Passage) -> Fate {
        Fate::Dull
    }

    fn sites(&mut self) -> Option<&mut Sites> {
        None
    }

    fn fired(&mut self, _: &FiredPoint) {}
}

/// True for a deviation that has an effect from the start of a run.
pub(crate) fn is_setting(deviation: &Deviation) -> bool {
    match deviation {
        Deviation::Nodes { .. } | Deviation::Beyond => true,
        Deviation::Knob(knob) => !knob.changes_only_end(),
        _ => matches!(deviation.onset(), Some(Onset::Start(_))),
    }
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// The start of a run.
    pub fn start_for(&mut self, spec: &Spec<'_>) -> Start {
        if let Plan::Listed(list, _) = spec.plan {
            return Start::of(self.scenario, spec.seed, list);
        }
        self.sites = self.draw(spec).sites;
        Start::of(self.scenario, spec.seed, &self.cluster.plan)
    }

    /// True if a run may continue a warm-up that it has not made itself. Aimed faults learn from the steps of the warm-up.
    pub fn shares_start(&self, spec: &Spec<'_>) -> bool {
        spec.list().is_some() || !self.aims && self.seeds_per_start > 1
    }

    /// Runs a warm-up, which can [continue as](World::continue_as) any run with this start. Returns nothing if no run can
    /// continue from it.
    pub fn warm_up(&mut self, start: &Start, watch: Watched<S>) -> Option<Underway> {
        self.take_plan(start.settings.iter());
        let (mut course, bound) = (Course::Warm(Questions::default()), self.settings.max_events);
        let mut goes_on = true;
        self.guard(|world| {
            let mut run = Run::new(world, course.decider(), watch);
            run.begin(start.seed, bound);
            run.world.cluster.nodes.iter_mut().for_each(|node| node.losable = true);
            while goes_on && run.cluster.queue.next_time() < Some(run.cluster.warm) {
                goes_on = run.next_event() && run.failure.is_none();
            }
        });
        let is_torn = |question: &Question| matches!(question, Question::Torn);
        let may_tear = matches!(&course, Course::Warm(it) if it.0.iter().any(is_torn));
        let is_shared = goes_on && self.failure.is_none() && self.events > 0 && !may_tear;
        is_shared.then_some(Underway { course, bound, is_over: false })
    }

    /// Lets the run under way follow the plan that was just set.
    pub(super) fn queue_drawn(&mut self) {
        self.set_phases();
        let count = self.cluster.plan.len();
        self.applied.resize(count, false);
        self.cluster.unhealed.clear();
        (0..count).for_each(|position| self.note_unhealed(position));
        self.queue_planned(&Vec::from_iter(0..count));
    }

    /// Makes a warm-up that of the run whose plan was just set.
    pub(super) fn take_over(
        &mut self,
        Questions(questions): &Questions,
        seed: u64,
        course: &mut Course,
        mut watch: Watched<S>,
    ) {
        self.seed = seed;
        let of_settings =
            std::mem::replace(&mut self.applied, vec![false; self.cluster.plan.len()]);
        for (position, is_applied) in Start::positions_in(&self.cluster.plan).zip(of_settings) {
            self.applied[position] = is_applied;
        }
        for (node, id) in self.cluster.nodes.iter_mut().zip(0..) {
            node.losable = self.planner.victims.contains(&NodeId(id));
        }
        self.queue_drawn();
        let (is_losable, mut asked) =
            (|node: NodeId| self.cluster.nodes[node.index()].losable, course.decider());
        for question in questions {
            match *question {
                Question::Message(from, to, kind) => _ = asked.message(from, to, kind),
                Question::Timer(node, kind) => _ = asked.timer(node, kind),
                Question::Flush(node) => _ = asked.flush(node, is_losable(node)),
                Question::Record(node, nth) if is_losable(node) => _ = asked.record(node, nth),
                Question::Record(..) | Question::Torn => {}
            }
        }
        if let Some(sites) = asked.sites() {
            sites.pause(self.cluster.paced.is_paused);
        }
        for (position, deviation) in self.cluster.plan.iter().enumerate() {
            if matches!(deviation, Deviation::Knob(knob) if knob.changes_only_end()) {
                self.applied[position] = true;
                watch.iter_mut().for_each(|it| it.event(&self.cluster, Event::Struck(position)));
            }
        }
    }
}
