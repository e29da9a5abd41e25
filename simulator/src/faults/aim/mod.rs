//! Aimed faults: they strike in or just after a step that matters, such as an election that is won.
//!
//! Deep bugs of protocols need several such hits in a row, and faults at random times rarely make them. So a
//! seed draws a few [rules], and follows them for the whole fault phase.
//!
//! An aimed fault is an ordinary deviation, which the search adds to the plan of the run under way. Logs,
//! replays and the shrinker cannot tell it from one that was drawn before the run.

mod rules;

use std::time::Duration;

use smallvec::SmallVec;
use stormglass_machine::{FaultFamily, NodeId, Rng, Time};

use self::rules::{Action, Moment, Rule, Rules};
use super::{Clog, Crash, Cut, Fate, Faults, LONGEST_DELAY, LongOutage, Planner, Shape};
use crate::{Deviation, Settings};

/// The switch of aimed faults, as in `switch(AIMED_FAULTS.off())`.
///
/// With it, seeds cut off or crash a node in the step in which it changes its state, proposes a value, or
/// writes several records. They use only the families that the scenario allows. In a [`Plain`](crate::Plain)
/// it follows [`Faults::sites`]. Other scenarios [switch](crate::Scenario::fault_switches) it on.
pub const AIMED_FAULTS: FaultFamily = FaultFamily::new("faults aim at steps", []);

/// Most episodes that one run adds to its plan.
const MOST_EPISODES: u32 = 64;

/// Time from a step to the episode or request that follows it.
pub(crate) const JUST_AFTER: Duration = Duration::from_micros(1);

/// A step of a node, before its effects happen.
pub(crate) struct Step {
    pub(crate) node: NodeId,
    pub(crate) now: Time,
    /// It is the first step of a process.
    pub(crate) is_start: bool,
    /// The state of the machine after the step.
    pub(crate) state: &'static str,
    pub(crate) effects: u32,
    pub(crate) sends: u32,
    /// Positions of the first and of the last write among the effects.
    pub(crate) writes: Option<(u32, u32)>,
    /// A crash of the plan waits for a step of this node.
    pub(crate) is_armed: bool,
}

/// The answer of a seed to a step.
#[derive(Default)]
pub(crate) struct Strike {
    /// An episode for the plan.
    pub(crate) episode: Option<Deviation>,
    /// The node that gets the next request at once.
    pub(crate) asked: Option<NodeId>,
}

/// The latest step of a node.
#[derive(Clone, Copy, Default)]
struct Latest {
    /// The state after it.
    state: &'static str,
    at: Time,
    /// Most effects of the node's steps at that time.
    most_effects: u32,
}

/// The outcome of the messages of one step.
struct Interception {
    from: NodeId,
    /// The receivers whose messages arrive.
    spared: Option<Receivers>,
    fate: Fate,
}

/// The nodes from `first` to `last`. Node 0 follows the last node of the cluster.
#[derive(Clone, Copy)]
struct Receivers {
    first: NodeId,
    last: NodeId,
}

impl Receivers {
    /// The nodes from `first` on that form a bare majority with a sender, in a cluster of `count` nodes.
    fn majority(sender: NodeId, first: NodeId, count: u32) -> Self {
        let following = (first.0..).map(|node| NodeId(node % count)).take(count as usize);
        let last = following.filter(|node| *node != sender).take(count as usize / 2).last();
        Receivers { first, last: last.unwrap_or(first) }
    }

    fn contains(self, node: NodeId) -> bool {
        node.0.wrapping_sub(self.first.0) <= self.last.0.wrapping_sub(self.first.0)
    }
}

/// The aimed faults of one run.
pub(crate) struct Aim {
    rules: Rules,
    rng: Rng,
    longest_delay: Duration,
    loses_unflushed: bool,
    episodes_left: u32,
    latest: SmallVec<Latest, 16>,
    interception: Option<Interception>,
    /// Position in the plan of the aimed cut that the next one ends.
    pub(crate) last_cut: Option<usize>,
    /// The outage that the run will lengthen.
    pub(crate) long_outage: Option<LongOutage>,
}

