//! Functions for logs that contain the requests themselves instead of their numbers.

use std::rc::Rc;

use stormglass_simulator::{Deviation, RequestOf, Scenario};

use crate::dynamic::typed::TypedWorld;
use crate::log::format::LogOf;
use crate::matching::repair::RepairedLog;
use crate::matching::replay::Comparison;
use crate::matching::verdict::Verdict;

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
/// and effects that they originally affected, or get a margin. Then the verdict is at best
/// [drifted](Verdict::Drifted).
pub fn replay<S: Scenario>(scenario: &S, log: &LogOf<S>) -> Comparison<RequestOf<S>> {
    let world = Rc::new(TypedWorld::new(scenario));
    let numbered = world.any().replay_log(&world.numbered(log));
    Comparison {
        verdict: numbered.verdict,
        outcome: numbered.outcome,
        story: numbered.story,
        timeline: numbered.timeline,
        first_difference: numbered.first_difference,
        unmatched: numbered.unmatched,
        drift: numbered.drift,
        seed: numbered.seed,
        deviations: world.deviations(numbered.deviations),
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
