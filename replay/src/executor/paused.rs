//! The runs of a world with its types. This code is compiled for each scenario, so it only forwards.

use std::cell::RefCell;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::execution::{End, Observed, Spec, Start, Underway};
use stormglass_simulator::internal::strategy::{Baseline, Learner, Profile};
use stormglass_simulator::{Candidates, Deviation, Scenario, Transcript, Watch, World};

use crate::dynamic::future::OrderObserver;
use crate::executor::interface::{Executed, Paused, Seen, View};
use crate::trace::recorder::Recorder;
use crate::trace::steps::Steps;
use crate::trace::untyped::{Observer, Observing};

type Made = Observed<Vec<Deviation>>;

/// A run in a world of this process.
pub(crate) struct TypedRun<'w, 's, S: Scenario> {
    world: &'w RefCell<World<'s, S>>,
    /// Nothing before its start, and after its end.
    run: Option<Underway>,
    /// It may continue as another run.
    is_frozen: bool,
    /// The observers of its warm-up.
    observers: Option<(Recorder, Steps)>,
    learner: Option<Box<dyn Learner<S> + 's>>,
}

impl<'w, 's, S: Scenario> TypedRun<'w, 's, S> {
    pub(crate) fn new(world: &'w RefCell<World<'s, S>>, run: Option<Underway>) -> Self {
        TypedRun { world, run, is_frozen: false, observers: None, learner: None }
    }

    /// See [`Engine::watched_warm_up`](crate::executor::interface::Engine::watched_warm_up).
    pub(crate) fn watched_warm_up(
        cell: &'w RefCell<World<'s, S>>,
        start: &Start,
        digests: Option<&str>,
    ) -> Option<Self> {
        let mut world = cell.borrow_mut();
        let scenario = world.scenario();
        let mut learner = scenario.hooks().learner();
        let mut observers =
            (Recorder::new(scenario, start.settings()), Steps::compared_with(digests));
        let observing = &mut Observing { scenario, observer: &mut observers };
        let run = match learner.as_deref_mut() {
            Some(learner) => world.warm_up(start, Some(&mut (observing, learner))),
            None => world.warm_up(start, Some(observing)),
        };
        Some(TypedRun { observers: Some(observers), learner, ..TypedRun::new(cell, Some(run?)) })
    }

    /// Makes the run, or its rest.
    pub(crate) fn make(&mut self, spec: &Spec<'_>, observer: Option<&mut dyn Observer>) -> Made {
        let scenario = self.world.borrow().scenario();
        let mut observing = observer.map(|observer| Observing { scenario, observer });
        self.make_with(spec, observing.as_mut().map(|it| it as &mut dyn Watch<S::Machine>))
    }

