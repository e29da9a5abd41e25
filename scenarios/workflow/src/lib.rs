//! Workflows: six state machines under the same oracles. The external system of each is slow,
//! refuses commands, and answers late and twice.
//!
//! They differ in their state and in the guarantees of the external system:
//!
//! * [`Counter`]: awaits the reads of its store, and has no tracked actions.
//! * [`LoyaltyClient`]: one action at a time, which may be cancelled too late.
//! * [`LoyaltyServer`]: a till that is not idempotent, so that only status queries are repeated.
//! * [`Dentist`]: requests compete for slots, and those that lose release their holds.
//! * [`Payments`]: a processor that knows ids, so that commands are repeated until it answers.
//! * Shipping: awaits the reads of its store, and starts an action in answer to a result.
//!
//! Each has a second scenario, [`Flow::with_options`], which varies every option of the runtime.
//!
//! ```no_run
//! use stormglass_workflow_scenarios::{Flow, Payments};
//! use stormglass_simulator::World;
//!
//! let scenario = Flow::<Payments>::new(None);
//! let outcome = World::new(&scenario).search(7);
//! assert!(outcome.failure.is_none(), "{outcome:?}");
//! ```

#![forbid(unsafe_code)]

pub mod counter;
pub mod dentist;

mod example;
mod ghost;
pub mod loyalty_client;
pub mod loyalty_server;
mod options;
mod oracle;
pub mod payment;
mod print;
mod properties;
mod scenario;
mod shipping;

use stormglass_replay::{Catalogue, Planted, bug_called};

pub use counter::Counter;
pub use dentist::Dentist;
use example::Example;
pub use loyalty_client::LoyaltyClient;
pub use loyalty_server::LoyaltyServer;
pub use payment::Payments;
pub use scenario::{Flow, Plant};
use shipping::Shipping;

/// The types of the ghost state and its checks. They may change in any release.
#[doc(hidden)]
pub mod internals {
    pub use crate::example::{Example, Item, Meets, OwnBug};
    pub use crate::ghost::{Ghost, Model, Seen};
    pub use crate::oracle::retries::{Continues, Retries};
    pub use crate::oracle::{
        actions::Unfinished, findings::Rule, history::History, requests::Requests, trial::Trial,
    };
}

/// All scenarios of this crate, compiled with it.
#[cfg(feature = "list")]
pub fn list() -> Vec<stormglass_replay::Listed> {
    register(Vec::new())
}

/// Adds the scenarios of this machine.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    let catalogue = add::<LoyaltyClient, C>(add::<Counter, C>(catalogue));
    let catalogue = add::<Dentist, C>(add::<LoyaltyServer, C>(catalogue));
    add::<Shipping, C>(add::<Payments, C>(catalogue))
}

/// Adds the scenarios of an example.
fn add<E: Example, C: Catalogue>(catalogue: C) -> C {
    let planted = E::PLANTED.iter().map(|(plant, caught_by)| Planted {
        name: plant.name(),
        about: plant.description(),
        caught_by,
    });
    let catalogue = catalogue.with_planted(E::NAME, E::ABOUT, planted.collect(), |name| {
        let planted = bug_called(name, E::PLANTED, |(plant, _)| plant.name());
        Flow::<E>::new(planted.map(|(plant, _)| plant))
    });
    let about =
        "Every option varies, clients repeat requests, and external results contradict each other.";
    catalogue.with_planted(E::WITH_OPTIONS, about, Vec::new(), |_| Flow::<E>::with_options())
}
