//! The line of a report that says how complete its sweep is.

use std::fmt::{self, Formatter};

use stormglass_simulator::Tally;
use stormglass_simulator::internal::CounterKind;

use super::data::{Found, Report};
use crate::results::{Share, SweptPart};
use crate::words::{counted, rounded};

/// The names of the figures of a sweep.
const FIGURES: [&str; 7] =
    ["requests", "steps", "broken steps", "runs", "runs left", "idle faults", "milliseconds"];

/// The facts of a report on a sweep. `seeds` are the results of the seeds beside it.
pub(super) fn facts_of_sweep(part: &SweptPart, seeds: &Share) -> Vec<(String, Tally)> {
    let (it, millis) = (part.sweep.completeness(), part.elapsed.as_millis() as u64);
    let values = [it.requests, it.steps, it.broken, it.made, it.left, it.idle, millis];
    let figures = FIGURES
        .into_iter()
        .zip(values)
        .map(|(name, total)| (CounterKind::Sweep(name).to_string(), 1, total));
    let failing = part.hits.iter().map(|(signature, hit)| {
        let seeds = seeds.hits.get(signature).map_or(0, |it| it.count);
        (CounterKind::SweptFailure(&signature.to_string()).to_string(), seeds, hit.count)
    });
    let fact = |(name, runs, total)| (name, Tally { runs, total, most: total });
    figures.chain(failing).map(fact).collect()
}

impl Report {
    fn of_sweep(&self, name: &str) -> Tally {
        self.tally(&CounterKind::Sweep(name).to_string())
    }

    fn of_swept_failure(&self, found: &Found) -> Tally {
        self.tally(&CounterKind::SweptFailure(&found.signature).to_string())
    }

    /// Number of the runs of its sweep.
    pub fn swept_runs(&self) -> u64 {
        self.of_sweep("runs").total
    }

    /// Number of the swept runs with a failure. If there is one, the log is that of the first.
    pub fn swept_failures(&self, found: &Found) -> u64 {
        self.of_swept_failure(found).total
    }

    /// The runs that have a failure, as in `2 swept runs and 1 of 20 seeds`.
    #[doc(hidden)]
    pub fn extent(&self, found: &Found) -> String {
        let seeds = |count| format!("{count} of {} seeds", self.seeds_run);
        match self.of_swept_failure(found) {
            Tally { total: 0, .. } => seeds(found.count),
            Tally { total, runs: 0, .. } => counted(total, "swept run"),
            Tally { total, runs, .. } => {
                format!("{} and {}", counted(total, "swept run"), seeds(runs))
            }
        }
    }

    pub(super) fn write_sweep(&self, out: &mut Formatter<'_>) -> fmt::Result {
        let [requests, steps, broken, made, left, idle, millis] =
            FIGURES.map(|name| self.of_sweep(name).total);
        let (all, runs) = (counted(steps, "step"), counted(made, "run"));
        let owner = match requests {
            0 => "the idle system".to_owned(),
            _ => counted(requests, "request"),
        };
        let runs =
            if idle > 0 { format!("{runs}, with {}", counted(idle, "idle fault")) } else { runs };
        let time = rounded(millis as f64 / 1e3 / made.max(1) as f64 * left as f64);
        match (made, steps, left) {
            (0, ..) => Ok(()),
            (_, 0, 0) => writeln!(out, "  sweep: no step of {owner} can have a fault"),
            (_, 0, _) => writeln!(out, "  sweep: the steps of {owner} are not listed yet"),
            (.., 0) => writeln!(
                out,
                "  sweep: each of the {all} of {owner} was broken in each way: {runs}"
            ),
            _ => writeln!(
                out,
                "  sweep: {broken} of the {all} of {owner} had all their faults: {runs}; {left} more would \
                 take about {time}"
            ),
        }
    }
}