impl Aim {
    /// `None` if this seed does not aim.
    pub(crate) fn of(seed: u64, settings: &Settings, moves_requests: bool) -> Option<Aim> {
        let mut rng = Rng::new(seed, "aim", 0);
        Some(Aim::new(Rules::draw(seed, &mut rng, settings, moves_requests)?, rng, settings))
    }

    /// The state of a seed in which only programs aim, at their own places.
    pub(crate) fn without_rules(seed: u64, settings: &Settings) -> Aim {
        Aim::new(Rules::default(), Rng::new(seed, "aim", 0), settings)
    }

    /// The state of a seed whose only fault is a long outage.
    pub(crate) fn of_long_outage(outage: LongOutage, seed: u64, settings: &Settings) -> Aim {
        Aim { long_outage: Some(outage), ..Aim::without_rules(seed, settings) }
    }

    fn new(rules: Rules, rng: Rng, settings: &Settings) -> Aim {
        Aim {
            rules,
            rng,
            longest_delay: settings.latency * LONGEST_DELAY,
            loses_unflushed: settings.faults.lose_unflushed,
            episodes_left: MOST_EPISODES,
            latest: SmallVec::new(),
            interception: None,
            last_cut: None,
            long_outage: None,
        }
    }

    /// The families that the seed draws at random, of the allowed ones.
    pub(crate) fn random_faults(&self, allowed: &Faults) -> Faults {
        let Faults { loss_ppm, knobs, core, sites, clock_offset, clock_drift_ppm, .. } = *allowed;
        match self.rules.is_quiet {
            true => Faults {
                loss_ppm,
                knobs,
                core,
                sites,
                clock_offset,
                clock_drift_ppm,
                ..Faults::NONE
            },
            false => allowed.clone(),
        }
    }

    /// The outcome of a message, if a fault has hit the step that sends it.
    #[inline]
    pub(crate) fn fate(&self, from: NodeId, to: NodeId) -> Option<Fate> {
        let one = self.interception.as_ref()?;
        (one.from == from && !one.spared.is_some_and(|it| it.contains(to))).then_some(one.fate)
    }

    /// Sets the outcome of the messages of the current step: to one node, or to all.
    pub(crate) fn intercept(&mut self, from: NodeId, to: Option<NodeId>, fate: Fate) {
        let spared =
            to.map(|to| Receivers { first: NodeId(to.0 + 1), last: NodeId(to.0.wrapping_sub(1)) });
        self.interception = Some(Interception { from, spared, fate });
    }

    /// Applies the rules to a [noted](Aim::note) step in a cluster of `count` nodes.
    #[inline]
    pub(crate) fn strike(
        &mut self,
        step: &Step,
        (changes_state, earlier_effects): (bool, u32),
        count: u32,
        planner: &mut Planner,
    ) -> Strike {
        self.interception.take_if(|one| one.from == step.node);
        if !changes_state && step.writes.is_none() && step.sends < 2 && !step.is_start {
            return Strike::default();
        }
        self.apply_rules(step, (changes_state, earlier_effects), count, planner)
    }

    fn apply_rules(
        &mut self,
        step: &Step,
        (changes_state, earlier_effects): (bool, u32),
        count: u32,
        planner: &mut Planner,
    ) -> Strike {
        let mut strike = Strike::default();
        for nth in 0..self.rules.list.len() {
            let rule = self.rules.list[nth];
            if !rule.matches(step, changes_state) || !self.rng.per_million(rule.odds) {
                continue;
            }
            let others = u64::from(count.max(2) - 1);
            let other = NodeId((step.node.0 + 1 + self.rng.below(others) as u32) % count);
            match rule.action {
                Action::Ask => strike.asked = Some(step.node),
                Action::AskOther => strike.asked = Some(other),
                Action::Delay => {
                    let fate = Fate::Delayed { by: self.span(&rule).min(self.longest_delay) };
                    self.interception = Some(Interception { from: step.node, spared: None, fate });
                }
                Action::BareMajority => {
                    let spared = Some(Receivers::majority(step.node, other, count));
                    self.interception =
                        Some(Interception { from: step.node, spared, fate: Fate::Dropped });
                }
                _ if strike.episode.is_some() || self.episodes_left == 0 => {}
                action => {
                    self.episodes_left -= 1;
                    let mut nodes = planner.side(count);
                    nodes.push(step.node);
                    strike.episode = Some(match action {
                        Action::Crash => self.crash(&rule, step, nodes, earlier_effects),
                        _ => self.isolation(&rule, step, nodes, other, count),
                    });
                }
            }
        }
        strike
    }

