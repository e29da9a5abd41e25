//! Places the deviations of a log in a run of changed code.
//!
//! Each deviation is moved to the step and effect that it originally affected. These are found by
//! their names instead of by numbers and times.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_simulator::{Crash, Deviation, LONGEST_SPAN, SiteFires};

use crate::log::context::{Context, Known, Place};
use crate::log::name::{Distance, EffectName, Sort, StepName};
use crate::matching::places::kind_mut;
use crate::matching::similar::keep_duration;
use crate::trace::steps::{Step, Steps};

/// A way to adapt a log that does not reproduce its violation as written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Adaptation {
    /// Keeps the difference between the size of the cluster and the scenario's minimum, instead of
    /// the size.
    pub(crate) relative: bool,
    /// The distances that place episodes.
    choice: Choice,
    /// Other distances for the deviation at this position.
    except: Option<(usize, Choice)>,
    /// Difference between the seed of the nodes' random numbers and that of the log. If the code
    /// draws more numbers or in another order, all seeds are equally good.
    pub(crate) seed_offset: u64,
}

impl Adaptation {
    /// The distances that place the deviation at this position.
    pub(crate) fn choice_of(self, position: usize) -> Choice {
        let except = self.except.filter(|(excepted, _)| *excepted == position);
        except.map_or(self.choice, |(_, choice)| choice)
    }
}

/// The steps from which an episode keeps its distance, at its beginning and end. The nearest step
/// is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Choice {
    begin: usize,
    end: usize,
}

/// Maximum number of adaptations with the log's own seed.
const MOST_ADAPTATIONS: usize = 200;
/// Number of other seeds, and number of those for which farther steps are tried as well.
const OTHER_SEEDS: u64 = 64;
const OTHER_SEEDS_FARTHER: u64 = 8;

/// The adaptations that treat all deviations alike, the most plausible first.
pub(crate) fn plain_adaptations(context: &Context, fewest: u32) -> Vec<Adaptation> {
    let sizes = if context.fewest == fewest { &[false][..] } else { &[true, false] };
    let most = |known: fn(&Place) -> usize| context.places.iter().map(known).max().unwrap_or(0);
    let (begins, ends) = (most(|place| place.begins.len()), most(|place| place.ends.len()));
    let adaptation =
        |relative, choice| Adaptation { relative, choice, except: None, seed_offset: 0 };
    let of_size = |relative| choices(begins, ends).map(move |choice| adaptation(relative, choice));
    sizes.iter().flat_map(|relative| of_size(*relative)).take(MOST_ADAPTATIONS).collect()
}

/// All adaptations of a log, the most plausible first.
pub(crate) fn adaptations(context: &Context, fewest: u32) -> Vec<Adaptation> {
    let mut all = plain_adaptations(context, fewest);
    let first = all[0];
    for (position, place) in context.places.iter().enumerate() {
        let others = choices(place.begins.len(), place.ends.len()).skip(1).take(MOST_ADAPTATIONS);
        all.extend(others.map(|choice| Adaptation { except: Some((position, choice)), ..first }));
        if all.len() > MOST_ADAPTATIONS {
            break;
        }
    }
    all.truncate(MOST_ADAPTATIONS);
    all.extend((1..=OTHER_SEEDS).map(|seed_offset| Adaptation { seed_offset, ..first }));
    for seed_offset in 1..=OTHER_SEEDS_FARTHER {
        all.extend(choices(2, 2).skip(1).map(|choice| Adaptation { choice, seed_offset, ..first }));
    }
    all
}

/// All pairs of distances, the nearest first; at least one.
fn choices(begins: usize, ends: usize) -> impl Iterator<Item = Choice> {
    (0..begins.max(1)).flat_map(move |begin| (0..ends.max(1)).map(move |end| Choice { begin, end }))
}

/// Kinds that no longer exist, each with its presumed new name.
pub(crate) type Renamed<'t> = Vec<(Sort, &'t str, &'t str)>;

/// Finds new names for kinds that no longer exist. Candidates are new kinds of the same sort in the
/// same order. If there are more than needed, those with similar counts are taken.
pub(crate) fn renamed<'t>(context: &'t Context, steps: &'t Steps) -> Renamed<'t> {
    let mut pairs = Vec::new();
    for sort in [Sort::Message, Sort::Timer, Sort::Record] {
        let mut new: Vec<_> = steps
            .kinds
            .iter()
            .filter(|(of, name, _)| *of == sort && !knows(&context.kinds, sort, name))
            .collect();
        let gone: Vec<_> = context
            .kinds
            .iter()
            .filter(|known| {
                known.sort == sort
                    && !steps.kinds.iter().any(|(of, name, _)| *of == sort && *name == known.name)
            })
            .collect();
        for (position, known) in gone.iter().enumerate() {
            // Leaves enough new kinds for the remaining ones.
            let spare = new.len().saturating_sub(gone.len() - position);
            let candidates = new.iter().take(spare + 1).enumerate();
            let nearest = candidates.min_by_key(|(_, (_, _, count))| count.abs_diff(known.count));
            let Some((taken, (_, name, _))) = nearest else { break };
            pairs.push((sort, known.name.as_str(), name.as_str()));
            new.drain(..=taken);
        }
    }
    pairs
}

