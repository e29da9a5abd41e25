//! The oracles. Each file has one subject, with the memory that it takes and the rules.
//!
//! The oracles check a commit when it is written. They run its transition again: in another
//! process, with less room for actions, with repeated completions. So most bugs are found by the
//! first commit that shows them, not by later consequences.

pub mod actions;
pub mod completions;
pub mod findings;
pub mod history;
pub mod requests;
pub mod retries;
pub mod sending;
pub mod transition;
pub mod trial;
