//! Adds the properties of the checkers that a manifest turns on.

use stormglass_simulator::SIMULATED_CALLS;

use super::Simulated;
use crate::antithesis::SUCCEED;
use crate::automatic::timers::TIMERS;
use crate::checkers::Checkers;
use crate::operators::{EQUAL, FINISH, HEALTHY, Operator, UP};
use crate::platform::{self, NO_DROPS};
use crate::properties::{ANSWERED, CAUSED, NO_LEAK, OUTSIDE_ONCE};
use crate::{Manifest, outside};

impl Manifest {
    /// Adds the properties of deploys and failovers.
    pub(super) fn with_platform(&self, mut programs: Simulated) -> Simulated {
        let platform = &self.operators.platform;
        let (deploy, failovers) = (&platform.deploy, platform.allowed_failovers());
        if !platform.is_empty() {
            programs =
                programs.always(platform::FINISH, |it, _| it.ghost().operators.rollout.verdict());
        }
        if deploy.as_ref().is_some_and(|it| it.drops_nothing) {
            programs =
                programs.always(NO_DROPS, |it, _| it.ghost().operators.rollout.promise.verdict());
        }
        let names = failovers.iter().map(|it| format!("a failover of {} finishes", it.group));
        let names = (0..).map(Some).zip(names);
        for (failover, name) in
            names.chain(deploy.as_ref().map(|_| (None, "a deploy finishes".to_owned())))
        {
            programs = programs.sometimes(&*name.leak(), move |it, _| {
                it.ghost().operators.rollout.finished.contains(&failover)
            });
        }
        programs
    }

    /// Adds the properties of operators and comparisons.
    pub(super) fn with_operators(&self, mut programs: Simulated) -> Simulated {
        if self.operators.all.iter().any(|it| it.effect.is_some()) {
            let manifest = self.clone();
            programs = programs
                .finally(FINISH, move |it| it.ghost().operators.have_finished(&manifest, it.now()));
        }
        if !self.operators.healthy.is_empty() {
            let manifest = self.clone();
            programs = programs
                .finally(HEALTHY, move |it| it.ghost().operators.unhealthy.verdict(&manifest, it));
        }
        if !self.operators.compared.is_empty() {
            let manifest = self.clone();
            programs = programs
                .finally(EQUAL, move |it| it.ghost().operators.are_equal(&manifest, it.now()));
        }
        for (nth, Operator { name, .. }) in self.operators.all.iter().enumerate() {
            let property: &str = format!("the operator `{name}` succeeds").leak();
            programs = programs
                .sometimes(property, move |it, _| it.ghost().operators.succeeded.contains(&nth));
        }
        programs
    }

    /// Adds the property that servers come back. It is the last one, since the others say more about a failure.
    pub(super) fn with_uptime(&self, programs: Simulated) -> Simulated {
        if self.operators.recovering.is_empty() {
            return programs;
        }
        let manifest = self.clone();
        programs.finally(UP, move |it| it.ghost().operators.uptime.verdict(&manifest, it))
    }

    /// Adds the properties of test commands.
    pub(super) fn with_set_up(&self, mut programs: Simulated) -> Simulated {
        let Some(set_up) = &self.set_up else { return programs };
        for (nth, command) in set_up.commands.iter().enumerate() {
            let property: &str = format!("`{}` succeeds", command.name).leak();
            programs = programs
                .sometimes(property, move |it, _| it.ghost().timeline.succeeded.contains(&nth));
        }
        programs.always(SUCCEED, |it, _| it.ghost().timeline.violation.clone().map_or(Ok(()), Err))
    }

    /// Adds the properties of hangs, leaks and failed requests, unless they only warn.
    pub(super) fn with_watch(&self, mut programs: Simulated) -> Simulated {
        if !self.checks.automatic.fails() {
            return programs;
        }
        for property in [ANSWERED, NO_LEAK] {
            let manifest = self.clone();
            programs = programs
                .finally(property, move |world| world.ghost().watch.verdict(&manifest, property));
        }
        programs.always(CAUSED, |world, _| Checkers::verdict(world.ghost(), CAUSED))
    }

    /// Adds the property of timers, if nodes get old enough for it.
    pub(super) fn with_timers(&self, programs: Simulated) -> Simulated {
        if !self.checks_timers() {
            return programs;
        }
        let manifest = self.clone();
        programs.finally(TIMERS, move |world| world.ghost().timers.verdict(&manifest))
    }

    pub(super) fn with_outside(&self, programs: Simulated) -> Simulated {
        if self.outside.is_none() {
            return programs;
        }
        let allows = Vec::from_iter(self.nodes().map(|(_, it)| it.rules.allows_unsimulated_calls));
        let manifest = self.clone();
        programs
            .always(SIMULATED_CALLS, move |world, _| outside::is_simulated(world, &allows))
            .finally(OUTSIDE_ONCE, move |world| {
                outside::verdict(&manifest, world)
                    .and(Checkers::verdict(world.ghost(), OUTSIDE_ONCE))
            })
    }
}
