//! The runs in which a user leaves the course of a flow: sends two steps at once, gives up, or meets a limit.
//!
//! The scenario knows the right outcomes, and so chooses the variations. The sweep only knows where their faults belong.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_simulator::internal::execution::{Job, Occasion, Stage, Variation};
use stormglass_simulator::internal::steps::{Protocol, StepFault, Way};

use super::Entry;
use super::gaps::Gaps;
use super::plan::Plan;
use super::trace::{Item, Kind, next_with};
use super::uses::Use;
use crate::System;
use crate::sweep::faults::Breaker;
use crate::sweep::script::Script;
use crate::sweep::trial::Trial;
use crate::sweep::waves::{Planned, Targets};

/// Most places of one step that get a run for one variation.
const MOST_PLACES: usize = 4;
/// Most statements of one step that get a run for a variation of [each statement](Occasion::EachStatement).
const MOST_STATEMENTS: usize = 8;

fn all(system: &System) -> impl Iterator<Item = (u32, &Variation)> {
    (0..)
        .zip(&system.workload.variations)
        .filter(|it| system.workload.has_second_client() || it.1.occasion == Occasion::Alone)
}

/// Up to so many of some items. They are spread evenly, and include the last one. Two or more also include the first one.
fn spread<'i>(all: &[&'i Item], most: usize) -> impl Iterator<Item = &'i Item> {
    let count = all.len().min(most);
    (1..=count)
        .map(move |nth| all[all.len() - 1 - (count - nth) * (all.len() - 1) / (count - 1).max(1)])
}

/// The runs that need no fault.
pub(super) fn alone(system: &System, targets: &mut Targets) -> Vec<Planned> {
    let planned = |(nth, it): (u32, &Variation)| {
        let trial = Trial {
            request: Some(it.kind),
            variation: Some(nth),
            is_alone: true,
            ..Trial::default()
        };
        Planned { spec: trial.spec(system), trial, target: targets.add(&it.name) }
    };
    all(system).filter(|it| it.1.occasion == Occasion::Alone).map(planned).collect()
}

/// The uses that follow a preparation, which takes the place of the first use before a `later` one.
pub(super) fn prepared(system: &System, later: &[Trial]) -> Vec<Trial> {
    let affordable = system.phase().saturating_mul(
        (system.settings.max_events / 2 / system.profile.events.max(1))
            .try_into()
            .unwrap_or(u32::MAX),
    );
    let trial = |(nth, it): (u32, &Variation)| {
        let Occasion::Prepared(pause) = it.occasion else { return None };
        let plain =
            later.iter().find(|plain| plain.request == Some(it.kind) && pause <= affordable)?;
        let later = Duration::from_secs((plain.later? + pause).as_secs() + 1);
        Some(Trial { variation: Some(nth), later: Some(later), ..plain.clone() })
    };
    all(system).filter_map(trial).collect()
}

/// Adds the variations that get no run. `has_use` tells if the preparation of a variation has been listed.
pub(super) fn find_gaps(system: &System, has_use: impl Fn(u32) -> bool, gaps: &mut Gaps) {
    // The variations of each stall are among the races, which one client never has. Those of each effect only save time.
    let is_left_out = |it: &Variation| {
        !matches!(it.occasion, Occasion::Alone | Occasion::EachStall | Occasion::EachEffect)
    };
    if !system.workload.has_second_client() && system.workload.variations.iter().any(is_left_out) {
        gaps.add("the scripts that need a second client are left out", "raise `clients.count`");
    }
    for (nth, Variation { name, occasion, .. }) in all(system) {
        if matches!(occasion, Occasion::Prepared(_)) && !has_use(nth) {
            gaps.add(
                &format!("{name} is left out, since its preparation fails or takes too long"),
                "",
            );
        }
    }
}

