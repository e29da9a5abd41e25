//! Tests of all machines in their scenarios.

mod allocation;
mod checkpoints;
mod determinism;
mod fabric_properties;
mod fabric_prove;
mod faction_script;
mod healthy;
mod planted;
mod raft_load;
mod raft_lost_message;
mod raft_models;
mod raft_pairs;
mod raft_stories;
mod replica_script;
mod workflow_fasm;
mod workflow_script;
