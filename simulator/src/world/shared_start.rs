//! The warm-up that several seeds [share](Scenario::seeds_per_start). It runs once, and copies of its process continue
//! with one seed or one list each.
//!
//! A seed draws an outcome for each message, timer and flush of the warm-up, without any effect. So the shared
//! warm-up notes these questions, and each seed is asked them afterwards.

use std::time::Duration;

use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{NodeId, Sites};

use crate::decisions::deviation::Deviation;
use crate::decisions::{Decider, Decisions, FlushOutcome, Passage, Recorder, Search};
use crate::faults::{Fate, Onset};
use crate::run::Run;
use crate::strategy::timing::Timing;
use crate::world::disk::RecordOutcome;
use crate::world::modes::Outcome;
use crate::{Event, Recorded, Scenario, Watch, World};

/// The part of a run that decides its warm-up.
#[derive(Debug)]
pub struct Start {
    seed: u64,
    settings: Vec<Deviation>,
}

impl Start {
    /// The start of the run of a list.
    pub fn of(scenario: &dyn crate::any::AnyScenario, seed: u64, plan: &[Deviation]) -> Start {
        let logged = Timing::of(scenario.strategy(), plan).seeds_per_start;
        let sharing = logged.unwrap_or(scenario.seeds_per_start().max(1).into());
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

/// A warm-up that has run in a [`World`].
pub struct SharedStart(Vec<Question>);

enum Question {
    Message(NodeId, NodeId, &'static str),
    Timer(NodeId, &'static str),
    Flush(NodeId),
    Record(NodeId, u32),
    /// Only this outcome has an effect in a warm-up, on a program that exits there.
    Torn,
}

/// No client asks in a warm-up, and no buggify point counts.
impl Decisions for SharedStart {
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
    /// The seed that decides the warm-up of a seed.
    pub fn start_of(&self, seed: u64) -> u64 {
        seed - seed % self.seeds_per_start
    }

    /// The start of a seed. Without a seed, the start of the fault-free run.
    pub fn draw_start(&mut self, seed: Option<u64>) -> Start {
        self.sites = match seed {
            Some(seed) => self.draw(seed).sites,
            None => self.draw_as(0, None, None).sites,
        };
        Start::of(self.scenario, seed.unwrap_or(0), &self.cluster.plan)
    }

    /// Runs a warm-up, from which the next replay, fault-free run or [shared start](World::run_shared_start) continues.
    /// That run must have this start. Returns false if no run can continue.
    pub fn warm_up(&mut self, start: &Start, watch: &mut dyn Watch<S::Machine>) -> bool {
        self.take_plan(start.settings.iter());
        self.warmed = self.run_settings(start.seed, Some(watch));
        self.warmed.is_some()
    }

    /// Runs the warm-up of a seed. Returns nothing if other seeds cannot continue from it.
    pub fn run_shared_start(&mut self, seed: u64) -> Option<SharedStart> {
        // Aimed faults learn from the steps of the warm-up.
        if self.aims || self.seeds_per_start == 1 {
            return None;
        }
        self.warmed.take().or_else(|| {
            self.sites = self.draw(seed).sites;
            self.cluster.plan.retain(is_setting);
            self.run_settings(seed, None)
        })
    }

    /// Runs the warm-up of a plan that has only settings.
    fn run_settings(
        &mut self,
        seed: u64,
        watch: Option<&mut dyn Watch<S::Machine>>,
    ) -> Option<SharedStart> {
        let (mut start, mut goes_on) = (SharedStart(Vec::new()), true);
        self.guard(|world| {
            let mut run = Run::new(world, Decider::Other(&mut start), watch);
            run.begin(seed, run.settings.max_events);
            run.world.cluster.nodes.iter_mut().for_each(|node| node.losable = true);
            while goes_on && run.cluster.queue.next_time() < Some(run.cluster.warm) {
                goes_on = run.next_event() && run.failure.is_none();
            }
        });
        let may_tear = start.0.iter().any(|question| matches!(question, Question::Torn));
        (goes_on && self.failure.is_none() && self.events > 0 && !may_tear).then_some(start)
    }

    /// Continues a warm-up with any seed that shares it. The same run as that of [`search`](World::search).
    ///
    /// Also returns the deviations of an expensive run that fails, which saves the run of [`record_plan`](World::record_plan).
    pub fn search_from(
        &mut self,
        start: &SharedStart,
        seed: u64,
    ) -> (Outcome, Option<Vec<Deviation>>) {
        let mut plan = None;
        self.sites = if self.scenario.is_expensive() {
            let recorder = self.record_from(start, seed);
            plan = self.failing_plan(&recorder);
            recorder.inner.sites
        } else {
            let mut search = self.draw(seed);
            self.finish_from(start, seed, Decider::Search(&mut search));
            search.sites
        };
        self.count_run();
        (self.outcome(), plan)
    }

    /// [`record_plan`](World::record_plan) after a [warm-up](World::warm_up). Returns nothing if the seed needs its own.
    pub fn record_from_warm_up(&mut self, seed: u64) -> Option<Recorded> {
        let start = self.run_shared_start(seed)?;
        let Recorder { inner, recorded, .. } = self.record_from(&start, seed);
        self.count_scope();
        self.sites = inner.sites;
        let deviations = [&self.cluster.plan[..], &recorded].concat();
        Some(Recorded { outcome: self.outcome(), deviations })
    }

    fn record_from(&mut self, start: &SharedStart, seed: u64) -> Recorder<Search> {
        let mut recorder = Recorder::new(self.draw(seed));
        self.cluster.requests.keep_all(&mut self.cluster.plan);
        self.finish_from(start, seed, Decider::Other(&mut recorder));
        recorder
    }

    /// The deviations of a recorded run, if it has failed.
    pub(crate) fn failing_plan(&self, recorder: &Recorder<Search>) -> Option<Vec<Deviation>> {
        (self.failure.is_some() || !self.excused.is_empty())
            .then(|| [&self.cluster.plan[..], &recorder.recorded].concat())
    }

    fn finish_from(&mut self, start: &SharedStart, seed: u64, mut search: Decider<'_>) {
        self.take_over(start, seed, &mut search);
        self.guard(|world| Run::new(world, search, None).finish());
    }

    /// Lets the run under way follow the plan that was just drawn.
    pub(crate) fn queue_drawn(&mut self) {
        self.set_phases();
        let count = self.cluster.plan.len();
        self.applied.resize(count, false);
        self.cluster.unhealed.clear();
        (0..count).for_each(|position| self.note_unhealed(position));
        self.queue_planned(&Vec::from_iter(0..count));
    }

    /// Makes a warm-up that of the list which was just set.
    pub(crate) fn take_over_list(
        &mut self,
        (start, seed): (&SharedStart, u64),
        replay: &mut dyn Decisions,
        mut watch: Option<&mut (dyn Watch<S::Machine> + '_)>,
    ) {
        self.take_over(start, seed, replay);
        for (position, deviation) in self.cluster.plan.iter().enumerate() {
            if matches!(deviation, Deviation::Knob(knob) if knob.changes_only_end()) {
                self.applied[position] = true;
                watch.iter_mut().for_each(|it| it.event(&self.cluster, Event::Struck(position)));
            }
        }
    }

    /// Makes a warm-up that of the seed which was just drawn.
    pub(crate) fn take_over(&mut self, start: &SharedStart, seed: u64, search: &mut dyn Decisions) {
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
        let is_losable = |node: NodeId| self.cluster.nodes[node.index()].losable;
        for question in &start.0 {
            match *question {
                Question::Message(from, to, kind) => _ = search.message(from, to, kind),
                Question::Timer(node, kind) => _ = search.timer(node, kind),
                Question::Flush(node) => _ = search.flush(node, is_losable(node)),
                Question::Record(node, nth) if is_losable(node) => _ = search.record(node, nth),
                Question::Record(..) | Question::Torn => {}
            }
        }
    }
}
