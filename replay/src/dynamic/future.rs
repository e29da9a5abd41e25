//! Runs that begin like a plan and continue by chance, and the orders of inputs in them.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_machine::{Kind as _, NodeId};
use stormglass_simulator::{Deviation, Event};

use crate::trace::untyped::{Moment, Observer, Untyped};

/// A run that begins like a plan: see [`World::future_of`](stormglass_simulator::World::future_of).
#[derive(Clone, Copy, Debug)]
pub struct Future<'p> {
    /// The seed of the beginning.
    pub seed: u64,
    /// The plan.
    pub plan: &'p [Deviation],
    /// Number of events of the beginning.
    pub after: u64,
    /// The seed that draws the rest.
    pub other: u64,
    /// Maximum number of events.
    pub most_events: u64,
}

/// Two inputs in a row on some node: its state before the second, and the kinds of both.
pub type Orders = BTreeSet<[String; 3]>;

/// Collects the orders of inputs.
#[derive(Default)]
pub(crate) struct OrderObserver {
    latest: BTreeMap<NodeId, &'static str>,
    seen: BTreeSet<[&'static str; 3]>,
}

impl OrderObserver {
    pub(crate) fn orders(self) -> Orders {
        self.seen.into_iter().map(|order| order.map(str::to_owned)).collect()
    }
}

impl Observer for OrderObserver {
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        let Event::Input { node, input } = event else { return };
        let kind = input.kind();
        if let Some(before) = self.latest.insert(node, kind)
            && let Some(state) = (moment.state)(node)
        {
            self.seen.insert([state, before, kind]);
        }
    }
}
