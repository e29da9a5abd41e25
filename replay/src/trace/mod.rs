//! Observers of runs: they turn events into named steps, and into a trace for stories and pictures.

pub(crate) mod actions;
mod cause;
pub(crate) mod causes;
mod clients;
mod connections;
pub(crate) mod entries;
mod faults;
mod flights;
pub(crate) mod gravity;
pub(crate) mod owners;
pub(crate) mod printed;
pub(crate) mod programs;
pub(crate) mod recorder;
pub(crate) mod steps;
pub(crate) mod timers;
pub(crate) mod untyped;
mod violation;
pub(crate) mod words;