    /// Notes a step. Returns true if it changes the state, and the most effects of the node's steps within the last
    /// nanosecond: a crash that is armed before it and comes after fewer effects would hit one of those.
    #[inline]
    pub(crate) fn note(&mut self, step: &Step) -> (bool, u32) {
        if self.latest.len() <= step.node.index() {
            self.latest.resize(step.node.index() + 1, Latest::default());
        }
        let latest = &mut self.latest[step.node.index()];
        let keeps_state = std::ptr::eq(latest.state, step.state) || latest.state == step.state;
        let earlier_effects = if step.is_start {
            // The crash before a start disarms the node.
            u32::MAX
        } else if latest.at + Duration::from_nanos(1) >= step.now {
            latest.most_effects
        } else {
            0
        };
        let most_effects = earlier_effects.max(step.effects);
        *latest = Latest { state: step.state, at: step.now, most_effects };
        (!keeps_state && !step.is_start, earlier_effects)
    }

    /// A duration from half of the rule's to twice as long.
    fn span(&mut self, rule: &Rule) -> Duration {
        let micros = (rule.span.as_micros() as u64).max(2);
        Duration::from_micros(self.rng.within(micros / 2..=micros * 2))
    }

    /// A crash between two effects of the step, or after it if a plan cannot name that place.
    fn crash(
        &mut self,
        rule: &Rule,
        step: &Step,
        nodes: Vec<NodeId>,
        earlier_effects: u32,
    ) -> Deviation {
        let (first, last) = match (rule.moment, step.writes) {
            (Moment::SeveralWrites, Some((first, last))) => (first + 1, last),
            _ => (0, step.effects),
        };
        let after_effects = Some(self.rng.within(first.into()..=last.into()) as u32)
            .filter(|after| (earlier_effects..step.effects).contains(after) && !step.is_armed);
        let now = step.now.since(Time::ZERO);
        let at = after_effects.map_or(now + JUST_AFTER, |_| now - Duration::from_nanos(1));
        let lose = if self.loses_unflushed { Crash::lost_records(&mut self.rng) } else { 0 };
        Deviation::Crash(Crash { nodes, at, after_effects, down: self.span(rule), lose })
    }

    /// A cut or a clog around the node, which also hits the messages of the step.
    fn isolation(
        &mut self,
        rule: &Rule,
        step: &Step,
        mut side: Vec<NodeId>,
        other: NodeId,
        count: u32,
    ) -> Deviation {
        // Two nodes are a minority in a cluster of five, and half of one of four.
        let has_company = count > 3 && self.rng.below(2) == 0;
        if has_company {
            side.push(other);
            side.sort_unstable();
        }
        let (at, lasts) = (step.now.since(Time::ZERO) + JUST_AFTER, self.span(rule));
        let shape = Shape::Split(side);
        let (fate, episode) = match rule.action {
            Action::Clog => (
                Fate::Delayed { by: lasts.min(self.longest_delay) },
                Deviation::Clog(Clog { shape, at, lasts }),
            ),
            _ => (Fate::Dropped, Deviation::Cut(Cut { shape, at, lasts })),
        };
        let spared = (has_company || rule.action == Action::CutAfterOne)
            .then_some(Receivers { first: other, last: other });
        self.interception = Some(Interception { from: step.node, spared, fate });
        episode
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sender_and_its_receivers_are_a_bare_majority() {
        for count in 2..8 {
            let nodes = || (0..count).map(NodeId);
            for sender in nodes() {
                let others = || nodes().filter(|node| *node != sender);
                for first in others() {
                    let receivers = Receivers::majority(sender, first, count);
                    let reached = others().filter(|node| receivers.contains(*node)).count();
                    assert_eq!(reached, count as usize / 2, "{sender} of {count}, from {first}");
                }
            }
        }
    }
}
