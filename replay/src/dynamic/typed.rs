//! The world behind an [`AnyWorld`]. This code is compiled for each scenario, so it only forwards.

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use stormglass_machine::NodeId;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::strategy::sweep::{Swept, SweptRun};
use stormglass_simulator::internal::{Anchor, Anchored, Stacks, Start};
use stormglass_simulator::{
    Checkpoints, Deviation, FatalStep, Menu, Outcome, Recorded, Replayed, RequestNumber, RequestOf,
    Scenario, Signature, Transcript, Watch, World,
};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, OrderObserver, Orders};
use crate::dynamic::isolated;
use crate::dynamic::pausable::{Order, Pausable, TypedRun};
use crate::dynamic::pause::{Pause, Pausing};
use crate::dynamic::runs::{self, Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::dynamic::warm::{TypedWarm, Warm};
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::log::compact;
use crate::log::format::{Log, LogOf};
use crate::trace::recorder::Recorder;
use crate::trace::steps::Steps;
use crate::trace::untyped::{Observed, Observer};

impl<S: Scenario> Simulate for S {
    fn world(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        isolated::world(self, beyond)
    }

    fn world_here(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        Box::new(TypedWorld::of(world(self, beyond)))
    }
}

fn world<S: Scenario>(scenario: &S, beyond: bool) -> World<'_, S> {
    match World::new(scenario) {
        world if beyond => world.beyond_tolerance(),
        world => world,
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

    fn trace_with(
        &self,
        observers: (Recorder, Steps),
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
    ) -> Traced {
        let mut traced =
            Traced::of(observers, &|observer| self.observe(seed, Some(plan), until, observer));
        let mut world = self.world.borrow_mut();
        if let Some(info) = world.scenario().program_info() {
            traced
                .trace
                .add_last_activity(|node| world.get(node).map(info.activity).unwrap_or_default());
            traced
                .trace
                .add_dead_connections(|| world.machines_mut().flat_map(info.connections).collect());
        }
        Traced { inputs: world.scenario().inputs(), ..traced }
    }

    /// Makes the run of a plan with an observer. Without a plan, makes the whole run of the seed.
    fn observe(
        &self,
        seed: u64,
        plan: Option<&[Deviation]>,
        until: Until<'_>,
        observer: &mut dyn Observer,
    ) -> Replayed {
        let mut world = self.world.borrow_mut();
        let watch = &mut Observed { scenario: world.scenario(), observer };
        let Some(plan) = plan else {
            return Replayed { outcome: world.watch(seed, watch), matched: Vec::new() };
        };
        match until {
            Until::Events(most) => world.replay_plan_watched(seed, plan, most, watch),
            Until::Exactly(events) => world.replay_beginning(seed, plan, events, watch),
            Until::Fatal(fatal) => world.replay_plan_up_to(seed, plan, fatal, watch),
        }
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

    fn select_swept(&self, run: Option<SweptRun>) {
        self.world.borrow_mut().select_swept(run);
    }

    fn swept_types(&self, plan: &[Deviation]) -> Vec<u32> {
        self.world.borrow().swept_types(plan)
    }

    fn swept(&self) -> Option<Swept> {
        self.world.borrow().swept()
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

    fn replay_anchored(
        &self,
        seed: u64,
        (plan, anchors): (&[Deviation], &[Option<Anchor>]),
        most_events: u64,
    ) -> Anchored {
        let mut world = self.world.borrow_mut();
        let mut run = world.begin_replay(seed, &Anchor::waiting(plan, anchors), most_events);
        world.anchor(&mut run, anchors);
        world.finish_anchored(run)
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
        let Future { seed, plan, after, other, most_events } = *future;
        let mut world = self.world.borrow_mut();
        let mut observer = OrderObserver::default();
        let mut observed = Observed { scenario: world.scenario(), observer: &mut observer };
        let watch: Option<&mut dyn Watch<S::Machine>> = orders.then_some(&mut observed);
        let outcome = world.future_of(seed, plan, after, other, most_events, watch);
        (outcome, observer.orders())
    }

    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome {
        let mut world = self.world.borrow_mut();
        world.overlook(overlooked);
        let outcome = world.replay_plan(seed, plan, most_events).outcome;
        world.overlook(&[]);
        outcome
    }

    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        let (seed, plan) = run.seed_and_plan(self.scenario());
        runs::report(each, &|observer| self.observe(seed, plan.as_deref(), Until::END, observer))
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
        let mut new = world(self.world.borrow().scenario(), beyond);
        new.select_swept(self.world.borrow().selected_swept());
        Transcript::of(new, seed, fatal)
    }

    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        Run::of(&|observer| self.observe(seed, Some(plan), until, observer))
    }

    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        let recorder = Recorder::new(self.world.borrow().scenario(), plan);
        self.trace_with((recorder, Steps::compared_with(digests)), seed, plan, until)
    }

    fn inputs(&self) -> Vec<(String, String)> {
        self.world.borrow().scenario().inputs()
    }

    fn threads(&self, seed: u64, plan: &[Deviation]) -> Vec<Stacks> {
        let mut world = self.world.borrow_mut();
        let Some(info) = world.scenario().program_info() else { return Vec::new() };
        world.replay_plan(seed, plan, u64::MAX);
        let of_node = |node| world.get(NodeId(node)).map(info.threads).unwrap_or_default();
        (0..world.count()).map(of_node).collect()
    }

    fn pause_at(&self, seed: u64, plan: &[Deviation], input: u64, pause: Pause) {
        let mut world = self.world.borrow_mut();
        let watch = &mut Pausing { left: input, programs: world.scenario().program_info(), pause };
        world.replay_plan_watched(seed, plan, u64::MAX, watch);
    }

    fn draw_start(&self, seed: Option<u64>) -> Option<Start> {
        Some(self.world.borrow_mut().draw_start(seed))
    }

    fn warm_up(&self, start: &Start, digests: Option<&str>) -> Option<Box<dyn Warm + '_>> {
        let trace = |observers, seed, plan: &_, until: Until<'_>| {
            self.trace_with(observers, seed, plan, until)
        };
        Some(Box::new(TypedWarm::new(&self.world, Box::new(trace), start, digests)?))
    }

    fn begin(&self, order: &Order) -> Option<Box<dyn Pausable + '_>> {
        Some(Box::new(TypedRun::begin(&self.world, order)))
    }
}
