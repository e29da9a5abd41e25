//! Draws the plan of a run from its seed.

use std::time::Duration;

use stormglass_machine::{Sites, Time};

use crate::decisions::deviation::Deviation;
use crate::decisions::{ClientChances, DiskChances, Search};
use crate::execution::start::is_setting;
use crate::execution::{Episode, Plan, Spec};
use crate::faults::{Aim, Lies, Odds};
use crate::strategy::SeedKind;
use crate::strategy::times::hasten_last_requests;
use crate::world::clients::MOST_CLIENTS;
use crate::world::cluster::request_rng;
use crate::{
    Asked, Cluster, Faults, KnownFailure, RequestNumber, Scenario, Settings, Tuned, World,
};

/// Checks that the numbers of clients that wait for answers fit into the ids of requests.
fn assert_clients(plan: &[Deviation]) {
    for deviation in plan {
        if let Deviation::Request { client, .. } = deviation {
            assert!(*client < MOST_CLIENTS, "clients are 0 to {}: {client}", MOST_CLIENTS - 1);
        }
    }
}

fn is_random(kind: Option<SeedKind>) -> bool {
    matches!(kind, Some(SeedKind::Random | SeedKind::Storm))
}

impl<S: Scenario> World<'_, S> {
    /// Draws the plan of a run that has no list, and returns the source of its further decisions.
    pub(crate) fn draw(&mut self, spec: &Spec<'_>) -> Search {
        let start = spec.seed - spec.seed % self.seeds_per_start;
        if self.seeds_per_start == 1 || spec.plan == Plan::Baseline {
            return self.draw_with(spec, None);
        }
        self.sites = self.draw_with(&Spec { seed: start, ..spec.clone() }, None).sites;
        let settings = self.cluster.plan.iter().filter(|one| is_setting(one)).cloned().collect();
        self.draw_with(spec, Some(settings))
    }

    /// Draws a seed for a run that has begun. That run keeps the `extension` of its fault phase.
    pub(crate) fn draw_rest(&mut self, seed: u64, extension: Duration) -> Search {
        self.planner.kept_extension = Some(extension);
        let search = self.draw(&Spec::of_seed(seed));
        self.planner.kept_extension = None;
        search
    }

    /// Draws a seed with the settings of another seed, at the beginning of the plan.
    #[inline(never)]
    fn draw_with(&mut self, spec: &Spec<'_>, shared: Option<Vec<Deviation>>) -> Search {
        let (seed, hooks) = (spec.seed, self.scenario.hooks());
        let is_drawn = matches!(spec.plan, Plan::Drawn);
        // A run that has begun keeps its phases.
        let is_new = is_drawn && self.planner.kept_extension.is_none();
        let long_outages = self.long_outages.filter(|it| is_new && it.include(seed));
        // A run without a kind has no random faults.
        let mut kind = (is_drawn && long_outages.is_none())
            .then(|| hooks.strategy().map_or(SeedKind::Random, |it| it.plan(seed).kind));
        let aim = self.aims.then(|| Aim::of(seed, &self.settings, hooks.has_movable_requests()));
        let aim = aim.flatten().filter(|_| is_random(kind));
        let faults = aim.as_ref().map(|it| it.random_faults(&self.settings.faults));
        let faults = faults.unwrap_or_else(|| self.settings.faults.clone());
        let settings = Settings { faults, ..self.settings };
        let mut odds = self.draw_plan(spec, &settings, &mut kind);
        if let Some(longest) = hooks.strategy().and_then(|it| it.limits.longest_delay) {
            odds.longest = odds.longest.min(longest);
        }
        self.complete_plan(spec, shared);
        let long_outage = long_outages.and_then(|it| {
            it.draw((self.scenario, &settings), seed, &mut self.planner, &mut self.cluster.plan)
        });
        let faults = if is_random(kind) { &settings.faults } else { &Faults::NONE };
        let links = match &self.cluster.clients.clients {
            Some(clients) if faults.client_link => ClientChances::new(seed, clients.timeout),
            _ => ClientChances::default(),
        };
        let mut search =
            Search::new(seed, odds, DiskChances::new(seed, faults), links, self.sites.take());
        let limits = hooks.strategy().map(|it| &it.limits);
        search.limits =
            limits.filter(|it| !it.nodes.is_empty() || it.longest_stall.is_some()).cloned();
        let has_places = search.sites.as_mut().is_some_and(|sites| {
            self.choose_families(spec, kind, sites);
            self.begin_aims(spec, kind, sites)
        });
        self.planner.focus.clear();
        let aim = aim.or(long_outage.map(|it| Aim::of_long_outage(it, seed, &self.settings)));
        let aim = aim.or_else(|| has_places.then(|| Aim::without_rules(seed, &self.settings)));
        search.with_lies(Lies::of(seed, &self.cluster.plan, self.settings.storm)).with_aim(aim)
    }

    /// Draws the settings, the requests and the episodes.
    fn draw_plan(
        &mut self,
        spec: &Spec<'_>,
        drawn: &Settings,
        kind: &mut Option<SeedKind>,
    ) -> Odds {
        let World { scenario, settings, asked: buffer, cluster, planner, .. } = self;
        let Cluster { plan, knobs, requests, .. } = cluster;
        let mut ask = |count, asked: &mut Vec<Asked<RequestNumber>>| {
            scenario.requests(count, &mut request_rng(spec.seed), buffer);
            if let Some(schedule) = spec.schedule() {
                schedule.apply(*scenario, settings, buffer);
            }
            requests.begin_seed();
            asked.extend(buffer.drain(..).map(|Asked { client, at, node, request }| Asked {
                client,
                at,
                node,
                request: requests.add(request),
            }));
        };
        planner.draw(*scenario, drawn, knobs, (spec.seed, kind), plan, &mut ask)
    }

    /// Adds the deviations that no seed draws, and removes those that the run must not have.
    fn complete_plan(&mut self, spec: &Spec<'_>, shared: Option<Vec<Deviation>>) {
        let (hooks, plan) = (self.scenario.hooks(), &mut self.cluster.plan);
        let (strategy, schedule) = (hooks.strategy(), spec.schedule());
        if let Some(schedule) = schedule {
            let is_unusual =
                |it: &Deviation| matches!(it, Deviation::Knob(it) if it.is_value_of_setting());
            plan.retain(|it| !schedule.has_usual_settings || !is_unusual(it));
            let extension = (schedule.extension, schedule.extends_holds);
            plan.extend(Tuned::of_search(extension, hooks.profile()));
            plan.extend(schedule.date.clone().map(Deviation::Knob));
            plan.extend(schedule.episodes.iter().map(Episode::deviation));
        }
        if let Some(strategy) = strategy.filter(|_| !matches!(spec.plan, Plan::Drawn)) {
            let is_scheduled = schedule.is_some_and(|it| it.asks.is_some());
            plan.retain(|it| {
                is_scheduled || !matches!(it, Deviation::Request { .. } if strategy.is_fault(it))
            });
        }
        if strategy
            .is_some_and(|it| it.plan(spec.seed).checks_early || it.is_prompt && schedule.is_some())
            && let Some(last) = hooks.last_requests()
        {
            let (more, begin) = (Deviation::extension(plan), last.begin().since(Time::ZERO));
            hasten_last_requests(plan, self.settings.storm + more, begin + more);
        }
        plan.extend_from_slice(&self.known);
        let further = schedule.iter().flat_map(|it| it.known.iter().cloned().map(KnownFailure));
        plan.extend(further.map(Deviation::KnownFailure).filter(|it| !self.known.contains(it)));
        if strategy.is_some_and(|it| it.lists_defects) {
            plan.push(KnownFailure::of_listed());
        }
        if let Some(shared) = shared {
            plan.retain(|deviation| !is_setting(deviation));
            plan.splice(..0, shared);
        }
        if self.cluster.clients.clients.is_some() {
            assert_clients(plan);
        }
    }

    /// Sets the fault families of buggify points that may occur, and their probabilities.
    fn choose_families(&mut self, spec: &Spec<'_>, kind: Option<SeedKind>, sites: &mut Sites) {
        let (seed, hooks) = (spec.seed, self.scenario.hooks());
        let mut focus = std::mem::take(&mut self.planner.focus);
        let learned = hooks.strategy().zip(kind.and_then(|_| hooks.profile()));
        if let Some((strategy, profile)) = learned {
            focus.extend(strategy.background(profile).map(|family| (family, None)));
        }
        if !is_random(kind) {
            sites.draw_only(seed, focus);
        } else if hooks.strategy().is_some_and(|it| it.is_dense) {
            sites.draw_densely(seed);
        }
        if let Some((strategy, profile)) = learned {
            sites.limit(strategy.ceilings(seed, profile));
            sites.add_families(strategy.added(seed, profile));
        }
        if let Some((schedule, strategy)) = spec.schedule().zip(hooks.strategy()) {
            sites.add_families(schedule.odds(strategy));
        }
    }
}
