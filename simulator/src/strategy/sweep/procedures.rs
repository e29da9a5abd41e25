//! The faults that hit no single step: deploys and failovers, idle connections, and special dates.
//!
//! Each gets one run, in which one request of each type comes first, so that pools have their connections.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::FaultSwitch;

use super::SweptRun;
use crate::faults::RequestOf;
use crate::strategy::times::whole_millis;
use crate::strategy::{Profile, Strategy, Theme};
use crate::{Asked, Deviation, Scenario, Settings};

/// Such a fault, by its position in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Procedure {
    /// One of the [workload](super::Workload::procedures), which a request begins.
    Requested(u32),
    /// One of the [families](Strategy::families). It hits each connection that has been idle for long.
    Idle(u32),
    /// One of the [occasions](Profile::occasions), which the run crosses.
    Date(u32),
}

impl Procedure {
    /// All those of a scenario, with their names.
    pub(super) fn all(strategy: &Strategy, profile: &Profile) -> Vec<(String, Procedure)> {
        let requested = strategy.swept.iter().flat_map(|it| &it.procedures).zip(0..);
        let requested = requested.map(|(name, nth)| (name.clone(), Procedure::Requested(nth)));
        let families = strategy.families.iter().zip(&profile.calls).zip(0..);
        let idle = families
            .filter(|(((_, theme), calls), _)| *theme == Theme::Constant && **calls > 0)
            .map(|(_, nth)| ("a connection stays idle".to_owned(), Procedure::Idle(nth)));
        let dates = profile.occasions.iter().zip(0..);
        let dates = dates.map(|(it, nth)| (it.name.clone(), Procedure::Date(nth)));
        requested.chain(idle).chain(dates).collect()
    }
}

/// The time in the fault phase by which each type of request has been sent.
fn after_requests(scenario: &impl Scenario, settings: &Settings) -> Duration {
    scenario.warm_up() + whole_millis((settings.storm - scenario.warm_up()) * 7 / 20)
}

impl SweptRun {
    /// True if it has the warm-up of the other swept runs. A date holds from the start on.
    pub fn shares_start(&self) -> bool {
        !matches!(self.procedure, Some(Procedure::Date(_)))
    }

    /// Its special start date, if it has one.
    pub(crate) fn start_date(
        &self,
        scenario: &impl Scenario,
        settings: &Settings,
    ) -> Option<Deviation> {
        let Some(Procedure::Date(nth)) = self.procedure else { return None };
        let occasion = scenario.profile()?.occasions.get(nth as usize)?;
        Some(occasion.start_before(after_requests(scenario, settings)))
    }

    /// The family that occurs at each of its calls, if it has one.
    pub(crate) fn constant_family(&self, strategy: &Strategy) -> Option<FaultSwitch> {
        let Some(Procedure::Idle(nth)) = self.procedure else { return None };
        Some(strategy.families.get(nth as usize)?.0)
    }

    /// Adds the requests that its procedure needs after one of each type.
    pub(super) fn ask_procedure<S: Scenario>(
        &self,
        scenario: &S,
        settings: &Settings,
        asked: &mut Vec<Asked<RequestOf<S>>>,
    ) {
        let Some(last) = scenario.last_requests() else { return };
        match (self.procedure, self.request) {
            (Some(Procedure::Requested(nth)), _) => {
                asked.extend(last.procedure(nth, after_requests(scenario, settings)));
            }
            // After the quiet time, each type uses its connections again.
            (Some(Procedure::Idle(_)), Some(own)) => {
                let at = settings.storm - whole_millis((settings.storm - scenario.warm_up()) / 10);
                let kinds = own - self.earlier..=own;
                asked.extend(kinds.filter_map(|kind| last.example((1, kind), 0, at)));
            }
            _ => {}
        }
    }
}
