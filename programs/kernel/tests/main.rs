//! Tests of the simulated operating system.

mod files;
mod network;
mod processes;
