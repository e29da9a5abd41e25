//! Full disks: a node that takes no writes for lack of room, and none when there is room again.

use stormglass_machine::{AfterFlush, FlushError, NodeId};
use stormglass_simulator::ensure;

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, toys, under};

/// Writes something down ten times a second, unless the disk was full the last time. It waits for
/// room, and writes again once there is; with the bug, it never writes again.
struct Scribe {
    planted: bool,
    read_only: bool,
}

impl Behaviour for Scribe {
    fn flush_failed(&mut self, error: FlushError) -> AfterFlush {
        self.read_only = error == FlushError::Full;
        if self.read_only { AfterFlush::Retry } else { AfterFlush::Stop }
    }

    fn step(&mut self, _: Input, env: &mut Env) {
        // It is not asked before what it waits for is written.
        self.read_only &= self.planted;
        if !self.read_only {
            env.persist(0);
        }
        env.set_timer("tick", 100 * MS);
    }
}

#[test]
fn only_full_disk_finds_a_node_that_takes_no_writes_when_there_is_room_again() {
    only_finds("full disk", 0..200, |faults, planted| {
        let scribes = toys(1, under(faults), move || Scribe { planted, read_only: false });
        scribes.finally("it writes", |world| {
            ensure(!world.machine(NodeId(0)).inner::<Scribe>().read_only, || "it takes no writes")
        })
    });
}
