//! The data of a system at one moment.

pub mod census;
pub mod files;
pub mod snapshot;
