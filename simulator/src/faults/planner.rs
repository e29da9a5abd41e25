//! Draws the plan of a run from its seed: the odds of faults, the episodes and the requests.
//!
//! Episodes and requests are deviations that are drawn before the run, so that a search and its
//! replay put the same events on the queue. Requests have random numbers of their own.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{FaultSwitch, NodeId, Rng};

use super::{Crash, Drawn, ENTRIES, Entry, Fault as _, Faults, Fields, LONGEST_DELAY, Shape};
use crate::decisions::deviation::Deviation;
use crate::decisions::requests::RequestNumber;
use crate::decisions::span::LONGEST;
use crate::scenario::knob::Knobs;
use crate::scenario::tolerance::{Tolerances, admit};
use crate::scenario::{Asked, Settings};
use crate::strategy::SeedKind;
use crate::strategy::guide::Guide;
use crate::world::any::AnyScenario;

/// The odds of one seed, in parts per million, and the longest delay.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Odds {
    pub(crate) drop: u32,
    pub(crate) duplicate: u32,
    pub(crate) delay: u32,
    pub(crate) corrupt: u32,
    pub(crate) late_timer: u32,
    pub(crate) slow_flush: u32,
    pub(crate) longest: Duration,
}

/// Draws the plans of seeds. Reuses the lists of the last plan, so that drawing the next one
/// allocates nothing once they are long enough.
#[derive(Default)]
pub(crate) struct Planner {
    asked: Vec<Asked<RequestNumber>>,
    pub(super) sides: Vec<Vec<NodeId>>,
    pub(super) links: Vec<Vec<(NodeId, NodeId)>>,
    pub(super) names: Vec<String>,
    /// The failure domains of clusters of each size that was drawn.
    pub(super) domains: BTreeMap<u32, Vec<Vec<NodeId>>>,
    /// The nodes whose durable data may be destroyed.
    pub(crate) victims: Vec<NodeId>,
    pub(super) tolerances: Tolerances,
    /// The only declared families of a seed without random faults; see `Sites::draw_only`.
    pub(crate) focus: Vec<(FaultSwitch, Option<u32>)>,
    /// The extension of the fault phase, while a plan is drawn for a run that has begun.
    pub(crate) kept_extension: Option<Duration>,
}

impl Planner {
    /// Replaces the plan by that of a seed: its episodes and requests. Returns the odds for all
    /// other faults. `ask` draws the requests for a cluster of a given size.
    ///
    /// Without a `kind`, it draws no faults. One that the allowed faults cannot fill becomes a storm.
    pub(crate) fn draw(
        &mut self,
        scenario: &dyn AnyScenario,
        settings: &Settings,
        knobs: &Knobs,
        (seed, kind): (u64, &mut Option<SeedKind>),
        plan: &mut Vec<Deviation>,
        ask: &mut dyn FnMut(u32, &mut Vec<Asked<RequestNumber>>),
    ) -> Odds {
        plan.drain(..).for_each(|deviation| self.recycle(deviation));
        let mut rng = Rng::new(seed, "swarm", 0);
        let nodes = scenario.nodes();
        let count = rng.within(u64::from(*nodes.start())..=u64::from(*nodes.end())) as u32;
        if count > *nodes.start() {
            plan.push(Deviation::Nodes { count });
        }
        if settings.beyond_tolerance {
            plan.push(Deviation::Beyond);
        }
        self.draw_victims(scenario, settings, seed, count);
        ask(count, &mut self.asked);
        plan_requests(&mut self.asked, count, plan);
        let restarts = scenario.restarts(count, &mut Rng::new(seed, "restarts", 0));
        self.plan_restarts(restarts, count, plan);
        let episode_rng = Rng::new(seed, "episodes", 0);
        let (strategy, first) = (scenario.hooks().strategy(), plan.len());
        let guide = strategy.filter(|_| kind.is_some()).and_then(|strategy| {
            Some(Guide::new(
                strategy,
                scenario.hooks().profile()?,
                scenario.hooks().server_count(count),
            ))
        });
        let mut episodes = Episodes {
            guide: guide.as_ref(),
            rng: episode_rng,
            seed,
            scenario,
            settings,
            knobs,
            count,
            planner: self,
            plan,
        };
        if let (Some(SeedKind::Few { .. } | SeedKind::Timing), Some(guide)) = (*kind, &guide)
            && !episodes.has_few(guide)
        {
            *kind = Some(SeedKind::Storm);
        }
        let mut odds = Odds { drop: settings.faults.loss_ppm, ..Odds::default() };
        match kind {
            Some(SeedKind::Random | SeedKind::Storm) => {
                odds = draw_odds(seed, &mut rng, &settings.faults, settings);
                episodes.swarm(&mut rng);
            }
            // Other seeds may share its start.
            Some(_) if scenario.hooks().seeds_per_start() > 1 && rng.below(3) == 0 => {
                episodes.clocks()
            }
            _ => {}
        }
        episodes.knobs();
        episodes.faulty_nodes();
        episodes.load();
        if let Some((guide, kind)) = guide.as_ref().zip(*kind) {
            episodes.follow(guide, kind, first, &mut odds);
        } else if let Some(strategy) = strategy {
            episodes.narrow(strategy, first);
        }
        odds
    }

