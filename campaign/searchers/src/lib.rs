//! The searches of a campaign beside its seeds, and the scheduler that shares the work between all of them.
//!
//! A [`Searcher`] proposes runs and observes their results. It does no I/O, and knows no type of a scenario. So the same
//! searcher serves threads, parts and exchanges, and its tests take milliseconds. A new one is a module here, and a line in
//! [`SEARCHERS`].
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.

#![forbid(unsafe_code)]

mod results;
mod scheduler;
mod searcher;
mod sweep;
mod system;
#[cfg(test)]
mod toy_system;

#[doc(hidden)]
pub use self::{
    results::{Made, Results},
    scheduler::{Progress, Rules, Run, Scheduler, Tried, Work},
    searcher::{Cell, Claim, Coverage, Hazard, NewSearcher, Proposal, Row, Searcher, Target},
    sweep::schedules::Places,
    system::{Depth, System},
};

/// The searchers of each campaign.
#[doc(hidden)]
pub const SEARCHERS: &[NewSearcher] = &[
    sweep::searcher,
    sweep::discovery::searcher,
    sweep::holds::searcher,
    sweep::stress::searcher,
    sweep::schedules::searcher,
];
