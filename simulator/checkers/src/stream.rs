use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_history::{CallId, ClientId, History};
use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::internal::Judged;
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario, Verdict,
    Violation,
};

use crate::internal::{Answer, Definition, Draw, LastRead, Request};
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
            .ask_numbered(TIMES, |number, rng| {
                Stream::draw(number, TIMES, rng).map_or_else(|| M::publish(number), M::watch)
            })
            .bursts(CLIENTS)
            .ask_later(3)
            .clients(CLIENTS, patient(|_, response| M::reply(response)).repeat(is_watch::<M>))
    }

    /// Draws the operation with this number, from 1: the position of a watch, or `None` to publish the number. Those
    /// after the first `times` are watches.
    pub fn draw(number: u64, times: u32, rng: &mut Rng) -> Option<u64> {
        (number > times.into() || rng.below(4) == 0).then(|| rng.below(8))
    }

    /// Judges the watches of any history. `watched` and `events` are those of an [`EventStream`].
    ///
    /// # Errors
    ///
    /// The first wrong watch, with the name of the property as the cause.
    pub fn verdict<Q, A>(
        history: &History<Q, A>,
        watched: fn(&Q) -> Option<u64>,
        events: fn(&A) -> Vec<(u64, u64)>,
    ) -> Verdict {
        let all = watches(history, watched, events);
        each(&all, Watch::wrong_start).map_err(|it| it.because(Stream::RESUMED))?;
        each(&all, Watch::wrong_order).map_err(|it| it.because(Stream::ORDERED))?;
        each(&all, Watch::gap).map_err(|it| it.because(Stream::COMPLETE))?;
        agreed(&all).map_err(|it| it.because(Stream::AGREED))
    }
}

fn is_watch<M: EventStream>(request: &M::Request) -> bool {
    M::watched(request).is_some()
}

/// A watch, with all events that its client has received.
struct Watch {
    call: CallId,
    client: ClientId,
    from: u64,
    events: Vec<(u64, u64)>,
}

fn watches<Q, A>(
    history: &History<Q, A>,
    watched: fn(&Q) -> Option<u64>,
    events: fn(&A) -> Vec<(u64, u64)>,
) -> Vec<Watch> {
    let all = history.numbered().filter_map(|(id, call)| {
        let from = watched(&call.operation)?;
        let events = history.answers(id).flat_map(|(_, answer)| events(answer)).collect();
        Some(Watch { call: id, client: call.client, from, events })
    });
    all.collect()
}

fn watches_of<M: EventStream>(cluster: &Cluster<M>) -> Vec<Watch> {
    watches(cluster.history(), M::watched, M::events)
}

/// Holds if all watches are right. `flaw` describes a wrong one.
fn each(watches: &[Watch], mut flaw: impl FnMut(&Watch) -> Option<String>) -> Verdict {
    for watch @ Watch { call, client, from, .. } in watches {
        if let Some(flaw) = flaw(watch) {
            let detail = format!("the watch {call} of {client} from position {from} {flaw}");
            return Err(Violation::new(detail).shown_by([*call]));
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

fn agreed(watches: &[Watch]) -> Verdict {
    let mut known = BTreeMap::new();
    each(watches, |watch| {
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
                each(&watches_of::<M>(world), Watch::wrong_start)
            }),
            Property::<S>::finally(Stream::ORDERED, |world| {
                each(&watches_of::<M>(world), Watch::wrong_order)
            }),
            Property::<S>::finally(Stream::COMPLETE, |world| {
                each(&watches_of::<M>(world), Watch::gap)
            }),
            Property::<S>::finally(Stream::AGREED, |world| agreed(&watches_of::<M>(world))),
            progress!(Stream),
        ]
    }
}

/// The definition of [`Stream`].
#[derive(Clone, Copy, Debug, Default)]
pub struct OfStream {
    /// Watches begin at any position, and not only at the first eight.
    pub(crate) seeks: bool,
}

impl Definition for OfStream {
    fn draw(&self, draw: &Draw<'_>, rng: &mut Rng) -> Request {
        match Stream::draw(draw.number, draw.times, rng) {
            None => Request::Publish { value: draw.number },
            // Near its end, a stream switches from stored events to live ones.
            Some(distance) if self.seeks => {
                let end = draw.earlier.iter().filter_map(published).count() as u64 + 1;
                let is_near = rng.below(2) == 0;
                Request::Watch {
                    from: if is_near { end.saturating_sub(distance) } else { rng.below(end) },
                }
            }
            Some(from) => Request::Watch { from },
        }
    }

    fn verdict(&self, run: &Judged<'_, Request, Answer>) -> Verdict {
        let watched =
            |it: &Request| if let Request::Watch { from } = it { Some(*from) } else { None };
        Stream::verdict(run.history, watched, events)?;
        let publications = |may_have_happened| {
            let calls = run.history.calls().iter();
            let calls = calls.filter(|call| call.may_have_happened() == may_have_happened);
            BTreeSet::from_iter(calls.filter_map(|call| published(&call.operation)))
        };
        // A stream may have events of its own, so only the refused values are forbidden.
        let refused = &publications(false) - &publications(true);
        let verdict = each(&watches(run.history, watched, events), |watch| {
            let (position, value) = watch.events.iter().find(|(_, it)| refused.contains(it))?;
            Some(format!("has {value} at {position}, whose publication was refused"))
        });
        verdict.map_err(|it| it.because("refused values are not published"))
    }

    fn reads(&self) -> Vec<Request> {
        vec![Request::Watch { from: 0 }]
    }

    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Request> {
        vec![Request::Publish { value: number() }]
    }

    /// A watch resumes after the events of the earlier tries.
    fn retry(&self, request: &Request, _: usize, answers: &[Answer], number: u64) -> Request {
        let Request::Watch { from } = *request else { return Request::Publish { value: number } };
        let next = answers.iter().flat_map(events).map(|(position, _)| position.saturating_add(1));
        Request::Watch { from: next.max().unwrap_or(from).max(oldest(answers)) }
    }

    fn allows_stale_reads(&self) -> bool {
        true
    }

    /// The watches must deliver all confirmed publications, except one for each position that a compaction has taken.
    fn shows_changes(&self, last: &LastRead<'_>) -> Verdict {
        if last.history.call(last.first).operation != (Request::Watch { from: 0 }) {
            return Ok(());
        }
        let (positions, delivered): (BTreeSet<_>, BTreeSet<_>) =
            last.answers.iter().flat_map(events).unzip();
        let oldest = oldest(last.answers);
        let compacted = oldest as usize - positions.range(..oldest).count();
        let confirmed =
            last.confirmed().filter_map(|(id, call)| Some((id, published(&call.operation)?)));
        let mut missing = confirmed.filter(|(_, value)| !delivered.contains(value));
        let Some((id, lost)) = missing.nth(compacted) else { return Ok(()) };
        let detail = format!("its watches lack {lost}, whose publication was confirmed");
        Err(Violation::new(detail).shown_by([last.latest, id]))
    }
}

fn published(request: &Request) -> Option<u64> {
    if let Request::Publish { value } = request { Some(*value) } else { None }
}

fn events(answer: &Answer) -> Vec<(u64, u64)> {
    if let Answer::Events(events) = answer { events.clone() } else { Vec::new() }
}

/// The oldest position that the stream still has, by these answers.
fn oldest(answers: &[Answer]) -> u64 {
    let first = |answer: &Answer| if let Answer::Compacted(first) = answer { *first } else { 0 };
    answers.iter().map(first).max().unwrap_or(0)
}
