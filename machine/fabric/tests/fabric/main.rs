//! Tests of the fabric's parts: tables, properties, and the effect of each planted bug.

mod attestation;
mod bugs;
mod cluster;
mod content;
mod controller;
mod detector;
mod driver;
mod face;
mod keys;
mod ledger;
mod membership;
mod node;
mod nodes;
mod placement;
mod policies;
mod reactor;
mod roles;
#[path = "../../../core/tests/cluster/mod.rs"]
mod simulation;
mod strategy;
mod topology;
mod yaml;
