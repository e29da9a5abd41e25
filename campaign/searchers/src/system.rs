//! The facts of a scenario that searchers know.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Settings;
use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::strategy::{
    Profile, Strategy, Workload, affordable_extension, whole_millis,
};

/// The facts of a scenario that searchers know.
#[derive(Clone, Debug)]
pub struct System {
    /// The requests that they can choose.
    pub workload: Workload,
    /// The rules of its search.
    pub strategy: Strategy,
    /// Its behaviour without faults.
    pub profile: Profile,
    /// Its latencies, phases and faults.
    pub settings: Settings,
    /// The first part of the fault phase, in which its nodes start.
    pub warm_up: Duration,
    /// The wish of the campaign.
    pub depth: Depth,
}

/// The part of the sweep that a campaign wants.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Depth {
    /// The reduced sweep, for a system that has one.
    #[default]
    Reduced,
    /// The same, and then the runs that it omits.
    Checked,
    /// The same, and the steps that only seeds reach.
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
            profile: scenario.hooks().profile()?.clone(),
            settings: scenario.settings(),
            warm_up: scenario.warm_up(),
            depth,
        })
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

    /// Number of the types of requests.
    pub(crate) fn types(&self) -> u32 {
        self.workload.requests.len() as u32
    }
}
