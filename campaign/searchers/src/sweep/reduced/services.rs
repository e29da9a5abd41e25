//! The requests between two services of an application that cause effects.
//!
//! A caller that repeats such a request after a lost answer repeats its effects, too.

use std::collections::BTreeMap;

use stormglass_simulator::internal::steps::{Action, Step};

use super::trace::{Exchange, Item, Kind, arrival, replies};

/// A request that makes its receiver cause an effect, itself or through further services.
pub(super) struct Cause {
    /// The position at which its answer arrives.
    pub(super) answer: usize,
    /// The positions of the items that it has caused.
    pub(super) effects: Vec<usize>,
}

/// The causes among some items, by their positions.
pub(super) fn causes(items: &[Item], steps: &[Step]) -> BTreeMap<usize, Cause> {
    let mut causes = BTreeMap::<usize, Cause>::new();
    // The later effects and causes of each node, each with the position of the node's own step.
    let mut later = BTreeMap::<_, Vec<(usize, &Item)>>::new();
    for item in items.iter().rev() {
        let request = item.exchange.filter(|_| item.kind == Kind::Statement);
        let cause = request.and_then(|request| {
            let work = later.get(&steps[request.received?].id.node)?;
            cause_of(&request, work, steps)
        });
        if item.kind.is_effect() || cause.is_some() {
            let start = item.exchange.map_or(item.position, |it| it.sent);
            later.entry(steps[start].id.node).or_default().push((start, item));
        }
        causes.extend(cause.map(|it| (item.position, it)));
    }
    causes
}

/// Looks for the effects of a request among the later `work` of its receiver.
fn cause_of(request: &Exchange, work: &[(usize, &Item)], steps: &[Step]) -> Option<Cause> {
    let (received, concluded) = request.received.zip(request.concluded)?;
    let meaning = &steps[request.sent].meaning;
    // A service may answer a write first, and carry it out later.
    let end = match meaning.protocol {
        _ if !meaning.is_effect() => concluded,
        protocol if protocol.is_opaque() => next_request(received, steps).max(concluded),
        _ => steps.len(),
    };
    let caused = Vec::from_iter(work.iter().filter(|(start, _)| (received..end).contains(start)));
    // An earlier reply may only acknowledge the request, as in HTTP/2.
    let last_prompt = caused.iter().map(|(start, _)| *start).filter(|it| *it < concluded).max();
    let reply = replies(request, steps).find(|it| Some(*it) > last_prompt)?;
    let effects = Vec::from_iter(caused.iter().map(|(_, item)| item.position));
    (!effects.is_empty()).then_some(Cause { answer: arrival(reply, steps)?, effects })
}

/// The position at which the connection of an arrival brings its next message, or else the end of the list.
fn next_request(received: usize, steps: &[Step]) -> usize {
    let connection = steps[received].action.passage().and_then(|it| it.connection);
    let is_next = |position: &usize| matches!(steps[*position].action, Action::Receives(it) if it.connection == connection && !it.is_reply);
    (received + 1..steps.len()).find(is_next).unwrap_or(steps.len())
}
