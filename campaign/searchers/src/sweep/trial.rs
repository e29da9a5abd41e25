//! One run of the sweep: its requests, its faults and its length.

use std::ops::Range;
use std::time::Duration;

use stormglass_simulator::internal::execution::{Ask, Episode, Example, Plan, RunSpec, Schedule};
use stormglass_simulator::internal::steps::{Listing, StepFault, Way};
use stormglass_simulator::internal::strategy::whole_millis;

use super::faults::DOWN;
use super::script::{self, Script};
use crate::System;
use crate::system::whole_seconds_up;

/// The seed of all swept runs, and of their logs.
const SEED: u64 = 0;
/// The longest time between the requests of two types.
const INTERVAL: Duration = Duration::from_millis(500);
/// The first request waits for this fraction of the fault phase, in which a cluster finds its leader.
pub(super) const LEAD: u32 = 10;
/// All types of requests begin within this fraction of it.
const SHARE: u32 = 4;
/// The usual time in which a node recovers after its start, or after an outage. The steps of a recovery are listed for so long.
pub(super) const RECOVERY: Duration = Duration::from_secs(2);
/// The lengths of outages that exceed the usual timeouts after which a cluster replaces a member.
pub(super) const LONG_OUTAGES: Range<Duration> = Duration::from_secs(3)..Duration::from_secs(5);
/// The time after the fault phase in which the steps of flows are still listed. It covers a job that runs once a minute.
const LATE_WORK: Duration = Duration::from_secs(65);
/// Of equal steps, so many of the first ones are listed, and the last one.
pub(super) const FIRST_PASSES: u32 = 256;

/// The time of the first request of a run.
pub(super) fn first_request(system: &System) -> Duration {
    system.warm_up + whole_millis(system.phase() / LEAD)
}

/// A run of the sweep.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    /// The type of its request. Without a type, the run shows the background work of the idle system.
    pub(super) request: Option<u32>,
    /// It tests a later use of its type, which begins so long after the first one.
    pub(super) later: Option<Duration>,
    /// The position of the variation whose notes replace its own requests.
    pub(super) variation: Option<u32>,
    /// The position of the operator that follows its requests, and whose steps it tests.
    pub(super) operator: Option<u32>,
    /// The last requests repeat only its own type, since that needs no others.
    pub(super) is_alone: bool,
    /// It ends as soon as its data are right.
    pub(super) is_brief: bool,
    pub(super) faults: Vec<StepFault>,
    /// The requests and faults that follow its first fault.
    pub(super) script: Script,
}

impl Trial {
    /// True if a request of another client overlaps with the stalled request.
    pub(super) fn is_race(&self) -> bool {
        self.script.requests.iter().any(|it| it.client > 0)
            && self.faults.iter().any(|it| it.way.is_stall())
    }

    /// The run of the last type of request, before which all others come.
    pub(super) fn of_all_types(system: &System) -> Trial {
        Trial { request: system.types().checked_sub(1), ..Trial::default() }
    }

    /// Number of the types of which one request comes before its own, so that the system has data.
    pub(super) fn earlier_types(&self, system: &System) -> u32 {
        self.request.filter(|_| !system.workload.is_self_contained).unwrap_or(0)
    }

    /// Number of the requests before its own.
    pub(super) fn earlier(&self, system: &System) -> u32 {
        let is_followed = self.later.is_some() || self.operator.and(self.request).is_some();
        self.earlier_types(system) + u32::from(is_followed)
    }

    /// The description of the run.
    pub(super) fn spec(&self, system: &System) -> RunSpec {
        RunSpec { faults: self.faults.clone(), ..spec_of(self.schedule(system)) }
    }

    /// The same for a run without faults that lists its steps.
    pub(super) fn listing(&self, system: &System) -> RunSpec {
        let mut schedule = self.schedule(system);
        let listing = Listing {
            // A request counts only after its input, in which an operator already works.
            after_requests: self.earlier(system)
                + u32::from(self.request.is_some() && self.operator.is_none()),
            first: FIRST_PASSES,
            last: true,
            late_from: Some(system.settings.storm + schedule.extension),
            holds: self.request.is_some(),
            ..Listing::default()
        };
        if self.later.is_none() {
            schedule.extension += late_work(system);
        }
        RunSpec { listing: Some(listing), ..spec_of(schedule) }
    }

    pub(super) fn schedule(&self, system: &System) -> Schedule {
        let asks = (!system.workload.is_drawn).then(|| {
            self.asks(system).into_iter().flatten().chain(self.starts_of_operator(system)).collect()
        });
        let last_kind = self.request.filter(|_| self.is_alone && system.workload.is_self_contained);
        let (extension, episodes) = (self.extension(system), Vec::from_iter(self.episode(system)));
        system.with_lossy_episodes(
            Schedule { asks, last_kind, extension, is_brief: self.is_brief, ..Schedule::default() },
            episodes,
        )
    }

