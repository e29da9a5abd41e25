//! The symptoms of a failure, by which a report groups it with others.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::{AnyWorld, Log, most_events};
use stormglass_simulator::{BOUNDED_EVENTS, Deviation, KnownFailure};

use super::margins::Field;

/// Maximum number of later violations that are listed.
const MOST_NEXT: usize = 5;
/// A violation within so many events follows another one soon.
const SOON: u64 = 20;
/// Maximum number of deviations that are removed, and of those that are moved.
const MOST_REMOVED: usize = 16;
const MOST_MOVED: usize = 8;
/// Times and durations move by the length of the run, divided by each of these.
const FRACTIONS: [u32; 4] = [4, 16, 64, 256];
/// Limit of the events of all variants.
const MOST_EVENTS: u64 = 200_000;
/// Limit of the variants if each run takes a process.
const MOST_ISOLATED: usize = 8;

/// The end of a shrunk run, and the outcomes of its variants: runs with one deviation removed or moved.
///
/// Variants have no new faults, so they seldom meet another bug. More often they show the same bug to another
/// property.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Symptoms {
    /// The last input of a node, without its values: `receives Heartbeat`.
    pub last_input: Option<String>,
    /// Signatures of the properties that the run violates soon afterwards.
    pub soon: Vec<String>,
    /// Number of variants that do not fail in the same way.
    pub variants: u64,
    /// Number of those that fail with each other signature, about as late as the shrunk run or later.
    pub instead: BTreeMap<String, u64>,
}

impl Symptoms {
    /// Runs the variants of a log, as long as `keep_going` returns true.
    pub(crate) fn of(world: &dyn AnyWorld, log: &Log, keep_going: &dyn Fn() -> bool) -> Symptoms {
        let timeline = world.timeline_of(log.seed, &log.deviations, None);
        let steps = timeline.steps();
        let last_input = steps.iter().rev().find_map(|step| timeline.input_of(step.number));
        let soon = next_violations(world, log, log.expected.event.saturating_add(SOON), keep_going);
        let mut symptoms =
            Symptoms { last_input: last_input.map(str::to_owned), soon, ..Symptoms::default() };
        let length = Duration::from_secs_f64(steps.last().map_or(0.0, |step| step.time_s));
        let most = world.scenario().isolation().map_or(usize::MAX, |_| MOST_ISOLATED);
        let mut events = 0;
        for plan in variants(&log.deviations, length).take(most) {
            if events >= MOST_EVENTS || !keep_going() {
                break;
            }
            events += symptoms.add(world, log, &plan);
        }
        symptoms
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Symptoms::default()
    }

    /// Runs a variant and counts its outcome. Returns the number of its events.
    fn add(&mut self, world: &dyn AnyWorld, log: &Log, plan: &[Deviation]) -> u64 {
        let outcome = world.replay(log.seed, plan, most_events(log.expected.event)).outcome;
        if outcome.failure.as_ref().is_some_and(|failure| log.expected.is_of(failure)) {
            return outcome.events;
        }
        self.variants += 1;
        // A much earlier violation ends the run before it comes to this bug.
        if let Some(failure) = outcome.failure
            && failure.property != BOUNDED_EVENTS
            && failure.event >= log.expected.event - log.expected.event / 10
        {
            *self.instead.entry(failure.signature().to_string()).or_default() += 1;
        }
        outcome.events
    }
}

/// The variants of a plan whose run has this length.
fn variants(plan: &[Deviation], length: Duration) -> impl Iterator<Item = Vec<Deviation>> {
    let replaced =
        |place: usize, by: &[Deviation]| [&plan[..place], by, &plan[place + 1..]].concat();
    let removed = (0..plan.len()).take(MOST_REMOVED).map(move |place| replaced(place, &[]));
    let moved = (0..plan.len()).rev().take(MOST_MOVED).flat_map(move |place| {
        moves(&plan[place], length).into_iter().map(move |moved| replaced(place, &[moved]))
    });
    removed.chain(moved)
}

/// Copies of a deviation that are earlier, later, shorter or longer.
fn moves(deviation: &Deviation, length: Duration) -> Vec<Deviation> {
    let mut moves = Vec::new();
    for field in Field::ALL {
        let Some(value) = field.of(&mut deviation.clone()).copied() else { continue };
        let distances = FRACTIONS.iter().map(|fraction| length / *fraction);
        let values = distances.flat_map(|by| [value.checked_sub(by), value.checked_add(by)]);
        let others = values.flatten().filter(|other| *other != value);
        moves.extend(others.map(|other| field.set(deviation, other)));
    }
    moves
}

/// The signatures of the next violations of a log's run within so many events, if each one before is a known failure.
pub(crate) fn next_violations(
    world: &dyn AnyWorld,
    log: &Log,
    most: u64,
    keep_going: &dyn Fn() -> bool,
) -> Vec<String> {
    let (mut plan, mut known) = (log.deviations.clone(), log.signature());
    let mut next = Vec::new();
    while next.len() < MOST_NEXT && keep_going() {
        plan.push(Deviation::KnownFailure(KnownFailure(known.clone())));
        let failure = world.replay(log.seed, &plan, most).outcome.failure;
        // A panic and the bounds of events end a run all the same.
        let Some(failure) = failure.filter(|failure| failure.property != known.property) else {
            break;
        };
        known = failure.signature();
        next.push(known.to_string());
    }
    next
}
