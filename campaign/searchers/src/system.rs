//! The facts of a scenario that searchers know.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::execution::{
    Ask, Episode, Example, Holds, Job, Plan, RunSpec, Schedule,
};
use stormglass_simulator::internal::strategy::places::Harm;
use stormglass_simulator::internal::strategy::{
    Operator, Profile, Strategy, Workload, affordable_extension, whole_millis,
};
use stormglass_simulator::{Clog, Crash, Settings, Shape};

/// Most starts of an operator that has no limit of its own.
const MOST_STARTS: u32 = 100;

/// The facts of a scenario that searchers know.
#[derive(Clone, Debug)]
pub struct System {
    /// The requests that they can choose.
    pub workload: Workload,
    /// The rules of its search.
    pub strategy: Strategy,
    /// Its behaviour without faults. Empty unless its strategy learns, and no step of it can then have a fault.
    pub profile: Profile,
    /// Its latencies, phases and faults.
    pub settings: Settings,
    /// The first part of the fault phase, in which its nodes start.
    pub warm_up: Duration,
    /// The wish of the campaign.
    pub depth: Depth,
    /// The first seed of the campaign. It chooses the stress tests, and the order of the holds under load.
    pub first_seed: u64,
    /// The work that runs changed code, each with its type of request.
    pub changed: BTreeSet<(u32, Job)>,
}

/// The part of the sweep that a campaign wants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Depth {
    /// The reduced sweep, for a system that has one.
    #[default]
    Reduced,
    /// The same, and then the runs that it omits.
    Checked,
    /// The same, the steps that only seeds reach, the holds of threads under load, and stress tests.
    Open,
    /// Each fault at each step.
    Unreduced,
}

impl System {
    /// The facts of a scenario, if faults can hit its single steps. The first call may make the fault-free run.
    pub fn of(scenario: &dyn AnyScenario, depth: Depth) -> Option<System> {
        let strategy = scenario.hooks().strategy()?;
        Some(System {
            workload: strategy.workload.clone()?,
            strategy: strategy.clone(),
            profile: scenario.hooks().profile().cloned().unwrap_or_default(),
            settings: scenario.settings(),
            warm_up: scenario.warm_up(),
            depth,
            first_seed: 0,
            changed: BTreeSet::new(),
        })
    }

    /// A brief run without faults that has one request of a type.
    pub fn single_use(&self, kind: u32) -> RunSpec {
        let request = Example { kind, round: 0, client: 0, at: self.after_requests() };
        let asks = Some(vec![Ask::Request(request)]);
        let schedule =
            Schedule { asks, last_kind: Some(kind), is_brief: true, ..Schedule::default() };
        RunSpec::new(0, Plan::Scheduled(schedule))
    }

    /// True if it gets the searches of [`Depth::Open`].
    pub(crate) fn has_open_sweep(&self) -> bool {
        self.depth == Depth::Open && self.strategy.learns && !self.workload.is_self_contained
    }

    /// The usual length of the fault phase after the warm-up.
    pub(crate) fn phase(&self) -> Duration {
        self.settings.storm - self.warm_up
    }

    /// The time by which a swept run has sent each type of request.
    pub(crate) fn after_requests(&self) -> Duration {
        self.warm_up + whole_millis(self.phase() * 7 / 20)
    }

    /// The latest end of the fault phase.
    pub(crate) fn latest(&self) -> Duration {
        let System { strategy, settings, warm_up, profile, .. } = self;
        settings.storm + strategy.longest_extension(settings, *warm_up, profile)
    }

    /// The longest extension of the fault phase with which a run stays far below its bound of events.
    pub(crate) fn affordable_extension(&self) -> Duration {
        affordable_extension(&self.settings, self.warm_up, &self.profile)
    }

    /// True for a time after the usual fault phase, up to which flows have their late work listed.
    pub(crate) fn is_late(&self, at: Duration) -> bool {
        self.workload.is_self_contained && at > self.settings.storm
    }

