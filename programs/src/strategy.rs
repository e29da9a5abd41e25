//! The search strategy of [`Programs`].

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_kernel::faults::{CONNECTION_RESET, HOLD_AT_CALL};
use stormglass_kernel::internal::{Class, Family, NamedFault};
use stormglass_machine::{FaultSwitch, Kind};
use stormglass_simulator::internal::strategy::{
    Damage, Limits, NodeFaults, SiteKind, Strategy, Theme, Workload,
};
use stormglass_simulator::internal::{AnyHooks as _, Names};
use stormglass_simulator::{AIMED_FAULTS, Checker, Faults, LoggedRequest, Scenario};

use crate::cancellation::CANCELLATION;
use crate::groups::nodes_of;
use crate::last::{CHANGES, EFFECTS};
use crate::outside::spare_service;
use crate::places::aim::Aim;
use crate::preemption::{place_of, priorities};
use crate::servers::Derived;
use crate::{Program, Programs, must_end};

/// The default number of seeds per start, if a start is expensive.
const SHARING: u32 = 16;
/// The same if seeds have knobs or faulty nodes, which change only with the start.
const SHARING_WITH_KNOBS: u32 = 4;
/// A start is expensive if a node makes so many system calls, or if the user asks for so long a warm-up.
const EXPENSIVE: (u64, Duration) = (200, Duration::from_secs(1));

