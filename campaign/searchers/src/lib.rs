//! The searches of a campaign beside its seeds, and the scheduler that shares the work between all of them.
//!
//! A [`Searcher`] proposes runs and observes their results. It does no I/O, and knows no type of a scenario. So the same
//! searcher serves threads, parts and exchanges, and its tests take milliseconds. A new one is a module here, and a line in
//! [`SEARCHERS`].
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.

#![forbid(unsafe_code)]
#![cfg_attr(not(feature = "sweep"), allow(dead_code, reason = "the searchers use the rest"))]

mod results;
mod scheduler;
mod searcher;
#[cfg(feature = "sweep")]
mod sweep;
mod system;
#[cfg(test)]
mod toy_system;

#[doc(hidden)]
pub use self::{
    results::{Made, Results},
    scheduler::{Progress, Rules, Run, Scheduler, Tried, Work},
    searcher::{
        Cell, Claim, Coverage, Hazard, NewSearcher, Pass, Places, Proposal, Row, Searcher, Target,
    },
    system::{Depth, System},
};

/// The searchers of each campaign.
#[cfg(feature = "sweep")]
#[doc(hidden)]
pub const SEARCHERS: &[NewSearcher; SEARCHER_COUNT] = &[
    sweep::searcher,
    sweep::discovery::searcher,
    sweep::holds::searcher,
    sweep::stress::of_scenes,
    sweep::stress::of_outages,
    sweep::stress::of_load,
    sweep::schedules::searcher,
    sweep::cancellations::searcher,
];

/// State machines have no searchers.
#[cfg(not(feature = "sweep"))]
#[doc(hidden)]
pub const SEARCHERS: &[NewSearcher] = &[];

/// Number of the searchers in a build that has them. The jobs of an exchange are numbered by it, whatever the features.
#[doc(hidden)]
pub const SEARCHER_COUNT: usize = 8;