    /// The episode, if the scenario allows it.
    pub(crate) fn allowed(&self, episode: Episode) -> Option<Episode> {
        episode.is_allowed(&self.settings, &self.strategy).then_some(episode)
    }

    /// A clog of one link, if the scenario allows it.
    pub(crate) fn clog(
        &self,
        link: (NodeId, NodeId),
        at: Duration,
        lasts: Duration,
    ) -> Option<Episode> {
        self.allowed(Episode::Clog(Clog { shape: Shape::Links(vec![link]), at, lasts }))
    }

    /// A crash that loses so many unflushed records, if the scenario allows it.
    pub(crate) fn crash_losing(
        &self,
        lose: u32,
        node: NodeId,
        at: Duration,
        down: Duration,
    ) -> Option<Episode> {
        self.allowed(Episode::Crash(Crash {
            nodes: vec![node],
            at,
            after_effects: None,
            down,
            lose,
        }))
    }

    /// A power failure of a node, or else a kill, as far as the scenario allows them.
    pub(crate) fn crash(&self, node: NodeId, at: Duration, down: Duration) -> Option<Episode> {
        [Harm::ALL_RECORDS, 0].into_iter().find_map(|it| self.crash_losing(it, node, at, down))
    }

    /// Adds episodes to a schedule. If the power fails in one, no change of a file reaches the disk before its own sync.
    pub(crate) fn with_lossy_episodes(
        &self,
        schedule: Schedule,
        episodes: Vec<Episode>,
    ) -> Schedule {
        let loses = episodes.iter().any(|it| matches!(it, Episode::Crash(Crash { lose: 1.., .. })));
        let constant_families =
            if loses { self.workload.late_write_backs.clone() } else { Vec::new() };
        Schedule { episodes, constant_families, ..schedule }
    }

    /// A stall of a disk within the usual fault phase, as far as the scenario allows it.
    pub(crate) fn stall(&self, at: Duration, lasts: Duration) -> Option<Holds> {
        self.stall_until(self.settings.storm, at, lasts)
    }

    /// A stall of a disk that is over by the `end` of all holds.
    pub(crate) fn stall_until(
        &self,
        end: Duration,
        at: Duration,
        lasts: Duration,
    ) -> Option<Holds> {
        let left = end.checked_sub(at)?.min(self.strategy.room(at, self.latest()));
        let lasts = whole_millis(lasts.min(left).min(self.workload.longest_stall?));
        (!lasts.is_zero()).then_some(Holds::AtSyncs { at, lasts })
    }

    /// The start of the operator with a position.
    pub(crate) fn start_of(&self, operator: u32, at: Duration) -> Ask {
        Ask::Procedure(self.workload.procedures.len() as u32 + operator, at)
    }

    /// Most starts of the operator with a position, in a run that repeats operators.
    pub(crate) fn most_starts(&self, operator: u32) -> u32 {
        match self.workload.operators[operator as usize] {
            // A server may be unable to join or leave twice in a row.
            Operator { affects_server: true, .. } => 1,
            Operator { may_repeat: true, .. } => MOST_STARTS,
            Operator { times, .. } => times,
        }
    }

    /// The positions of the operators that leave their servers running.
    pub(crate) fn plain_operators(&self) -> impl Iterator<Item = u32> + Clone {
        (0..).zip(&self.workload.operators).filter(|it| !it.1.affects_server).map(|it| it.0)
    }

    /// The extension with which the fault phase lasts until a time, as far as that is allowed.
    pub(crate) fn extension_until(&self, end: Duration) -> Duration {
        let usual = self.settings.storm;
        whole_seconds_up(end.saturating_sub(usual)).min(self.latest() - usual)
    }

    /// Number of the types of requests.
    pub(crate) fn types(&self) -> u32 {
        self.workload.requests.len() as u32
    }
}

/// Rounds whole milliseconds up to whole seconds.
pub(crate) fn whole_seconds_up(time: Duration) -> Duration {
    Duration::from_secs(time.as_millis().div_ceil(1_000) as u64)
}
