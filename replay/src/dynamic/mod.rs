//! Scenarios and worlds without the types of their machines.
//!
//! Replays, stories, repairs and campaigns use these, so that they are compiled once and not again
//! for each machine.

pub(crate) mod catalogue;
mod encoding;
pub(crate) mod future;
pub(crate) mod isolated;
pub(crate) mod kept;
pub(crate) mod pausable;
pub(crate) mod pause;
mod queries;
mod rewound;
pub(crate) mod runs;
pub(crate) mod snapshots;
pub(crate) mod totals;
mod traces;
pub(crate) mod typed;
pub(crate) mod warm;
pub(crate) mod world;
