//! Tests of campaigns, and of checks in `cargo test`.

mod campaign;
mod clients;
mod compare;
mod disks;
mod environment;
mod expected;
mod explain;
mod families;
mod findings;
mod isolation;
mod processes;
mod reactions;
mod scripted;
mod shrinking;
mod slow;
mod subject;
mod tuned;
mod unfinished;
mod witness;
