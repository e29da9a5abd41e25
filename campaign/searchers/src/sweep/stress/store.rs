//! The facts about a store that a run without faults shows.

use std::time::Duration;

use stormglass_simulator::internal::execution::Observed;

use crate::System;
use crate::sweep::roles::{Roles, is_application};

pub(super) struct Store {
    /// It has at least one writer.
    pub(super) roles: Roles,
    /// The time that each type of request takes.
    pub(super) times: Vec<Duration>,
}

impl Store {
    /// Returns nothing if the system is no store.
    pub(super) fn of(system: &System, observed: &Observed) -> Option<Store> {
        let Observed { steps, requests, .. } = observed;
        let roles = Roles::of(system, steps.iter());
        let time = |kind: usize| {
            let took = requests.get(kind).map_or(Duration::MAX, |it| it.end - it.start);
            took.min(system.workload.timeout).max(system.settings.latency)
        };
        let times = (0..system.workload.requests.len()).map(time).collect();
        let is_store = roles.is_store && !roles.writers.is_empty();
        (is_store && !is_application(system, steps)).then_some(Store { roles, times })
    }
}
