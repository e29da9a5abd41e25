//! The ways to run a world: search a seed, record it, or replay a plan.

use serde::{Deserialize, Serialize};
use stormglass_machine::{Machine, Time};

use crate::checks::property::{BOUNDED_EVENTS, Failure};
use crate::decisions::deviation::Deviation;
use crate::decisions::{ClientChances, Decider, DiskChances, Recorder, Replay, Search};
use crate::faults::{Aim, Lies};
use crate::run::Run;
use crate::strategy::SeedKind;
use crate::strategy::times::hasten_last_requests;
use crate::world::clients::MOST_CLIENTS;
use crate::world::cluster::request_rng;
use crate::world::shared_start::is_setting;
use crate::{
    Asked, Cluster, Counters, Event, KnownFailure, RequestNumber, Scenario, Seeds, Settings, Tuned,
    World, checks::panic,
};

/// Receives the events of a run, in order.
pub trait Watch<M: Machine> {
    /// Called for each event.
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>);
}

/// Ignores all events.
impl<M: Machine> Watch<M> for () {
    #[inline]
    fn event(&mut self, _: &Cluster<M>, _: Event<'_, M>) {}
}

impl<M: Machine, W: Watch<M> + ?Sized> Watch<M> for &mut W {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        (**self).event(cluster, event);
    }
}

/// Both receive all events.
impl<M: Machine, V: Watch<M>, W: Watch<M>> Watch<M> for (V, W) {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.0.event(cluster, event);
        self.1.event(cluster, event);
    }
}

/// The end of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The first violation, which ended the run. Without one, the first listed defect after which the run continued.
    pub failure: Option<Failure>,
    /// The run hash.
    pub chain: u64,
    /// Number of events.
    pub events: u64,
    /// True time at the end.
    pub time: Time,
}

impl Outcome {
    /// The run hash: the field [`chain`](Outcome::chain).
    pub fn run_hash(&self) -> u64 {
        self.chain
    }

    /// True if both belong to the same run. The description of a violation may differ: it may print
    /// a hash map, whose order differs each time.
    pub fn is_same_run(&self, other: &Outcome) -> bool {
        let violated = |outcome: &Outcome| {
            let Failure { property, violation, event } = outcome.failure.clone()?;
            Some((property, violation.cause, violation.known, event))
        };
        (self.chain, self.events, self.time) == (other.chain, other.events, other.time)
            && violated(self) == violated(other)
    }
}

/// A run and its deviations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded<R = RequestNumber> {
    /// Its end.
    pub outcome: Outcome,
    /// The differences from the fault-free run.
    pub deviations: Vec<Deviation<R>>,
}

/// The run of a list of deviations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replayed {
    /// Its end.
    pub outcome: Outcome,
    /// For each deviation of the list, whether it has taken effect.
    pub matched: Vec<bool>,
}

/// Checks that the numbers of clients that wait for answers fit into the ids of requests.
fn assert_clients(plan: &[Deviation]) {
    for deviation in plan {
        if let Deviation::Request { client, .. } = deviation {
            assert!(*client < MOST_CLIENTS, "clients are 0 to {}: {client}", MOST_CLIENTS - 1);
        }
    }
}

impl<'s, S: Scenario> World<'s, S> {
    /// Runs one seed. The fast path: records nothing.
    pub fn search(&mut self, seed: u64) -> Outcome {
        let mut decisions = self.draw(seed);
        let most_events = self.settings.max_events;
        let outcome = self.run_plan(seed, most_events, Decider::Search(&mut decisions), None);
        self.sites = decisions.sites;
        self.count_run();
        outcome
    }

    /// Runs one seed with a watch. The same run as that of [`search`](World::search), but it
    /// changes neither the counters nor the `sometimes` properties of this world.
    pub fn watch(&mut self, seed: u64, watch: &mut dyn Watch<S::Machine>) -> Outcome {
        let mut decisions = self.draw(seed);
        let most_events = self.settings.max_events;
        let outcome =
            self.run_plan(seed, most_events, Decider::Search(&mut decisions), Some(watch));
        self.sites = decisions.sites;
        outcome
    }

    /// Runs one seed and records its plan. The same run as that of [`search`](World::search).
    pub fn record_plan(&mut self, seed: u64) -> Recorded {
        let deviations = self.recorded(seed, None);
        Recorded { outcome: self.outcome(), deviations }
    }

