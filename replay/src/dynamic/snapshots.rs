//! Continues similar runs from snapshots of their common beginning.
//!
//! A snapshot is a process that waits at a pause of its run. For each order that has the same beginning, it forks a
//! copy, which runs to the end. A copy becomes a snapshot itself at each pause that its order shares with the one
//! before, since the next order probably shares it, too. A swept run pauses just before its fault, since the faults of the
//! next orders come at that step or later.
//!
//! So the snapshots form a stack of parents and children, and only one process runs at a time. The top of the stack
//! reads the next order. If that has another beginning, the process ends, and its parent gets the order. The first process
//! is a copy of a [kept start](super::kept) if one fits, and otherwise starts the system itself.

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::strategy::sweep::Swept;
use stormglass_simulator::internal::{Anchored, Link, Snapshots, Split};

use crate::child::wire::{receive, send};
use crate::dynamic::pausable::Order;
use crate::dynamic::queries::prepare_own_start;
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};

/// Number of orders that may fail before all runs begin at the start. A machine that ends its process makes them fail.
const MOST_FAILURES: u32 = 3;

/// A run, its totals, its [plan](AnyWorld::failing_plan) in JSON, and its [observations](AnyWorld::swept).
type Finished = (Anchored, Totals, Option<String>, Option<Swept>);

type Kept<'k> = &'k dyn Fn() -> Option<Box<dyn Link>>;

#[derive(Serialize, Deserialize)]
enum Reply {
    /// With the number of events that the run has skipped.
    Done(Box<Finished>, u64),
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
    previous: Option<Order<String>>,
    failures: u32,
    /// Number of events that all runs have skipped.
    pub(crate) skipped: u64,
}

impl<'s> Stack<'s> {
    pub(crate) fn new(scenario: &'s dyn Simulate, beyond: bool) -> Option<Self> {
        let snapshots = scenario.isolation()?.snapshots()?;
        let (link, previous, failures, skipped) = Default::default();
        Some(Stack { scenario, snapshots, beyond, link, previous, failures, skipped })
    }

    /// Ends all snapshots.
    pub(crate) fn clear(&mut self) {
        self.link = None;
    }

    /// Makes a run. Returns nothing if it must be made without snapshots. Only new snapshots learn the `known` failures.
    /// `kept` opens a copy of its kept start.
    pub(crate) fn run(
        &mut self,
        order: Order<String>,
        known: &[Signature],
        kept: Kept<'_>,
    ) -> Option<Finished> {
        if self.failures == MOST_FAILURES {
            return None;
        }
        let previous = self.previous.replace(order.clone()).unwrap_or_else(|| order.clone());
        let result = self.exchange(&[order, previous], known, Some(kept));
        if result.is_none() {
            self.clear();
            self.failures += 1;
        }
        result
    }

    fn exchange(
        &mut self,
        orders: &[Order<String>; 2],
        known: &[Signature],
        mut kept: Option<Kept<'_>>,
    ) -> Option<Finished> {
        let Stack { scenario, snapshots, beyond, .. } = *self;
        let mut child = |link: &mut dyn Link| {
            // Never dropped: machines may run long destructors.
            let world = Box::leak(scenario.world_here(beyond));
            world.continue_after(known);
            serve(world, snapshots, link, 0);
        };
        loop {
            self.link = self.link.take().or_else(|| kept.take()?());
            let is_new = self.link.is_none();
            if is_new {
                prepare_own_start(scenario);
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
                None if !is_new => self.clear(),
                None | Some(Reply::Failed) => return None,
            }
        }
    }
}

/// Reads an order, and the one before it.
fn next_orders(world: &dyn AnyWorld, link: &mut dyn Link) -> Option<[Order; 2]> {
    let orders: [Order<String>; 2] = receive(link, |_| {}).next()?;
    let read = |plan: String| world.of_json(&plan).expect("a plan is read as it was written");
    Some(orders.map(|order| order.with_plan(read)))
}

/// The life of the first process of a stack, and of its copies. Each ends when this returns.
///
/// The world has `skipped` the events of its warm-up if it is a copy of a kept start.
pub(super) fn serve(
    world: &dyn AnyWorld,
    snapshots: &dyn Snapshots,
    link: &mut dyn Link,
    mut skipped: u64,
) {
    let Some([mut order, mut previous]) = next_orders(world, link) else { return };
    let mut run = world.begin(&order).expect("the world is in this process");
    if skipped > 0 && order.plan.is_some() && !run.fits(&order) {
        return;
    }
    let reply = 'run: loop {
        let Some(events) = run.run_to_pause(&order, &previous) else {
            let Some((replayed, plan)) = run.finish(&order) else { break Reply::Failed };
            let plan = plan.and_then(|plan| world.to_json(&plan).ok());
            break Reply::Done(Box::new((replayed, world.totals(), plan, world.swept())), skipped);
        };
        run.freeze();
        loop {
            match snapshots.split() {
                Split::Copy if run.thaw() => break,
                Split::CopyHasEnded => match next_orders(world, link) {
                    Some(orders) => [order, previous] = orders,
                    None => return,
                },
                _ => break 'run Reply::Failed,
            }
            if !run.fits(&order) {
                break 'run Reply::Declined;
            }
            skipped = events;
        }
        run.continue_as(&order);
    };
    send(&reply, link);
}
