//! Worlds whose runs take place in processes of their own: see [`Scenario::isolation`].
//!
//! The world in this process has the requests and the totals. For each run, a new process creates
//! its own world, and sends back the result. Plans go from one to the other as JSON, since the
//! number of a request is valid in one world only.
//!
//! If a machine ends the process, by an abort for example, this is a failure of the run like any
//! other. The run is repeated up to that step.
//!
//! [`Scenario::isolation`]: stormglass_simulator::Scenario::isolation

mod fresh;
mod resumed;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io::Cursor;
use std::rc::Rc;

use stormglass_machine::Time;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::strategy::sweep::{Swept, SweptRun};
use stormglass_simulator::internal::{Anchor, Anchored, Stacks};
use stormglass_simulator::{
    Deviation, Failure, FatalStep, Isolation, Menu, Outcome, Recorded, Replayed, RequestNumber,
    STEP_RETURNS, Signature, Transcript, Violation,
};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::dynamic::pausable::Order;
use crate::dynamic::pause::Pause;
use crate::dynamic::queries::{Starts, Wanted};
use crate::dynamic::rewound::Rewound;
use crate::dynamic::runs::{Run, RunOf, Traced, Until};
use crate::dynamic::snapshots::Stack;
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};

/// A new world for a scenario.
pub(crate) fn world(scenario: &dyn Simulate, beyond: bool) -> Box<dyn AnyWorld + '_> {
    let world = scenario.world_here(beyond);
    match scenario.isolation() {
        None => world,
        Some(isolation) => Box::new(Isolated::new(scenario, isolation, beyond, world.into())),
    }
}

/// A world with the requests of another one.
pub(crate) fn around<'s>(
    scenario: &'s dyn Simulate,
    world: Rc<dyn AnyWorld + 's>,
) -> Rc<dyn AnyWorld + 's> {
    match scenario.isolation() {
        None => world,
        Some(isolation) => Rc::new(Isolated::new(scenario, isolation, false, world)),
    }
}

/// A world that starts a process for each run.
struct Isolated<'s> {
    scenario: &'s dyn Simulate,
    isolation: &'s dyn Isolation,
    beyond: bool,
    /// The failures after which the runs of seeds continue.
    known: RefCell<Vec<Signature>>,
    /// Has the requests, and never runs.
    here: Rc<dyn AnyWorld + 's>,
    /// The results of all runs.
    totals: RefCell<Totals>,
    /// The run for [`AnyWorld::replay_with`].
    kept: RefCell<Option<(u64, Vec<Deviation>)>>,
    stack: Option<RefCell<Stack<'s>>>,
    rewound: Option<RefCell<Rewound<'s>>>,
    /// See [`AnyWorld::use_snapshots`].
    reuses_processes: Cell<bool>,
    starts: Cell<Option<Starts<'s>>>,
    has_learned: Cell<bool>,
    failing_plan: Cell<Option<String>>,
    selected: Cell<Option<SweptRun>>,
    swept: Cell<Option<Swept>>,
    /// The whole runs that an expensive scenario has made from snapshots, by their seeds and plans.
    remembered: RefCell<BTreeMap<(u64, String), Replayed>>,
}

/// Work for a process: makes a run in a world, and may report its events.
type Work<'w, T> = dyn Fn(&dyn AnyWorld, &mut dyn FnMut(Reported<'_>)) -> T + Sync + 'w;

/// The same for a plan, up to a fatal step if there is one.
type PlanWork<'w, T> = dyn Fn(&dyn AnyWorld, &[Deviation], Option<&FatalStep>) -> T + Sync + 'w;

impl<'s> Isolated<'s> {
    fn new(
        scenario: &'s dyn Simulate,
        isolation: &'s dyn Isolation,
        beyond: bool,
        here: Rc<dyn AnyWorld + 's>,
    ) -> Self {
        let totals = here.totals().into();
        Isolated {
            scenario,
            isolation,
            beyond,
            known: RefCell::default(),
            here,
            totals,
            kept: None.into(),
            stack: Stack::new(scenario, beyond).map(RefCell::new),
            rewound: Rewound::new(scenario, beyond).map(RefCell::new),
            reuses_processes: false.into(),
            starts: Starts::of(scenario).filter(|_| !beyond).into(),
            has_learned: false.into(),
            failing_plan: None.into(),
            selected: None.into(),
            swept: None.into(),
            remembered: RefCell::default(),
        }
    }

    /// Lets the scenario learn its profile before a seed is drawn, so that the processes of all runs inherit it.
    fn learn(&self) {
        self.starts.get().and_then(|starts| starts.learn(false));
        if self.scenario.profile().is_some() && !self.has_learned.replace(true) {
            self.stack.iter().for_each(|stack| stack.borrow_mut().clear());
        }
    }
}

/// A plan for other worlds.
fn portable(world: &dyn AnyWorld, plan: &[Deviation]) -> String {
    world.to_json(plan).expect("a request can be written")
}

