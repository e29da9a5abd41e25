//! The world behind an [`AnyWorld`]. This code is compiled for each scenario, so it only forwards.

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::execution::{Observed, Spec, Start};
use stormglass_simulator::{
    Checkpoints, Deviation, FatalStep, Menu, Outcome, Recorded, Replayed, RequestNumber, RequestOf,
    Scenario, Signature, Transcript, World,
};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::dynamic::isolated;
use crate::dynamic::pause::{Pause, Pausing};
use crate::dynamic::runs::{self, Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::executor::interface::{Engine, Executed, Executor, Paused, Seen, View};
use crate::executor::paused::{TypedRun, new_world};
use crate::log::compact;
use crate::log::format::{Log, LogOf};

impl<S: Scenario> Simulate for S {
    fn world(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        isolated::world(self, beyond)
    }

    fn world_here(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        Box::new(TypedWorld::of(new_world(self, beyond)))
    }
}

/// An [`AnyWorld`] whose types are known. Converts between requests and their numbers.
pub struct TypedWorld<'s, S: Scenario> {
    world: RefCell<World<'s, S>>,
    checkpoints: RefCell<Option<Checkpoints<S>>>,
}

impl<'s, S: Scenario> TypedWorld<'s, S> {
    /// A new world for this scenario.
    pub fn new(scenario: &'s S) -> Self {
        Self::of(World::new(scenario))
    }

    fn of(world: World<'s, S>) -> Self {
        TypedWorld { world: world.into(), checkpoints: None.into() }
    }

    /// The same requests, in a world whose runs take place where the scenario
    /// [wants](Scenario::isolation).
    pub fn any(self: &Rc<Self>) -> Rc<dyn AnyWorld + 's> {
        isolated::around(self.world.borrow().scenario(), self.clone())
    }

    /// See [`World::plan_of`].
    pub fn plan(&self, deviations: &[Deviation<RequestOf<S>>]) -> Vec<Deviation> {
        self.world.borrow_mut().plan_of(deviations)
    }

    /// See [`World::deviations_of`].
    pub fn deviations(&self, plan: Vec<Deviation>) -> Vec<Deviation<RequestOf<S>>> {
        self.world.borrow().deviations_of(plan)
    }

    /// Replaces the requests of a log by numbers of this world.
    pub fn numbered(&self, log: &LogOf<S>) -> Log {
        log.with_deviations(self.plan(&log.deviations))
    }

    /// Replaces the numbers in a log by the requests themselves.
    pub fn typed(&self, mut log: Log) -> LogOf<S> {
        let deviations = self.deviations(std::mem::take(&mut log.deviations));
        log.with_deviations(deviations)
    }
}