/// The families that are worth a sweep without any other, besides the errors of calls.
const SWEPT_ALONE: [Family; 5] = {
    use Family::*;
    [KILLED_WORKER, IDLE_RESET, IDLE_DROP, CALENDAR, CERTIFICATE_EXPIRY]
};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Sets whether seeds plan their faults by a run without any. They then strike the servers and the links in use, for
    /// times near their timeouts. The first seeds have one or two faults, and clients do not crash.
    ///
    /// That is the default if a node runs an executable file. Otherwise seeds are cheap, and strike all nodes at random.
    #[must_use]
    pub fn learned_plan(mut self, on: bool) -> Self {
        self.servers.wishes.learns = Some(on);
        self.replanned()
    }

    /// If true, a [restart](crate::Executable::restart) that fails within 500 ms is not repeated until the next crashed node
    /// starts or the next fault of a link ends. From its tenth restart on, a crash loop also slows down. It then costs
    /// few starts of a large program.
    #[must_use]
    pub fn wait_out_outages(mut self, on: bool) -> Self {
        self.servers.waits_out_outages = on;
        self
    }

    /// Sets the faults of single nodes, and whether seeds may lengthen the fault phase.
    #[doc(hidden)]
    #[must_use]
    pub fn limit_faults(mut self, limits: Limits, extends: bool) -> Self {
        (self.servers.wishes.limits, self.servers.wishes.extends) = (limits, extends);
        self.replanned()
    }

    /// Forgets the strategy, which depends on an option that has changed.
    pub(crate) fn replanned(mut self) -> Self {
        self.servers.derived = Derived::default();
        self
    }

    pub(crate) fn new_strategy(&self) -> Strategy {
        let wishes = &self.servers.wishes;
        let (learns, mut limits) =
            (wishes.learns.unwrap_or_else(|| self.has_executables()), wishes.limits.clone());
        let count = *self.nodes().end();
        if learns && limits.nodes.is_empty() {
            limits.nodes.resize(self.server_count(count) as usize, NodeFaults::ALL);
        }
        // The nodes beyond the list belong to the test.
        if learns || !limits.nodes.is_empty() {
            limits.nodes.resize(count as usize, NodeFaults::OF_TEST);
        }
        self.spare_ending_nodes(&mut limits);
        let knobs = self.usual_knobs();
        for (group, node) in nodes_of(&self.servers.groups) {
            if group.program(node, 0, &knobs).is_provider() {
                spare_service(&mut limits, node.id, count);
            }
        }
        limits.longest_stall = self.servers.common.longest_stall;
        limits.longest_delay = self.servers.common.longest_delay;
        let themed = |it: &Family| (it.row().switch(true), theme_of(*it, &self.setup.switches));
        let cancellation = self.client.as_ref().map(|_| (CANCELLATION.on(), Theme::Order));
        let is_driven = self.driver.is_some();
        let is_prompt = learns && is_driven && self.load().is_none();
        let first_operator = self.driver.as_ref().and_then(|it| it.first_operator());
        Strategy {
            learns,
            workload: if learns {
                self.searched_workload(is_prompt)
            } else {
                self.workload_of_jobs()
            },
            tries_places: self.tries_places(),
            is_dense: wishes.is_dense,
            has_aims: !self.servers.aims.is_empty(),
            limits,
            families: Family::ALL.iter().map(themed).chain(cancellation).collect(),
            slack: self
                .driver
                .as_ref()
                .map_or(self.setup.settings.calm / 4, |it| it.recovery() / 2),
            age: self.servers.age,
            extends: wishes.extends,
            moves_requests: is_driven || self.has_movable_requests(),
            aims_requests: self.driver.as_ref().is_some_and(|it| it.aims_requests()),
            is_prompt,
            has_chosen_sharing: self.servers.seeds_per_start.is_some(),
            properties_of_recovery: self.driver.as_ref().map_or_else(Vec::new, |it| {
                [it.properties_of_recovery(), &[CHANGES, EFFECTS]].concat()
            }),
            damages: self.damages(),
            lists_defects: self.driver.as_ref().is_some_and(|it| it.lists_defects()),
            platform: first_operator.map_or(0..0, |it| Names::platform(it, *self.nodes().end())),
            read_site: Some(kind_of),
            switch_of_hold: Some(crate::preemption::names::switch_of_hold),
        }
    }

    /// The workload of the searchers, if they have a fault to try.
    fn searched_workload(&self, is_prompt: bool) -> Option<Workload> {
        let jobs = Vec::from_iter(self.jobs().filter(|_| !self.servers.spares_places));
        let has_runs = self.tries_places() || !jobs.is_empty();
        let Some(driver) =
            self.driver.as_ref().filter(|it| is_prompt && it.has_optional_requests())
        else {
            let cancels_calls = self.client.is_some()
                && self.switch_of(CANCELLATION).unwrap_or(self.setup.settings.faults.sites);
            let drawn = Workload { is_drawn: true, jobs, cancels_calls, ..Workload::default() };
            return (has_runs || cancels_calls && !self.servers.spares_places).then_some(drawn);
        };
        // The sweep has runs for these families, even if seeds have no fault for places.
        let errors = Family::ALL.iter().filter(|it| it.row().class == Class::Error);
        let is_on = |it: &Family| it.row().switched_by(&self.setup.switches) == Some(true);
        let has_own_runs = !driver.procedures().is_empty() || errors.chain(&SWEPT_ALONE).any(is_on);
        (has_runs || has_own_runs && !self.servers.spares_places)
            .then(|| Workload { jobs, ..self.typed_workload() })
    }

    /// The workload of a scenario whose only searcher is the sweep of schedules.
    fn workload_of_jobs(&self) -> Option<Workload> {
        let jobs = self.servers.wishes.swept_jobs.clone();
        (!jobs.is_empty()).then(|| Workload { is_drawn: true, jobs, ..Workload::default() })
    }

    fn damages(&self) -> Vec<(&'static str, Damage)> {
        let liveness =
            self.properties().into_iter().filter(|it| it.is_liveness()).map(|it| it.name());
        let stuck = liveness.chain(self.last.iter().flat_map(|last| [last.progress, CHANGES]));
        let of_driver = self.driver.iter().flat_map(|it| it.damages()).copied();
        let stuck = stuck.map(|property| (property, Damage::Stuck));
        stuck.chain(of_driver).chain(must_end::DAMAGES).collect()
    }

    /// `calls` are those of the busiest node until it is ready.
    pub(crate) fn has_expensive_start(&self, calls: u64) -> bool {
        calls >= EXPENSIVE.0 || self.servers.warm_up + self.servers.age >= EXPENSIVE.1
    }

    /// The number of seeds per start, unless the user sets it.
    pub(crate) fn usual_sharing(&self, calls: u64) -> u32 {
        let pays = self.has_expensive_start(calls);
        let aims = AIMED_FAULTS.switched_by(&self.setup.switches) == Some(true);
        if !pays || aims || !self.strategy().is_some_and(|it| it.learns) {
            return 1;
        }
        let varies = !self.setup.knobs.is_empty() || self.most_faulty(*self.nodes().end()) > 0;
        if varies { SHARING_WITH_KNOBS } else { SHARING }
    }

    /// Adds a fault for the servers that print a text, even if its family is off. Output of the warm-up gets it at a
    /// random time of the fault phase. A campaign reports a text that no node prints as never reached.
    #[must_use]
    pub fn aim(mut self, aim: Aim) -> Self {
        self.servers.aims.push(aim);
        self.replanned()
    }

    /// Sets whether some seeds aim their faults at the places that programs reach, such as a rename of a kind of file
    /// or a kind of message. They do by default.
    #[must_use]
    pub fn places(mut self, on: bool) -> Self {
        self.servers.spares_places = !on;
        self.replanned()
    }

    /// Seeds that try places have no other faults, so they need a family that fits many places.
    pub(crate) fn tries_places(&self) -> bool {
        let Faults { crash, cut, clog, pause, .. } = self.setup.settings.faults;
        let switched = [CONNECTION_RESET.point(), HOLD_AT_CALL.point()]
            .map(|it| it.switched_by(&self.setup.switches));
        !self.servers.spares_places
            && (crash || cut || clog || pause || switched.contains(&Some(true)))
    }

    /// Sets the longest time for which a search holds a thread, pauses a node or stalls a disk. Use it for programs with
    /// timeouts that a healthy computer always meets. With zero, threads only give way to each other. Replay logs keep
    /// their stalls.
    ///
    /// Successive holds of one thread share this time, and a thread is held for at most a tenth of a longer time.
    #[must_use]
    pub fn longest_stall(mut self, longest: Duration) -> Self {
        self.servers.common.longest_stall = Some(longest);
        self.changed()
    }
}