/// A plan from another world.
fn numbered(world: &dyn AnyWorld, plan: &str) -> Vec<Deviation> {
    world.of_json(plan).expect("a plan is read as it was written")
}

impl AnyWorld for Isolated<'_> {
    fn scenario(&self) -> &dyn AnyScenario {
        self.here.scenario()
    }

    fn continue_after(&self, known: &[Signature]) {
        self.known.replace(known.to_vec());
        self.remembered.take();
        self.stack.iter().for_each(|stack| stack.borrow_mut().clear());
        self.rewound.iter().for_each(|rewound| rewound.borrow_mut().clear());
    }

    fn search(&self, seed: u64) -> Outcome {
        self.learn();
        self.failing_plan.take();
        let swept = self.selected.get();
        if swept.is_none_or(|it| it.shares_start())
            && let Some(run) = self.resume(Order { swept, ..Order::new(seed, None, u64::MAX) })
        {
            return run.replayed.outcome;
        }
        if let Some(rewound) = self.rewound.as_ref().filter(|_| self.reuses_processes.get())
            && let Some((outcome, totals)) = rewound.borrow_mut().search(seed, &self.known.borrow())
        {
            self.totals.borrow_mut().add(totals);
            return outcome;
        }
        let (outcome, swept) = self.make(RunOf::Seed(seed), &|world, fatal| match fatal {
            Some(_) => (world.record(seed, fatal).outcome, None),
            None => (world.search(seed), world.swept()),
        });
        self.swept.set(swept);
        outcome
    }

    fn select_swept(&self, run: Option<SweptRun>) {
        self.selected.set(run);
    }

    fn swept_types(&self, plan: &[Deviation]) -> Vec<u32> {
        self.here.swept_types(plan)
    }

    fn swept(&self) -> Option<Swept> {
        self.swept.take()
    }

    fn failing_plan(&self) -> Option<Vec<Deviation>> {
        Some(numbered(&*self.here, &self.failing_plan.take()?))
    }

    fn record(&self, seed: u64, known: Option<&FatalStep>) -> Recorded {
        self.learn();
        let of_copy = known.is_none().then(|| self.ask_for_seed(seed)).flatten();
        let (outcome, plan) = of_copy.unwrap_or_else(|| {
            self.make(RunOf::Seed(seed), &|world, fatal| {
                let Recorded { outcome, deviations } = world.record(seed, fatal.or(known));
                (outcome, portable(world, &deviations))
            })
        });
        Recorded { outcome, deviations: numbered(&*self.here, &plan) }
    }

    fn replay(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed {
        let ask = || self.ask(seed, plan, most_events, Wanted::Replay);
        if let Some(replayed) = self.resume_plan(seed, plan, most_events).or_else(ask) {
            return replayed;
        }
        self.make_plan(seed, plan, &|world, plan, fatal| match fatal {
            Some(fatal) => world.replay_up_to(seed, plan, fatal),
            None => world.replay(seed, plan, most_events),
        })
    }

    fn replay_anchored(
        &self,
        seed: u64,
        (plan, anchors): (&[Deviation], &[Option<Anchor>]),
        most_events: u64,
    ) -> Anchored {
        let waiting = Anchor::waiting(plan, anchors);
        let order =
            Order { anchors: anchors.to_vec(), ..Order::new(seed, Some(&*waiting), most_events) };
        let json = portable(&*self.here, plan);
        let work: &Work<'_, _> = &|world, _| {
            world.replay_anchored(seed, (&numbered(world, &json), anchors), most_events)
        };
        self.resume(order).or_else(|| self.call(work, &mut |_| {}).ok()).unwrap_or_else(|| {
            let replayed = self.replay(seed, plan, most_events);
            Anchored { replayed, anchors: vec![None; plan.len()] }
        })
    }

    fn replay_up_to(&self, seed: u64, plan: &[Deviation], known: &FatalStep) -> Replayed {
        self.make_plan(seed, plan, &|world, plan, fatal| {
            world.replay_up_to(seed, plan, fatal.unwrap_or(known))
        })
    }

    /// Empty if a step of the run ends its process.
    fn menu(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Menu {
        let (plan, moments) = self.make_plan(seed, plan, &|world, plan, fatal| {
            if fatal.is_some() {
                return (portable(world, &[]), Vec::new());
            }
            let Menu { deviations, moments } = world.menu(seed, plan, most_events);
            (portable(world, &deviations), moments)
        });
        Menu { deviations: numbered(&*self.here, &plan), moments }
    }

    /// Keeps the plan only: snapshots need no preparation.
    fn keep_checkpoints(&self, seed: u64, plan: &[Deviation], _: u64) {
        self.kept.replace(Some((seed, plan.to_vec())));
    }

    fn replay_with(&self, deviation: &Deviation, most_events: u64) -> Outcome {
        let (seed, mut plan) = self.kept.borrow().clone().expect("a plan is kept first");
        plan.push(deviation.clone());
        self.replay(seed, &plan, most_events).outcome
    }

    fn future(&self, future: &Future<'_>, orders: bool) -> (Outcome, Orders) {
        self.learn();
        let Future { seed, plan, after, other, most_events } = *future;
        // The orders of inputs include those of the beginning.
        if !orders
            && let Some(run) = self.resume(Order {
                future: Some((after, other)),
                ..Order::new(seed, Some(plan), most_events)
            })
        {
            return (run.replayed.outcome, Orders::new());
        }
        let plan = portable(&*self.here, future.plan);
        let work: &Work<'_, _> =
            &|world, _| world.future(&Future { plan: &numbered(world, &plan), ..*future }, orders);
        // Its last step is no step of the plan, so the run up to there cannot be repeated.
        self.call(work, &mut |_| {}).unwrap_or_else(|status| {
            let violation = Violation::new(status.to_string());
            let (property, event) = (STEP_RETURNS.to_owned(), future.after);
            let failure = Some(Failure { property, violation, event });
            (Outcome { failure, chain: 0, events: event, time: Time::ZERO }, Orders::new())
        })
    }

    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome {
        if let Some(outcome) =
            self.ask(seed, plan, most_events, Wanted::ReplayPast(overlooked.to_vec()))
        {
            return outcome;
        }
        self.make_plan(seed, plan, &|world, plan, fatal| match fatal {
            Some(fatal) => world.replay_up_to(seed, plan, fatal).outcome,
            None => world.replay_past(seed, plan, overlooked, most_events),
        })
    }

    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        self.follow(run, each).unwrap_or_else(|fatal| match run.seed_and_plan(self.scenario()) {
            (seed, None) => self.record(seed, Some(&fatal)).outcome,
            (seed, Some(plan)) => self.replay_up_to(seed, &plan, &fatal).outcome,
        })
    }

    fn transcript(&self, beyond: bool, seed: u64, known: Option<&FatalStep>) -> Transcript {
        self.learn();
        self.make(RunOf::Seed(seed), &|world, fatal| {
            world.transcript(beyond, seed, fatal.or(known))
        })
    }

    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        if let Some(Traced { replayed, steps, .. }) = self.ask_for_trace(seed, plan, until, None) {
            return Run { replayed, steps };
        }
        self.make_plan(seed, plan, &|world, plan, fatal| {
            world.run(seed, plan, fatal.map_or(until, Until::Fatal))
        })
    }

    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        if let Some(traced) = self.ask_for_trace(seed, plan, until, digests) {
            return traced;
        }
        self.make_plan(seed, plan, &|world, plan, fatal| {
            world.trace(seed, plan, fatal.map_or(until, Until::Fatal), digests)
        })
    }

    /// Empty if a step of the run ends its process.
    fn threads(&self, seed: u64, plan: &[Deviation]) -> Vec<Stacks> {
        if let Some(threads) = self.ask(seed, plan, u64::MAX, Wanted::Threads) {
            return threads;
        }
        let plan = portable(&*self.here, plan);
        let work: &Work<'_, _> = &|world, _| world.threads(seed, &numbered(world, &plan));
        self.call(work, &mut |_| {}).unwrap_or_default()
    }

    fn pause_at(&self, seed: u64, plan: &[Deviation], input: u64, pause: Pause) {
        let plan = portable(&*self.here, plan);
        let work: &Work<'_, _> =
            &|world, _| world.pause_at(seed, &numbered(world, &plan), input, pause.clone());
        // The debugger may end the process.
        let _ = self.call(work, &mut |_| {});
    }

    fn inputs(&self) -> Vec<(String, String)> {
        self.here.inputs()
    }

    fn use_snapshots(&self) {
        self.reuses_processes.set(true);
    }

    fn avoid_kept_starts(&self) {
        self.starts.set(None);
    }

    fn skipped_events(&self) -> u64 {
        self.stack.as_ref().map_or(0, |stack| stack.borrow().skipped)
    }

    fn reset_totals(&self) -> bool {
        self.totals.replace(self.here.totals());
        true
    }

    fn simpler(&self, request: &RequestNumber) -> Vec<RequestNumber> {
        self.here.simpler(request)
    }

    fn debug_request(&self, request: &RequestNumber) -> String {
        self.here.debug_request(request)
    }

    fn request_json(
        &self,
        request: &RequestNumber,
        for_people: bool,
    ) -> Result<String, serde_json::Error> {
        self.here.request_json(request, for_people)
    }

    fn read_json(&self, request: &str) -> Result<RequestNumber, serde_json::Error> {
        self.here.read_json(request)
    }

    fn request_compact(&self, request: &RequestNumber, bytes: &mut Vec<u8>) -> Result<(), String> {
        self.here.request_compact(request, bytes)
    }

    fn read_compact(&self, from: &mut Cursor<&[u8]>) -> Result<RequestNumber, String> {
        self.here.read_compact(from)
    }

    fn totals(&self) -> Totals {
        self.totals.borrow().clone()
    }
}
