//! Scenarios and worlds without the types of their machines.
//!
//! Replays, stories, repairs and campaigns use these, so that they are compiled once and not again
//! for each machine.

pub(crate) mod catalogue;
pub(crate) mod future;
pub(crate) mod isolated;
pub(crate) mod pause;
pub(crate) mod runs;
pub(crate) mod totals;
pub(crate) mod typed;
pub(crate) mod world;

mod encoding;
