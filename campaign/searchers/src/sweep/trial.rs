//! One run of the sweep: its requests, its faults and its length.

use std::ops::Range;
use std::time::Duration;

use stormglass_simulator::internal::execution::{Ask, Episode, Example, Plan, RunSpec, Schedule};
use stormglass_simulator::internal::steps::{Listing, StepFault, Way};
use stormglass_simulator::internal::strategy::{MILLISECOND, whole_millis};

use super::faults::DOWN;
use crate::System;

/// The seed of all swept runs, and of their logs.
const SEED: u64 = 0;
/// The longest time between the requests of two types.
const INTERVAL: Duration = Duration::from_millis(500);
/// The first request waits for this fraction of the fault phase, in which a cluster finds its leader.
pub(super) const LEAD: u32 = 10;
/// All types of requests begin within this fraction of it.
const SHARE: u32 = 4;
/// The time after a restart in which the steps of the recovery are listed.
const RECOVERY: Duration = Duration::from_secs(2);
/// The time after the fault phase in which the steps of flows are still listed. It covers a job that runs once a minute.
const LATE_WORK: Duration = Duration::from_secs(65);
/// Of equal steps, so many of the first ones are listed, and the last one.
pub(super) const FIRST_PASSES: u32 = 256;
/// The times at which each client adds a request to a [backlog](Sequel::Backlog), in percent of its length. The first requests
/// time out, and the last ones meet the late answers.
const BACKLOG: [u32; 4] = [0, 0, 99, 99];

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
    pub(super) faults: Vec<StepFault>,
    /// The further requests that follow its first fault.
    pub(super) sequel: Sequel,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Sequel {
    #[default]
    Nothing,
    /// A second client sends a request of this type, while the first request is held.
    Request(u32),
    /// A second client sends the held step of a flow again.
    DoubleClick,
    /// A second client sends the last note of the variation with this position.
    Varied(u32),
    /// The request is repeated at this interval, for each repetition of its fault.
    Repetition(Duration),
    /// A client sends one request of each type, while an operator is held.
    Round,
    /// When the system has recovered, a client sends each type of request. The operator, which takes so long, then runs again.
    Rerun(Duration),
    /// The link of a late message is clogged, while all clients send requests. So buffers fill, and callers wait for pools.
    Backlog,
    /// The node crashes so long after the beginning of a hold.
    Crash(Duration),
    /// A client sends each type of request and the other operators start, while a thread is held. The node may crash so long after
    /// the beginning of the hold.
    Overlap { crash: Option<Duration> },
}

impl Sequel {
    /// The time from the beginning of the hold until its crash, if it has one.
    fn crash(self) -> Option<Duration> {
        match self {
            Sequel::Crash(after) => Some(after),
            Sequel::Overlap { crash } => crash,
            _ => None,
        }
    }
}

/// The time of a crash within a hold, just after some work. By a later time, a periodic sync may have hidden the loss.
pub(super) fn crash_within(hold: Duration, work: Duration) -> Duration {
    work.min(hold * 9 / 10)
}

