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
mod planted;
mod setup;
mod standing;

use stormglass_faction::Bug;
use stormglass_replay::Catalogue;

pub use bootstrap::Bootstrap;
pub use churn::Churn;
pub use deadline::Deadline;
pub use ghost::Ghost;
pub use options::Options;

use stormglass_replay::bug_called;

/// All scenarios of this crate, compiled with it.
#[cfg(feature = "list")]
pub fn list() -> Vec<stormglass_replay::Listed> {
    register(Vec::new())
}

/// Adds the scenarios of this machine.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    catalogue
        .with_planted(
            Bootstrap::NAME,
            "A cluster without a deadline bootstraps under all faults.",
            planted::listed(planted::IN_BOOTSTRAP),
            |name| Bootstrap { planted: bug_called(name, Bug::ALL, Bug::name) },
        )
        .with_planted(
            Churn::NAME,
            "Nodes crash and restart, operators send every request, and a non-member reports ready.",
            planted::listed(planted::IN_CHURN),
            |name| Churn { planted: bug_called(name, Bug::ALL, Bug::name) },
        )
        .with_planted(
            Deadline::NAME,
            "With a short deadline, each node either bootstraps or times out, and the result is final.",
            planted::listed(planted::IN_DEADLINE),
            |name| Deadline { planted: bug_called(name, Bug::ALL, Bug::name) },
        )
        .with_planted(
            Options::NAME,
            "Members, quorum and timeouts vary; each message and timer is checked.",
            planted::listed(planted::IN_OPTIONS),
            |name| Options { planted: bug_called(name, Bug::ALL, Bug::name) },
        )
}
