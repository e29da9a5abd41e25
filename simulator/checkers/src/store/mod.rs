use std::time::Duration;

use stormglass_history::Outcome;
use stormglass_history::models::map::MapResult;
use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{
    Checker, Clients, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario,
    Verdict, World,
};

use self::workload::{KEYS, linearizable, read_or_write};
use crate::operations::{CLIENTS, Operations, patient};

mod causal;
mod sequential;
pub(crate) mod workload;

/// A node of a replicated key-value store.
///
/// Clients read and write two keys. Each writes other values, and no write is repeated.
pub trait ReplicatedStore: Machine<Request: LoggedRequest> {
    /// The guarantee of the store.
    const CONSISTENCY: Consistency = Consistency::Linearizable;
    /// Time after the faults within which all reads complete.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The request for an operation.
    fn request(operation: Operation) -> Self::Request;

    /// The operation of such a request. `None` for other requests.
    fn operation(request: &Self::Request) -> Option<Operation>;

    /// The meaning of a response.
    fn reply(response: &Self::Response) -> Reply;

    /// The value in the response to a read. `None` if the key has none.
    fn value(response: &Self::Response) -> Option<u64>;
}

/// An operation of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// Reads the value of a key.
    Read {
        /// The key.
        key: u64,
    },
    /// Sets the value of a key.
    Write {
        /// The key.
        key: u64,
        /// The value.
        value: u64,
    },
}

/// The guarantee of a store, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consistency {
    /// Operations take effect one after another, each between its request and its response.
    Linearizable,
    /// Operations take effect one after another, those of each client in its order. A read may return
    /// an old value. Each client has a node of its own.
    Sequential,
    /// A client that has seen a write has also seen all writes before it. Clients read their own
    /// writes, and never return to a state before one that they have seen. Each client has a node of
    /// its own.
    Causal,
}

/// The checker of a [`ReplicatedStore`].
#[derive(Clone, Debug, Default)]
pub struct Store {
    operations: Operations,
}

/// An operation that has taken effect, or may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Call {
    client: u32,
    operation: Operation,
    /// The value that was read.
    read: Option<u64>,
    /// The client knows that it has taken effect.
    is_complete: bool,
}

impl Store {
    /// The results of all operations can be explained as the store promises.
    pub const CONSISTENT: &'static str = "results are consistent";
    /// After the faults, all reads complete in time.
    pub const PROGRESS: &'static str = "reads complete after the faults";

    /// Creates a scenario: clients read or write 30 times during the faults and 6 times after them.
    pub fn scenario<M: ReplicatedStore>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Store> {
        let scenario = Plain::checked(name, nodes, machine)
            .ask_later(6)
            .ask_numbered(30, |value, rng| M::request(read_or_write(rng.below(KEYS), value, rng)));
        let reply = |_: &_, response: &_| M::reply(response);
        match M::CONSISTENCY {
            Consistency::Linearizable => {
                scenario.clients(CLIENTS, patient(reply).repeat(is_read::<M>))
            }
            // A client that asks another node begins a new session.
            _ => scenario.clients(CLIENTS, Clients::new(reply)).sticky(),
        }
    }

    fn verdict<M: ReplicatedStore, S: Scenario<Machine = M>>(world: &World<'_, S>) -> Verdict {
        let result = match M::CONSISTENCY {
            Consistency::Linearizable => {
                let request = |request: &_| M::operation(request).map(Operation::request);
                let result = |request: &_, response: &_| match is_read::<M>(request) {
                    true => MapResult::Value(M::value(response).map(i128::from)),
                    false => MapResult::Done,
                };
                return linearizable(&world.judged(), request, result);
            }
            Consistency::Sequential => {
                sequential::search(&calls::<M, S>(world)).unwrap_or_else(|| {
                    world.judged().give_up();
                    Ok(())
                })
            }
            Consistency::Causal => causal::check(&calls::<M, S>(world)),
        };
        result.map_err(Into::into)
    }
}

fn is_read<M: ReplicatedStore>(request: &M::Request) -> bool {
    matches!(M::operation(request), Some(Operation::Read { .. }))
}

/// The calls that matter, in the order in which they began.
fn calls<M: ReplicatedStore, S: Scenario<Machine = M>>(world: &World<'_, S>) -> Vec<Call> {
    let calls = world.history().calls().iter().filter_map(|call| {
        let operation = M::operation(&call.operation)?;
        let (read, is_complete) = match (&call.outcome, operation) {
            (Outcome::Completed { result, .. }, Operation::Read { .. }) => (M::value(result), true),
            (Outcome::Completed { .. }, Operation::Write { .. }) => (None, true),
            (Outcome::Unknown { .. }, Operation::Write { .. }) => (None, false),
            _ => return None,
        };
        Some(Call { client: call.client.0, operation, read, is_complete })
    });
    calls.collect()
}

impl<M: ReplicatedStore> Checker<M> for Store {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.operations.observe_reads(cluster, &event, is_read::<M>);
    }

    fn has_findings(&self) -> bool {
        false
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![Property::finally(Store::CONSISTENT, Store::verdict::<M, S>), progress!(Store)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A completed write.
    pub fn write(client: u32, key: u64, value: u64) -> Call {
        Call { client, operation: Operation::Write { key, value }, read: None, is_complete: true }
    }

    /// A write without an answer.
    pub fn maybe(client: u32, key: u64, value: u64) -> Call {
        Call { is_complete: false, ..write(client, key, value) }
    }

    /// A read with its result.
    pub fn read(client: u32, key: u64, read: Option<u64>) -> Call {
        Call { client, operation: Operation::Read { key }, read, is_complete: true }
    }
    /// Two clients see two writes in different orders.
    pub fn two_orders() -> [Call; 6] {
        [
            write(0, 1, 10),
            write(1, 1, 20),
            read(2, 1, Some(10)),
            read(2, 1, Some(20)),
            read(3, 1, Some(20)),
            read(3, 1, Some(10)),
        ]
    }
}