impl Trial {
    /// True if a second request overlaps with the one that it stalls.
    pub(super) fn is_race(&self) -> bool {
        !matches!(self.sequel, Sequel::Nothing | Sequel::Crash(_) | Sequel::Repetition(_))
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
            Schedule { asks, last_kind, extension, ..Schedule::default() },
            episodes,
        )
    }

    /// The fault that its sequel adds, if the scenario allows that.
    pub(super) fn episode(&self, system: &System) -> Option<Episode> {
        let &StepFault { step, at, way, lasts, .. } = self.faults.first()?;
        let after = whole_millis(at) + MILLISECOND;
        match (self.sequel, way) {
            (Sequel::Backlog, Way::Delay(to)) => system.clog((step.node, to), after, lasts),
            (sequel, _) => {
                let at = Some(after + whole_millis(sequel.crash()?))
                    .filter(|it| *it < system.latest())?;
                system.crash(step.node, at, DOWN)
            }
        }
    }

    fn asks(&self, system: &System) -> Option<Vec<Ask>> {
        let own = self.request?;
        let first = system.warm_up + whole_millis(system.phase() / LEAD);
        let interval = whole_millis(system.phase() / SHARE / system.types()).min(INTERVAL);
        let example = |client, (round, kind), at| Example { kind, round, client, at };
        let kinds = (own - self.earlier_types(system)..=own).zip(0..);
        let mut asks = Vec::from_iter(
            kinds.map(|(kind, nth)| Ask::Request(example(0, (0, kind), first + interval * nth))),
        );
        let (round, latest) = (u32::from(self.later.is_some()), asks.last()?.at());
        asks.extend(self.later.map(|it| Ask::Request(example(0, (round, own), latest + it))));
        if let Some(variation) = self.variation {
            let noted = |(ask, note): (&Ask, u32)| {
                Ask::Varied(example(0, (round, own), ask.at()), [variation, note])
            };
            asks = asks.iter().zip(0..).map(noted).collect();
        }
        let Some(fault) = self.faults.first() else { return Some(asks) };
        let after = whole_millis(fault.at) + MILLISECOND;
        match self.sequel {
            Sequel::Nothing | Sequel::Crash(_) => {}
            Sequel::Rerun(_) => {
                let at = self.rerun(system)?.start.saturating_sub(INTERVAL).max(after);
                asks.extend((0..=own).map(|kind| Ask::Request(example(0, (1, kind), at))));
            }
            Sequel::Round => {
                asks.extend((0..=own).map(|kind| Ask::Request(example(0, (1, kind), after))));
            }
            Sequel::Backlog => asks.extend(backlog(system, own, after, fault.lasts)),
            Sequel::Overlap { .. } => {
                let client = system.workload.has_second_client().into();
                let kinds = [1, 2]
                    .into_iter()
                    .flat_map(|it| (0..system.types()).map(move |kind| (it, kind)));
                asks.extend(kinds.map(|it| Ask::Request(example(client, it, after))));
            }
            // A type that has not been sent yet can concern the same data as the held request.
            Sequel::Request(other) => {
                let is_apart = other <= own || system.workload.is_self_contained;
                asks.push(Ask::Request(example(1, (round + u32::from(is_apart), other), after)));
            }
            Sequel::DoubleClick => asks.push(Ask::DoubleClick(example(1, (round, own), after))),
            Sequel::Varied(variation) => {
                let note = system.workload.variations[variation as usize].notes.len() as u32 - 1;
                asks.push(Ask::Varied(example(1, (round, own), after), [variation, note]));
            }
            Sequel::Repetition(interval) => {
                let again =
                    |nth| Ask::Request(example(0, (round + nth, own), after + interval * nth));
                asks.extend((1..fault.repetition.map_or(0, |it| it.times)).map(again));
            }
        }
        Some(asks)
    }

    fn starts_of_operator(&self, system: &System) -> impl Iterator<Item = Ask> {
        let times =
            [system.after_requests()].into_iter().chain(self.rerun(system).map(|it| it.start));
        let hold = self.faults.first().filter(|_| matches!(self.sequel, Sequel::Overlap { .. }));
        let others = system.plain_operators().filter(|it| Some(*it) != self.operator);
        let beside = others
            .filter_map(move |it| Some(system.start_of(it, whole_millis(hold?.at) + MILLISECOND)));
        times.filter_map(|at| Some(system.start_of(self.operator?, at))).chain(beside)
    }

    /// The time in which its operator runs again, and the system settles.
    fn rerun(&self, system: &System) -> Option<Range<Duration>> {
        let (Sequel::Rerun(takes), Some(fault)) = (self.sequel, self.faults.first()) else {
            return None;
        };
        // No operator starts after the fault phase, whose length the manifest may have fixed.
        let latest = (fault.at + fault.lasts + system.latest() * 3) / 4;
        let start = whole_millis((recovered(system, fault) + takes).min(latest));
        // An operator that has died with its node keeps its client until the request timeout.
        let has_died = fault.way.is_crash()
            && system.workload.operators[self.operator? as usize].node == fault.step.node;
        let free = system.after_requests() + system.workload.timeout * has_died.into();
        Some(start..start.max(free) + takes + RECOVERY)
    }

    /// The time by which the fault phase must be longer for its requests and faults.
    fn extension(&self, system: &System) -> Duration {
        let (strategy, usual) = (&system.strategy, system.settings.storm);
        let end_of = |fault: &StepFault| match (fault.way, fault.repetition) {
            // The faults also hit the retries of the system, whose back-off then grows as in one long outage.
            (_, Some(it)) => fault.at + strategy.span_of_outage(it.within + fault.lasts),
            (way, _) if way == Way::Stop || way.is_crash() => recovered(system, fault),
            _ if let Some(lasts) = self.sequel.crash() => {
                recovered(system, &StepFault { lasts, ..*fault })
            }
            _ => fault.at + strategy.span_of_outage(fault.lasts),
        };
        let least = usual + INTERVAL * self.earlier_types(system) + self.later.unwrap_or_default();
        let end = self
            .faults
            .iter()
            .map(end_of)
            .chain(self.rerun(system).map(|it| it.end))
            .fold(least, Duration::max);
        // Faults reach late work even after the latest end.
        let is_late = self.faults.first().is_some_and(|it| it.at > usual);
        let most = (late_work(system) * is_late.into())
            .max(system.latest() - usual)
            .max(self.variation.and(self.later).unwrap_or_default());
        Duration::from_secs((end - usual).as_millis().div_ceil(1_000) as u64).min(most)
    }
}

/// The requests of a [backlog](Sequel::Backlog). Their types take turns, beginning with that of the stalled request.
fn backlog(system: &System, first: u32, start: Duration, lasts: Duration) -> Vec<Ask> {
    let mut asks = Vec::new();
    for (nth, percent) in (0..).zip(BACKLOG) {
        let at = start + whole_millis(lasts * percent / 100);
        for client in 0..system.workload.clients {
            let (kind, round) = ((first + client + nth) % system.types(), asks.len() as u32 + 1);
            asks.push(Ask::Request(Example { kind, round, client, at }));
        }
    }
    asks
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