impl<S: Scenario> AnyWorld for TypedWorld<'_, S> {
    fn scenario(&self) -> &dyn AnyScenario {
        self.world.borrow().scenario()
    }

    fn continue_after(&self, known: &[Signature]) {
        self.world.borrow_mut().continue_after(known);
    }

    fn search(&self, seed: u64) -> Outcome {
        self.world.borrow_mut().search(seed)
    }

    fn record(&self, seed: u64, fatal: Option<&FatalStep>) -> Recorded {
        let mut world = self.world.borrow_mut();
        match fatal {
            Some(fatal) => world.record_plan_up_to(seed, fatal),
            None => world.record_plan(seed),
        }
    }

    fn replay(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed {
        self.world.borrow_mut().replay_plan(seed, plan, most_events)
    }

    fn replay_up_to(&self, seed: u64, plan: &[Deviation], fatal: &FatalStep) -> Replayed {
        self.world.borrow_mut().replay_plan_up_to(seed, plan, fatal, &mut ())
    }

    fn menu(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Menu {
        self.world.borrow_mut().menu_of(seed, plan, most_events)
    }

    fn keep_checkpoints(&self, seed: u64, plan: &[Deviation], most_events: u64) {
        let checkpoints = self.world.borrow_mut().checkpoints_of(seed, plan, most_events);
        self.checkpoints.replace(Some(checkpoints));
    }

    fn replay_with(&self, deviation: &Deviation, most_events: u64) -> Outcome {
        let checkpoints = self.checkpoints.borrow();
        let checkpoints = checkpoints.as_ref().expect("checkpoints are kept first");
        self.world.borrow_mut().replay_plan_with(checkpoints, deviation, most_events)
    }

    fn future(&self, future: &Future<'_>, orders: bool) -> (Outcome, Orders) {
        runs::future(self, future, orders)
    }

    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome {
        runs::replay_past(self, (seed, plan), overlooked, most_events)
    }

    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        self.follow(&run.spec(self.scenario()).borrowed(), each)
    }

    fn simpler(&self, request: &RequestNumber) -> Vec<RequestNumber> {
        self.world.borrow_mut().simpler_requests(request)
    }

    fn debug_request(&self, request: &RequestNumber) -> String {
        format!("{:?}", self.world.borrow().request(request))
    }

    fn request_json(
        &self,
        request: &RequestNumber,
        for_people: bool,
    ) -> Result<String, serde_json::Error> {
        let world = self.world.borrow();
        match for_people {
            true => serde_json::to_string_pretty(world.request(request)),
            false => serde_json::to_string(world.request(request)),
        }
    }

    fn read_json(&self, request: &str) -> Result<RequestNumber, serde_json::Error> {
        Ok(self.world.borrow_mut().keep_request(serde_json::from_str(request)?))
    }

    fn request_compact(&self, request: &RequestNumber, bytes: &mut Vec<u8>) -> Result<(), String> {
        compact::put(self.world.borrow().request(request), bytes)
    }

    fn read_compact(&self, from: &mut Cursor<&[u8]>) -> Result<RequestNumber, String> {
        Ok(self.world.borrow_mut().keep_request(compact::take(from)?))
    }

    fn totals(&self) -> Totals {
        Totals::of(&self.world.borrow())
    }

    fn transcript(&self, beyond: bool, seed: u64, fatal: Option<&FatalStep>) -> Transcript {
        Transcript::of(new_world(self.world.borrow().scenario(), beyond), seed, fatal)
    }

    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        Run::of(self, seed, plan, until)
    }

    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        Traced::of(self, (seed, plan), until, digests)
    }

    fn executor(&self) -> Option<&dyn Executor> {
        Some(self)
    }
}

impl<S: Scenario> Executor for TypedWorld<'_, S> {
    fn execute(&self, spec: &Spec<'_>, view: &View) -> Executed {
        let is_expensive = || self.scenario().hooks().is_expensive();
        if *view == View::Search && *spec == Spec::of_seed(spec.seed) && !is_expensive() {
            let observed = Observed::of(self.search(spec.seed));
            let cost = self.world.borrow().work();
            return Executed { observed: Observed { cost, ..observed }, seen: Seen::Nothing };
        }
        TypedRun::new(&self.world, None).finish(spec, view).expect("a new run has each view")
    }

    fn follow(&self, spec: &Spec<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        runs::report(each, &|it| TypedRun::new(&self.world, None).make(spec, Some(it)).outcome)
    }

    fn pause_at(&self, spec: &Spec<'_>, input: u64, pause: Pause) {
        let mut world = self.world.borrow_mut();
        let programs = Scenario::hooks(world.scenario()).program_info();
        world.execute(spec, Some(&mut Pausing { left: input, programs, pause }));
    }

    fn engine(&self) -> &dyn Engine {
        self
    }
}

impl<S: Scenario> Engine for TypedWorld<'_, S> {
    fn inputs(&self) -> Vec<(String, String)> {
        self.world.borrow().scenario().inputs()
    }

    fn types_of_requests(&self, list: &[Deviation]) -> Vec<u32> {
        self.world.borrow().types_of_requests(list)
    }

    fn start_for(&self, spec: &Spec<'_>) -> Start {
        self.world.borrow_mut().start_for(spec)
    }

    fn shares_start(&self, spec: &Spec<'_>) -> bool {
        self.world.borrow().shares_start(spec)
    }

    fn begin(&self, spec: &Spec<'_>) -> Box<dyn Paused + '_> {
        let run = self.world.borrow_mut().begin_run(spec, None);
        Box::new(TypedRun::new(&self.world, Some(run)))
    }

    fn warm_up(&self, start: &Start) -> Option<Box<dyn Paused + '_>> {
        let run = self.world.borrow_mut().warm_up(start, None)?;
        Some(Box::new(TypedRun::new(&self.world, Some(run))))
    }

    fn watched_warm_up(
        &self,
        start: &Start,
        digests: Option<&str>,
    ) -> Option<Box<dyn Paused + '_>> {
        Some(Box::new(TypedRun::watched_warm_up(&self.world, start, digests)?))
    }
}
