//! The tests of the crate, as one program.

mod bugs;
mod checked;
#[path = "../../../core/tests/cluster/mod.rs"]
mod cluster;
mod config;
mod edge_cases;
mod exhaustive;
mod invariants;
mod node;
mod original;
mod properties;
mod reference;
mod scenarios;
mod table;