    /// Draws as many victims as the scenario tolerates; beyond that, takes all nodes.
    fn draw_victims(
        &mut self,
        scenario: &dyn AnyScenario,
        settings: &Settings,
        seed: u64,
        count: u32,
    ) {
        self.victims.clear();
        if settings.beyond_tolerance {
            self.victims.extend((0..count).map(NodeId));
        } else if may_destroy_data(&settings.faults) {
            let redundancies = self.tolerances.of(count, |count| scenario.tolerates(count));
            if redundancies.is_empty() {
                return;
            }
            let mut candidates = self.sides.pop().unwrap_or_default();
            candidates.clear();
            candidates.extend((0..count).map(NodeId));
            Rng::new(seed, "victims", 0).shuffle(&mut candidates);
            candidates.iter().for_each(|node| admit(&mut self.victims, *node, redundancies));
            self.sides.push(candidates);
        }
    }

    /// Takes the victims of a list, in its order, as far as the scenario tolerates them; beyond
    /// that, all nodes. So a list that is made smaller never fails because too much data is lost.
    pub(crate) fn find_victims(&mut self, scenario: &dyn AnyScenario, plan: &[Deviation]) {
        self.victims.clear();
        let count = Deviation::cluster_size(plan).unwrap_or(*scenario.nodes().start());
        if Deviation::goes_beyond(plan) {
            self.victims.extend((0..count).map(NodeId));
            return;
        }
        for node in plan.iter().filter_map(Deviation::destroys) {
            let redundancies = self.tolerances.of(count, |count| scenario.tolerates(count));
            admit(&mut self.victims, node, redundancies);
        }
    }

    /// Adds victims to those of a list, as far as the scenario tolerates them.
    pub(crate) fn admit_victims(
        &mut self,
        scenario: &dyn AnyScenario,
        count: u32,
        others: Vec<NodeId>,
    ) {
        for node in others.into_iter().filter(|node| node.0 < count) {
            let redundancies = self.tolerances.of(count, |count| scenario.tolerates(count));
            admit(&mut self.victims, node, redundancies);
        }
    }

    /// Takes the lists of a deviation for later plans.
    fn recycle(&mut self, mut deviation: Deviation) {
        let Some(fault) = deviation.fault_mut() else { return };
        let Fields { nodes, links, shape, name, .. } = fault.fields();
        self.sides.extend(nodes.map(std::mem::take));
        self.links.extend(links.map(std::mem::take));
        self.names.extend(name.map(std::mem::take));
        match shape {
            Some(
                Shape::Split(side)
                | Shape::Mute(side)
                | Shape::Deaf(side)
                | Shape::Bridge { side, .. },
            ) => self.sides.push(std::mem::take(side)),
            Some(Shape::Links(links)) => self.links.push(std::mem::take(links)),
            Some(Shape::Ring | Shape::Star { .. }) | None => {}
        }
    }

    /// A copy of a text, in a string that was used before if there is one.
    pub(crate) fn name(&mut self, text: &str) -> String {
        let mut name = self.names.pop().unwrap_or_default();
        name.clear();
        name.push_str(text);
        name
    }

    /// True if clusters of this size have failure domains. Asks the scenario once for each size.
    pub(crate) fn has_domains(&mut self, scenario: &dyn AnyScenario, count: u32) -> bool {
        let domains = self.domains.entry(count).or_insert_with(|| {
            let domains = scenario.domains(count);
            for domain in &domains {
                assert!(
                    domain.is_sorted_by(|one, next| one < next)
                        && domain.last().is_some_and(|last| last.0 < count),
                    "a failure domain of a cluster of {count} is a non-empty list of its nodes in \
                     ascending order, not {domain:?}"
                );
            }
            domains
        });
        !domains.is_empty()
    }

