//! An operator removes nodes and adds them again. Meanwhile their disks may be replaced by empty
//! ones.
//!
//! Here a disk is replaced only while its node is no member
//! ([`Scenario::replaceable`](stormglass_simulator::Scenario::replaceable)). In `raft-empty-disks`,
//! members lose theirs.

use stormglass_machine::Rng;
use stormglass_raft::Bug;
use stormglass_simulator::{Asked, Faults, Property};

use super::empty_disks;
use super::host::RaftRequest;
use super::plan::{self, Plan, Replicated};
use super::workload::Workload;

pub const PLAN: Plan = Plan {
    name: "raft-replacements",
    about: "Nodes are removed, get an empty disk, and are added again; no committed entry is lost.",
    nodes: 3..=5,
    settings: || plan::under(FAULTS),
    ask,
    sometimes,
    losable: empty_disks::losable,
    bugs: &[Bug::OldDiskCounts],
    ..plan::PLAN
};

const FAULTS: Faults = Faults {
    delay: true,
    drop: true,
    duplicate: true,
    crash: true,
    late_timer: true,
    client_link: true,
    replaced_disk: true,
    ..Faults::NONE
};

fn ask(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<RaftRequest>>) {
    let mut workload = Workload::new(count, dice, asked, plan::REQUESTS_END);
    workload.operations(5);
    workload.to = plan::FAULT_PHASE;
    workload.replacements();
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("a disk is replaced", |world, _| world.ghost().tally().disks > 0),
        Property::sometimes("a disk is replaced, and all nodes are voters", |world, node| {
            let voters = world.machine(node).configuration().voters().len();
            world.ghost().tally().disks > 0 && voters == world.count() as usize
        }),
    ]
}
