//! The search strategy of [`Programs`], and the fault-free run from which it learns.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::OnceLock;
use std::time::Duration;

use stormglass_kernel::internal::{Class, Families, Family, NamedFault};
use stormglass_machine::{Effect, FaultSwitch, Kind, NodeId, Time};
use stormglass_simulator::internal::Names;
use stormglass_simulator::internal::cancel::abandon;
use stormglass_simulator::internal::strategy::{
    Baseline, Damage, Limits, NodeFaults, Observations, Profile, SiteKind, Strategy, Theme,
};
use stormglass_simulator::{
    AIMED_FAULTS, Checker, Cluster, Event, LoggedRequest, Scenario, Watch, World,
};

use crate::calendar::Dates;
use crate::isolation::Mix;
use crate::last::{CHANGES, EFFECTS, LastWorkload, successes};
use crate::preemption::place_of;
use crate::preparation::{Measurements, Steps, elsewhere};
use crate::{Program, Programs};

/// The default number of seeds per start, if a start is expensive.
const SHARING: u32 = 16;
/// The same if seeds have knobs or faulty nodes, which change only with the start.
const SHARING_WITH_KNOBS: u32 = 4;
/// A start is expensive if a node makes so many system calls, or if the user asks for so long a warm-up.
const EXPENSIVE: (u64, Duration) = (200, Duration::from_secs(1));

/// The families that are worth a sweep without any other.
const SWEPT_ALONE: [Family; 5] = {
    use Family::*;
    [KILLED_WORKER, IDLE_RESET, IDLE_DROP, CALENDAR, CERTIFICATE_EXPIRY]
};

/// The user's options for the search.
#[derive(Default)]
pub(crate) struct Wishes {
    learns: Option<bool>,
    limits: Limits,
    extends: bool,
}

/// The values that follow from the options, each computed at its first use.
#[derive(Default)]
pub(crate) struct Derived {
    pub(crate) families: OnceLock<Families>,
    pub(crate) strategy: OnceLock<Strategy>,
    pub(crate) profile: OnceLock<Profile>,
    pub(crate) baseline: OnceLock<Option<Baseline>>,
}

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
        let themed = |it: &Family| (it.row().switch(true), theme_of(*it, &self.setup.switches));
        let is_driven = self.driver.is_some();
        let is_prompt = learns && is_driven && self.load().is_none();
        let has_procedures = self.driver.as_ref().is_some_and(|it| !it.procedures().is_empty());
        let first_operator = self.driver.as_ref().and_then(|it| it.first_operator());
        // The sweep has runs for these families, even if seeds have no fault for places.
        let is_on = |it: &Family| it.row().switched_by(&self.setup.switches) == Some(true);
        let has_own_runs = has_procedures || SWEPT_ALONE.iter().any(is_on);
        let is_swept = is_prompt
            && (self.tries_places() || has_own_runs && !self.servers.spares_places)
            && self.driver.as_ref().is_some_and(|it| it.is_swept());
        Strategy {
            learns,
            swept: is_swept.then(|| self.swept_workload()),
            tries_places: self.tries_places(),
            has_aims: !self.servers.aims.is_empty(),
            limits,
            families: Family::ALL.iter().map(themed).collect(),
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
        }
    }

    fn damages(&self) -> Vec<(&'static str, Damage)> {
        let liveness =
            self.properties().into_iter().filter(|it| it.is_liveness()).map(|it| it.name());
        let stuck = liveness.chain(self.last.iter().flat_map(|last| [last.progress, CHANGES]));
        let of_driver = self.driver.iter().flat_map(|it| it.damages()).copied();
        stuck.map(|property| (property, Damage::Stuck)).chain(of_driver).collect()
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

    /// The profile of the parent process, or that of a new fault-free run.
    pub(crate) fn learn(&self) -> Profile {
        let inherited = Measurements::inherited(self.setup.name).and_then(|it| it.profile);
        inherited.unwrap_or_else(|| self.run_without_faults(false).0)
    }

    /// Makes the whole fault-free run, and keeps its profile for the seeds. Without a learned plan, there is none.
    pub(crate) fn judge_baseline(&self) -> Option<Baseline> {
        self.strategy().filter(|it| it.learns)?;
        let (profile, mut baseline) = self.run_without_faults(true);
        self.servers.derived.profile.get_or_init(|| profile);
        // Requests may well fail while an operator restarts a server.
        if self.driver.as_ref().is_some_and(|it| it.first_operator().is_some()) {
            baseline.as_mut()?.unanswered = 0;
        }
        baseline
    }

    /// Makes the fault-free run, whole or up to the end of its fault phase. If a function always ends its process, the
    /// seeds know nothing, and will report the step.
    fn run_without_faults(&self, is_whole: bool) -> (Profile, Option<Baseline>) {
        // This process needs the preparation, too.
        if self.prepare().is_err() {
            return Default::default();
        }
        let run = || {
            elsewhere(self.mix(), "makes the run without faults".to_owned(), |steps| {
                // Never dropped, since programs may run long destructors.
                let world = Box::leak(Box::new(World::new(self)));
                let (seen, deadlines, dates) = Default::default();
                let workload = self.last.as_ref().map(|last| &*last.workload);
                let unrefused = workload.filter(|it| !it.doubtful_refusals().is_empty());
                let limit = self.step_limit() / 2;
                let mut learner = Learner { seen, deadlines, dates, unrefused, steps, limit };
                let paused = world.run_quiet(&mut learner);
                let mut profile = std::mem::take(&mut learner.seen).finish(world);
                let successes = learner.unrefused.map(|it| successes(it, world.history()));
                let of_driver = self.driver.as_ref().map(|it| it.bounds(world.ghost(), world));
                profile.bounds = successes.into_iter().chain(of_driver).flatten().collect();
                profile.occasions = self.occasions(&learner.dates);
                let baseline = is_whole.then(|| {
                    world
                        .finish_quiet(paused, &mut learner, |plan| serde_json::to_string(plan).ok())
                });
                stormglass_host::end_all();
                let mut baseline = baseline.flatten();
                baseline.iter_mut().for_each(|it| self.note_times(it, &profile, &learner.dates));
                Ok((profile, baseline))
            })
        };
        match run().or_else(|first| run().map_err(|second| (first == second, second))) {
            Ok(learned) => learned,
            // The seeds must get the profile that they get in a command which judges no baseline.
            Err(_) if is_whole => (self.learn(), None),
            Err((true, _)) if self.mix() != Mix::Executables => Default::default(),
            Err((_, error)) => abandon(&format!(
                "{}: the run without faults, by which seeds plan theirs, has failed twice: {error}. Check the \
                 limits of memory and processes, or set `learned_plan` to false",
                self.setup.name
            )),
        }
    }
}

