use stormglass_campaign::Registry;
use stormglass_checkers::Crdt;

use crate::{Delivery, Editor, NODES};

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("yrs", "documents of yrs that get each update once, in any order", || {
            Crdt::scenario("yrs", NODES, |_| Editor::new(Delivery::AnyOrder))
        })
        .with("yrs-causal", "documents of yrs that get insertions in causal order", || {
            Crdt::scenario("yrs-causal", NODES, |_| Editor::new(Delivery::Causal))
        })
        .with("yrs-diffs", "documents of yrs that repair losses with state vectors", || {
            Crdt::scenario("yrs-diffs", NODES, |_| Editor::new(Delivery::Diffs))
        })
}
