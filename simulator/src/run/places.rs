//! Turns the faults that a program aims at its own places into deviations of the run under way.

use std::time::Duration;

use stormglass_machine::{Effect, NodeId, Sites, Time};

use super::Run;
use crate::checks::counter_kind::CounterKind;
use crate::decisions::Decisions;
use crate::execution::Spec;
use crate::faults::{Clog, Crash, Cut, Fate, LONGEST_DELAY, Pause, Shape, Step};
use crate::steps::Tracker;
use crate::strategy::places::{Aiming, Aims, Harm, Moment, Strike};
use crate::strategy::{Outage, PlacePlan, Profile, SeedKind, Strategy};
use crate::{Counters, Deviation, Faults, Scenario, World};

/// A crash within a step is armed so long before it.
const ARMING: Duration = Duration::from_nanos(1);

fn is_allowed(harm: Harm, faults: &Faults) -> bool {
    match harm {
        Harm::Crash(lose) => faults.has_crash(lose),
        Harm::Isolation => faults.cut || faults.clog,
        Harm::Pause => faults.pause,
        Harm::Delay(_) => faults.delay,
        Harm::Loss(_) => faults.drop,
    }
}

impl<S: Scenario> World<'_, S> {
    /// Lets programs aim in the run whose plan was just drawn. Returns false if they have no reason to.
    pub(crate) fn begin_aims(
        &self,
        spec: &Spec<'_>,
        kind: Option<SeedKind>,
        sites: &mut Sites,
    ) -> bool {
        let plan = if let Some(SeedKind::Places(plan)) = kind { Some(plan) } else { None };
        let holds = spec.schedule().map_or_else(Vec::new, |it| it.holds.clone());
        let cancelled_kind = spec.schedule().and_then(|it| it.cancelled_kind);
        let is_planned =
            plan.is_some() || !holds.is_empty() || cancelled_kind.is_some() || spec.names_steps();
        let has_reason = |it: &&Strategy| it.has_aims && kind.is_some() || is_planned;
        let Some(strategy) = self.scenario.hooks().strategy().filter(has_reason) else {
            return false;
        };
        let mut aims = self.new_aims(strategy, spec.seed, plan);
        (aims.follows_test, aims.holds) = (kind.is_some(), holds);
        aims.cancelled_kind = cancelled_kind;
        if spec.names_steps() {
            aims.tracker.insert(Tracker::default()).follow(&spec.faults, spec.listing);
        }
        sites.set_search_state(aims);
        true
    }

    fn new_aims(
        &self,
        Strategy { limits, .. }: &Strategy,
        seed: u64,
        plan: Option<PlacePlan>,
    ) -> Aims {
        let count = *self.scenario.nodes().end();
        let all =
            (0..count).flat_map(|node| Harm::all(count).map(move |harm| (NodeId(node), harm)));
        let allowed = all.filter(|&(node, harm)| {
            let peer = if let Harm::Delay(to) | Harm::Loss(to) = harm { to } else { node };
            [&self.settings.faults, limits.of(node), limits.of(peer)]
                .iter()
                .all(|it| is_allowed(harm, it))
        });
        let end = Deviation::end_of_faults(&self.cluster.plan, &self.settings);
        Aims::new(seed, plan, self.scenario.warm_up()..end, allowed.collect())
    }

    pub(crate) fn count_places(&self, counters: &mut Counters) {
        let aims = self.sites.as_deref().and_then(Sites::search_state::<Aims>);
        for place in aims.iter().flat_map(|aims| aims.places.values()) {
            counters.add(&CounterKind::PlaceSeen(&place.name).to_string(), 1);
            if place.is_tried {
                counters.add(&CounterKind::PlaceTried(&place.name).to_string(), 1);
            }
        }
    }

    /// Draws the length of a fault that begins at this time. Most crashes are short, so that the run gets further.
    fn draw_outage(
        &self,
        (node, harm): (NodeId, Harm),
        at: Duration,
        strategy: &Strategy,
        aims: &mut Aims,
    ) -> Duration {
        let (latency, last) = (self.settings.latency, &aims.outage);
        // An outage within the back-off from the last one continues that.
        let since = if at < last.end + (last.end - last.start) { last.start.min(at) } else { at };
        let room = (since + strategy.room(since, aims.phase.end)).saturating_sub(at);
        let longest = match harm {
            Harm::Crash(_) if aims.rng.below(4) > 0 => room.min(latency * 10),
            Harm::Delay(_) if !self.settings.faults.clog => room.min(latency * LONGEST_DELAY),
            Harm::Loss(_) => return Duration::ZERO,
            _ => room,
        };
        let unknown = Profile::default();
        let profile = self.scenario.hooks().profile().unwrap_or(&unknown);
        profile.outage(&mut aims.rng, node, latency, longest).max(Duration::from_millis(1))
    }

    /// The time from a step until its last effect.
    fn time_of_flushes(&self) -> Duration {
        self.settings.flush
            * self.effects.iter().filter(|it| matches!(it, Effect::Flush)).count() as u32
    }
}

