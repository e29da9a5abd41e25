//! Tests of each rule of the replica machine, and of small clusters.

mod backoff;
mod bandwidth;
mod catch_up;
#[path = "../../../core/tests/cluster/mod.rs"]
mod cluster;
mod config;
mod convergence;
mod coordinator;
mod elections;
mod gaps;
mod hardening;
mod inbound;
mod inbox;
mod log;
mod node;
mod operate;
mod oversized;
#[cfg(feature = "planted-bugs")]
mod planted;
mod recovery;
mod roles;
mod scarcity;
mod ticks;
mod tracker;