impl Use<'_> {
    fn stage(&self, job: Job) -> Option<Stage> {
        let requests = || self.items.iter().filter(|it| it.kind == Kind::Request);
        let own = requests().find(|it| self.job(it) == job && matches!(job, Job::Request(_)))?;
        let is_write = |it: &Item| self.step(it).meaning.is_effect();
        Some(Stage {
            writes: requests().filter(|it| it.position < own.position && is_write(it)).count(),
            is_write: is_write(own),
        })
    }

    /// The work for a step. The wiretap loses track of a request that sleeps, so all work of its node until its answer counts.
    fn work_of(&self, items: &[Item]) -> Vec<Item> {
        let exchange = items.iter().find(|it| it.kind == Kind::Request).and_then(|it| it.exchange);
        let Some((received, replied)) = exchange.and_then(|it| it.received.zip(it.replied)) else {
            return items.to_vec();
        };
        let is_meanwhile = |it: &&Item| {
            self.job(it) == Job::Background(self.steps()[received].id.node)
                && (received..replied).contains(&it.position)
        };
        let mut all =
            Vec::from_iter(items.iter().chain(self.items.iter().filter(is_meanwhile)).copied());
        all.sort_by_key(|it| it.position);
        all
    }

    /// The items of one step at which an occasion has its faults, and the number of all that would fit.
    fn places<'i>(&self, occasion: Occasion, items: &'i [Item]) -> (Vec<&'i Item>, usize) {
        let (mut has_read, mut has_effect, mut written) = (false, false, BTreeSet::new());
        let counts = |item: &&Item| {
            let (step, is_effect) = (self.step(item), item.kind.is_effect());
            let is_write = !step.meaning.writes.is_empty();
            let counts = match occasion {
                Occasion::Wait(_) => !step.meaning.reads.is_empty() || item.kind == Kind::Call,
                Occasion::EachStatement(_) => item.kind != Kind::File,
                // Applications often ignore an error of their cache, and go on.
                Occasion::Failure(_) => {
                    is_effect && (has_effect || step.meaning.protocol == Protocol::Redis)
                        || item.kind == Kind::File
                }
                Occasion::EqualWrites => {
                    is_write
                        && step
                            .meaning
                            .transaction
                            .is_some_and(|it| !written.insert((it, step.place)))
                }
                _ => is_effect || is_write && has_read,
            };
            has_read = !is_write && (has_read || !step.meaning.reads.is_empty());
            has_effect |= is_effect;
            counts
        };
        let all = Vec::from_iter(items.iter().filter(|it| it.kind != Kind::Request).filter(counts));
        // A stalled commit keeps all writes of its transaction from a rival, so it stands for their stalls.
        let (best, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| {
            matches!(occasion, Occasion::Stall(_) | Occasion::Prepared(_)) && self.relies(it, items)
        });
        let most = match occasion {
            Occasion::EachStatement(_) => MOST_STATEMENTS,
            _ => MOST_PLACES,
        };
        let room = most.saturating_sub(best.len());
        (spread(&best, most).chain(spread(&others, room)).collect(), best.len() + others.len())
    }

    /// True for an effect on a table that an earlier one of the `items` has read.
    fn relies(&self, effect: &Item, items: &[Item]) -> bool {
        let mut earlier = items.iter().take_while(|it| it.position < effect.position);
        let writes = &self.step(effect).meaning.writes;
        effect.kind.is_effect()
            && earlier.any(|it| !self.step(it).meaning.reads.is_disjoint(writes))
    }

    /// The delay of the answer to the read before a write to Redis. Requests may share a connection, on which no read
    /// could pass a late write.
    fn late_read(&self, write: &Item, items: &[Item]) -> Option<(usize, StepFault)> {
        let read = items
            .iter()
            .rfind(|it| it.position < write.position)
            .filter(|it| it.kind == Kind::Statement)?;
        let are_of_redis =
            [read, write].iter().all(|it| self.step(it).meaning.protocol == Protocol::Redis);
        let replied = read.exchange.filter(|_| are_of_redis)?.replied;
        replied.zip(self.fault(replied, Way::Delay(self.step(read).id.node)))
    }

    /// The runs of a use that follows a preparation. The scenario has seen a limit or a conflict there, so they are predictions.
    pub(super) fn last_races(&self, targets: &mut Targets, gaps: &mut Gaps) -> Vec<Entry> {
        let mut plan = Plan::new(self, targets, gaps);
        for (_, items) in
            self.jobs().into_iter().filter(|it| matches!(it.0, Job::Request(_))).take(MOST_PLACES)
        {
            self.trial.variation.into_iter().for_each(|it| plan.add_variation(it, &items));
        }
        let ranked = self.in_passes(plan.entries).into_iter().enumerate();
        ranked.map(|(nth, it)| Entry { prediction: Some(nth), ..it }).collect()
    }
}