fn knows(kinds: &[Known], sort: Sort, name: &str) -> bool {
    kinds.iter().any(|known| known.sort == sort && known.name == name)
}

/// Places deviations in a run of the current code.
pub(crate) struct Seeker<'t> {
    pub(crate) steps: &'t Steps,
    pub(crate) renamed: &'t Renamed<'t>,
    pub(crate) choice: Choice,
    /// The deviations that have made these steps.
    pub(crate) plan: &'t [Deviation],
}

/// The number of a fault that is left out of a run. No run has so many calls.
const SUSPENDED: u32 = u32::MAX;

impl Seeker<'_> {
    pub(crate) fn placed(&self, deviation: &Deviation, place: &Place) -> Deviation {
        let mut placed = deviation.clone();
        if let Some((sort, kind)) = kind_mut(&mut placed) {
            *kind = self.kind(sort, kind).to_owned();
        }
        match &mut placed {
            Deviation::Crash(crash) if place.step.is_some() => self.cut(crash, place),
            Deviation::Site(fault) if let Some(call) = &place.step => {
                fault.nth = self.number_of_call(fault, call);
            }
            _ => {
                if let Some(nth) = placed.nth_mut() {
                    *nth = self.number(place).unwrap_or(*nth);
                }
                self.retime(&mut placed, place);
            }
        }
        placed
    }

    /// The current number of the call that a fault has hit. If the fault hits an earlier call now, it may keep the run
    /// from reaching its own, so the next run is made without it.
    fn number_of_call(&self, fault: &SiteFires, call: &StepName) -> u32 {
        let strays = self.has(fault, fault.nth) && self.steps.causes.name_of(fault).is_some();
        self.steps.causes.number_of(fault, call).unwrap_or(if strays {
            SUSPENDED
        } else {
            fault.nth
        })
    }

    /// True if the plan has a fault with this number.
    fn has(&self, fault: &SiteFires, nth: u32) -> bool {
        self.plan.contains(&Deviation::Site(SiteFires { nth, ..fault.clone() }))
    }

    /// True if the run has the step that a deviation has hit, or else the last one before it. A fault in a call must
    /// also hit that call.
    pub(crate) fn reaches(&self, deviation: &Deviation, place: &Place) -> bool {
        if let (Deviation::Site(fault), Some(call)) = (deviation, &place.step) {
            return self
                .steps
                .causes
                .number_of(fault, call)
                .is_some_and(|nth| self.has(fault, nth));
        }
        let before = place.begins.iter().find(|it| it.after).map(|it| &it.step);
        place.step.as_ref().or(before).is_none_or(|name| self.step(name).is_some())
    }

    /// The current name of a kind.
    fn kind<'k>(&'k self, sort: Sort, kind: &'k str) -> &'k str {
        let pair = self.renamed.iter().find(|(of, gone, _)| *of == sort && *gone == kind);
        pair.map_or(kind, |(_, _, now)| now)
    }

    fn step(&self, name: &StepName) -> Option<&Step> {
        let sort = if name.from.is_some() { Sort::Message } else { Sort::Timer };
        let kind = self.kind(sort, &name.kind).to_owned();
        self.steps.find(&StepName { kind, ..name.clone() })
    }

    fn effect(&self, name: &EffectName) -> EffectName {
        EffectName { kind: self.kind(name.sort, &name.kind).to_owned(), ..name.clone() }
    }

    /// The current number of an effect.
    fn number(&self, place: &Place) -> Option<u32> {
        let (step, effect) =
            (self.step(place.step.as_ref()?)?, self.effect(place.effect.as_ref()?));
        step.effects.iter().find(|done| done.name == effect)?.nth
    }

    /// Moves a crash between two effects to the same step, before the same effect.
    fn cut(&self, crash: &mut Crash, place: &Place) {
        let (Some(name), Some(effect)) = (&place.step, &place.effect) else { return };
        let Some(step) = self.step(name) else { return };
        let effect = self.effect(effect);
        let ends = crash.at + crash.down;
        crash.at = step.time.since(Time::ZERO);
        if let Some(before) = step.effects.iter().position(|done| done.name == effect) {
            crash.after_effects = Some(before as u32);
        }
        let ends = self.moment(&place.ends, self.choice.end).unwrap_or(ends);
        crash.down = ends.saturating_sub(crash.at).min(LONGEST_SPAN);
    }

    fn retime(&self, deviation: &mut Deviation, place: &Place) {
        let Some(then) = deviation.at() else { return };
        let at = self.moment(&place.begins, self.choice.begin).unwrap_or(then);
        let ends = self.moment(&place.ends, self.choice.end);
        if let Some(moved) = deviation.at_mut() {
            *moved = at;
        }
        if let (Some(lasts), Some(ends)) = (deviation.lasts_mut(), ends) {
            *lasts = ends.saturating_sub(at);
            keep_duration(deviation);
        }
    }

    /// The current time at a distance from a step.
    fn moment(&self, distances: &[Distance], which: usize) -> Option<Duration> {
        let times = distances.iter().filter_map(|Distance { step, after, by }| {
            let time = self.step(step)?.time.since(Time::ZERO);
            let moment = if *after { time + *by } else { time.saturating_sub(*by) };
            Some(moment.min(LONGEST_SPAN))
        });
        // Takes the last one if there are fewer.
        times.take(which + 1).last()
    }
}
