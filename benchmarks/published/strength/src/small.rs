//! The small programs of `programs/tests`, with default settings.

use stormglass_campaign::{Planted, Registry};
use stormglass_process::{Node, Programs};
use stormglass_simulator::NO_PANIC;

use crate::bugs::{
    cancelled_read, dropped_file, lock_order, lost_update, lost_wake_up, repeat, short_header,
};

pub fn scenarios(mut registry: Registry) -> Registry {
    for (name, race) in [
        ("lost-update", lost_update as fn(bool)),
        ("lock-order", lock_order),
        ("lost-wake-up", lost_wake_up),
    ] {
        registry = add(registry, name, 1, move |_, has_bug| {
            repeat(async move |_| {
                race(has_bug);
                Ok(())
            })
        });
    }
    registry = add(registry, "dropped-file", 1, |_, has_bug| dropped_file(has_bug));
    registry = add(registry, "short-header", 2, short_header);
    add(registry, "cancelled-read", 2, cancelled_read)
}

fn add<F: Future<Output = ()> + 'static>(
    registry: Registry,
    name: &'static str,
    nodes: u32,
    main: impl Fn(Node, bool) -> F + Copy + Send + Sync + 'static,
) -> Registry {
    let bug = Planted { name: "bug", about: "the bug that gives the name", caught_by: NO_PANIC };
    registry.with_planted(name, "a small program", vec![bug], move |bug| {
        Programs::new(name, nodes, move |node| main(node, bug.is_some()))
    })
}
