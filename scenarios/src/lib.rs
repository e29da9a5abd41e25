//! All scenarios of this project. Those of each machine are a crate of their own in a folder beside this
//! file's, together with the bugs that can be planted and the property that must find each.
//!
//! ```no_run
//! use stormglass_campaign::{Options, UnknownName};
//!
//! let registry = stormglass_scenarios::registry();
//! let scenario = registry.find("raft-steady").and_then(|entry| entry.build(None))?;
//! println!("{}", scenario.campaign(&Options::new(0..1_000)));
//! # Ok::<(), UnknownName>(())
//! ```

#![forbid(unsafe_code)]

pub use stormglass_fabric_scenarios as fabric;
pub use stormglass_faction_scenarios as faction;
pub use stormglass_raft_scenarios as raft;
pub use stormglass_replica_scenarios as replica;
pub use stormglass_workflow_scenarios as workflow;

use stormglass_campaign::Catalogue;
#[cfg(feature = "registry")]
use stormglass_campaign::Registry;

/// All scenarios, with everything that can be done with them.
#[cfg(feature = "registry")]
pub fn registry() -> Registry {
    let lists = [faction::list(), replica::list(), raft::list(), workflow::list(), fabric::list()];
    lists.into_iter().fold(Registry::new(), Registry::with_list)
}

/// Adds all scenarios to a catalogue.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    let published = replica::register(faction::register(catalogue));
    fabric::register(workflow::register(raft::register(published)))
}