    /// Runs one seed and returns its plan.
    pub(crate) fn recorded(
        &mut self,
        seed: u64,
        watch: Option<&mut dyn Watch<S::Machine>>,
    ) -> Vec<Deviation> {
        let drawn = self.draw(seed);
        self.cluster.requests.keep_all(&mut self.cluster.plan);
        let mut decisions = Recorder::new(drawn);
        let driver = Decider::Other(&mut decisions);
        self.run_plan(seed, self.settings.max_events, driver, watch);
        self.sites = decisions.inner.sites;
        self.count_scope();
        let mut deviations = self.cluster.plan.clone();
        deviations.append(&mut decisions.recorded);
        deviations
    }

    /// Runs the fault-free run with these deviations. The seed determines the nodes' own random
    /// numbers and the first readings of their monotonic clocks. The run ends without a violation
    /// after `most_events`, if the scenario allows as many.
    pub fn replay_plan(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed {
        let run = self.begin_watched(seed, plan, most_events, None);
        self.finish_watched(run, None)
    }

    /// The same run as that of [`replay_plan`](World::replay_plan), with a watch.
    pub fn replay_plan_watched(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
        watch: &mut dyn Watch<S::Machine>,
    ) -> Replayed {
        let run = self.begin_watched(seed, plan, most_events, Some(watch));
        self.finish_watched(run, Some(watch))
    }

    pub(crate) fn replayed(&self, bound: u64, decisions: &Replay) -> Replayed {
        let applied = self.applied.iter().zip(&decisions.matched);
        let matched = applied.map(|(applied, matched)| *applied || *matched).collect();
        Replayed { outcome: self.outcome_within(bound), matched }
    }

    /// Sets the plan of the next run.
    pub(crate) fn take_plan<'d>(&mut self, plan: impl Iterator<Item = &'d Deviation>) {
        self.cluster.plan.clear();
        self.cluster.plan.extend(plan.cloned());
        self.planner.find_victims(self.scenario, &self.cluster.plan);
    }

    /// The end of a run with this bound of events. Reaching it is a failure only if it is the
    /// scenario's own.
    pub(crate) fn outcome_within(&self, bound: u64) -> Outcome {
        let mut outcome = self.outcome();
        let is_bound = |failure: &Failure| failure.property == BOUNDED_EVENTS;
        if bound < self.settings.max_events && outcome.failure.as_ref().is_some_and(is_bound) {
            outcome.failure = self.excused.first().cloned();
        }
        outcome
    }

    /// Former name of [`counters`](World::counters).
    #[doc(hidden)]
    pub fn facts(&self) -> &Counters {
        &self.counters
    }

    /// The counters of all searches of this world.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Number of times that each pair of a machine's state and an input kind was reached, in all
    /// runs of this world.
    pub fn pairs(&self) -> std::collections::BTreeMap<(&'static str, &'static str), u64> {
        self.coverage.pairs()
    }

    /// Number of searches of this world that reached each pair.
    pub fn pair_runs(&self) -> std::collections::BTreeMap<(&'static str, &'static str), u64> {
        self.coverage.runs()
    }

    /// The searches of this world that reached each order of inputs: a state of a machine, and the kinds of the
    /// input before and of the input that it got in it.
    pub fn orders(&self) -> std::collections::BTreeMap<[&'static str; 3], Seeds> {
        self.coverage.orders()
    }

    /// Draws the plan of a seed, and returns what decides the rest.
    pub(crate) fn draw(&mut self, seed: u64) -> Search {
        if self.seeds_per_start == 1 {
            return self.draw_with(seed, None);
        }
        self.sites = self.draw_with(self.start_of(seed), None).sites;
        let settings = self.cluster.plan.iter().filter(|one| is_setting(one)).cloned().collect();
        self.draw_with(seed, Some(settings))
    }

    /// The same with the settings of another seed, at the beginning of the plan.
    fn draw_with(&mut self, seed: u64, shared: Option<Vec<Deviation>>) -> Search {
        let kind =
            self.scenario.strategy().map_or(SeedKind::Random, |strategy| strategy.plan(seed).kind);
        self.draw_as(seed, self.swept.is_none().then_some(kind), shared)
    }

