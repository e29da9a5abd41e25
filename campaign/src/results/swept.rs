//! The results of a sweep.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::internal::as_list;
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::strategy::sweep::Sweep;
use stormglass_simulator::{Signature, Tally};

use super::share::{Hit, Share};

/// A sweep with its results so far. Its runs do not count among the seeds.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SweptPart {
    pub(crate) sweep: Sweep,
    #[serde(with = "as_list")]
    pub(crate) hits: BTreeMap<Signature, Hit>,
    pub(crate) elapsed: Duration,
    /// Number of its runs that earlier nights have made.
    pub(crate) earlier_runs: u64,
    /// The names of the counters of the [scope](crate::Scope) that its runs have raised.
    #[serde(default)]
    pub(crate) scope: BTreeSet<String>,
}

impl SweptPart {
    pub(crate) fn new(sweep: Sweep) -> SweptPart {
        let (hits, elapsed, earlier_runs, scope) = Default::default();
        SweptPart { sweep, hits, elapsed, earlier_runs, scope }
    }

    /// The names of the figures in a report.
    pub(crate) const FIGURES: [&str; 9] = [
        "requests",
        "incomplete lists",
        "steps",
        "broken steps",
        "runs",
        "runs left",
        "idle faults",
        "milliseconds",
        "runs of earlier nights",
    ];

    /// Its facts for a report. `seeds` are the results of the seeds beside it.
    pub(crate) fn facts(&self, seeds: &Share) -> Vec<(String, Tally)> {
        let (it, millis) = (self.sweep.completeness(), self.elapsed.as_millis() as u64);
        let values = [
            it.requests,
            it.unlisted,
            it.steps,
            it.broken,
            it.made,
            it.left,
            it.idle,
            millis,
            self.earlier_runs,
        ];
        let figures = Self::FIGURES
            .into_iter()
            .zip(values)
            .map(|(name, total)| (CounterKind::Sweep(name).to_string(), 1, total));
        let failing = self.hits.iter().map(|(signature, hit)| {
            let seeds = seeds.hits.get(signature).map_or(0, |it| it.count);
            (CounterKind::SweptFailure(&signature.to_string()).to_string(), seeds, hit.count)
        });
        let fact = |(name, runs, total)| (name, Tally { runs, total, most: total });
        figures
            .chain(failing)
            .chain(self.scope.iter().map(|it| (it.clone(), 1, 1)))
            .map(fact)
            .collect()
    }
}
