//! Scenarios of the Raft machine: groups of nodes replicate a small key-value store under various
//! faults.
//!
//! The judges have global knowledge: all disks, messages and clocks. They check the changes of each
//! step at once. Liveness properties are checked after the faults end.
//!
//! ```no_run
//! use stormglass_raft_scenarios::{PLANS, Replicated};
//! use stormglass_simulator::World;
//!
//! let scenario = Replicated::new(PLANS[0]);
//! let outcome = World::new(&scenario).search(7);
//! assert!(outcome.failure.is_none(), "{outcome:?}");
//! ```

#![forbid(unsafe_code)]

mod answers;
mod clocks;
mod counters;
mod crashes;
mod description;
mod disk;
mod disks;
mod empty_disks;
mod entries;
mod findings;
mod ghost;
mod group;
mod history;
mod host;
mod judge;
mod limits;
mod liveness;
pub mod load;
mod many;
mod membership;
mod model;
mod observations;
mod options;
mod partitions;
mod plan;
mod properties;
mod recovery;
mod replacements;
mod rolling;
mod sizes;
mod slow_links;
mod snapshots;
mod steady;
mod store;
mod stuck;
mod transfers;
mod witness;
mod workload;

use stormglass_raft::Bug;
use stormglass_replay::{Catalogue, Planted, bug_called};

pub use ghost::Ghost;
pub use host::Node;
pub use many::Many;
pub use plan::{Plan, Replicated};
pub use store::{Answer, Command, Query, Store, Summary};

/// The types of the ghost state and its checks. They may change in any release.
#[doc(hidden)]
pub mod internals {
    pub use crate::answers::Answers;
    pub use crate::disk::{Terms, UniformAppend};
    pub use crate::findings::Judge;
    pub use crate::group::Tally;
    pub use crate::host::{GroupEffect, GroupInput, Host};
    pub use crate::liveness::Judged;
}

/// Scenarios with a single group and fixed options. [`Replicated`] has constructors for three more.
pub static PLANS: [&Plan; 12] = [
    &steady::PLAN,
    &partitions::PLAN,
    &crashes::PLAN,
    &disks::PLAN,
    &clocks::PLAN,
    &clocks::BEYOND,
    &snapshots::PLAN,
    &membership::PLAN,
    &replacements::PLAN,
    &transfers::PLAN,
    &sizes::PLAN,
    &rolling::PLAN,
];

/// All scenarios of this crate, compiled with it.
#[cfg(feature = "list")]
pub fn list() -> Vec<stormglass_replay::Listed> {
    register(Vec::new())
}

/// Adds the scenarios of this machine.
pub fn register<C: Catalogue>(catalogue: C) -> C {
    let catalogue = PLANS.into_iter().fold(catalogue, |catalogue, plan| {
        catalogue.with_planted(plan.name, plan.about, planted(plan.bugs), move |name| {
            Replicated::new(plan).with_bug(bug_called(name, Bug::ALL, Bug::name))
        })
    });
    let others =
        [Replicated::with_knobs, Replicated::with_empty_disks, Replicated::with_slow_links];
    let catalogue = others.into_iter().fold(catalogue, |catalogue, new| {
        let plan = new().plan();
        catalogue.with_planted(plan.name, plan.about, Vec::new(), move |_| new())
    });
    catalogue.with_planted(Many::NAME, Many::ABOUT, planted(Many::BUGS), |name| {
        Many::default().with_bug(bug_called(name, Bug::ALL, Bug::name))
    })
}

/// The entries of the bugs in a catalogue.
fn planted(bugs: &[Bug]) -> Vec<Planted> {
    let listed = |bug: &Bug| Planted {
        name: bug.name(),
        about: bug.description(),
        caught_by: bug.expected(),
    };
    bugs.iter().map(listed).collect()
}