impl Plan<'_> {
    pub(super) fn add_variations(&mut self, job: Job, items: &[Item]) {
        let (used, stage) = (self.used, self.used.stage(job));
        let fits = |it: &Variation| match it.occasion {
            Occasion::Stall(own)
            | Occasion::Wait(own)
            | Occasion::EachStatement(own)
            | Occasion::Failure(own) => Some(own) == stage,
            Occasion::EqualWrites => stage.is_some(),
            Occasion::Alone
            | Occasion::EachStall
            | Occasion::EachEffect
            | Occasion::Prepared(_) => false,
        };
        for (nth, _) in
            all(used.system).filter(|it| Some(it.1.kind) == used.trial.request && fits(it.1))
        {
            self.add_variation(nth, items);
        }
    }

    fn add_variation(&mut self, nth: u32, items: &[Item]) {
        let (used, mut seen) = (self.used, BTreeSet::new());
        let Variation { kind, occasion, ref name, .. } =
            used.system.workload.variations[nth as usize];
        let items = &used.work_of(items);
        let (places, fitting) = used.places(occasion, items);
        if places.len() < fitting {
            // The text has no number, so that all scripts of one step share a gap.
            self.gaps.add(&format!("{name} gets faults at only some of its places"), "");
        }
        for item in places {
            let faults = match occasion {
                Occasion::Failure(_) => Vec::from_iter(self.failure(item)),
                _ => Vec::from_iter(
                    used.late_read(item, items)
                        .filter(|_| !matches!(occasion, Occasion::EachStatement(_)))
                        .map_or_else(|| self.stalls(item), |it| vec![it])
                        .into_iter()
                        .map(|(position, fault)| {
                            // After a long pause, the run ends later than any other.
                            let step = &mut used.steps()[position].clone();
                            step.at = step.at.saturating_sub(
                                used.trial.variation.and(used.trial.later).unwrap_or_default(),
                            );
                            Breaker { step, ..used.breaker(position) }.held(fault, kind)
                        }),
                ),
            };
            for fault in faults.into_iter().filter(|it| seen.insert(it.step)) {
                let mut entry = [Entry::of(used.run(
                    (fault, Script::last_note(used.system, nth)),
                    &self.target(item.position),
                ))];
                used.place(item, &mut entry);
                self.entries.extend(entry);
            }
        }
    }

    /// The fault that keeps an effect from happening.
    fn failure(&self, item: &Item) -> Option<StepFault> {
        match item.kind {
            Kind::Commit | Kind::Write => self.used.fault(item.exchange?.received, Way::Error),
            Kind::Call => self.failing_calls(item).into_iter().next(),
            // The kill comes just after the commit before, if one input makes both.
            Kind::EmbeddedCommit => {
                let (used, step) = (self.used, self.used.step(item));
                let earlier = used.commits_beside(step).into_iter().rfind(|it| *it < item.position);
                let next =
                    earlier.and_then(|it| next_with(used.steps(), (step.id.node, it), Way::Kill));
                used.fault(next.or(Some(item.position)), Way::Kill)
            }
            Kind::File | Kind::Request | Kind::Statement => {
                self.used.fault(Some(item.position), Way::Kill)
            }
        }
    }
}
