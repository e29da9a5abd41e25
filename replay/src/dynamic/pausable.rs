//! A run that pauses for [snapshots](super::snapshots), and continues as a similar run.

use std::cell::RefCell;

use serde::{Deserialize, Serialize};
use stormglass_simulator::internal::strategy::sweep::SweptRun;
use stormglass_simulator::internal::{Anchored, Anchors, SharedStart, SweptUnderway, Underway};
use stormglass_simulator::{Deviation, Replayed, Scenario, World};

/// A run to be made. Between processes, its plan is JSON.
#[doc(hidden)]
#[derive(Clone, Serialize, Deserialize)]
pub struct Order<P = Vec<Deviation>> {
    pub(crate) seed: u64,
    /// Without one, the seed draws it.
    pub(crate) plan: Option<P>,
    pub(crate) most_events: u64,
    /// After so many events, the run of the plan continues with the choices of this seed.
    pub(crate) future: Option<(u64, u64)>,
    /// Empty for a run that follows no anchors.
    pub(crate) anchors: Anchors,
    /// The run of a sweep that takes the place of the seed.
    pub(crate) swept: Option<SweptRun>,
}

impl<P> Order<P> {
    pub(crate) fn new(seed: u64, plan: Option<P>, most_events: u64) -> Self {
        Order { seed, plan, most_events, future: None, anchors: Anchors::new(), swept: None }
    }

    /// The seed that decides its warm-up, unless it is a swept run.
    fn start<S: Scenario>(&self, world: &World<'_, S>) -> Option<u64> {
        self.swept.is_none().then(|| world.start_of(self.seed))
    }

    pub(crate) fn with_plan<T>(self, convert: impl FnOnce(P) -> T) -> Order<T> {
        let Order { seed, plan, most_events, future, anchors, swept } = self;
        Order { seed, plan: plan.map(convert), most_events, future, anchors, swept }
    }
}

/// A run that has begun, without the types of its world.
#[doc(hidden)]
pub trait Pausable {
    /// Runs to the next pause that is worth a snapshot, and returns the number of events up to it. After `None`, the
    /// run can only finish.
    fn run_to_pause(&mut self, order: &Order, previous: &Order) -> Option<u64>;
    /// True if the run of an order is the same up to this pause.
    fn fits(&self, order: &Order) -> bool;
    /// Takes an order that fits.
    fn continue_as(&mut self, order: &Order);
    /// Runs to the end of the order that it has taken. Returns nothing for a seed whose warm-up has failed.
    /// The list is that of [`AnyWorld::failing_plan`](crate::AnyWorld::failing_plan).
    fn finish(self: Box<Self>, order: &Order) -> Option<(Anchored, Option<Vec<Deviation>>)>;
    /// Calls [`ProgramInfo::freeze`](stormglass_simulator::internal::ProgramInfo::freeze) for each node.
    fn freeze(&self);
    /// Calls [`ProgramInfo::thaw`](stormglass_simulator::internal::ProgramInfo::thaw) for each node. False if that fails.
    fn thaw(&self) -> bool;
}

pub(crate) struct TypedRun<'w, 's, S: Scenario> {
    world: &'w RefCell<World<'s, S>>,
    stage: Stage,
}

enum Stage {
    Plan(Box<Underway>),
    /// The run of a seed before its warm-up.
    Seed,
    /// The same after it, with the seed that has decided it. A sweep has a start of its own.
    Warm(SharedStart, Option<u64>),
    /// A swept run after its warm-up.
    Swept(Box<SweptUnderway>),
}

impl<'w, 's, S: Scenario> TypedRun<'w, 's, S> {
    pub(crate) fn begin(world: &'w RefCell<World<'s, S>>, order: &Order) -> Self {
        let begin = |plan: &Vec<_>| {
            let mut run = world.borrow_mut().begin_replay(order.seed, plan, order.most_events);
            world.borrow().anchor(&mut run, &order.anchors);
            run
        };
        let stage =
            order.plan.as_ref().map_or(Stage::Seed, |plan| Stage::Plan(Box::new(begin(plan))));
        TypedRun { world, stage }
    }
}

impl<S: Scenario> Pausable for TypedRun<'_, '_, S> {
    fn run_to_pause(&mut self, order: &Order, previous: &Order) -> Option<u64> {
        let mut world = self.world.borrow_mut();
        if let (Stage::Warm(start, _), Some(swept)) = (&self.stage, order.swept) {
            self.stage = Stage::Swept(Box::new(world.begin_swept(start, swept)));
        }
        match &mut self.stage {
            Stage::Plan(run) => {
                let (last, other) =
                    (order.future.map_or(u64::MAX, |(after, _)| after), previous.plan.as_ref()?);
                (world.run_to_pause(run, last)
                    && world.is_before_anchors(order.plan.as_ref()?, &order.anchors)
                    && world.can_continue_as(run, previous.seed, other, u64::MAX))
                .then_some(())?;
            }
            Stage::Seed => {
                world.select_swept(order.swept);
                self.stage = Stage::Warm(world.run_shared_start(order.seed)?, order.start(&world));
            }
            Stage::Warm(..) => return None,
            Stage::Swept(run) => world.run_to_fault(run).then_some(())?,
        }
        Some(world.events())
    }

    fn fits(&self, order: &Order) -> bool {
        let world = self.world.borrow();
        match (&self.stage, &order.plan) {
            (Stage::Plan(run), Some(plan)) => {
                world.can_continue_as(run, order.seed, plan, order.most_events)
                    && world.is_before_anchors(plan, &order.anchors)
                    && order.future.is_none_or(|(after, _)| world.can_have_future(plan, after))
            }
            (Stage::Warm(_, start), None) => order.start(&world) == *start,
            (Stage::Swept(run), None) => {
                order.swept.is_some_and(|it| world.can_sweep_on_as(run, &it))
            }
            _ => false,
        }
    }

    fn continue_as(&mut self, order: &Order) {
        if let (Stage::Plan(run), Some(plan)) = (&mut self.stage, &order.plan) {
            self.world.borrow_mut().continue_as(run, plan, order.most_events);
            self.world.borrow().anchor(run, &order.anchors);
        }
        if let (Stage::Swept(run), Some(other)) = (&mut self.stage, order.swept) {
            self.world.borrow_mut().sweep_on_as(run, other);
        }
    }

    fn finish(self: Box<Self>, order: &Order) -> Option<(Anchored, Option<Vec<Deviation>>)> {
        let mut world = self.world.borrow_mut();
        let (outcome, plan) = match (self.stage, order.future) {
            (Stage::Plan(run), None) => return Some((world.finish_anchored(*run), None)),
            (Stage::Plan(run), Some((after, other))) => {
                (world.finish_future(*run, after, other, None), None)
            }
            (Stage::Warm(start, _), _) => world.search_from(&start, order.seed),
            (Stage::Swept(run), _) => world.finish_swept(*run),
            (Stage::Seed, _) => return None,
        };
        let replayed = Replayed { outcome, matched: Vec::new() };
        Some((Anchored { replayed, anchors: Anchors::new() }, plan))
    }

    fn freeze(&self) {
        let mut world = self.world.borrow_mut();
        if let Some(info) = world.scenario().program_info() {
            world.machines_mut().for_each(info.freeze);
        }
    }

    fn thaw(&self) -> bool {
        let mut world = self.world.borrow_mut();
        world.scenario().program_info().is_none_or(|info| world.machines_mut().all(info.thaw))
    }
}
