//! The knobs by which a list changes the phases and the last requests of its run. No scenario declares them.

use std::time::Duration;

use stormglass_machine::{Machine, Time};

use super::times::times_of_requests;
use super::{Profile, Strategy};
use crate::decisions::span::LONGEST;
use crate::faults::{Planner, span_in_words};
use crate::{Cluster, Deviation, Scenario, Settings, Tuned, World};

/// Further milliseconds of the fault phase.
const EXTENSION: &str = "extension of the fault phase";
/// Like [`EXTENSION`], but threads are also held in these milliseconds. Otherwise they only give way there.
const EXTENSION_WITH_HOLDS: &str = "extension of the fault phase and of its holds";
/// Further milliseconds of the recovery phase. Only the runs of summaries have it.
const RESPITE: &str = "extension of the recovery phase";
/// Begins the name of a [lower bound](Profile::bounds). Its unit follows.
const BOUND: &str = "without faults: ";
/// The number of seeds per start with which a log was made.
const SEEDS_PER_START: &str = "seeds per start";
/// The same for a log that was made without a learned plan. Its run is not [prompt](Strategy::is_prompt).
const UNLEARNED: &str = "seeds per start, without a learned plan";
/// Marks the run of a log that was made while no work took time.
pub(crate) const INSTANT_WORK: &str = "work takes no time";

/// The longest extension of any run. A long outage needs most of it, with its time to recover.
const LONGEST_PAUSE: Duration = Duration::from_hours(12);
/// The longest extension of a seed that has a profile.
pub const LONGEST_EXTENSION: Duration = Duration::from_secs(180);

/// The values of these knobs in one run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Timing {
    pub(crate) extension: Duration,
    extends_holds: bool,
    respite: Duration,
    pub(crate) seeds_per_start: Option<u64>,
    pub(crate) is_prompt: bool,
}

impl Timing {
    pub(crate) fn of(strategy: Option<&Strategy>, plan: &[Deviation]) -> Timing {
        let Some(strategy) = strategy else {
            return Timing { extension: Deviation::extension(plan), ..Timing::default() };
        };
        let unlearned = value_of(UNLEARNED, plan);
        Timing {
            extension: Deviation::extension(plan),
            extends_holds: value_of(EXTENSION_WITH_HOLDS, plan).is_some(),
            respite: Duration::from_millis(value_of(RESPITE, plan).unwrap_or(0)).min(LONGEST),
            seeds_per_start: unlearned
                .or(value_of(SEEDS_PER_START, plan))
                .map(|seeds| seeds.max(1)),
            is_prompt: strategy.is_prompt && unlearned.is_none(),
        }
    }
}

fn value_of<R>(name: &str, plan: &[Deviation<R>]) -> Option<u64> {
    plan.iter().find_map(|deviation| match deviation {
        Deviation::Knob(knob) if knob.name == name => Some(knob.value),
        _ => None,
    })
}

impl<R> Deviation<R> {
    /// The time by which a list lengthens the fault phase.
    #[doc(hidden)]
    pub fn extension(all: &[Self]) -> Duration {
        let millis = value_of(EXTENSION, all).or_else(|| value_of(EXTENSION_WITH_HOLDS, all));
        Duration::from_millis(millis.unwrap_or(0)).min(LONGEST_PAUSE)
    }

    /// The end of the fault phase in the run of a list.
    #[doc(hidden)]
    pub fn end_of_faults(all: &[Self], settings: &Settings) -> Duration {
        settings.storm + Deviation::extension(all)
    }
}

impl Deviation {
    /// Lengthens the fault phase of a list that has an [extension](Tuned::extension).
    pub(crate) fn extend(all: &mut [Self], by: Duration) {
        for deviation in all {
            if let Deviation::Knob(knob) = deviation
                && knob.is_extension()
            {
                knob.value += by.as_millis() as u64;
            }
        }
    }

    /// Moves the requests of a list that follow the `end` of the faults, and the end of its run with them.
    #[doc(hidden)]
    pub fn postpone_last_requests(all: &mut Vec<Self>, end: Duration, by: Duration) {
        times_of_requests(all).filter(|at| **at > end).for_each(|at| *at += by);
        all.push(Deviation::Knob(Tuned { name: RESPITE.to_owned(), value: by.as_millis() as u64 }));
    }
}

impl Tuned {
    /// The knob that lengthens the fault phase.
    pub(crate) fn extension(by: Duration, planner: &mut Planner) -> Tuned {
        Tuned { name: planner.name(EXTENSION), value: by.as_millis() as u64 }
    }

    /// The knobs by which a search passes the extension of its fault phase, and its profile, to a replay.
    pub(crate) fn of_search(
        (extension, extends_holds): (Duration, bool),
        profile: Option<&Profile>,
    ) -> impl Iterator<Item = Deviation> + use<> {
        let name = if extends_holds { EXTENSION_WITH_HOLDS } else { EXTENSION };
        let extension = Tuned { name: name.to_owned(), value: extension.as_millis() as u64 };
        let bounds = profile.map_or_else(Vec::new, |it| it.bounds.clone());
        [extension].into_iter().chain(bounds).filter(|it| it.value > 0).map(Deviation::Knob)
    }

