//! A world after its warm-up, with the observers that later runs may need.

use std::cell::RefCell;

use stormglass_simulator::internal::Start;
use stormglass_simulator::internal::strategy::{Baseline, Learner, Profile};
use stormglass_simulator::{Deviation, Recorded, Scenario, World};

use crate::dynamic::runs::{Traced, Until};
use crate::trace::recorder::Recorder;
use crate::trace::steps::Steps;
use crate::trace::untyped::Observed;

/// A frozen warm-up, without the types of its world. Each copy of the process continues it with one run: by a method of
/// this trait, or of the world.
#[doc(hidden)]
pub trait Warm {
    /// Number of its events.
    fn events(&self) -> u64;
    /// Calls [`ProgramInfo::detach`](stormglass_simulator::internal::ProgramInfo::detach) for each node. False if that fails.
    fn detach(&self) -> bool;
    /// See [`AnyWorld::trace`](crate::AnyWorld::trace). Returns nothing if that needs another warm-up.
    fn trace(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Option<Traced>;
    /// See [`World::record_from_warm_up`].
    fn record(&self, seed: u64) -> Option<Recorded>;
    /// See [`Learner::learn`].
    fn learn(&mut self, is_whole: bool) -> Option<(Profile, Option<Baseline>)>;
}

/// Traces the run of a plan with given observers.
type Tracer<'w> = dyn Fn((Recorder, Steps), u64, &[Deviation], Until<'_>) -> Traced + 'w;

pub(crate) struct TypedWarm<'w, 's, S: Scenario> {
    world: &'w RefCell<World<'s, S>>,
    tracer: Box<Tracer<'w>>,
    observers: Option<(Recorder, Steps)>,
    learner: Option<Box<dyn Learner<S> + 's>>,
}

impl<'w, 's, S: Scenario> TypedWarm<'w, 's, S> {
    /// Runs the warm-up, and compares its steps with the digests of a log.
    pub(crate) fn new(
        cell: &'w RefCell<World<'s, S>>,
        tracer: Box<Tracer<'w>>,
        start: &Start,
        digests: Option<&str>,
    ) -> Option<Self> {
        let mut world = cell.borrow_mut();
        let scenario = world.scenario();
        let (info, mut learner) = (scenario.program_info()?, scenario.learner());
        let mut observers =
            (Recorder::new(scenario, start.settings()), Steps::compared_with(digests));
        let observed = &mut Observed { scenario, observer: &mut observers };
        let can_continue = match learner.as_deref_mut() {
            Some(learner) => world.warm_up(start, &mut (observed, learner)),
            None => world.warm_up(start, observed),
        };
        can_continue.then(|| world.machines_mut().for_each(info.freeze))?;
        Some(TypedWarm { world: cell, tracer, observers: Some(observers), learner })
    }
}

impl<S: Scenario> Warm for TypedWarm<'_, '_, S> {
    fn events(&self) -> u64 {
        self.world.borrow().events()
    }

    fn detach(&self) -> bool {
        let mut world = self.world.borrow_mut();
        world.scenario().program_info().is_some_and(|info| world.machines_mut().all(info.detach))
    }

    fn trace(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Option<Traced> {
        let (mut recorder, steps) = self.observers.take()?;
        recorder.continue_as(plan);
        let mut world = self.world.borrow_mut();
        let info = world.scenario().program_info()?;
        // A node may lose its power before its next step.
        world.machines_mut().for_each(|program| (info.note_activity)(program));
        drop(world);
        Some((self.tracer)((recorder, steps.continued_with(digests)?), seed, plan, until))
    }

    fn record(&self, seed: u64) -> Option<Recorded> {
        self.world.borrow_mut().record_from_warm_up(seed)
    }

    fn learn(&mut self, is_whole: bool) -> Option<(Profile, Option<Baseline>)> {
        Some(self.learner.as_mut()?.learn(&mut self.world.borrow_mut(), is_whole))
    }
}
