//! The places at which the reduced sweep gives up.

use std::collections::BTreeSet;

use stormglass_simulator::GapKind;

/// The names of the counters of its gaps.
#[derive(Default)]
pub(super) struct Gaps(pub(super) BTreeSet<String>);

impl Gaps {
    /// Adds a place without its faults. The text continues "passed, but".
    pub(super) fn add(&mut self, text: &str, remedy: &str) {
        self.0.insert(GapKind::Unfaulted.of(text, remedy).to_string());
    }
}
