//! Torn records: one that is taken for damage.

use stormglass_simulator::Faults;

use super::announcer::{Habits, USUAL, all_start_again, announcers};
use crate::only::only_finds;

#[test]
#[ignore = "slow"]
fn only_torn_record_finds_a_torn_record_that_is_taken_for_damage() {
    only_finds("torn record", 0..600, |faults, planted| {
        let faults = Faults { crash: true, ..faults };
        announcers(faults, Habits { passes_over: [false, !planted], ..USUAL })
            .finally("every node starts again", all_start_again)
    });
}
