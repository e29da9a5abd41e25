//! Memory of an idle node.

use std::hint::black_box;

use serde::Serialize;
use stormglass_machine::{Env, Input, Machine};
use stormglass_simulator::{Faults, Plain, Settings, World};

use crate::arguments::Arguments;

/// Name of the row.
pub const NAME: &str = "idle node";

const NODES: u32 = 5_000;

/// Figures of the row.
#[derive(Clone, Debug, Serialize)]
pub struct Idle {
    /// Number of nodes in the world.
    pub nodes: u32,
    /// Peak of allocated memory, divided by the number of nodes.
    pub bytes_per_node: f64,
}

/// A machine of size zero.
struct Idler;

impl Machine for Idler {
    type Message = u64;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, _: u64) {}

    fn step(&mut self, _: Input<Self>, _: &mut Env<Self>) {}

    fn state(&self) -> &'static str {
        "Idle"
    }
}

/// Counts the allocations of a world from its creation to the end of a run.
pub fn measure(arguments: &Arguments) -> Option<Idle> {
    if !arguments.takes(NAME) {
        return None;
    }
    crate::progress(NAME);
    let settings = Settings { faults: Faults::NONE, ..Settings::default() };
    let idlers = Plain::new("idlers", NODES, |_| Idler).settings(settings);
    let info = allocation_counter::measure(|| {
        let mut world = World::new(&idlers);
        black_box(world.search(0));
        black_box(&world);
    });
    let bytes_per_node = info.bytes_max as f64 / f64::from(NODES);
    Some(Idle { nodes: NODES, bytes_per_node })
}
