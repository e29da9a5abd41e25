//! The faults of the network and of whole nodes that could stand in for the hold of a thread.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};
use stormglass_simulator::{Clog, Deviation, Fate, MessageFault, Pause, Shape};

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::trace::entries::{Actor, Message, NotedThread, Trace};

impl dyn AnyWorld + '_ {
    /// The holds of a plan whose nodes exchange data, each with the faults that would make its answer as late. The
    /// narrowest comes first, and the scenario allows all.
    #[doc(hidden)]
    pub fn late_answers(&self, seed: u64, plan: &[Deviation]) -> Vec<(Deviation, Vec<Deviation>)> {
        let (scenario, trace) = (self.scenario(), self.trace(seed, plan, Until::END, None).trace);
        let with_faults = |noted: &NotedThread| {
            let hold = noted.deviation()?;
            let lasts = scenario.hooks().strategy()?.length_of_hold(&hold)?;
            let mut faults = faults_in_place_of(&trace, noted, lasts)?;
            faults.retain(|it| it.is_switched_on(scenario));
            Some((hold, faults))
        };
        trace.threads.iter().filter_map(with_faults).collect()
    }
}

fn faults_in_place_of(
    trace: &Trace,
    hold: &NotedThread,
    lasts: Duration,
) -> Option<Vec<Deviation>> {
    let (node, begins) = (hold.node, hold.time.since(Time::ZERO));
    let time_of = |entry: Option<usize>| Some(trace.get(entry?)?.time);
    let has_data = |it: &&Message| {
        it.received.and_then(|it| trace.get(it)).is_some_and(|it| it.receives_data())
    };
    let data = || trace.messages.iter().filter(has_data);
    // The run may fail before the answer arrives. It would go to the sender of the last request.
    let answers = data().filter(|it| {
        it.from == Actor::Node(node.0) && time_of(Some(it.sent)) >= Some(hold.time + lasts)
    });
    let requests =
        data().filter(|it| it.to == Actor::Node(node.0) && time_of(it.received) <= Some(hold.time));
    let (answer, request) =
        (answers.min_by_key(|it| it.sent), requests.max_by_key(|it| it.received));
    let Actor::Node(peer) = answer.map(|it| it.to).or(request.map(|it| it.from))? else {
        return None;
    };
    let to = NodeId(peer);
    let delay = answer.and_then(|message| {
        let (kind, nth, fate) = (message.kind.clone(), message.nth?, Fate::Delayed { by: lasts });
        Some(Deviation::Message(MessageFault { from: node, to, kind, nth, fate }))
    });
    // An episode has round times, and covers the whole hold with the step in which that begins.
    let at = whole_millis(begins).saturating_sub(MILLISECOND);
    let (shape, lasts) = (Shape::Links(vec![(node, to)]), lasts + 2 * MILLISECOND);
    let episodes =
        [Deviation::Clog(Clog { shape, at, lasts }), Deviation::Pause(Pause { node, at, lasts })];
    Some(delay.into_iter().chain(episodes).collect())
}
