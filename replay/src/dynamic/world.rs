use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::{
    Checkpoints, Deviation, Difference, FatalStep, Menu, Outcome, Recorded, Replayed,
    RequestNumber, RequestOf, Scenario, Signature, Transcript, Watch, World, first_difference_of,
};

use crate::dynamic::future::{Future, OrderObserver, Orders};
use crate::dynamic::isolated;
use crate::dynamic::runs::{self, Observable, Reported, Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::log::compact;
use crate::log::format::{Log, LogOf};
use crate::log::requests::in_form;
use crate::trace::recorder::Recorder;
use crate::trace::untyped::{Observed, Observer};

/// A scenario that can be run. Every [`Scenario`] is one.
pub trait Simulate: AnyScenario {
    /// A new world for this scenario. Its runs take place where the scenario
    /// [wants](Scenario::isolation). `beyond`: see [`World::beyond_tolerance`].
    fn world(&self, beyond: bool) -> Box<dyn AnyWorld + '_>;
    /// The same, with all runs in this process.
    #[doc(hidden)]
    fn world_here(&self, beyond: bool) -> Box<dyn AnyWorld + '_>;
}

impl<S: Scenario> Simulate for S {
    fn world(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        isolated::world(self, beyond)
    }

    fn world_here(&self, beyond: bool) -> Box<dyn AnyWorld + '_> {
        Box::new(TypedWorld { world: world(self, beyond).into(), checkpoints: None.into() })
    }
}

fn world<S: Scenario>(scenario: &S, beyond: bool) -> World<'_, S> {
    match World::new(scenario) {
        world if beyond => world.beyond_tolerance(),
        world => world,
    }
}

/// A world without the types of its machine. Its plans name requests by numbers, which are valid in
/// this world only.
pub trait AnyWorld {
    /// The scenario that it runs.
    fn scenario(&self) -> &dyn AnyScenario;
    /// See [`World::continue_after`].
    fn continue_after(&self, known: &[Signature]);
    /// See [`World::search`].
    fn search(&self, seed: u64) -> Outcome;
    /// See [`World::record_plan`]; up to a fatal step, if there is one.
    fn record(&self, seed: u64, fatal: Option<&FatalStep>) -> Recorded;
    /// See [`World::replay_plan`].
    fn replay(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed;
    /// See [`World::replay_plan_up_to`].
    fn replay_up_to(&self, seed: u64, plan: &[Deviation], fatal: &FatalStep) -> Replayed;
    /// See [`World::menu_of`].
    fn menu(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Menu;
    /// Runs a plan and keeps copies of the world, for [`replay_with`](AnyWorld::replay_with).
    fn keep_checkpoints(&self, seed: u64, plan: &[Deviation], most_events: u64);
    /// The outcome of the plan whose checkpoints are kept, with one deviation more at its end.
    ///
    /// # Panics
    ///
    /// If no checkpoints are kept.
    fn replay_with(&self, deviation: &Deviation, most_events: u64) -> Outcome;
    /// See [`World::future_of`]. With `orders`, also returns the orders of inputs in that run.
    fn future(&self, future: &Future<'_>, orders: bool) -> (Outcome, Orders);
    /// Runs a plan past the violations of these properties.
    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome;
    /// Makes a run and reports each event before the next.
    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome;

    /// See [`MachineInfo::simpler`](stormglass_simulator::MachineInfo::simpler).
    fn simpler(&self, request: &RequestNumber) -> Vec<RequestNumber>;
    /// The `Debug` form of a request.
    fn debug_request(&self, request: &RequestNumber) -> String;
    /// A request in JSON, on several lines for people and on one for programs.
    ///
    /// # Errors
    ///
    /// If it cannot be written.
    fn request_json(
        &self,
        request: &RequestNumber,
        for_people: bool,
    ) -> Result<String, serde_json::Error>;
    /// Reads a request from JSON.
    ///
    /// # Errors
    ///
    /// If it is invalid.
    fn read_json(&self, request: &str) -> Result<RequestNumber, serde_json::Error>;
    /// Appends the compact form of a request.
    ///
    /// # Errors
    ///
    /// If it cannot be written, with the reason.
    fn request_compact(&self, request: &RequestNumber, bytes: &mut Vec<u8>) -> Result<(), String>;
    /// Reads a request from its compact form.
    ///
    /// # Errors
    ///
    /// If it is invalid, with the reason.
    fn read_compact(&self, from: &mut Cursor<&[u8]>) -> Result<RequestNumber, String>;

    /// The results of all searches.
    fn totals(&self) -> Totals;

    /// See [`Transcript::of`]. In a new world; `beyond`: see [`World::beyond_tolerance`].
    #[doc(hidden)]
    fn transcript(&self, beyond: bool, seed: u64, fatal: Option<&FatalStep>) -> Transcript;
    /// Runs a plan and keeps its steps.
    #[doc(hidden)]
    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run;
    /// Runs a plan, and keeps its trace and its steps. These are compared with the digests of another run if there are any.
    #[doc(hidden)]
    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced;
}

impl dyn AnyWorld + '_ {
    /// Runs a seed up to `times` times, until a run differs from the first. Returns the first step
    /// that differs. `beyond`: see [`World::beyond_tolerance`].
    pub fn first_difference(&self, beyond: bool, seed: u64, times: u32) -> Option<Difference> {
        first_difference_of(times, &|| self.transcript(beyond, seed, None))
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
        TypedWorld { world: World::new(scenario).into(), checkpoints: None.into() }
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
        let plan = self.plan(&log.deviations);
        log.clone().with_deviations(|_| plan)
    }

    /// Replaces the numbers in a log by the requests themselves.
    pub fn typed(&self, log: Log) -> LogOf<S> {
        log.with_deviations(|plan| self.deviations(plan))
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
        runs::report(self, run, each)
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
        in_form(self.world.borrow().request(request), for_people)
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
        Transcript::of(world(self.world.borrow().scenario(), beyond), seed, fatal)
    }

    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        runs::run(self, seed, plan, until)
    }

    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        runs::trace(self, seed, plan, until, digests)
    }
}

impl<S: Scenario> Observable for TypedWorld<'_, S> {
    fn scenario(&self) -> &dyn AnyScenario {
        self.world.borrow().scenario()
    }

    fn recorder(&self, plan: &[Deviation]) -> Recorder {
        let plan = plan.iter().map(Deviation::without_request).collect();
        Recorder::new(self.world.borrow().scenario(), plan)
    }

    fn observe_seed(&self, seed: u64, observer: &mut dyn Observer) -> Outcome {
        let mut world = self.world.borrow_mut();
        let scenario = world.scenario();
        world.watch(seed, &mut Observed { scenario, observer })
    }

    fn observe_plan(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        observer: &mut dyn Observer,
    ) -> Replayed {
        let mut world = self.world.borrow_mut();
        let watch = &mut Observed { scenario: world.scenario(), observer };
        match until {
            Until::Events(most) => world.replay_plan_watched(seed, plan, most, watch),
            Until::Exactly(events) => world.replay_beginning(seed, plan, events, watch),
            Until::Fatal(fatal) => world.replay_plan_up_to(seed, plan, fatal, watch),
        }
    }
}
