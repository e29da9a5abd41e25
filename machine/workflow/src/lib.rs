//! Durable workflows: fallible state machines with tracked actions.
//!
//! A user writes a [`StateMachine`]. Its transition function takes a state and an input, may fail,
//! may await its store, and describes its side effects as [`Action`]s. Its `restore` function lists
//! the unfinished actions of a state. The runtime makes a [`Node`] of it, which may crash at any
//! point. Each input is consumed in one atomic commit, and actions are executed after it: tracked
//! ones at least once and always under the same id, untracked ones at most once.
//!
//! In a simulation, an [`External`] model executes the actions. In production, a [`Gateway`] hands
//! them to your program.
//!
//! The traits are those of the crate `fasm` 0.3, with the additions of 0.4. They are stricter where
//! the runtime relies on it: ids and results can be cloned, ordered and compared.
//!
//! ```
//! use stormglass_workflow::{
//!     Action, Actions, ActionsContainer, Input, NoRoom, StateMachine, TrackedActionTypes, poll_once,
//! };
//!
//! struct Orders {
//!     open: Vec<u64>,
//!     next_id: u64,
//! }
//!
//! /// Brewing a coffee is a tracked action.
//! struct Brew;
//!
//! impl TrackedActionTypes for Brew {
//!     type Id = u64;
//!     type Action = ();
//!     type Result = ();
//! }
//!
//! struct CoffeeShop;
//!
//! impl StateMachine for CoffeeShop {
//!     type State = Orders;
//!     type RestoreState = Orders;
//!     type Input = ();
//!     type TrackedAction = Brew;
//!     type UntrackedAction = ();
//!     type Actions = Actions<(), Brew>;
//!     type TransitionError = NoRoom;
//!     type RestoreError = NoRoom;
//!
//!     async fn stf(
//!         orders: &mut Orders,
//!         input: Input<Brew, ()>,
//!         actions: &mut Self::Actions,
//!     ) -> Result<(), NoRoom> {
//!         match input {
//!             Input::Normal(()) => {
//!                 actions.add(Action::new_tracked(orders.next_id, ()))?;
//!                 orders.open.push(orders.next_id);
//!                 orders.next_id += 1;
//!             }
//!             Input::TrackedActionCompleted { id, .. } => orders.open.retain(|open| *open != id),
//!         }
//!         Ok(())
//!     }
//!
//!     async fn restore(orders: &Orders, actions: &mut Self::Actions) -> Result<(), NoRoom> {
//!         orders.open.iter().try_for_each(|id| actions.add(Action::new_tracked(*id, ())))
//!     }
//! }
//!
//! let (mut orders, mut actions) = (Orders { open: vec![], next_id: 1 }, Actions::new()?);
//! let order = CoffeeShop::stf(&mut orders, Input::Normal(()), &mut actions);
//! assert!(poll_once(order).is_ready());
//! assert_eq!(orders.open, [1]);
//! # Ok::<(), NoRoom>(())
//! ```
//!
//! # Invariants
//!
//! * One record holds the state, the inputs that it has consumed, and their outcomes. None of them
//!   is ever durable without the others.
//! * A commit is durable before a client or an external system hears of it.
//! * The transitions of one machine never overlap. A transition that waits for its store is run
//!   again from the beginning, on the state that is committed then.
//! * A worker that was replaced while it waited cannot commit.
//! * The worker tracks exactly the actions that `restore` would return now.
//! * A refused input is consumed like any other. A conflict is not a refusal: the input is tried
//!   again.
//! * All queues are bounded, and none waits for room in another: the worker rejects inputs beyond
//!   the bound, leaves actions beyond the window in the state, and always accepts completions.
//! * `no_std` with `alloc`; no `unsafe`, no clock, no hash maps.
//!
//! # Limits
//!
//! Execution is not exactly-once: an action whose answer is lost is sent again. The external system
//! must make sure that it takes effect once, by its id; or a status query settles the matter.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;

mod action;
mod attempt;
mod bug;
mod config;
mod container;
mod external;
#[cfg(feature = "fasm")]
pub mod fasm;
mod gateway;
mod key_value;
mod message;
mod node;
mod outstanding;
mod poll;
pub mod site;
mod state_machine;
mod transaction;
mod worker;
mod workflow;

pub use action::{Action, TrackedAction, TrackedActionTypes};
pub use attempt::Stage;
pub use bug::{Bug, Planted};
pub use config::Config;
pub use container::{ActionList, Actions, ActionsContainer, NoRoom};
pub use external::{External, System, Taken};
pub use gateway::{Gateway, GatewayRequest};
pub use key_value::KeyValue;
pub use message::{
    Cause, Commit, Execute, Last, Message, Outcome, Record, Request, Response, Session, Timer,
    Transmission,
};
pub use node::Node;
pub use outstanding::{Outstanding, Phase};
pub use poll::poll_once;
pub use state_machine::{Input, StateMachine};
pub use transaction::{InMemory, Process, Transaction};
pub use worker::Worker;
pub use workflow::{
    ActionOf, CauseOf, CommitOf, EntryOf, ExecuteOf, IdOf, LedgerOf, ResultOf, SnapshotOf, Workflow,
};