/// The position of a family among those of the [strategy](Strategy::families).
pub(crate) fn position_of(family: Family) -> u32 {
    Family::ALL.iter().take_while(|it| **it != family).count() as u32
}

fn kind_of(site: &str) -> Option<SiteKind> {
    if let Some(task) = crate::tasks::order::key_of(site) {
        return Some(SiteKind::TaskOrder(task));
    }
    let Some(fault) = NamedFault::read(site) else {
        let priority = priorities::parse(site).map(|_| SiteKind::Noise);
        return place_of(site).map(SiteKind::Preemption).or(priority);
    };
    match fault.family {
        Family::GRACEFUL_STOP | Family::KILLED_WORKER => Some(SiteKind::Stop),
        Family::CONNECTION_RESET | Family::CONNECTION_CLOSED | Family::IDLE_RESET => {
            Some(SiteKind::Reset)
        }
        Family::CONNECTION_FORGOTTEN => Some(SiteKind::Forgotten),
        Family::RANDOM_CHOICE | Family::SHARED_PORT => Some(SiteKind::Choice),
        family => (!matches!(family.row().class, Class::Error)).then_some(SiteKind::Noise),
    }
}

fn theme_of(family: Family, switches: &[FaultSwitch]) -> Theme {
    use Family::*;
    match family {
        CONNECTION_RESET => Theme::Reset,
        KILLED_WORKER => Theme::Added,
        IDLE_RESET | IDLE_DROP => Theme::Constant,
        // Any client without a timeout hangs.
        CONNECTION_FORGOTTEN if family.row().switched_by(switches).is_none() => Theme::Masking,
        _ => match family.row().class {
            Class::Error => Theme::Single,
            Class::Timing => Theme::Order,
            Class::AtCrash => Theme::Crash,
        },
    }
}
