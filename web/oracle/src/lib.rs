//! Decides whether the data of a run equal those of some serial run. Nothing here does I/O.
//!
//! A study sends the requests of each flow one after another, without faults. The result of such a *reference run* is the
//! right result for each run with the same requests. [Three rules](rules) compare both, and [three excuses](excuses) cover
//! the differences that a correct application leaves.
//!
//! | module | job |
//! |---|---|
//! | [`data`] | rows, their totals, and the files that they name |
//! | [`script`], [`ledger`] | the requests that a run is asked to send, and those that it has sent |
//! | [`references`] | the results of the reference runs, and the comparison of rows and pages |
//! | [`footprints`] | the change that each step makes to the totals |
//! | `totals` | adds footprints up for any number of users, and names a difference |
//! | [`rules`] | the verdict of a run; begin here |
//! | [`thresholds`] | the numbers on which verdicts depend |
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.

#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod data;
#[doc(hidden)]
pub mod excuses;
#[doc(hidden)]
pub mod finding;
#[doc(hidden)]
pub mod footprints;
#[doc(hidden)]
pub mod gaps;
#[doc(hidden)]
pub mod knowledge;
#[doc(hidden)]
pub mod ledger;
#[doc(hidden)]
pub mod references;
#[doc(hidden)]
pub mod rules;
#[doc(hidden)]
pub mod script;
#[doc(hidden)]
pub mod status;
#[doc(hidden)]
pub mod steps;
#[doc(hidden)]
pub mod sums;
#[doc(hidden)]
pub mod thresholds;
mod totals;
