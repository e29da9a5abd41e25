//! Orders that a warehouse packs and then ships. The state is in a store whose reads are awaited,
//! so results queue up behind a transition. Each result removes a key, and that of packing starts
//! an action with a new id.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, Rng};
use stormglass_workflow::{
    Action, Actions, ActionsContainer, Cause, CommitOf, Execute, External, Input, KeyValue,
    LedgerOf, NoRoom, SnapshotOf, StateMachine, TrackedActionTypes, Workflow,
};

use super::example::{Example, Judgement, Meets, bugs};
use super::scenario::Plant;

/// The state machine.
pub struct Shipping;

/// The input: places an order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub struct Order;

/// A job for the warehouse, with the number of its order. It is its own id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Job {
    Pack(u64),
    Ship(u64),
}

/// The result of a job.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind)]
pub struct Done;

/// The untracked action: tells the customer that the order with this number is shipped.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Shipped(u64);

/// The types of tracked actions.
pub struct Jobs;

impl TrackedActionTypes for Jobs {
    type Id = Job;
    type Action = ();
    type Result = Done;
}

/// A key in the store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Key {
    /// Number of orders so far.
    Orders,
    /// An unfinished job. The value is the number of its order.
    Open(Job),
}

bugs! {}

impl StateMachine for Shipping {
    type State = KeyValue<Key, u64>;
    type RestoreState = BTreeMap<Key, u64>;
    type Input = Order;
    type TrackedAction = Jobs;
    type UntrackedAction = Shipped;
    type Actions = Actions<Shipped, Jobs>;
    type TransitionError = NoRoom;
    type RestoreError = NoRoom;

    async fn stf(
        state: &mut KeyValue<Key, u64>,
        input: Input<Jobs, Order>,
        actions: &mut Self::Actions,
    ) -> Result<(), NoRoom> {
        let Input::TrackedActionCompleted { id: job, .. } = input else {
            let order = state.get(&Key::Orders).await.unwrap_or(0);
            actions.add(Action::new_tracked(Job::Pack(order), ()))?;
            state.set(Key::Open(Job::Pack(order)), order);
            state.set(Key::Orders, order + 1);
            return Ok(());
        };
        let Some(order) = state.get(&Key::Open(job)).await else { return Ok(()) };
        match job {
            Job::Pack(_) => {
                actions.add(Action::new_tracked(Job::Ship(order), ()))?;
                state.set(Key::Open(Job::Ship(order)), order);
            }
            Job::Ship(_) => actions.add(Action::new_untracked(Shipped(order)))?,
        }
        state.remove(Key::Open(job));
        Ok(())
    }

    async fn restore(
        state: &BTreeMap<Key, u64>,
        actions: &mut Self::Actions,
    ) -> Result<(), NoRoom> {
        open_jobs(state).try_for_each(|job| actions.add(Action::new_tracked(job, ())))
    }
}

fn open_jobs(state: &BTreeMap<Key, u64>) -> impl Iterator<Item = Job> {
    state.keys().filter_map(|key| match key {
        Key::Open(job) => Some(*job),
        Key::Orders => None,
    })
}

/// The external system: does each job once, and confirms it each time.
#[derive(Clone, Debug)]
pub struct Warehouse;

impl External<Jobs, Shipped> for Warehouse {
    type Entry = Done;

    fn handle(
        &self,
        _entry: Option<&Done>,
        _command: &Execute<Job, ()>,
        _sometimes: &mut dyn FnMut(&'static str) -> bool,
    ) -> (Option<Done>, Option<Done>) {
        (Some(Done), Some(Done))
    }
}

impl Workflow for Shipping {
    type External = Warehouse;

    fn view(committed: &BTreeMap<Key, u64>) -> &BTreeMap<Key, u64> {
        committed
    }
}

/// Sums over all commits.
#[derive(Clone, Default)]
pub struct Orders {
    placed: usize,
    shipped: usize,
}

impl Example for Shipping {
    const NAME: &'static str = "workflow-shipping";
    const WITH_OPTIONS: &'static str = "workflow-shipping-options";
    const ABOUT: &'static str = "Orders in a slow store are packed and then shipped.";
    const SOUND: &'static str = "each order has one open job, or is shipped";
    const AGREES: &'static str = "the warehouse has packed and shipped every order";

    const AWAITS_STORE: bool = true;
    const RESULTS: &'static [Done] = &[Done];
    const UNKNOWN_ID: Job = Job::Pack(u64::MAX);

    type Content = ();
    type Bug = Bug;
    type Tally = Orders;

    const PLANTED: &'static [(Plant<Bug>, &'static str)] = &[];

    fn initial(_bug: Option<Bug>) -> SnapshotOf<Self> {
        BTreeMap::new()
    }

    fn external(_bug: Option<Bug>) -> Warehouse {
        Warehouse
    }

    fn input(_rng: &mut Rng) -> Order {
        Order
    }

    fn commit(
        orders: &mut Orders,
        _before: &SnapshotOf<Self>,
        commit: &CommitOf<Self>,
        untracked: &[Shipped],
    ) -> Judgement {
        orders.placed += usize::from(matches!(commit.cause, Cause::Asked(_)));
        orders.shipped += untracked.len();
        Ok(())
    }

    fn sound(&Orders { placed, shipped }: &Orders, state: &SnapshotOf<Self>) -> Judgement {
        match open_jobs(state).count() + shipped == placed {
            true => Ok(()),
            false => Err(format!("{shipped} of {placed} orders are shipped, in {state:?}")),
        }
    }

    fn agrees(orders: &Orders, _state: &SnapshotOf<Self>, ledger: &LedgerOf<Self>) -> Judgement {
        let all = 0..orders.placed as u64;
        match ledger.keys().copied().eq(all.clone().map(Job::Pack).chain(all.map(Job::Ship))) {
            true => Ok(()),
            false => Err(format!("{} orders were placed; the ledger is {ledger:?}", orders.placed)),
        }
    }

    fn status(state: &SnapshotOf<Self>, input: Meets<'_, Self>) -> &'static str {
        match input {
            Meets::Asked(_) => "New",
            Meets::Completed(job) if !state.contains_key(&Key::Open(*job)) => "Finished",
            Meets::Completed(Job::Pack(_)) => "Packing",
            Meets::Completed(Job::Ship(_)) => "Shipping",
        }
    }

    fn pairs() -> Vec<(&'static str, &'static str)> {
        vec![("New", "Order"), ("Packing", "Done"), ("Shipping", "Done"), ("Finished", "Done")]
    }
}
