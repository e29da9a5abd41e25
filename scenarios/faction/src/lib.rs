//! Scenarios of the faction machine, which decides whether a cluster is ready to begin.
//!
//! All share their safety properties. They differ in their faults and requests, and in the final
//! states that they demand:
//!
//! * [`Bootstrap`]: no deadline; all nodes bootstrap.
//! * [`Churn`]: processes crash and restart, operators send every request, and one node is not a
//!   member for some of the others.
//! * [`Deadline`]: a short deadline; all nodes bootstrap or time out.
//! * [`Options`]: knobs vary every option, and two more properties check each message and timer.
//!
//! [`Faction`] is any of them, chosen at run time.
//!
//! ```no_run
//! use stormglass_faction_scenarios::Bootstrap;
//! use stormglass_simulator::World;
//!
//! let scenario = Bootstrap::default();
//! let outcome = World::new(&scenario).search(7);
//! assert!(outcome.failure.is_none(), "{outcome:?}");
//! ```

#![forbid(unsafe_code)]

mod bootstrap;
mod churn;
mod deadline;
mod ghost;
mod options;
mod oracle;
mod plan;
mod planted;
mod setup;
mod standing;

use stormglass_faction::Bug;
use stormglass_replay::{Catalogue, Planted, bug_called};

pub use bootstrap::Bootstrap;
pub use churn::Churn;
pub use deadline::Deadline;
pub use ghost::Ghost;
pub use options::Options;
pub use plan::Faction;

/// The types of the ghost state and its checks. They may change in any release.
#[doc(hidden)]
pub mod internals {
    pub use crate::ghost::Step;
    pub use crate::oracle::{
        cells::Cells, conclusion::Conclusions, promise::Promises, table::Table, talk::Talk,
    };
    pub use crate::standing::{Answer, Peers, Standing};
}

/// All scenarios of this crate, compiled with it.
#[cfg(feature = "list")]
pub fn list() -> Vec<stormglass_replay::Listed> {
    register(Vec::new())
}

/// Adds the scenarios of this machine.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    Faction::all().fold(catalogue, |catalogue, faction| {
        let plan = faction.plan();
        let bugs = plan.bugs.iter().map(|(bug, caught_by)| Planted {
            name: bug.name(),
            about: bug.description(),
            caught_by,
        });
        catalogue.with_planted(plan.name, plan.about, bugs.collect(), move |name| {
            faction.with_bug(bug_called(name, Bug::ALL, Bug::name))
        })
    })
}
