//! Explains a failure in the terms of its application: the harm, the writes around the fault, and their source lines.
//!
//! | module | job |
//! |---|---|
//! | `account` | the requests, statements and faults of one run |
//! | `analysis` | compares a failing run with the run without its faults, and makes the finding; begin here |
//! | `finding` | the result, and the grouping by causes |
//! | `harm` | the kinds of findings, with their severities and cures |
//! | `output` | text, Markdown, pages, SARIF and annotations |
//!
//! Only the other crates of Stormglass use this crate, and its items may change in any release.
#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod account;
mod analysis;
mod finding;
mod harm;
#[doc(hidden)]
pub mod output;

#[doc(hidden)]
pub use self::{
    analysis::{Analysis, ONLY_WARNS},
    finding::{Break, Finding, Label, Lanes, Recipe, by_cause},
    harm::{Flaw, Harm},
};
#[doc(hidden)]
pub use stormglass_simulator::internal::strategy::Damage;
