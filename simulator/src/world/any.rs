//! Scenarios without the types of their machines, for code that is compiled once.

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::{NodeId, Rng, Time};

use crate::internal::{USUAL_START_DATE, USUAL_STEP_LIMIT};
use crate::scenario::hooks::AnyHooks;
use crate::world::cluster::request_rng;
use crate::{Crash, Isolation, Knob, Redundancy, Scenario, Settings};

/// The methods of a scenario that do not depend on the type of its machine. Every [`Scenario`]
/// implements it.
pub trait AnyScenario: Sync {
    /// See [`Scenario::name`].
    fn name(&self) -> &str;
    /// See [`Scenario::planted`].
    fn planted(&self) -> Option<&str>;
    /// See [`Scenario::isolation`].
    fn isolation(&self) -> Option<&dyn Isolation>;
    /// See [`Scenario::nodes`].
    fn nodes(&self) -> RangeInclusive<u32>;
    /// See [`Scenario::settings`].
    fn settings(&self) -> Settings;
    /// See [`Scenario::knobs`].
    fn knobs(&self) -> Vec<Knob>;
    /// See [`Scenario::versions`].
    fn versions(&self) -> &[&'static str];
    /// See [`Scenario::tolerates`].
    fn tolerates(&self, count: u32) -> Vec<Redundancy>;
    /// See [`Scenario::restarts`].
    fn restarts(&self, count: u32, rng: &mut Rng) -> Vec<Crash>;
    /// See [`MachineInfo::planes`](crate::MachineInfo::planes).
    fn planes(&self) -> &[&'static str];
    /// See [`Scenario::domains`].
    fn domains(&self, count: u32) -> Vec<Vec<NodeId>>;
    /// See [`Scenario::core`].
    fn core(&self, count: u32) -> Option<u32>;
    /// See [`Scenario::expected_counters`].
    fn expected_facts(&self) -> Vec<String>;
    /// See [`Scenario::warm_up`].
    fn warm_up(&self) -> Duration {
        Duration::ZERO
    }
    /// See [`Scenario::start_date`].
    fn start_date(&self) -> Time {
        USUAL_START_DATE
    }
    /// See [`Scenario::prepare`].
    fn prepare(&self) -> Result<(), String> {
        Ok(())
    }
    /// See [`Scenario::step_limit`].
    fn step_limit(&self) -> Duration {
        USUAL_STEP_LIMIT
    }
    /// See [`Scenario::most_faulty`].
    fn most_faulty(&self, _count: u32) -> u32 {
        0
    }
    /// See [`Scenario::load`].
    fn load(&self) -> Option<u32> {
        None
    }
    /// See [`Scenario::hooks`].
    fn hooks(&self) -> &dyn AnyHooks {
        &()
    }
}

impl<S: Scenario> AnyScenario for S {
    fn name(&self) -> &str {
        Scenario::name(self)
    }

    fn planted(&self) -> Option<&str> {
        Scenario::planted(self)
    }

    fn isolation(&self) -> Option<&dyn Isolation> {
        Scenario::isolation(self)
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        Scenario::nodes(self)
    }

    fn settings(&self) -> Settings {
        Scenario::settings(self)
    }

    fn knobs(&self) -> Vec<Knob> {
        Scenario::knobs(self)
    }

    fn versions(&self) -> &[&'static str] {
        Scenario::versions(self)
    }

    fn tolerates(&self, count: u32) -> Vec<Redundancy> {
        Scenario::tolerates(self, count)
    }

    fn restarts(&self, count: u32, rng: &mut Rng) -> Vec<Crash> {
        Scenario::restarts(self, count, rng)
    }

    fn planes(&self) -> &[&'static str] {
        Scenario::planes(self)
    }

    fn domains(&self, count: u32) -> Vec<Vec<NodeId>> {
        Scenario::domains(self, count)
    }

    fn core(&self, count: u32) -> Option<u32> {
        Scenario::core(self, count)
    }

    fn expected_facts(&self) -> Vec<String> {
        Scenario::expected_counters(self)
    }

    fn warm_up(&self) -> Duration {
        Scenario::warm_up(self)
    }

    fn start_date(&self) -> Time {
        Scenario::start_date(self)
    }

    fn prepare(&self) -> Result<(), String> {
        Scenario::prepare(self)
    }

    fn step_limit(&self) -> Duration {
        Scenario::step_limit(self)
    }

    fn most_faulty(&self, count: u32) -> u32 {
        Scenario::most_faulty(self, count)
    }

    fn load(&self) -> Option<u32> {
        Scenario::load(self)
    }

    fn hooks(&self) -> &dyn AnyHooks {
        Scenario::hooks(self)
    }
}

impl dyn AnyHooks + '_ {
    /// Announces that the requests of a seed will be simplified.
    pub fn prepare_shrinking(&self, seed: u64) {
        self.trace_requests(&mut request_rng(seed));
    }
}
