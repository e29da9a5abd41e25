//! The results of serial runs without faults, and the comparison of a run with them.
//!
//! A reference run begins from a snapshot of the study, and keeps the rows that it adds. The rows of independent users add
//! up, so the reference runs of single users also serve a run with several. Only the totals cover the changes of older rows.

pub mod columns;
pub mod pages;
pub mod rows;
mod runs;
pub mod values;

pub use self::runs::{OfFlow, Page, Reference, References, Request};
