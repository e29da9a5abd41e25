//! The state of a simulated cluster, and the ways to run it.

pub(crate) mod acts;
pub mod any;
mod beginning;
pub(crate) mod checkpoints;
mod checks;
pub(crate) mod clients;
pub(crate) mod clock;
pub(crate) mod cluster;
pub(crate) mod disk;
mod drawing;
pub(crate) mod event;
#[cfg(feature = "mirror")]
pub(crate) mod mirror;
pub(crate) mod modes;
pub(crate) mod network;
pub(crate) mod node;
pub(crate) mod operations;
pub(crate) mod pacing;
pub(crate) mod queue;
pub(crate) mod queued;
pub(crate) mod run_hash;
pub mod shared;
pub(crate) mod typed;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::ops::Deref;

use stormglass_machine::{Effect, SiteTally, Sites, Time};

use crate::checks::counter_kind::CounterKind;
use crate::checks::counters::Counters;
use crate::checks::coverage::Coverage;
use crate::checks::fatal::announce;
use crate::checks::liveness::Liveness;
use crate::checks::panic;
use crate::checks::property::{Check, Failure, bounds_events};
use crate::decisions::deviation::Deviation;
use crate::faults::{AIMED_FAULTS, Planner, RequestOf};
use crate::scenario::closures::{NodeCheck, NodeCondition, WorldCheck};
use crate::scenario::knob::Knobs;
use crate::scenario::{Asked, Scenario, Settings};
use crate::world::cluster::Cluster;
use crate::world::run_hash::Chain;
use crate::{GapKind, KnownFailure, Signature};

