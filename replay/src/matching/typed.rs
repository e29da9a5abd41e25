//! Functions for logs that contain the requests themselves instead of their numbers.

use std::rc::Rc;

use stormglass_simulator::{Deviation, RequestOf, Scenario};

use crate::dynamic::world::TypedWorld;
use crate::log::format::LogOf;
use crate::matching::repair::RepairedLog;
use crate::matching::replay::{Comparison, Verdict};
use crate::picture::drawing::Picture;

/// Result of [`repair`].
pub struct Repaired<S: Scenario> {
    /// Verdict on the given log.
    pub verdict: Verdict,
    /// Number of lists that were run.
    pub tried: u64,
    /// A log that reproduces the violation with the current code.
    pub log: Option<LogOf<S>>,
    /// True if all similar logs were tried.
    pub exhausted: bool,
}

/// Replays a log and compares the run.
///
/// If the log does not reproduce its violation as written, its deviations are moved to the steps
/// and effects that they originally affected. Then the verdict is at best
/// [drifted](Verdict::Drifted).
pub fn replay<S: Scenario>(scenario: &S, log: &LogOf<S>) -> Comparison<RequestOf<S>> {
    let world = Rc::new(TypedWorld::new(scenario));
    let Comparison {
        verdict,
        outcome,
        story,
        timeline,
        first_difference,
        unmatched,
        drift,
        seed,
        deviations,
    } = world.any().replay_log(&world.numbered(log));
    let deviations = world.deviations(deviations);
    Comparison {
        verdict,
        outcome,
        story,
        timeline,
        first_difference,
        unmatched,
        drift,
        seed,
        deviations,
    }
}

/// The log of the run of these deviations. `None` if the run does not fail.
pub fn log_of<S: Scenario>(
    scenario: &S,
    seed: u64,
    deviations: Vec<Deviation<RequestOf<S>>>,
) -> Option<LogOf<S>> {
    let world = Rc::new(TypedWorld::new(scenario));
    let log = world.any().log_of(seed, world.plan(&deviations), None)?;
    Some(world.typed(log))
}

/// Searches for a similar log that reproduces the violation with the current code, unless this one
/// is exact. `keep_going` gets the number of runs so far before each run.
pub fn repair<S: Scenario>(
    scenario: &S,
    log: &LogOf<S>,
    keep_going: &dyn Fn(u64) -> bool,
) -> Repaired<S> {
    let world = Rc::new(TypedWorld::new(scenario));
    let RepairedLog { verdict, tried, log, exhausted } =
        world.any().repair(&world.numbered(log), keep_going);
    Repaired { verdict, tried, log: log.map(|log| world.typed(log)), exhausted }
}

impl Picture {
    /// Replays a log and draws the run.
    pub fn of<S: Scenario>(scenario: &S, log: &LogOf<S>) -> Picture {
        let world = Rc::new(TypedWorld::new(scenario));
        Picture::of_log(&*world.any(), &world.numbered(log))
    }
}
