//! Finds the places of deviations in their run, for the context of a log.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::{ChangedEffect, Crash, Deviation, EffectSort};

use crate::log::context::{Context, Known, Place};
use crate::log::name::{Distance, EffectName, Sort, StepName};
use crate::trace::steps::{Step, Steps};

impl Context {
    /// The context of the run that these deviations made.
    pub(crate) fn of(fewest: u32, deviations: &[Deviation], steps: &Steps) -> Context {
        let kinds = steps.kinds.iter();
        Context {
            fewest,
            kinds: kinds
                .map(|(sort, name, count)| Known { sort: *sort, name: name.clone(), count: *count })
                .collect(),
            places: deviations
                .iter()
                .enumerate()
                .map(|(position, deviation)| Place::of(position, deviation, steps))
                .collect(),
            steps: steps.digests(),
        }
    }
}

impl Place {
    fn of(position: usize, deviation: &Deviation, steps: &Steps) -> Place {
        if let Some((step, happened)) = steps.cuts.get(&position)
            && let Deviation::Crash(Crash { after_effects: Some(_), .. }) = deviation
        {
            let step = &steps.all[*step];
            return Place {
                ends: Place::end(deviation, steps),
                step: Some(step.name.clone()),
                effect: Some(step.effects[*happened].name.clone()),
                ..Place::default()
            };
        }
        if let Deviation::Site(fault) = deviation {
            return Place { step: steps.causes.name_of(fault), ..Place::default() };
        }
        if let Some(at) = deviation.at() {
            return Place {
                begins: around(steps, at, |step| marks_beginning(deviation, step)),
                ends: Place::end(deviation, steps),
                ..Place::default()
            };
        }
        match effect_of(deviation, steps) {
            Some((step, effect)) => {
                Place { step: Some(step), effect: Some(effect), ..Place::default() }
            }
            None => Place::default(),
        }
    }

    fn end(deviation: &Deviation, steps: &Steps) -> Vec<Distance> {
        match ends(deviation) {
            Some(end) => around(steps, end, |step| marks_end(deviation, step)),
            None => Vec::new(),
        }
    }
}

/// Time of the end of an episode, by its own numbers.
fn ends(deviation: &Deviation) -> Option<Duration> {
    let lasts = *deviation.clone().lasts_mut()?;
    Some(deviation.at()? + lasts)
}

/// How well a step marks the beginning or the end of a deviation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    /// The step exists only because of the deviation.
    None,
    /// It is a step of another node.
    Weak,
    /// It is a step of a node that the deviation affects.
    Strong,
}

fn marks_beginning(deviation: &Deviation, step: &Step) -> Mark {
    match deviation {
        Deviation::Request { .. } if step.is_asked => Mark::None,
        _ if deviation.names(step.name.node) => Mark::Strong,
        _ => Mark::Weak,
    }
}

/// After a crash, a node makes steps because it starts again. They do not mark the end of the
/// crash.
fn marks_end(deviation: &Deviation, step: &Step) -> Mark {
    match (deviation.ends_with_starts(), deviation.names(step.name.node)) {
        (true, true) => Mark::None,
        (true, false) | (false, true) => Mark::Strong,
        (false, false) => Mark::Weak,
    }
}

/// The last step before a time and the first at or after it: strong marks before weak ones, and the
/// nearer one first.
fn around(steps: &Steps, at: Duration, mark: impl Fn(&Step) -> Mark) -> Vec<Distance> {
    let at = Time::ZERO + at;
    if at == Time::ZERO {
        return Vec::new();
    }
    let mut all: Vec<Distance> = Vec::new();
    for accepted in [&[Mark::Strong][..], &[Mark::Strong, Mark::Weak]] {
        let marks = || steps.all.iter().filter(|step| accepted.contains(&mark(step)));
        let before = marks().rfind(|step| step.time < at);
        let after = marks().find(|step| step.time >= at);
        let distance = |step: &Step| {
            let after = step.time < at;
            let by = if after { at.since(step.time) } else { step.time.since(at) };
            Distance { step: step.name.clone(), after, by }
        };
        let mut both: Vec<_> = after.into_iter().chain(before).map(distance).collect();
        both.sort_by_key(|distance| distance.by);
        both.retain(|distance| !all.contains(distance));
        all.extend(both);
    }
    all
}

/// The effect that a deviation changes, and its step.
fn effect_of(deviation: &Deviation, steps: &Steps) -> Option<(StepName, EffectName)> {
    let (node, sort, kind, to, nth) = about(deviation)?;
    steps.all.iter().filter(|step| step.name.node == node).find_map(|step| {
        let done = step.effects.iter().find(|done| {
            let name = &done.name;
            let alike =
                name.sort == sort && name.to == to && kind.is_none_or(|kind| name.kind == kind);
            alike && done.nth == Some(nth)
        })?;
        Some((step.name.clone(), done.name.clone()))
    })
}

type About<'d> = (NodeId, Sort, Option<&'d str>, Option<NodeId>, u32);

/// The effect that a deviation changes: its node, sort, kind, receiver and number.
pub(crate) fn about(deviation: &Deviation) -> Option<About<'_>> {
    let ChangedEffect { node, sort, kind, to, nth } = deviation.changed_effect()?;
    let sort = match sort {
        EffectSort::Message => Sort::Message,
        EffectSort::Timer => Sort::Timer,
        EffectSort::Flush => Sort::Flush,
        EffectSort::Record => Sort::Record,
    };
    Some((node, sort, kind, to, nth))
}

/// The kind of the message or timer that a deviation changes.
pub(crate) fn kind_mut(deviation: &mut Deviation) -> Option<(Sort, &mut String)> {
    let (_, sort, kind, ..) = about(deviation)?;
    kind?;
    Some((sort, deviation.name_mut()?))
}
