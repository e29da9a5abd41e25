//! Tests of campaigns, and of checks in `cargo test`.

mod campaign;
mod checks;
mod clients;
mod compare;
mod debugging;
mod determinism;
mod disks;
mod environment;
mod expected;
mod explain;
mod families;
mod findings;
mod gaps;
mod isolation;
mod limits;
mod processes;
mod reactions;
mod scripted;
mod shrinking;
mod slow;
mod smallest;
mod support;
mod tuned;
mod unfinished;
mod workloads;