    /// An empty list with room for `count` nodes.
    pub(super) fn side(&mut self, count: u32) -> Vec<NodeId> {
        let mut side = self.sides.pop().unwrap_or_default();
        side.clear();
        side.reserve(count as usize);
        side
    }

    /// A list of one node.
    pub(super) fn only(&mut self, node: NodeId) -> Vec<NodeId> {
        let mut nodes = self.side(1);
        nodes.push(node);
        nodes
    }

    /// Adds the restarts of an operator to the plan, in lists that were used before.
    fn plan_restarts(&mut self, restarts: Vec<Crash>, count: u32, plan: &mut Vec<Deviation>) {
        for restart in restarts {
            assert!(
                restart.check().is_ok() && restart.nodes.last().is_some_and(|last| last.0 < count),
                "a restart is of nodes from 0 to {} in ascending order, not of {:?}",
                count - 1,
                restart.nodes
            );
            assert!(
                restart.at.max(restart.down) <= LONGEST,
                "a restart is within a year, not after {:?}",
                restart.at
            );
            let mut nodes = self.side(count);
            nodes.extend(&restart.nodes);
            plan.push(Deviation::Crash(Crash { nodes, ..restart }));
        }
    }
}

/// True if these faults may destroy durable data.
fn may_destroy_data(faults: &Faults) -> bool {
    let destroys = |entry: &&Entry| match entry.drawn {
        Drawn::Flushes { allowed, destroys: true, .. } | Drawn::Records { allowed, .. } => {
            allowed(faults)
        }
        _ => false,
    };
    faults.replaced_disk || ENTRIES.iter().any(destroys)
}

fn draw_odds(seed: u64, rng: &mut Rng, faults: &Faults, settings: &Settings) -> Odds {
    // From one in a thousand to about every second, each power of two as likely as the next.
    let some = |rng: &mut Rng, allowed: bool| match allowed && rng.per_million(500_000) {
        true => 1_000 << rng.below(10),
        false => 0,
    };
    let corrupt = some(&mut Rng::new(seed, "swarm-corrupt", 0), faults.corrupt) / 2;
    let mut odds = |allowed| some(rng, allowed);
    let drop = odds(faults.drop) / 2;
    Odds {
        corrupt,
        drop: if faults.loss_ppm > 0 { faults.loss_ppm } else { drop },
        duplicate: odds(faults.duplicate) / 2,
        delay: odds(faults.delay),
        late_timer: odds(faults.late_timer),
        slow_flush: odds(faults.slow_flush),
        longest: settings.latency * (LONGEST_DELAY >> (7 - rng.below(8))),
    }
}

/// Moves the requests into the plan, ordered by client and time.
fn plan_requests(asked: &mut Vec<Asked<RequestNumber>>, count: u32, plan: &mut Vec<Deviation>) {
    let first = plan.len();
    for (Asked { client, at, node, request }, nth) in asked.drain(..).zip(0..) {
        assert!(node.0 < count, "node {node} is asked, and the nodes are 0 to {}", count - 1);
        assert!(at <= LONGEST, "a request is made within a year, not after {at:?}");
        plan.push(Deviation::Request { client, nth, at, node, request });
    }
    // The number makes each key unique, so that an unstable sort, which needs no buffer, will do.
    plan[first..].sort_unstable_by_key(|deviation| match deviation {
        Deviation::Request { client, nth, at, .. } => (*client, *at, *nth),
        _ => unreachable!("only requests were put there"),
    });
    let (mut last_client, mut next) = (None, 0);
    for deviation in &mut plan[first..] {
        if let Deviation::Request { client, nth, .. } = deviation {
            next = if last_client == Some(*client) { next + 1 } else { 0 };
            (last_client, *nth) = (Some(*client), next);
        }
    }
}

/// Draws the episodes of one run.
pub(crate) struct Episodes<'a> {
    pub(super) guide: Option<&'a Guide<'a>>,
    pub(crate) rng: Rng,
    pub(crate) seed: u64,
    pub(crate) scenario: &'a dyn AnyScenario,
    pub(crate) settings: &'a Settings,
    pub(super) knobs: &'a Knobs,
    pub(crate) count: u32,
    pub(crate) planner: &'a mut Planner,
    pub(crate) plan: &'a mut Vec<Deviation>,
}

