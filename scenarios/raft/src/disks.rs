//! Disks fail within their specification: flushes fail or are slow, disks are full, and crashes
//! tear the last record. The clusters are small, down to a single node that depends on its own
//! disk.

use std::time::Duration;

use stormglass_raft::Bug;
use stormglass_simulator::{Faults, Property, Settings};

use super::plan::{self, Plan, Replicated};

pub const PLAN: Plan = Plan {
    name: "raft-disks",
    about: "Failing flushes, full and slow disks, and torn writes; no committed entry is lost.",
    nodes: 1..=3,
    settings,
    ask: plan::operations::<6>,
    sometimes,
    bugs: &[Bug::CommitsBeforeFlush],
    ..plan::PLAN
};

fn settings() -> Settings {
    let faults = Faults {
        delay: true,
        drop: true,
        crash: true,
        lose_unflushed: true,
        blackout: true,
        slow_flush: true,
        failing_flush: true,
        failed_write_back: true,
        torn_record: true,
        full_disk: true,
        slow_disk: true,
        client_link: true,
        ..Faults::NONE
    };
    Settings {
        faults,
        flush: Duration::from_millis(2),
        restart: Duration::from_millis(50),
        ..plan::settings()
    }
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("one node is a cluster", |world, _| {
            world.count() == 1 && world.ghost().tally().commits > 3
        }),
        Property::sometimes("a node starts again and again", |world, node| world.crashes(node) > 5),
    ]
}