fn kind_of(site: &str) -> Option<SiteKind> {
    let Some(fault) = NamedFault::read(site) else {
        return place_of(site).map(SiteKind::Preemption);
    };
    match fault.family {
        Family::GRACEFUL_STOP | Family::KILLED_WORKER => Some(SiteKind::Stop),
        Family::CONNECTION_RESET | Family::IDLE_RESET => Some(SiteKind::Reset),
        Family::CONNECTION_FORGOTTEN => Some(SiteKind::Forgotten),
        Family::RANDOM_CHOICE => Some(SiteKind::Choice),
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

/// Adds the timeouts and refusals of programs to the simulator's own observations.
struct Learner<'l, 's, Q, A> {
    seen: Observations,
    /// The deadlines of each node after its previous step.
    deadlines: BTreeMap<NodeId, Vec<Time>>,
    dates: Dates,
    /// The workload, until a request of it is declined.
    unrefused: Option<&'l dyn LastWorkload<Q, A>>,
    steps: &'l mut Steps<'s>,
    /// The processor time of a step. It ends before a campaign gives up on this process.
    limit: Duration,
}

impl<Q, A> Watch<Program<Q, A>> for Learner<'_, '_, Q, A>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    fn event(&mut self, cluster: &Cluster<Program<Q, A>>, event: Event<'_, Program<Q, A>>) {
        self.seen.event(cluster, event);
        match event {
            Event::Input { node, .. } => {
                self.steps.begin(node.to_string(), self.limit);
                cluster.machine(node).inspection.deadlines.set(Some(Vec::new()));
                cluster.machine(node).inspection.dated_files.set(Some(Vec::new()));
            }
            Event::Effect { effect: Effect::Respond { response, .. }, .. } => {
                self.unrefused.take_if(|workload| workload.is_declined(response));
            }
            Event::Stepped { node, .. } => {
                self.dates.collect(cluster.machine(node));
                let Some(all) = cluster.machine(node).inspection.deadlines.take() else { return };
                let known = self.deadlines.entry(node).or_default();
                for deadline in all.iter().filter(|it| !known.contains(it)) {
                    self.seen.timeout(node, deadline.since(cluster.clock(node)));
                }
                *known = all;
            }
            _ => {}
        }
    }
}
