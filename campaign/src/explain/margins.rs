//! The times and durations with which a run still fails, found by bisection, and the most similar run that
//! passes.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::{Divergence, words_of};
use stormglass_simulator::{Deviation, Fate, MessageFault, span_in_words};

use super::failing::FailingLog;

/// Number of runs that look for one end of an interval.
const HALVINGS: u32 = 12;
/// Intervals are found for so many deviations, faults first.
const MOST_DEVIATIONS: usize = 8;
/// So many runs that pass are compared with the failing one.
const MOST_COMPARED: usize = 12;
/// Limit of the events of all runs.
const MOST_EVENTS: u64 = 2_000_000;

/// The interval in which a time or duration of a deviation may be, all else being equal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Margin {
    /// The deviation in words.
    pub deviation: String,
    /// `begins`, `lasts` or `late`.
    pub field: String,
    /// The shortest value with which the run fails in the same way, in seconds. Values in between may still
    /// pass.
    pub from_s: f64,
    /// The longest one; `None` if there is no limit within the fault phase.
    pub to_s: Option<f64>,
}

/// A run that passes, and differs little from one that fails.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Closest {
    /// The difference of its deviations.
    pub change: String,
    /// The first step that differs.
    pub divergence: Divergence,
}

/// A time or duration of a deviation.
#[derive(Clone, Copy)]
pub(crate) enum Field {
    Begins,
    Lasts,
    Late,
}

impl Field {
    pub(crate) const ALL: [Field; 3] = [Field::Begins, Field::Lasts, Field::Late];

    pub(crate) fn of(self, deviation: &mut Deviation) -> Option<&mut Duration> {
        match (self, deviation) {
            (Field::Begins, deviation) => deviation.at_mut(),
            (Field::Late, Deviation::Message(MessageFault { fate: Fate::Delayed { by }, .. })) => {
                Some(by)
            }
            (Field::Late, _) | (Field::Lasts, Deviation::Request { .. }) => None,
            (Field::Lasts, deviation) => deviation.lasts_mut(),
        }
    }

    /// A copy of a deviation that has this field, with another value in it.
    pub(crate) fn set(self, deviation: &Deviation, value: Duration) -> Deviation {
        let mut deviation = deviation.clone();
        *self.of(&mut deviation).expect("it has this field") = value;
        deviation
    }

    fn name(self) -> &'static str {
        match self {
            Field::Begins => "begins",
            Field::Lasts => "lasts",
            Field::Late => "late",
        }
    }
}

/// The intervals of all deviations, and the closest run that passes.
pub(super) fn find_margins(failing: &FailingLog<'_>) -> (Vec<Margin>, Option<Closest>) {
    let plan = &failing.log.deviations;
    let mut order: Vec<_> = (0..plan.len()).collect();
    order.sort_by_key(|place| matches!(plan[*place], Deviation::Request { .. }));
    order.truncate(MOST_DEVIATIONS);
    order.sort_unstable();
    let mut search = Search { failing, left: MOST_EVENTS, passing: Vec::new() };
    let mut margins = Vec::new();
    for place in order {
        let words = words_of(&plan[place], failing.world);
        for field in Field::ALL {
            margins.extend(search.margin(place, field, &words));
        }
        let mut fewer = plan.clone();
        fewer.remove(place);
        if search.passes(&fewer) == Some(true) {
            search.passing.push((format!("without this: {words}"), fewer));
        }
    }
    let passing = search.passing.into_iter().take(MOST_COMPARED);
    let runs = passing.filter_map(|(change, plan)| {
        (failing.keep_going)().then_some(())?;
        let divergence = failing.world.divergence(failing.log, &plan, failing.most)?;
        Some(Closest { change, divergence })
    });
    // The first of those that diverge latest.
    let closest = runs.reduce(|best, other| match other.divergence.alike > best.divergence.alike {
        true => other,
        false => best,
    });
    (margins, closest)
}

struct Search<'f> {
    failing: &'f FailingLog<'f>,
    /// Number of events that the next runs may have.
    left: u64,
    /// Lists that pass, with their differences in words.
    passing: Vec<(String, Vec<Deviation>)>,
}

impl Search<'_> {
    /// True if a list does not fail in the same way; `None` if no more runs are allowed.
    fn passes(&mut self, plan: &[Deviation]) -> Option<bool> {
        if self.left == 0 || !(self.failing.keep_going)() {
            return None;
        }
        let FailingLog { world, log, most, .. } = *self.failing;
        let outcome = world.replay(log.seed, plan, most).outcome;
        self.left = self.left.saturating_sub(outcome.events);
        Some(outcome.failure.is_none_or(|failure| failure.signature() != log.signature()))
    }

    fn margin(&mut self, place: usize, field: Field, words: &str) -> Option<Margin> {
        let plan = &self.failing.log.deviations;
        let value = *field.of(&mut plan[place].clone())?;
        let longest = Deviation::end_of_faults(plan, &self.failing.world.scenario().settings());
        let lowest = self.end(place, field, value, Duration::ZERO)?;
        let highest = self.end(place, field, value, longest.max(value))?;
        let passing = [lowest.1, highest.1].into_iter().flatten();
        let changes = passing.map(|other| {
            let (what, from, to) = (field.name(), span_in_words(value), span_in_words(other));
            let change = match field {
                Field::Begins => format!("{words}: {what} at {to} instead of {from}"),
                Field::Lasts => format!("{words}: {what} {to} instead of {from}"),
                Field::Late => format!("{words}: by {to} instead of {from}"),
            };
            (change, with(plan, place, field, other))
        });
        self.passing.extend(changes);
        Some(Margin {
            deviation: words.to_owned(),
            field: field.name().to_owned(),
            from_s: lowest.0.as_secs_f64(),
            to_s: highest.1.map(|_| highest.0.as_secs_f64()),
        })
    }

    /// The last value towards an end with which the run still fails, and the next one that passes. `None` if no
    /// more runs are allowed.
    fn end(
        &mut self,
        place: usize,
        field: Field,
        value: Duration,
        end: Duration,
    ) -> Option<(Duration, Option<Duration>)> {
        let plan = &self.failing.log.deviations;
        if value == end || !self.passes(&with(plan, place, field, end))? {
            return Some((end, None));
        }
        let (mut fails, mut passes) = (value, end);
        for _ in 0..HALVINGS {
            let middle = rounded((fails + passes) / 2);
            if middle == fails || middle == passes {
                break;
            }
            match self.passes(&with(plan, place, field, middle))? {
                true => passes = middle,
                false => fails = middle,
            }
        }
        Some((fails, Some(passes)))
    }
}

/// A list in which one value differs.
fn with(plan: &[Deviation], place: usize, field: Field, value: Duration) -> Vec<Deviation> {
    let mut plan = plan.to_vec();
    plan[place] = field.set(&plan[place], value);
    plan
}

/// In whole microseconds, which are short to print.
fn rounded(span: Duration) -> Duration {
    Duration::from_micros(span.as_micros() as u64)
}
