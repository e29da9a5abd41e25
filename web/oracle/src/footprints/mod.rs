//! The change that each step of a flow makes to some [quantities](crate::data::census::Quantity), such as the rows of a table.
//!
//! Footprints add up. So they stand in for a reference run if a run has too many users or failed requests to have one.

pub mod commits;
pub mod learning;
pub mod model;
pub mod states;
