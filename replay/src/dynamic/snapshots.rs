//! Continues the runs of similar plans from snapshots of their common beginning.
//!
//! A snapshot is a process that waits at a pause of its run. For each order that has the same beginning, it forks a
//! copy, which runs to the end. A copy becomes a snapshot itself at each pause that its order shares with the one
//! before, since the next order probably shares it, too.
//!
//! So the snapshots form a stack of parents and children, and only one process runs at a time. The top of the stack
//! reads the next order. If that has another beginning, the process ends, and its parent gets the order.

use serde::{Deserialize, Serialize};
use stormglass_simulator::{Deviation, Link, Replayed, Snapshots, Split};

use crate::child::wire::{receive, send};
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};

/// Number of orders that may fail before all runs begin at the start. A process that a machine ends makes them fail.
const MOST_FAILURES: u32 = 3;

/// A world whose run can pause: see the methods of `World` with these names.
#[doc(hidden)]
pub trait Pausable {
    fn begin_replay(&self, seed: u64, plan: &[Deviation], most_events: u64);
    /// Returns the number of events up to the pause.
    fn run_to_pause(&self, events: u64) -> Option<u64>;
    fn can_continue_as(&self, seed: u64, plan: &[Deviation], most_events: u64) -> bool;
    fn continue_as(&self, plan: &[Deviation], most_events: u64);
    fn finish_replay(&self) -> Replayed;
    fn can_have_future(&self, plan: &[Deviation], after: u64) -> bool;
    fn finish_future(&self, after: u64, other: u64) -> Replayed;
    /// Calls [`ProgramInfo::freeze`](stormglass_simulator::ProgramInfo::freeze) for each node.
    fn freeze(&self);
    /// Calls [`ProgramInfo::thaw`](stormglass_simulator::ProgramInfo::thaw) for each node. False if that fails.
    fn thaw(&self) -> bool;
}

/// A run to be made. Between processes, its plan is JSON.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Order<P = String> {
    pub(crate) seed: u64,
    pub(crate) plan: P,
    pub(crate) most_events: u64,
    /// After so many events, the run continues with the choices of this seed.
    pub(crate) future: Option<(u64, u64)>,
}

#[derive(Serialize, Deserialize)]
enum Reply {
    /// With the number of events that the run has skipped.
    Done(Box<(Replayed, Totals)>, u64),
    /// The top of the stack had another beginning.
    Declined,
    Failed,
}

/// The snapshots of a world, as the process that gives the orders sees them.
pub(crate) struct Stack<'s> {
    scenario: &'s dyn Simulate,
    snapshots: &'s dyn Snapshots,
    beyond: bool,
    link: Option<Box<dyn Link>>,
    previous: Option<Order>,
    failures: u32,
    /// Number of events that all runs have skipped.
    pub(crate) skipped: u64,
}

impl<'s> Stack<'s> {
    pub(crate) fn new(scenario: &'s dyn Simulate, beyond: bool) -> Option<Self> {
        let snapshots = scenario.isolation()?.snapshots()?;
        Some(Stack {
            scenario,
            snapshots,
            beyond,
            link: None,
            previous: None,
            failures: 0,
            skipped: 0,
        })
    }

    /// Makes a run. Returns nothing if it must be made without snapshots.
    pub(crate) fn run(&mut self, order: Order) -> Option<(Replayed, Totals)> {
        if self.failures == MOST_FAILURES {
            return None;
        }
        let previous = self.previous.replace(order.clone()).unwrap_or_else(|| order.clone());
        let result = self.exchange(&[order, previous]);
        if result.is_none() {
            (self.link, self.failures) = (None, self.failures + 1);
        }
        result
    }

    fn exchange(&mut self, orders: &[Order; 2]) -> Option<(Replayed, Totals)> {
        let Stack { scenario, snapshots, beyond, .. } = *self;
        loop {
            let is_new = self.link.is_none();
            if is_new {
                // Never dropped: machines may run long destructors.
                let mut child = |link: &mut dyn Link| {
                    let _ = serve(Box::leak(scenario.world_here(beyond)), snapshots, link);
                };
                self.link = snapshots.start(&mut child).ok();
            }
            let link = self.link.as_deref_mut()?;
            send(orders, link);
            let reply = receive(link, |_| {}).next();
            match reply {
                Some(Reply::Done(result, skipped)) => {
                    self.skipped += skipped;
                    return Some(*result);
                }
                Some(Reply::Declined) => {}
                None if !is_new => self.link = None,
                None | Some(Reply::Failed) => return None,
            }
        }
    }
}

type Numbered = Order<Vec<Deviation>>;

impl Numbered {
    /// True if its run begins like the one that has paused.
    fn fits(&self, run: &dyn Pausable) -> bool {
        run.can_continue_as(self.seed, &self.plan, self.most_events)
            && self.future.is_none_or(|(after, _)| run.can_have_future(&self.plan, after))
    }
}

/// Reads an order, and the one before it.
fn next_orders(world: &dyn AnyWorld, link: &mut dyn Link) -> Option<[Numbered; 2]> {
    let orders: [Order; 2] = receive(link, |_| {}).next()?;
    Some(orders.map(|Order { seed, plan, most_events, future }| {
        let plan = world.of_json(&plan).expect("a plan is read as it was written");
        Order { seed, plan, most_events, future }
    }))
}

/// The life of the first process of a stack, and of its copies. Each ends when this returns.
fn serve(world: &dyn AnyWorld, snapshots: &dyn Snapshots, link: &mut dyn Link) -> Option<()> {
    let run = world.pausable()?;
    let [mut order, mut previous] = next_orders(world, link)?;
    run.begin_replay(order.seed, &order.plan, order.most_events);
    let mut skipped = 0;
    let reply = 'run: loop {
        let last_event = order.future.map_or(u64::MAX, |(after, _)| after);
        let is_shared = |_: &u64| run.can_continue_as(previous.seed, &previous.plan, u64::MAX);
        let Some(events) = run.run_to_pause(last_event).filter(is_shared) else {
            let replayed = match order.future {
                Some((after, other)) => run.finish_future(after, other),
                None => run.finish_replay(),
            };
            break Reply::Done(Box::new((replayed, world.totals())), skipped);
        };
        run.freeze();
        loop {
            match snapshots.split() {
                Split::Copy if run.thaw() => break,
                Split::CopyHasEnded => [order, previous] = next_orders(world, link)?,
                _ => break 'run Reply::Failed,
            }
            if !order.fits(run) {
                break 'run Reply::Declined;
            }
            skipped = events;
        }
        run.continue_as(&order.plan, order.most_events);
    };
    send(&reply, link);
    Some(())
}
