use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_history::CallId;
use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario, Verdict,
    Violation,
};

use crate::operations::{CLIENTS, Operations, patient};

/// A node of a stream of events that clients can watch.
///
/// Events have the positions 0, 1, 2 and so on. A watch is one request with many responses. The first
/// one comes at once, also if it has no events. Clients repeat only watches.
pub trait EventStream: Machine<Request: LoggedRequest> {
    /// Time after the faults within which all watches begin.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The request to publish a number as an event.
    fn publish(number: u64) -> Self::Request;

    /// The request to watch the events from a position on, which may not exist yet.
    fn watch(from: u64) -> Self::Request;

    /// The position in such a request. `None` for other requests.
    fn watched(request: &Self::Request) -> Option<u64>;

    /// The meaning of the first response to a request.
    fn reply(response: &Self::Response) -> Reply;

    /// The events in a response to a watch: the position and the number of each.
    fn events(response: &Self::Response) -> Vec<(u64, u64)>;
}

/// The checker of an [`EventStream`]. A watch may end at any time.
#[derive(Clone, Debug, Default)]
pub struct Stream {
    operations: Operations,
}

impl Stream {
    /// A watch begins at the position that it asks for.
    pub const RESUMED: &'static str = "watches resume at their position";
    /// Each event of a watch has a higher position than the one before.
    pub const ORDERED: &'static str = "events arrive in order";
    /// A watch skips no position between its first and its last.
    pub const COMPLETE: &'static str = "watches have no gaps";
    /// All watches have the same number at a position.
    pub const AGREED: &'static str = "watches agree";
    /// After the faults, all watches begin in time.
    pub const PROGRESS: &'static str = "watches begin after the faults";

    /// Creates a scenario: clients publish or watch 30 times in bursts during the faults, and begin
    /// three watches after them.
    pub fn scenario<M: EventStream>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Stream> {
        const TIMES: u32 = 30;
        Plain::checked(name, nodes, machine)
            .ask_numbered(TIMES, |number, rng| match number > TIMES.into() || rng.below(4) == 0 {
                true => M::watch(rng.below(8)),
                false => M::publish(number),
            })
            .bursts(CLIENTS)
            .ask_later(3)
            .clients(CLIENTS, patient(|_, response| M::reply(response)).repeat(is_watch::<M>))
    }
}

fn is_watch<M: EventStream>(request: &M::Request) -> bool {
    M::watched(request).is_some()
}

/// A watch, with all events that its client has received.
struct Watch {
    call: CallId,
    from: u64,
    events: Vec<(u64, u64)>,
}

/// Holds if all watches are right. `flaw` describes a wrong one.
fn each_watch<M: EventStream>(
    cluster: &Cluster<M>,
    mut flaw: impl FnMut(&Watch) -> Option<String>,
) -> Verdict {
    let history = cluster.history();
    for (id, call) in history.numbered() {
        let Some(from) = M::watched(&call.operation) else { continue };
        let events = history.answers(id).flat_map(|(_, response)| M::events(response)).collect();
        if let Some(flaw) = flaw(&Watch { call: id, from, events }) {
            let detail = format!("the watch {id} of {} from position {from} {flaw}", call.client);
            return Err(Violation::new(detail).shown_by([id]));
        }
    }
    Ok(())
}

impl Watch {
    fn sorted_positions(&self) -> Vec<u64> {
        let mut positions: Vec<u64> = self.events.iter().map(|(position, _)| *position).collect();
        positions.sort_unstable();
        positions
    }

    fn wrong_start(&self) -> Option<String> {
        let first = *self.sorted_positions().first()?;
        (first != self.from).then(|| format!("begins at {first}"))
    }

    fn wrong_order(&self) -> Option<String> {
        let pair = self.events.windows(2).find(|pair| pair[1].0 <= pair[0].0)?;
        Some(format!("has position {} after {}", pair[1].0, pair[0].0))
    }

    fn gap(&self) -> Option<String> {
        let positions = self.sorted_positions();
        let pair = positions.windows(2).find(|pair| pair[1] - pair[0] > 1)?;
        Some(format!("skips from position {} to {}", pair[0], pair[1]))
    }
}

fn agreed<M: EventStream>(cluster: &Cluster<M>) -> Verdict {
    let mut known = BTreeMap::new();
    each_watch(cluster, |watch| {
        watch.events.iter().find_map(|&(position, number)| {
            let (other, call) = *known.entry(position).or_insert((number, watch.call));
            (other != number)
                .then(|| format!("has {number} at {position}, where {call} has {other}"))
        })
    })
}

impl<M: EventStream> Checker<M> for Stream {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.operations.observe_reads(cluster, &event, is_watch::<M>);
    }

    fn has_findings(&self) -> bool {
        false
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![
            Property::<S>::finally(Stream::RESUMED, |world| {
                each_watch::<M>(world, Watch::wrong_start)
            }),
            Property::<S>::finally(Stream::ORDERED, |world| {
                each_watch::<M>(world, Watch::wrong_order)
            }),
            Property::<S>::finally(Stream::COMPLETE, |world| each_watch::<M>(world, Watch::gap)),
            Property::<S>::finally(Stream::AGREED, |world| agreed::<M>(world)),
            progress!(Stream),
        ]
    }
}