impl Episodes<'_> {
    /// Draws the episodes of a random half of the families.
    fn swarm(&mut self, rng: &mut Rng) {
        let faults = &self.settings.faults;
        let several = |rng: &mut Rng, allowed: bool| match allowed && rng.per_million(500_000) {
            true => 1 << rng.below(5),
            false => 0,
        };
        (0..several(rng, faults.cut)).for_each(|_| self.cut());
        (0..several(rng, faults.crash)).for_each(|_| self.crash());
        (0..several(rng, faults.blackout) / 4).for_each(|_| self.blackout());
        (0..several(rng, faults.pause)).for_each(|_| self.pause());
        if rng.per_million(500_000) {
            self.clocks();
        }
        // Later families have random number generators of their own, so that old seeds keep their
        // plans.
        for entry in ENTRIES {
            if let Drawn::Episodes(draw) = entry.drawn {
                draw(self);
            }
        }
    }

    /// In every second seed, draws several episodes of a family, with a random number generator of
    /// its own.
    pub(super) fn several(&mut self, stream: &str, allowed: bool, episode: fn(&mut Self)) {
        if !allowed {
            return;
        }
        self.rng = Rng::new(self.seed, stream, 0);
        if self.rng.per_million(500_000) {
            (0..1_u32 << self.rng.below(5)).for_each(|_| episode(self));
        }
    }

    /// A node whose durable data may be destroyed.
    pub(super) fn victim(&mut self) -> Option<NodeId> {
        let victims = &self.planner.victims;
        (!victims.is_empty()).then(|| *self.rng.pick(victims))
    }

    pub(super) fn at(&mut self) -> Duration {
        let warm_up = self.scenario.warm_up();
        warm_up + Duration::from_millis(self.rng.below(millis(self.settings.storm - warm_up)))
    }

    /// A duration within the rest of the fault phase. Without a guide, short ones are as likely as long ones.
    pub(super) fn span(&mut self, at: Duration) -> Duration {
        if let Some(guide) = self.guide.filter(|_| self.rng.below(4) > 0) {
            let (node, room) = (self.node(), guide.strategy.room(at, self.settings.storm));
            return guide.profile.outage(&mut self.rng, node, self.settings.latency, room);
        }
        let left = millis(self.settings.storm.saturating_sub(at));
        let longest = left >> self.rng.below(10);
        Duration::from_millis(self.rng.below(longest.max(1)))
    }

    pub(super) fn node(&mut self) -> NodeId {
        // A node that was silent without faults may take over.
        match self.guide.filter(|_| self.rng.below(8) > 0) {
            Some(guide) => *self.rng.pick(&guide.targets),
            None => NodeId(self.rng.below(u64::from(self.count)) as u32),
        }
    }

    /// Some of the nodes in ascending order: neither none nor all, unless there is only one.
    pub(super) fn side(&mut self) -> Vec<NodeId> {
        let mut nodes = self.all_nodes();
        if let Some(guide) = self.guide {
            nodes.clone_from(&guide.targets);
        }
        self.rng.shuffle(&mut nodes);
        let size = 1 + self.rng.below(nodes.len().max(2) as u64 - 1) as usize;
        nodes.truncate(size);
        nodes.sort_unstable();
        nodes
    }

    pub(super) fn one_node(&mut self) -> Vec<NodeId> {
        let node = self.node();
        let mut nodes = self.planner.side(self.count);
        nodes.push(node);
        nodes
    }

    pub(super) fn all_nodes(&mut self) -> Vec<NodeId> {
        let mut nodes = self.planner.side(self.count);
        nodes.extend((0..self.count).map(NodeId));
        nodes
    }
}

pub(super) fn millis(span: Duration) -> u64 {
    (span.as_millis() as u64).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_that_is_asked_for_is_the_same_with_every_seed_and_changes_nothing_else() {
        let settings = Settings::default();
        let odds = |seed, faults: &Faults| {
            draw_odds(seed, &mut Rng::new(seed, "swarm", 0), faults, &settings)
        };
        for seed in 0..100 {
            let quiet = odds(seed, &Faults { loss_ppm: 10_000, ..Faults::NONE });
            let none = odds(seed, &Faults::NONE);
            assert_eq!(quiet, Odds { drop: 10_000, ..none });
            let stormy = odds(seed, &Faults { loss_ppm: 10_000, ..Faults::ALL });
            assert_eq!(stormy, Odds { drop: 10_000, ..odds(seed, &Faults::ALL) });
        }
    }
}
