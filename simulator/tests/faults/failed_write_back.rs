//! Failed write-backs: a flush at the start that is tried again, since nothing was written yet.

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Violation};

use super::announcer::{Announcer, Habits, USUAL, announcers};
use crate::only::only_finds;

#[test]
fn only_failed_write_back_finds_a_flush_at_the_start_that_is_tried_again() {
    only_finds("failed write-back", 0..600, |faults, planted| {
        // A power failure takes what was never written.
        let faults = Faults { crash: true, lose_unflushed: true, ..faults };
        let announcer: fn(NodeId) -> Announcer = match planted {
            true => |_| Announcer::new(Habits { retries_at_start: true, ..USUAL }),
            false => |_| Announcer::new(USUAL),
        };
        announcers(faults, announcer).finally("every node starts again", |world| {
            match world.ids().find(|node| world.refused(*node)) {
                Some(node) => Err(Violation::new(format!("node {node} refuses its disk"))),
                None => Ok(()),
            }
        })
    });
}
