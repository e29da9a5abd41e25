//! The options of `Programs` that the keys of a manifest set. The scenario applies them.
//!
//! They are plain data and no [changes](crate::change), since the type of that builder contains all checkers.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use stormglass_machine::{FaultSwitch, NodeId};
use stormglass_process::{Aim, CrashModel};
use stormglass_simulator::internal::strategy::Limits;

/// A call of the method of `Programs` with this name.
#[derive(Clone, Debug)]
pub(crate) enum ClusterOption {
    SeedsPerStart(u32),
    Snapshots(bool),
    StartDate(SystemTime),
    WarmUp(Duration),
    Age(Duration),
    Faulty(u32),
    Switch(FaultSwitch),
    WaitOutOutages(bool),
    LearnedPlan(bool),
    CrashModel(CrashModel),
    GracePeriod(Duration),
    LongestStall(Duration),
    IdleTimeout(Duration),
    Loopback(bool),
    Ports(Vec<u16>),
    Places(bool),
    Domains(Vec<Vec<NodeId>>),
    DamageFiles(Vec<(NodeId, PathBuf)>),
    Aims(Vec<Aim>),
    LimitFaults { limits: Limits, extends: bool },
}
