//! Records that go bad: a gap that is passed over.

use stormglass_machine::NodeId;
use stormglass_simulator::Faults;

use super::announcer::{Habits, USUAL, announcers};
use crate::only::only_finds;

#[test]
fn only_rotten_record_finds_a_gap_that_is_passed_over() {
    only_finds("rotten record", 0..200, |faults, planted| {
        // Other ways to lose what was durable. A record that is missed is missed after a crash.
        let faults = Faults {
            crash: true,
            lost_flush: false,
            misdirected_write: false,
            replaced_disk: false,
            read_error: false,
            ..faults
        };
        // A machine that cannot do without its last record refuses torn ones, too.
        let habits = Habits { passes_over: [planted, false], ..USUAL };
        announcers(faults, habits).tolerates(&[NodeId(0)], 1)
    });
}
