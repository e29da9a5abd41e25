//! Lets the episodes of a seed strike the servers and links that a [`Profile`] knows.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};

use super::idle::space_requests;
use super::times::{fit_outages, gather_requests, times_of_requests};
use super::{Profile, SeedKind, Strategy};
use crate::faults::{Episodes, Faults, Odds, Shape, Tuned, in_order};

/// The knowledge with which a seed draws its plan.
pub(crate) struct Guide<'a> {
    pub(crate) strategy: &'a Strategy,
    pub(crate) profile: &'a Profile,
    /// Number of servers.
    pub(super) servers: u32,
    /// The nodes that most faults strike, the most promising first.
    pub(crate) targets: Vec<NodeId>,
}

impl<'a> Guide<'a> {
    pub(crate) fn new(strategy: &'a Strategy, profile: &'a Profile, servers: u32) -> Self {
        let mut targets = profile.targets(servers);
        let of_test = (servers..strategy.limits.nodes.len() as u32).map(NodeId);
        targets.extend(of_test.filter(|node| strategy.limits.of(*node).crash));
        Guide { strategy, profile, servers, targets }
    }

    /// The targets that may meet a family.
    pub(super) fn targets_of(&self, family: fn(&Faults) -> bool) -> Vec<NodeId> {
        self.targets.iter().copied().filter(|node| family(self.strategy.limits.of(*node))).collect()
    }

    /// Two nodes that talk: mostly the nth pair of servers.
    pub(super) fn pair(&self, rng: &mut Rng, nth: u64) -> Option<(NodeId, NodeId)> {
        let (inner, outer): (Vec<_>, Vec<_>) =
            self.profile.pairs.iter().partition(|pair| pair.1.0 < self.servers);
        let pairs =
            if inner.is_empty() || !outer.is_empty() && rng.below(5) == 0 { outer } else { inner };
        Some(pairs[nth.checked_rem(pairs.len() as u64)? as usize])
    }

    /// Links of a node. Most shapes let its clients reach it, so that they see what it does without its peers.
    pub(crate) fn shape(&self, rng: &mut Rng, node: NodeId) -> Shape {
        let mut others = Vec::from_iter((0..self.servers).map(NodeId).filter(|it| *it != node));
        let peers =
            Vec::from_iter(others.iter().copied().filter(|it| self.profile.talk(node, *it)));
        let mut side = vec![node];
        match rng.below(if peers.is_empty() { 3 } else { 9 }) {
            0 => return Shape::Split(side),
            1 => return Shape::Mute(side),
            2 => return Shape::Deaf(side),
            3 => others = vec![*rng.pick(&peers)],
            4 | 5 => {
                rng.shuffle(&mut others);
                side.extend(others.drain(..(others.len() - 1) / 2));
            }
            _ => {}
        }
        let pairs = side.iter().flat_map(|one| others.iter().map(move |other| (*one, *other)));
        Shape::Links(in_order(
            pairs.flat_map(|(one, other)| [(one, other), (other, one)]).collect(),
        ))
    }
}

impl Episodes<'_> {
    /// Completes a plan whose episodes begin at position `first`.
    pub(crate) fn follow(
        &mut self,
        guide: &Guide<'_>,
        kind: SeedKind,
        first: usize,
        odds: &mut Odds,
    ) {
        let (strategy, usual) = (guide.strategy, self.settings.storm);
        self.rng = Rng::new(self.seed, "guide", 0);
        let (kept, warm_up) = (self.planner.kept_extension, self.scenario.warm_up());
        let longest = match kind {
            SeedKind::Few { .. } | SeedKind::Idle => {
                strategy.longest_extension(self.settings, warm_up, guide.profile)
            }
            _ => Duration::ZERO,
        };
        let latest = usual + kept.unwrap_or(longest);
        let mut spaced = Vec::new();
        match kind {
            SeedKind::Idle => spaced = self.idle_times(guide, latest),
            SeedKind::Few { nth } => self.few(guide, nth, latest, odds),
            SeedKind::Timing => self.timing(guide, latest, odds),
            SeedKind::Storm => self.thin_out(first),
            SeedKind::Random | SeedKind::Places(_) => {}
        }
        self.narrow(strategy, first);
        let needed = fit_outages(&mut self.plan[first..], strategy, latest);
        let needed = needed.max(spaced.last().copied().unwrap_or_default()).saturating_sub(usual);
        let extension =
            kept.unwrap_or(Duration::from_secs(needed.as_millis().div_ceil(1_000) as u64));
        times_of_requests(self.plan).filter(|at| **at > usual).for_each(|at| *at += extension);
        self.plan.extend(Tuned::of_search((extension, false), Some(guide.profile)));
        self.start_date(&guide.profile.occasions);
        if kind == SeedKind::Idle {
            space_requests(self.plan, usual, &spaced);
        } else if strategy.moves_requests {
            let phase = warm_up..usual + extension;
            gather_requests(self.plan, &phase, self.settings.latency, &mut self.rng);
        }
    }

    /// Applies the limits of nodes to the episodes from position `first` on.
    pub(crate) fn narrow(&mut self, strategy: &Strategy, first: usize) {
        self.plan.extract_if(first.., |it| !strategy.limits.narrow(it)).for_each(drop);
    }

    /// Keeps about 4 to 32 episodes. Each restart is expensive, and a system that is never up shows nothing.
    fn thin_out(&mut self, first: usize) {
        let all = self.plan[first..].iter().filter(|it| it.at().is_some()).count() as u64;
        let most = 4 << self.rng.below(4);
        self.plan
            .extract_if(first.., |it| it.at().is_some() && self.rng.below(all) >= most)
            .for_each(drop);
    }
}