/// Runs the cluster of a scenario, one seed after the other.
///
/// Dereferences to its [`Cluster`], so that a property reads `world.machine(node)`.
///
/// ```
#[doc = include_str!("../example_machine.txt")]
/// let sums = Plain::new("sums", 3, |_| Sum { total: 0 }).ask(5, |rng| rng.below(10));
/// let mut world = World::new(&sums);
/// let outcome = world.search(7);
/// assert!(outcome.failure.is_none());
/// assert!(world.live().map(|(_, sum)| sum.total).sum::<u64>() <= 45);
/// ```
pub struct World<'s, S: Scenario> {
    pub(crate) scenario: &'s S,
    pub(crate) settings: Settings,
    /// The base latency of the settings, converted once.
    pub(crate) latency_ns: u64,
    pub(crate) always: Vec<(&'static str, NodeCheck<S>)>,
    pub(crate) finally: Vec<(&'static str, WorldCheck<S>)>,
    sometimes: Vec<NodeCondition<S>>,
    /// The `sometimes` properties that this run has not shown yet.
    pub(crate) unseen: Vec<usize>,
    /// Number of searches that have shown each `sometimes` property.
    sometimes_seen: Vec<(&'static str, u64)>,
    pub(crate) cluster: Cluster<S::Machine>,
    pub(crate) ghost: S::Ghost,
    pub(crate) chain: Chain,
    pub(crate) events: u64,
    pub(crate) most_events: u64,
    /// With more events than this at one moment, a machine is taken to loop.
    most_at_once: u64,
    /// Number of events before this moment.
    pub(crate) moment_began: u64,
    /// With fewer events than this, neither the bound of the run nor that of a moment is reached.
    bound: u64,
    pub(crate) failure: Option<Failure>,
    pub(crate) seed: u64,
    /// See [`AnyHooks::seeds_per_start`](crate::internal::AnyHooks::seeds_per_start).
    pub(crate) seeds_per_start: u64,
    /// For each deviation of the plan, whether it has taken effect.
    pub(crate) applied: Vec<bool>,
    /// The effects of the current step that have not been carried out yet, the next one last.
    pub(crate) effects: Vec<Effect<S::Machine>>,
    pub(crate) planner: Planner,
    /// Buffer for the requests of a seed.
    pub(crate) asked: Vec<Asked<RequestOf<S>>>,
    pub(crate) coverage: Coverage,
    /// The buggify points, if the scenario allows them. A search takes them while it runs.
    pub(crate) sites: Option<Box<Sites>>,
    /// Seeds may draw aimed faults.
    pub(crate) aims: bool,
    pub(crate) counters: Counters,
    pub(crate) liveness: Liveness<S>,
    /// Number of histories of this run that could not be checked within the bounds.
    pub(crate) undecided: Cell<u64>,
    /// Number of tolerated panics of this run, by the names of their counters.
    pub(crate) tolerated: BTreeMap<String, u64>,
    /// Names of the properties whose violations do not end a run.
    pub(crate) overlooked: Vec<String>,
    /// The known failures, which are added to the plan of each seed.
    pub(crate) known: Vec<Deviation>,
    /// The failures of listed defects after which this run has continued: the first one, and the latest of each signature.
    pub(crate) excused: Vec<Failure>,
}

/// Counter of nodes that are down at the end because their machines refused their disks.
const REFUSED: &str = "nodes that refused their disks";

impl<S: Scenario> Deref for World<'_, S> {
    type Target = Cluster<S::Machine>;

    fn deref(&self) -> &Self::Target {
        &self.cluster
    }
}

fn assert_bounds(scenario: &impl Scenario, settings: &Settings) {
    let nodes = scenario.nodes();
    assert!(*nodes.start() > 0 && !nodes.is_empty(), "a cluster has at least one node");
    settings.assert_bounds();
    for (position, version) in scenario.versions().iter().enumerate() {
        let others = &scenario.versions()[..position];
        assert!(!others.contains(version), "two versions are called {version:?}");
    }
}

/// The buggify points of a scenario, if it allows any, and true if its seeds may draw aimed faults.
fn sites_of(scenario: &impl Scenario, settings: &Settings) -> (Option<Box<Sites>>, bool) {
    let mut switches = scenario.fault_switches();
    let by_default = scenario.hooks().aims_by_default() && settings.faults.sites;
    let aims = AIMED_FAULTS.switched_by(&switches).unwrap_or(by_default);
    // Programs aim through the buggify points, which exist only if some family is on.
    let has_places = scenario.hooks().strategy().is_some_and(|it| it.tries_places || it.has_aims);
    switches.extend(has_places.then(|| AIMED_FAULTS.on()));
    let mut sites = Sites::reporting_to(announce).switched(settings.faults.sites, switches);
    if let Some((sites, strategy)) = sites.as_mut().zip(scenario.hooks().strategy()) {
        strategy.limits.spare(sites);
    }
    (sites.map(Box::new), aims)
}

impl<'s, S: Scenario> World<'s, S> {
    /// Creates a world for a scenario.
    ///
    /// # Panics
    ///
    /// If the scenario has no nodes, two properties or versions with the same name, or settings out
    /// of bounds.
    #[inline(never)]
    pub fn new(scenario: &'s S) -> Self {
        let (settings, clients) = (scenario.settings(), scenario.clients());
        assert_bounds(scenario, &settings);
        if let Some(clients) = &clients {
            clients.assert_bounds();
        }
        let (sites, aims) = sites_of(scenario, &settings);
        panic::install();
        let mut world = World {
            scenario,
            latency_ns: (Time::ZERO + settings.latency).as_nanos(),
            settings,
            always: Vec::new(),
            finally: Vec::new(),
            sometimes: Vec::new(),
            unseen: Vec::new(),
            sometimes_seen: Vec::new(),
            cluster: Cluster::new(clients, Knobs::new(scenario.knobs())),
            ghost: S::Ghost::default(),
            chain: Chain::default(),
            events: 0,
            most_events: 0,
            most_at_once: 0,
            moment_began: 0,
            bound: 0,
            failure: None,
            seed: 0,
            seeds_per_start: scenario.hooks().seeds_per_start().max(1).into(),
            applied: Vec::new(),
            effects: Vec::new(),
            planner: Planner::default(),
            asked: Vec::new(),
            coverage: Coverage::default(),
            sites,
            aims,
            counters: Counters::default(),
            liveness: Liveness::default(),
            undecided: Cell::new(0),
            tolerated: BTreeMap::new(),
            overlooked: Vec::new(),
            known: Vec::new(),
            excused: Vec::new(),
        };
        let warm_up = scenario.warm_up();
        assert!(warm_up <= world.settings.storm, "the warm-up is a part of the fault phase");
        world.cluster.warm = Time::ZERO + warm_up;
        world.cluster.time_to_start =
            scenario.hooks().strategy().map_or(warm_up, |it| it.time_to_start(warm_up));
        world.declare_properties();
        world
    }

    fn declare_properties(&mut self) {
        let mut names = BTreeSet::new();
        for property in self.scenario.properties() {
            let name = property.name;
            assert!(names.insert(name), "two properties are called {name:?}");
            match property.check {
                Check::Always(check) => self.always.push((name, check)),
                Check::Finally(check) => self.finally.push((name, check)),
                Check::Eventually(asked) => {
                    self.liveness.declare(name, asked, self.settings.calm);
                }
                Check::Sometimes(check) => {
                    self.sometimes.push(check);
                    self.sometimes_seen.push((name, 0));
                }
            }
        }
    }

    /// Lets searches draw faults beyond what the scenario [tolerates](Scenario::tolerates), and
    /// clocks that are wrong by up to ten times its bounds. Only `always` properties are checked.
    #[must_use]
    pub fn beyond_tolerance(mut self) -> Self {
        self.settings.beyond_tolerance = true;
        self.settings.faults.let_clocks_go_beyond();
        self
    }

    /// The scenario.
    pub fn scenario(&self) -> &'s S {
        self.scenario
    }

    /// The ghost state of this run.
    pub fn ghost(&self) -> &S::Ghost {
        &self.ghost
    }

    /// Number of searches of this world that have shown each `sometimes` property.
    pub fn sometimes(&self) -> &[(&'static str, u64)] {
        &self.sometimes_seen
    }

    /// Counters of each buggify point over all runs of this world except replays. Includes all
    /// points that the scenario names.
    pub fn sites(&self) -> BTreeMap<&'static str, SiteTally> {
        tallies(self.sites.as_deref(), self.scenario.sites())
    }

    /// Number of runs of this world, except replays, in which each buggify point was reached and
    /// fired.
    pub fn site_runs(&self) -> BTreeMap<&'static str, SiteTally> {
        self.sites.as_deref().map(Sites::runs).unwrap_or_default()
    }

    /// Number of events of this run so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// The run hash so far.
    pub fn run_hash(&self) -> u64 {
        self.chain.finish()
    }

    /// Former name of [`run_hash`](World::run_hash).
    #[doc(hidden)]
    pub fn chain(&self) -> u64 {
        self.run_hash()
    }

    /// Sets the properties whose violations do not end the next runs, to see what else is violated. Bounds of
    /// events still do.
    pub fn overlook(&mut self, properties: &[String]) {
        self.overlooked = properties.to_vec();
        self.overlooked.retain(|property| !bounds_events(property));
    }

    /// Lets the runs of the next seeds continue after these failures: see [`KnownFailure`].
    pub fn continue_after(&mut self, known: &[Signature]) {
        self.known = known.iter().cloned().map(KnownFailure).map(Deviation::KnownFailure).collect();
    }

    /// Advances the clock.
    pub(crate) fn advance_to(&mut self, time: Time) {
        self.cluster.now = time;
        self.moment_began = self.events;
    }

    /// Adds the scenario's counters of the last run, and the gaps of its checks.
    pub(crate) fn count_checks(&self, counters: &mut Counters) {
        if let Err((place, _)) = panic::caught(|| self.scenario.counters(self, counters)) {
            counters
                .add(&format!("runs that were not counted to the end, by a panic at {place}"), 1);
            let text = format!("the counters of some runs are missing, after a panic at {place}");
            counters.raise(GapKind::Unchecked.of(&text, ""));
        }
        self.count_undecided(counters);
    }

    /// The names of the counters that describe the scope of the last run. Only programs have any.
    pub(crate) fn scope_of_run(&self) -> Vec<String> {
        let mut counters = Counters::default();
        if self.scenario.hooks().strategy().is_some() {
            self.count_checks(&mut counters);
        }
        let is_of_scope = |name: &&str| matches!(CounterKind::of(name), CounterKind::Scope { .. });
        counters.iter().map(|(name, _)| name).filter(is_of_scope).map(str::to_owned).collect()
    }

    /// Raises those counters after a recording, which counts nothing else.
    #[doc(hidden)]
    pub fn count_scope(&mut self, scope: &[String]) {
        scope.iter().for_each(|name| self.counters.add(name, 1));
    }

    /// Updates the counters after a search.
    #[doc(hidden)]
    pub fn count_run(&mut self) {
        let mut counters = std::mem::take(&mut self.counters);
        self.count_checks(&mut counters);
        let refused = self.cluster.ids().filter(|node| self.cluster.refused(*node)).count();
        counters.add(REFUSED, refused as u64);
        for (name, count) in &self.tolerated {
            counters.add_tolerated(name, *count, self.seed);
        }
        self.count_operations(&mut counters);
        self.count_effort(&mut counters);
        self.count_places(&mut counters);
        KnownFailure::count(&self.cluster.plan, &self.applied, &mut counters);
        self.counters = counters;
        self.coverage.count_run(self.seed);
        if self.cluster.beyond {
            return;
        }
        self.liveness.count_run(self.cluster.heal);
        let mut unseen = self.unseen.iter().peekable();
        for (position, (_, count)) in self.sometimes_seen.iter_mut().enumerate() {
            if unseen.next_if(|next| **next == position).is_none() {
                *count += 1;
            }
        }
    }
}

/// The counters of buggify points, with those that were not reached. Compiled once for all scenarios.
fn tallies(
    sites: Option<&Sites>,
    expected: Vec<&'static str>,
) -> BTreeMap<&'static str, SiteTally> {
    let mut tallies = sites.map(Sites::tallies).unwrap_or_default();
    for site in expected {
        tallies.entry(site).or_default();
    }
    tallies
}
