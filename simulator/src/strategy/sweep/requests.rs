//! The requests of a swept run.

use std::time::Duration;

use super::{Sequel, SweptRun};
use crate::faults::RequestOf;
use crate::strategy::times::{MILLISECOND, whole_millis};
use crate::{Asked, Scenario, Settings};

/// The longest time between the requests of two types.
pub(super) const INTERVAL: Duration = Duration::from_millis(500);
/// The first request waits for this fraction of the fault phase, in which a cluster finds its leader.
const LEAD: u32 = 10;
/// All types of requests begin within this fraction of it.
const SHARE: u32 = 4;

impl SweptRun {
    /// The time by which its fault phase is longer.
    pub(crate) fn extension(&self) -> Duration {
        self.extension
    }

    /// Replaces the requests of the fault phase by its own. The last requests and the final checks stay.
    pub(crate) fn replace_requests<S: Scenario>(
        &self,
        scenario: &S,
        settings: &Settings,
        asked: &mut Vec<Asked<RequestOf<S>>>,
    ) {
        let workload = scenario.strategy().and_then(|it| it.swept.as_ref());
        let redundant = workload.map_or(0..0, |it| it.redundant_clients.clone());
        asked.retain(|it| it.at > settings.storm && !redundant.contains(&it.client));
        asked.iter_mut().for_each(|it| it.at += self.extension);
        let Some(last) = scenario.last_requests() else { return };
        let phase = settings.storm - scenario.warm_up();
        self.ask_procedure(scenario, settings, asked);
        let Some(own) = self.request else { return };
        let types = workload.map_or(1, |it| it.requests.len() as u32);
        let (first, interval) = (whole_millis(phase / LEAD), whole_millis(phase / SHARE / types));
        let mut ask = |client, kind, at| asked.extend(last.example(kind, client, at));
        for (kind, nth) in (own - self.earlier..=own).zip(0..) {
            ask(0, (0, kind), scenario.warm_up() + first + interval.min(INTERVAL) * nth);
        }
        let Some(fault) = self.fault else { return };
        let after = whole_millis(fault.at) + MILLISECOND;
        match self.sequel {
            // A type that has not been sent yet can concern the same data as the held request.
            Sequel::Request(other) => {
                let is_apart = other <= own || workload.is_some_and(|it| it.is_self_contained);
                ask(1, (is_apart.into(), other), after);
            }
            Sequel::DoubleClick => asked.extend(
                last.example((0, own), 1, after)
                    .and_then(|it| Some(Asked { request: last.double_click(&it.request)?, ..it })),
            ),
            Sequel::Repetition { times, interval, .. } => {
                (1..times).for_each(|nth| ask(0, (nth, own), after + interval * nth));
            }
            Sequel::Nothing | Sequel::Fault(_) => {}
        }
    }
}
