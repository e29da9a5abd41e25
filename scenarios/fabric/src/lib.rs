//! Scenarios for the fabric, the distribution layer of a cluster manager. Its properties have
//! numbers such as `M-S1`: letters for the part, then S for safety or L for liveness, which is
//! checked in the recovery phase. `docs/machines/fabric.md` lists them.
//!
//! * [`Gossip`]: the membership plane alone.
//! * [`Fabric`]: the composed node.
//!
//! ```no_run
//! use stormglass_fabric_scenarios::Gossip;
//! use stormglass_simulator::World;
//!
//! let scenario = Gossip::new(None);
//! let outcome = World::new(&scenario).search(7);
//! assert!(outcome.failure.is_none(), "{outcome:?}");
//! ```

#![forbid(unsafe_code)]

mod cluster;
mod members;
mod membership;

use stormglass_fabric::Bug;
use stormglass_replay::{Catalogue, Planted};
use stormglass_simulator::{Property, Scenario};

#[cfg(feature = "list")]
pub use cluster::prove::{
    Guarantee, Measured, Proof, TooManyVoters, is_of_strategy, prove, worlds,
};
pub use cluster::{Bounds, Fabric, PLANS, Plan};
pub use membership::Gossip;

/// The types of the ghost state and its checks. They may change in any release.
#[doc(hidden)]
pub mod internals {
    pub use crate::cluster::ghost::{Ghost, InputKind, NodeState, ProcessState};
    pub use crate::cluster::{
        chain::Link, content::Blobs, judge::Judge, model::Model, result_cache::Fingerprint,
    };
    pub use crate::membership::ghost::Ghost as GossipGhost;
}

/// Describes a bug, with the property that must find it, whose name begins with the expected
/// number.
fn listed<S: Scenario>(bug: Bug, properties: &[Property<S>]) -> Planted {
    let found = properties.iter().find(|property| has_number(property, bug.expected()));
    let caught_by = found.unwrap_or_else(|| panic!("{} is looked for by nobody", bug.name()));
    Planted { name: bug.name(), about: bug.description(), caught_by: caught_by.name() }
}

/// True if the name of the property begins with this number.
fn has_number<S: Scenario>(property: &Property<S>, number: &str) -> bool {
    property.name().split(':').next() == Some(number)
}

/// All scenarios of this crate, compiled with it.
#[cfg(feature = "list")]
pub fn list() -> Vec<stormglass_replay::Listed> {
    register(Vec::new())
}

/// Adds the scenarios of this machine.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    cluster::register(membership::register(catalogue))
}
