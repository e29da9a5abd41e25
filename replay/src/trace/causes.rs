//! Names the calls of programs at which faults occur by their causes.
//!
//! A deviation counts all calls of a kind, as in *the 55th arrival from port 5432*. A further statement in the code would
//! move it to another packet. The context of a log counts only the calls in steps with the same cause, as in
//! *the first reply to `INSERT INTO orders`*.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Input, Kind as _, NodeId};
use stormglass_simulator::internal::point_of;
use stormglass_simulator::internal::steps::Operation;
use stormglass_simulator::{Event, SiteFires};

use crate::log::name::StepName;
use crate::trace::untyped::{Moment, Observer, Untyped};

/// The input of a step, in words that other runs share.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Cause {
    words: String,
    from: Option<NodeId>,
}

/// The numbers of a point's calls in one step.
#[derive(Serialize, Deserialize)]
struct Calls {
    numbers: Range<u32>,
    cause: Cause,
}

/// The causes of the calls of those points that a replayed list names.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Causes {
    /// By point and node, in the order of the run.
    calls: BTreeMap<String, BTreeMap<u32, Vec<Calls>>>,
    #[serde(skip)]
    current: Cause,
}

impl Causes {
    fn calls_of(&self, fault: &SiteFires) -> &[Calls] {
        let of_point = self.calls.get(&point_of(&fault.site));
        of_point.and_then(|it| it.get(&fault.node.0)).map_or(&[], Vec::as_slice)
    }

    /// The name of the call that a fault has hit. `None` if it has hit none.
    pub(crate) fn name_of(&self, fault: &SiteFires) -> Option<StepName> {
        let all = self.calls_of(fault);
        let position = all.partition_point(|it| it.numbers.end <= fault.nth);
        let Calls { numbers, cause } = all.get(position)?;
        let earlier = all[..position].iter().filter(|it| it.cause == *cause);
        let nth =
            earlier.map(|it| it.numbers.len() as u32).sum::<u32>() + fault.nth - numbers.start;
        Some(StepName { node: fault.node, kind: cause.words.clone(), nth, from: cause.from })
    }

    /// The number that lets a fault hit the call with this name.
    pub(crate) fn number_of(&self, fault: &SiteFires, name: &StepName) -> Option<u32> {
        let is_named = |it: &&Calls| it.cause.words == name.kind && it.cause.from == name.from;
        let named = self.calls_of(fault).iter().filter(is_named);
        named.flat_map(|it| it.numbers.clone()).nth(name.nth as usize)
    }

    fn begin_step(&mut self, input: &Input<Untyped<'_>>, operation: Option<Operation>) {
        let words = operation.and_then(|it| it.words);
        let from = if let Input::Message { from, .. } = input { Some(*from) } else { None };
        self.current = Cause { words: words.unwrap_or_else(|| input.kind().to_owned()), from };
    }

    fn count(&mut self, node: NodeId, totals: &[(&str, u32)]) {
        for &(point, total) in totals {
            let all = self.calls.entry(point.to_owned()).or_default().entry(node.0).or_default();
            let numbers = all.last().map_or(0, |it| it.numbers.end)..total;
            if !numbers.is_empty() {
                all.push(Calls { numbers, cause: self.current.clone() });
            }
        }
    }
}

impl Observer for Causes {
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        let Some(totals) = moment.listed_calls.filter(|_| !moment.is_healed) else { return };
        match event {
            Event::Input { input, .. } => self.begin_step(input, (moment.operation)()),
            Event::Misbehaved { node, .. } | Event::Stepped { node, .. } => {
                self.count(node, totals)
            }
            _ => {}
        }
    }
}