    /// The fault that its script adds, if the scenario allows that.
    pub(super) fn episode(&self, system: &System) -> Option<Episode> {
        let fault = self.faults.first()?;
        let (node, start) = (fault.step.node, script::start(fault));
        match fault.way {
            Way::Delay(to) if self.script.has_clog => system.clog((node, to), start, fault.lasts),
            _ => {
                let at = start + whole_millis(self.script.crash?);
                system.crash(node, at, DOWN).filter(|_| at < system.latest())
            }
        }
    }

    fn asks(&self, system: &System) -> Option<Vec<Ask>> {
        let own = self.request?;
        let first = first_request(system);
        let interval = whole_millis(system.phase() / SHARE / system.types()).min(INTERVAL);
        let example = |round, kind, at| Example { kind, round, client: 0, at };
        let kinds = (own - self.earlier_types(system)..=own).zip(0..);
        let mut asks = Vec::from_iter(
            kinds.map(|(kind, nth)| Ask::Request(example(0, kind, first + interval * nth))),
        );
        let (round, latest) = (u32::from(self.later.is_some()), asks.last()?.at());
        asks.extend(self.later.map(|it| Ask::Request(example(round, own, latest + it))));
        if let Some(variation) = self.variation {
            let noted = |(ask, note): (&Ask, u32)| {
                Ask::Varied(example(round, own, ask.at()), [variation, note])
            };
            asks = asks.iter().zip(0..).map(noted).collect();
        }
        if let Some(start) = self.faults.first().map(script::start) {
            asks.extend(self.script.requests.iter().map(|it| it.ask(round, start)));
        }
        Some(asks)
    }

    fn starts_of_operator(&self, system: &System) -> impl Iterator<Item = Ask> {
        let again = self.script.rerun.as_ref().map(|it| it.start);
        let times = [system.after_requests()].into_iter().chain(again);
        times.filter_map(|at| Some(system.start_of(self.operator?, at)))
    }

    /// The script in which a client sends each type of request, when the system has recovered from a fault. Then the operator,
    /// which `takes` so long, runs again.
    pub(super) fn rerun(&self, system: &System, fault: &StepFault, takes: Duration) -> Script {
        // No operator starts after the fault phase, whose length the manifest may have fixed.
        let latest = (fault.at + fault.lasts + system.latest() * 3) / 4;
        let start = whole_millis((recovered(system, fault) + takes).min(latest));
        // An operator that has died with its node keeps its client until the request timeout.
        let node = self.operator.map(|it| system.workload.operators[it as usize].node);
        let has_died = fault.way.is_crash() && node == Some(fault.step.node);
        let free = system.after_requests() + system.workload.timeout * has_died.into();
        let delay = start.saturating_sub(INTERVAL + script::start(fault));
        let rerun = Some(start..start.max(free) + takes + RECOVERY);
        Script { rerun, ..Script::each_type(system, delay) }
    }

    /// The time by which the fault phase must be longer for its requests and faults.
    fn extension(&self, system: &System) -> Duration {
        let (strategy, usual) = (&system.strategy, system.settings.storm);
        let end_of = |fault: &StepFault| match (fault.way, fault.repetition) {
            // The faults also hit the retries of the system, whose back-off then grows as in one long outage.
            (_, Some(it)) => fault.at + strategy.span_of_outage(it.within + fault.lasts),
            (way, _) if way == Way::Stop || way.is_crash() => recovered(system, fault),
            _ if let Some(lasts) = self.script.crash => {
                recovered(system, &StepFault { lasts, ..*fault })
            }
            _ => fault.at + strategy.span_of_outage(fault.lasts),
        };
        let least = usual + INTERVAL * self.earlier_types(system) + self.later.unwrap_or_default();
        let end = self
            .faults
            .iter()
            .map(end_of)
            .chain(self.script.rerun.as_ref().map(|it| it.end))
            .fold(least, Duration::max);
        // Faults reach late work even after the latest end.
        let is_late = self.faults.first().is_some_and(|it| it.at > usual);
        let most = (late_work(system) * is_late.into())
            .max(system.latest() - usual)
            .max(self.variation.and(self.later).unwrap_or_default());
        whole_seconds_up(end - usual).min(most)
    }
}

/// The time at which a node works again, if a fault has ended it.
fn recovered(system: &System, fault: &StepFault) -> Duration {
    fault.at + fault.lasts + system.strategy.time_to_start(system.warm_up) + RECOVERY
}

pub(super) fn spec_of(schedule: Schedule) -> RunSpec {
    RunSpec::new(SEED, Plan::Scheduled(schedule))
}

/// The further time for which work is listed.
pub(super) fn late_work(system: &System) -> Duration {
    LATE_WORK.min(system.affordable_extension()) * system.workload.is_self_contained.into()
}
