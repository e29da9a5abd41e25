//! The promise of every replicated log: a committed entry never changes.

use std::fmt::Debug;

use stormglass_machine::Machine;
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Property, Scenario, ensure,
};

/// Name of the property.
pub const AGREEMENT: &str = "all nodes commit the same entries";

/// A node of a replicated log.
pub trait Replica: Machine<Request: LoggedRequest> {
    type Entry: Clone + PartialEq + Debug;

    /// The prefix of the log that this node knows to be committed.
    fn committed(&self) -> &[Self::Entry];
}

/// Compares each entry that a node commits with the first one that was committed at its index.
pub struct Agreement<M: Replica> {
    log: Vec<M::Entry>,
    /// For each node, the number of entries that were compared since its start.
    compared: Vec<usize>,
    conflict: Option<String>,
}

impl<M: Replica> Default for Agreement<M> {
    fn default() -> Self {
        Agreement { log: Vec::new(), compared: Vec::new(), conflict: None }
    }
}

impl<M: Replica> Checker<M> for Agreement<M> {
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        match event {
            Event::Started { node } => {
                self.compared.resize(cluster.count() as usize, 0);
                self.compared[node.0 as usize] = 0;
            }
            Event::Stepped { node, .. } => {
                let committed = cluster.machine(node).committed();
                let from = std::mem::replace(&mut self.compared[node.0 as usize], committed.len());
                for (index, entry) in committed.iter().enumerate().skip(from) {
                    match self.log.get(index) {
                        None => self.log.push(entry.clone()),
                        Some(first) if first == entry => {}
                        Some(first) => {
                            let conflict = format!("{entry:?} replaces {first:?} at index {index}");
                            self.conflict.get_or_insert(conflict);
                        }
                    }
                }
            }
            _ => {}
        }
    }

    fn has_findings(&self) -> bool {
        self.conflict.is_some()
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![
            Property::always(AGREEMENT, |world, _| {
                let Self { conflict, .. } = world.ghost().checker();
                ensure(conflict.is_none(), || conflict.clone().unwrap_or_default())
            }),
            Property::sometimes("ten entries are committed", |world, _| {
                let Self { log, .. } = world.ghost().checker();
                log.len() >= 10
            }),
        ]
    }
}