impl<S: Scenario> Run<'_, '_, S> {
    fn aims(&mut self) -> Option<&mut Aims> {
        self.decisions.sites()?.aims()
    }

    /// Carries out the strikes of a step. A crash after fewer than `earlier_effects` would hit an earlier step.
    #[inline(never)]
    pub(super) fn strike_places(&mut self, step: &Step, mut earlier_effects: u32) {
        let slot = &self.cluster.nodes[step.node.index()];
        if step.is_start && slot.boot > 0 && slot.stopped_at + ARMING < step.now {
            earlier_effects = 0;
        }
        while let Some(strike) = self.aims().and_then(|aims| aims.strikes.pop()) {
            self.strike_place(step, earlier_effects, strike);
        }
        let calls = self.cluster.history().calls().len();
        if let Some(tracker) = self.aims().and_then(|aims| aims.tracker.as_mut()) {
            tracker.note_requests(calls);
        }
    }

    fn strike_place(&mut self, step: &Step, earlier_effects: u32, strike: Strike) -> Option<()> {
        let Strike { place, harm, moment, lasts } = strike;
        let (strategy, node) = (self.world.scenario.hooks().strategy()?, step.node);
        let is_armed = self.cluster.nodes[node.index()].armed.is_some();
        let (after_effects, delay) = match (moment, harm) {
            (Moment::Within(done), Harm::Crash(_)) if done >= step.effects => {
                (None, self.time_of_flushes())
            }
            // No log could name this moment.
            (Moment::Within(done), Harm::Crash(_)) if done < earlier_effects || is_armed => {
                return None;
            }
            (Moment::Within(done), _) => (Some(done), Duration::ZERO),
            (Moment::After(delay), _) => (None, delay.saturating_add(self.time_of_flushes())),
        };
        let aims = self.decisions.sites()?.aims()?;
        let at = step.now.since(Time::ZERO).saturating_add(delay);
        let left = aims.phase.end.checked_sub(at)?;
        let lasts = lasts
            .unwrap_or_else(|| self.world.draw_outage((node, harm), at, strategy, aims))
            .min(left);
        let all = [&self.world.settings.faults, strategy.limits.of(node)];
        let admits = |outage| !delay.is_zero() || self.cluster.admits(strategy, node, outage);
        let late = Fate::Delayed { by: lasts };
        let (episode, interception) = match harm {
            Harm::Crash(lose) if admits(Outage::of_crash(lose)) => {
                let (nodes, at) = (vec![node], at.saturating_sub(ARMING));
                (
                    Some(Deviation::Crash(Crash { nodes, at, after_effects, down: lasts, lose })),
                    None,
                )
            }
            Harm::Pause if admits(Outage::Pause) => {
                (Some(Deviation::Pause(Pause { node, at, lasts })), None)
            }
            Harm::Isolation if self.cluster.count() > 1 => {
                let shape = Shape::Split(vec![node]);
                let episode = match all.iter().all(|it| it.clog) && !all.iter().all(|it| it.cut) {
                    true => Deviation::Clog(Clog { shape, at, lasts }),
                    false => Deviation::Cut(Cut { shape, at, lasts }),
                };
                let hits_step = after_effects.is_some() && all.iter().all(|it| it.delay);
                (Some(episode), hits_step.then_some((None, late)))
            }
            Harm::Delay(to) => (None, Some((Some(to), late))),
            Harm::Loss(to) => (None, Some((Some(to), Fate::Dropped))),
            Harm::Crash(_) | Harm::Pause | Harm::Isolation => return None,
        };
        if let Some(mut episode) = episode {
            strategy.limits.narrow(&mut episode).then_some(())?;
            self.world.cluster.add_episode(node, episode, delay);
            self.world.applied.push(false);
        }
        if let Some((to, fate)) = interception {
            self.decisions.aim()?.intercept(node, to, fate);
        }
        self.aims()?.note_try(place, at..at + lasts);
        Some(())
    }
}
