//! The knobs of the scenario that varies the options of the membership plane.

use std::time::Duration;

use stormglass_fabric::membership::MembershipOptions;
use stormglass_fabric::strategy::PhiThreshold;
use stormglass_machine::NodeId;
use stormglass_simulator::{Knob, Knobs};

use super::super::members::member;
use super::setup::is_stranger;

const RECORDS: &str = "records per message";
const GRACE: &str = "grace ms";
const SEEDS: &str = "seeds";
const DIRECTORY: &str = "directory";
const THRESHOLD: &str = "suspicion threshold";
const FAILSAFE: &str = "failure detector timeout ms";

pub fn knobs() -> Vec<Knob> {
    vec![
        Knob::one_of(RECORDS, 4, [1, 2]),
        Knob::within(GRACE, 3_000, 500..=6_000),
        Knob::within(SEEDS, 2, 1..=5),
        Knob::one_of(DIRECTORY, 0, [1]),
        Knob::within(THRESHOLD, 8, 6..=16),
        Knob::within(FAILSAFE, 300, 250..=1_000),
    ]
}

/// Applies the knobs of a run to the options of a node.
pub fn tune(options: &mut MembershipOptions, count: u32, knobs: &Knobs) {
    let nodes = || (0..count).map(NodeId);
    options.records_per_message = knobs.get(RECORDS) as usize;
    options.grace = Duration::from_millis(knobs.get(GRACE));
    options.seeds = nodes().take(knobs.get(SEEDS) as usize).collect();
    if knobs.get(DIRECTORY) == 1 {
        // Both clusters have the same name, so only their directories keep them apart.
        let side = |node| is_stranger(node, count);
        let members = nodes().filter(|node| side(*node) == side(options.record.gossip_addr));
        options.directory = Some(members.map(|node| (node, member(node))).collect());
        options.cluster = "this".into();
    }
    options.detector.phi_threshold =
        PhiThreshold::try_from(knobs.get(THRESHOLD) as f64).expect("it is a finite number");
    options.detector.failsafe = Duration::from_millis(knobs.get(FAILSAFE));
}
