//! Tests of the Raft machine: short scripts, written transcripts, and random faults.

#[path = "../../../core/tests/cluster/mod.rs"]
mod cluster;
mod elections;
mod empty_disks;
mod flow;
mod group;
mod interpreter;
mod list;
mod membership;
mod models;
mod multi;
mod observation;
mod oracle;
#[cfg(feature = "planted-bugs")]
mod planted;
mod random_faults;
mod reads;
mod scripts;
mod serialisation;
mod snapshots;
mod transcripts;
