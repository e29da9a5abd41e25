//! The tests of the crate, as one program.

mod checked;
mod config;
mod edge_cases;
mod exhaustive;
mod invariants;
mod network;
mod node;
mod original;
mod properties;
mod random_faults;
mod reference;
mod scenarios;
mod table;