    fn make_with(
        &mut self,
        spec: &Spec<'_>,
        mut watch: Option<&mut (dyn Watch<S::Machine> + '_)>,
    ) -> Made {
        let mut world = self.world.borrow_mut();
        let Some(mut run) = self.run.take() else { return world.execute(spec, watch) };
        if self.is_frozen || run.is_warm_up() {
            world.continue_as(&mut run, spec, watch.as_deref_mut());
        }
        world.finish_run(run, spec, watch)
    }

    fn trace(&mut self, spec: &Spec<'_>, digests: Option<&str>) -> Option<Executed> {
        let (scenario, list) = (self.world.borrow().scenario(), spec.list().copied());
        let (info, list) = (scenario.hooks().program_info(), list.unwrap_or_default());
        let mut observers = match self.run {
            None => (Recorder::new(scenario, list), Steps::compared_with(digests)),
            Some(_) => {
                let (mut recorder, steps) = self.observers.take()?;
                recorder.continue_as(list);
                // A node may lose its power before its next step.
                let note = info?.note_activity;
                self.world.borrow_mut().machines_mut().for_each(|program| note(program));
                (recorder, steps.continued_with(digests)?)
            }
        };
        let observed = self.make(spec, Some(&mut observers));
        let (outcome, mut world) = (&observed.outcome, self.world.borrow_mut());
        let mut trace = observers.0.end(outcome.failure.as_ref(), outcome.time);
        if let Some(info) = info {
            trace.add_last_activity(|node| world.get(node).map(info.activity).unwrap_or_default());
            trace
                .add_dead_connections(|| world.machines_mut().flat_map(info.connections).collect());
        }
        let seen = Seen::Trace(Box::new((trace, observers.1, scenario.inputs())));
        Some(Executed { observed, seen })
    }

    fn account(&mut self, spec: &Spec<'_>, questions: &str) -> Executed {
        let mut witness = self.world.borrow().scenario().hooks().witness(questions);
        let observed = self.make_with(spec, witness.as_deref_mut().map(|it| it as _));
        let account = witness.map(|mut it| it.account(&self.world.borrow()));
        Executed { observed, seen: account.map_or(Seen::Nothing, Seen::Account) }
    }

    /// The views that need no observer.
    fn unwatched(&mut self, spec: &Spec<'_>, view: &View) -> Executed {
        let (mut observed, mut world) = (self.make(spec, None), self.world.borrow_mut());
        let (info, is_whole) =
            (world.scenario().hooks().program_info(), !matches!(spec.end, End::Fatal(_)));
        let mut seen = Seen::Nothing;
        match view {
            View::Search if is_whole => world.count_run(),
            View::Recording => world.count_scope(&observed.scope),
            View::Threads if let Some(info) = info.filter(|_| is_whole) => {
                let of_node = |node| world.get(NodeId(node)).map(info.threads).unwrap_or_default();
                seen = Seen::Threads((0..world.count()).map(of_node).collect());
            }
            _ => {}
        }
        if *view != View::Recording && observed.outcome.failure.is_none() {
            observed.deviations = None;
        }
        Executed { observed, seen }
    }

    /// The views whose observers must see the whole run.
    fn watched(&mut self, spec: &Spec<'_>, view: &View) -> Executed {
        let (observed, seen) = match *view {
            View::Names => {
                let mut steps = Steps::names_only();
                (self.make(spec, Some(&mut steps)), Seen::Names(steps))
            }
            View::Orders => {
                let mut observer = OrderObserver::default();
                (self.make(spec, Some(&mut observer)), Seen::Orders(observer.orders()))
            }
            View::Transcript(beyond) => {
                let new = &mut new_world(self.world.borrow().scenario(), beyond);
                let transcript = Transcript::of_run(new, spec);
                (Observed::of(transcript.outcome().clone()), Seen::Transcript(transcript))
            }
            _ if let (Some(list), End::Within(most)) = (spec.list(), &spec.end) => {
                let mut world = self.world.borrow_mut();
                let Candidates { deviations, moments } =
                    world.candidates_of(spec.seed, list, *most);
                (Observed::of(world.outcome()), Seen::Candidates(deviations, moments))
            }
            _ => (self.make(spec, None), Seen::Nothing),
        };
        Executed { observed, seen }
    }

    fn all_programs(&self, mut work: impl FnMut(&mut S::Machine) -> bool) -> bool {
        self.world.borrow_mut().machines_mut().all(&mut work)
    }

    fn info(&self) -> Option<stormglass_simulator::internal::ProgramInfo<S::Machine>> {
        self.world.borrow().scenario().hooks().program_info()
    }
}

/// A world for a scenario. `beyond`: see [`World::beyond_tolerance`].
pub(crate) fn new_world<S: Scenario>(scenario: &S, beyond: bool) -> World<'_, S> {
    match World::new(scenario) {
        world if beyond => world.beyond_tolerance(),
        world => world,
    }
}

impl<S: Scenario> Paused for TypedRun<'_, '_, S> {
    fn events(&self) -> u64 {
        self.world.borrow().events()
    }

    fn can_become(&self, spec: &Spec<'_>) -> bool {
        self.run.as_ref().is_some_and(|run| self.world.borrow().can_become(run, spec))
    }

    fn run_until_pause(&mut self, spec: &Spec<'_>, previous: &Spec<'_>) -> bool {
        let (Some(run), mut world) = (&mut self.run, self.world.borrow_mut()) else { return false };
        if std::mem::take(&mut self.is_frozen) {
            world.continue_as(run, spec, None);
        }
        world.run_until_pause(run, spec, previous)
    }

    fn finish(&mut self, spec: &Spec<'_>, view: &View) -> Option<Executed> {
        match view {
            View::Outcome | View::Search | View::Recording | View::Threads => {
                Some(self.unwatched(spec, view))
            }
            View::Account(questions) => Some(self.account(spec, questions)),
            View::Trace(digests) => self.trace(spec, digests.as_deref()),
            _ => self.run.is_none().then(|| self.watched(spec, view)),
        }
    }

    fn learn(&mut self, is_whole: bool) -> Option<(Profile, Option<Baseline>)> {
        Some(self.learner.as_mut()?.learn(&mut self.world.borrow_mut(), self.run.take(), is_whole))
    }

    fn freeze(&mut self) {
        self.is_frozen = true;
        if let Some(info) = self.info() {
            self.world.borrow_mut().machines_mut().for_each(info.freeze);
        }
    }

    fn thaw(&mut self, lane: u32) -> bool {
        self.info().is_none_or(|info| self.all_programs(|program| (info.thaw)(program, lane)))
    }

    fn detach(&mut self) -> bool {
        self.is_frozen = false;
        self.info().is_some_and(|info| self.all_programs(info.detach))
    }
}