    /// A [lower bound](Profile::bounds), with a unit such as "successes of `buy`".
    #[doc(hidden)]
    pub fn bound(value: u64, unit: &str) -> Tuned {
        Tuned { name: format!("{BOUND}{unit}"), value }
    }

    /// Lets no work [take time](crate::internal::AnyHooks::times_work), so that an older log keeps its run.
    #[doc(hidden)]
    pub fn instant_work() -> Tuned {
        Tuned { name: INSTANT_WORK.to_owned(), value: 1 }
    }

    /// True if it has no effect before the faults end, so that runs with and without it can share their start.
    #[doc(hidden)]
    pub fn changes_only_end(&self) -> bool {
        self.is_extension() || self.name == RESPITE || self.is_bound()
    }

    fn is_extension(&self) -> bool {
        [EXTENSION, EXTENSION_WITH_HOLDS].contains(&&*self.name)
    }

    /// True if it is a fact of the fault-free run that a checker needs, and so no cause of a failure.
    #[doc(hidden)]
    pub fn is_bound(&self) -> bool {
        self.name.starts_with(BOUND)
    }

    /// True if it only keeps a log as it was. Stories leave it out.
    pub(crate) fn keeps_log(&self) -> bool {
        [SEEDS_PER_START, UNLEARNED, INSTANT_WORK].contains(&&*self.name)
    }

    /// Describes a knob of this module.
    pub(crate) fn timing_in_words(&self) -> Option<String> {
        match self.name.as_str() {
            name if let Some(unit) = name.strip_prefix(BOUND) => {
                Some(format!("the fault-free run has at least {} {unit}", self.value))
            }
            EXTENSION | EXTENSION_WITH_HOLDS => Some(format!(
                "the fault phase is {} longer",
                span_in_words(Duration::from_millis(self.value))
            )),
            INSTANT_WORK => Some("work takes no time, as when the log was made".to_owned()),
            _ => self
                .keeps_log()
                .then(|| "the run starts and ends as when its log was made".to_owned()),
        }
    }
}

impl Strategy {
    /// The knob that a log needs to replay exactly, by the number of seeds per start that it has `stored`.
    pub fn knob_for_log<R>(
        &self,
        stored: Option<u32>,
        now: u32,
        plan: &[Deviation<R>],
    ) -> Option<Tuned> {
        let (name, then) = match stored {
            Some(then) => (SEEDS_PER_START, then),
            None => (UNLEARNED, if self.has_chosen_sharing { now } else { 1 }),
        };
        let differs = then != now || stored.is_none() && self.is_prompt;
        let has_knob = value_of(SEEDS_PER_START, plan).or(value_of(UNLEARNED, plan)).is_some();
        (differs && !has_knob).then(|| Tuned { name: name.to_owned(), value: then.into() })
    }
}

#[doc(hidden)]
impl<M: Machine> Cluster<M> {
    /// The time by which the fault phase of this run is longer than that of the settings.
    pub fn extension(&self) -> Duration {
        self.timing.extension
    }

    /// The part of the [extension](Cluster::extension) in which threads can be held.
    #[inline]
    pub fn extension_of_holds(&self) -> Duration {
        if self.timing.extends_holds { self.timing.extension } else { Duration::ZERO }
    }

    /// The end of the [warm-up](Scenario::warm_up).
    pub fn end_of_warm_up(&self) -> Time {
        self.warm
    }

    /// See [`Strategy::is_prompt`].
    pub fn is_prompt(&self) -> bool {
        self.timing.is_prompt
    }

    /// The [lower bound](Tuned::bound) with this unit, if the list of this run has one.
    pub fn bound(&self, unit: &str) -> Option<u64> {
        value_of(&format!("{BOUND}{unit}"), &self.plan)
    }

    /// The units of all its lower bounds.
    pub fn bounds(&self) -> impl Iterator<Item = &str> {
        self.plan.iter().filter_map(|deviation| match deviation {
            Deviation::Knob(knob) => knob.name.strip_prefix(BOUND),
            _ => None,
        })
    }

    /// The end of the faults, if last requests have begun before the system had to work again.
    pub fn early_checks(&self) -> Option<Time> {
        self.clients.last.is_early.then_some(self.heal)
    }
}

impl<S: Scenario> World<'_, S> {
    /// Sets the phases of the run by its plan.
    pub(crate) fn set_phases(&mut self) {
        let cluster = &mut self.cluster;
        cluster.timing = Timing::of(self.scenario.hooks().strategy(), &cluster.plan);
        cluster.heal = Time::ZERO + self.settings.storm + cluster.timing.extension;
        self.liveness.begin(if cluster.beyond { Time::MAX } else { cluster.heal });
    }

    /// The end of the recovery phase.
    pub(crate) fn planned_end(&self) -> Time {
        let Timing { extension, respite, .. } = self.cluster.timing;
        Time::ZERO + self.settings.whole() + extension + respite
    }
}
