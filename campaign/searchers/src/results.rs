//! The stored results of the searchers' runs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_simulator::internal::Excuse;
use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::internal::steps::Way;
use stormglass_simulator::{FatalStep, LONGEST_SPAN};

/// The result of a searcher's run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Made {
    /// Its observations.
    pub observed: Observed,
    /// The step that never returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fatal: Option<FatalStep>,
    /// Its worker has died, so only its end is known. A later campaign makes it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
}

/// Results by the digests of their runs. They are all the state of a search: checkpoints, parts and ledgers keep them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Results(BTreeMap<String, Made>);

fn digest(spec: &RunSpec) -> String {
    format!("{:016x}", stormglass_machine::internal::hash_of(spec))
}

/// No type of requests has more kinds.
const MOST_KINDS: u32 = 10_000;

impl Made {
    /// True if its failure is in the baseline of the test.
    pub(crate) fn is_accepted(&self) -> bool {
        let failure = self.observed.outcome.failure.as_ref();
        matches!(
            failure.and_then(|it| Excuse::of(&it.signature().to_string())),
            Some((Excuse::Accepted, _))
        )
    }

    /// False if no run has such times or counts, which only a damaged file does. Searchers compute with them.
    pub fn is_plausible(&self) -> bool {
        let Observed { steps, requests, kinds_of_calls, .. } = &self.observed;
        let holds = steps.iter().flat_map(|it| &it.ways);
        let holds =
            holds.filter_map(|it| if let Way::Hold(lasts) = it { Some(*lasts) } else { None });
        steps.iter().map(|it| it.at).chain(holds).all(|it| it <= LONGEST_SPAN)
            && requests.iter().all(|it| it.start <= it.end.min(LONGEST_SPAN))
            && *kinds_of_calls <= MOST_KINDS
    }
}

impl Results {
    pub(crate) fn drop_damaged(&mut self) {
        self.0.retain(|_, made| made.is_plausible());
    }

    /// Removes the results of the runs that have failed.
    pub fn drop_failures(&mut self) {
        self.0.retain(|_, made| made.observed.outcome.failure.is_none());
    }

    /// Removes the [partial](Made::is_partial) results.
    pub fn drop_partial(&mut self) {
        self.0.retain(|_, made| !made.is_partial);
    }

    /// Number of the results.
    pub fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// The result of a run, if it was made.
    pub fn get(&self, spec: &RunSpec) -> Option<&Made> {
        self.0.get(&digest(spec))
    }

    pub(crate) fn get_mut(&mut self, spec: &RunSpec) -> Option<&mut Made> {
        self.0.get_mut(&digest(spec))
    }

    /// Adds a result, without its sources and its deviations. A failure has a log for those.
    pub fn add(&mut self, spec: &RunSpec, mut made: Made) {
        (made.observed.deviations, made.observed.sources) = Default::default();
        self.0.insert(digest(spec), made);
    }

    /// Adds the results of other runs.
    pub fn merge(&mut self, other: Results) {
        self.0.extend(other.0);
    }
}