    /// Draws a seed as one of a given kind. Without a kind, it has no faults.
    #[inline(never)]
    pub(crate) fn draw_as(
        &mut self,
        seed: u64,
        mut kind: Option<SeedKind>,
        shared: Option<Vec<Deviation>>,
    ) -> Search {
        let is_random = |kind| matches!(kind, Some(SeedKind::Random | SeedKind::Storm));
        let scenario = self.scenario();
        let Cluster { plan, knobs, requests, clients, .. } = &mut self.cluster;
        let mut ask =
            |count, asked: &mut Vec<Asked<RequestNumber>>| {
                scenario.requests(count, &mut request_rng(seed), &mut self.asked);
                if let Some(swept) = &self.swept {
                    swept.replace_requests(scenario, &self.settings, &mut self.asked);
                }
                requests.begin_seed();
                asked.extend(self.asked.drain(..).map(|Asked { client, at, node, request }| {
                    Asked { client, at, node, request: requests.add(request) }
                }));
            };
        let aim = self.aims.then(|| Aim::of(seed, &self.settings, scenario.has_movable_requests()));
        let aim = aim.flatten().filter(|_| is_random(kind));
        let settings = match &aim {
            Some(aim) => {
                &Settings { faults: aim.random_faults(&self.settings.faults), ..self.settings }
            }
            None => &self.settings,
        };
        let odds = self.planner.draw(scenario, settings, knobs, (seed, &mut kind), plan, &mut ask);
        let strategy = scenario.strategy();
        if let Some(swept) = &self.swept {
            plan.extend(Tuned::of_search(swept.extension(), scenario.profile()));
            plan.extend(swept.start_date(scenario, &self.settings));
        }
        if strategy
            .is_some_and(|it| it.plan(seed).checks_early || it.is_prompt && self.swept.is_some())
            && let Some(last) = scenario.last_requests()
        {
            let (more, begin) = (Deviation::extension(plan), last.begin().since(Time::ZERO));
            hasten_last_requests(plan, settings.storm + more, begin + more);
        }
        plan.extend_from_slice(&self.known);
        if strategy.is_some_and(|it| it.lists_defects) {
            plan.push(KnownFailure::of_listed());
        }
        if let Some(shared) = shared {
            plan.retain(|deviation| !is_setting(deviation));
            plan.splice(..0, shared);
        }
        if clients.clients.is_some() {
            assert_clients(plan);
        }
        let faults = if is_random(kind) { &settings.faults } else { &crate::Faults::NONE };
        let links = match &clients.clients {
            Some(clients) if faults.client_link => ClientChances::new(seed, clients.timeout),
            _ => ClientChances::default(),
        };
        let mut search =
            Search::new(seed, odds, DiskChances::new(seed, faults), links, self.sites.take());
        search.limits = strategy.map(|it| &it.limits).filter(|it| !it.nodes.is_empty()).cloned();
        let mut focus = std::mem::take(&mut self.planner.focus);
        let learned = strategy.zip(kind.and_then(|_| scenario.profile()));
        if let Some((strategy, profile)) = learned {
            focus.extend(strategy.background(profile).map(|family| (family, None)));
        }
        if let Some(sites) = &mut search.sites {
            if !is_random(kind) {
                sites.draw_only(seed, focus);
            }
            if let Some((strategy, profile)) = learned {
                sites.limit(strategy.ceilings(seed, profile));
                sites.add_families(strategy.added(seed, profile));
            }
            let constant = self.swept.zip(strategy).and_then(|(run, it)| run.constant_family(it));
            sites.add_families(constant.map(|family| (family, 1_000_000)).into_iter());
        }
        let has_places = search.sites.as_mut().is_some_and(|it| self.begin_aims(seed, kind, it));
        let aim = aim.or_else(|| has_places.then(|| Aim::without_rules(seed, &self.settings)));
        search.with_lies(Lies::of(seed, &self.cluster.plan, self.settings.storm)).with_aim(aim)
    }

    /// Runs the plan from start to end, or to the first violation.
    #[inline(never)]
    pub(crate) fn run_plan(
        &mut self,
        seed: u64,
        most_events: u64,
        decisions: Decider<'_>,
        watch: Option<&mut dyn Watch<S::Machine>>,
    ) -> Outcome {
        self.guard(|world| {
            let mut run = Run::new(world, decisions, watch);
            run.begin(seed, most_events);
            run.finish();
        });
        self.outcome()
    }

    /// Executes a part of a run. A panic in it is a failure of the run.
    pub(crate) fn guard(&mut self, run: impl FnOnce(&mut Self)) {
        if let Err((place, message)) = panic::caught_with_path(|| run(self)) {
            self.check_cancellation();
            self.failure = Some(panic::failure(&place, message, self.events()));
        }
    }

    /// The end of the run, or its current state.
    #[inline(never)]
    #[doc(hidden)]
    pub fn outcome(&self) -> Outcome {
        let mut failure = self.failure.clone();
        if let Some(failure) = &mut failure {
            if let Some(defect) = self.scenario.known_defect(&self.ghost, &self.cluster, failure) {
                failure.violation.list_as(defect);
            }
            failure.violation.follows_known =
                KnownFailure::met(&self.cluster.plan, &self.applied).next().is_some();
        }
        if failure.as_ref().is_none_or(|it| it.violation.known) {
            failure = self.excused.first().cloned().or(failure);
        }
        Outcome { failure, chain: self.run_hash(), events: self.events(), time: self.now() }
    }
}
