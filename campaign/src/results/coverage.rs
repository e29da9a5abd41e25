use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::SiteTally;
use stormglass_replay::Totals;

/// The states, inputs and buggify points that a campaign has reached.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Coverage {
    /// Number of inputs taken in each state.
    pub states: BTreeMap<String, u64>,
    /// Number of inputs of each kind taken in each state.
    pub pairs: BTreeMap<String, u64>,
    /// Number of times that machines came to each buggify point in a fault phase, and that it fired.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sites: BTreeMap<String, SiteTally>,
    /// Number of seeds that reached each pair.
    #[serde(default)]
    pub pair_seeds: BTreeMap<String, u64>,
    /// Number of seeds that reached each buggify point, and of those in which it fired.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub site_seeds: BTreeMap<String, SiteTally>,
}

/// Stands between a state and an input kind.
const BETWEEN: &str = " × ";

/// The name of a pair of state and input kind.
pub(crate) fn pair_name((state, kind): &(String, String)) -> String {
    format!("{state}{BETWEEN}{kind}")
}

impl Coverage {
    /// The coverage of all seeds that a world has searched.
    pub(crate) fn of(totals: &Totals) -> Self {
        let mut states = BTreeMap::new();
        for ((state, _), count) in &totals.pairs {
            *states.entry(state.clone()).or_default() += count;
        }
        let named = |pairs: &BTreeMap<_, u64>| {
            pairs.iter().map(|(pair, count)| (pair_name(pair), *count)).collect()
        };
        Coverage {
            states,
            pairs: named(&totals.pairs),
            sites: totals.sites.clone(),
            pair_seeds: named(&totals.pair_runs),
            site_seeds: totals.site_runs.clone(),
        }
    }

    /// The input kinds that were taken in a state.
    pub(crate) fn kinds(&self, state: &str) -> Vec<&str> {
        let prefix = format!("{state}{BETWEEN}");
        self.pairs.keys().filter_map(|pair| pair.strip_prefix(&prefix)).collect()
    }

    /// All its numbers.
    pub(crate) fn counters(&self) -> impl Iterator<Item = u64> {
        let Coverage { states, pairs, sites, pair_seeds, site_seeds } = self;
        let sites = sites.values().chain(site_seeds.values());
        let counts = [states, pairs, pair_seeds].into_iter().flat_map(BTreeMap::values);
        counts.copied().chain(sites.flat_map(|site| [site.reached, site.fired]))
    }

    /// Adds the coverage of other seeds.
    pub(crate) fn merge(&mut self, others: Coverage) {
        let all = [
            (&mut self.states, others.states),
            (&mut self.pairs, others.pairs),
            (&mut self.pair_seeds, others.pair_seeds),
        ];
        for (counts, others) in all {
            others.into_iter().for_each(|(name, count)| *counts.entry(name).or_default() += count);
        }
        let all = [(&mut self.sites, others.sites), (&mut self.site_seeds, others.site_seeds)];
        for (tallies, others) in all {
            for (site, SiteTally { reached, fired }) in others {
                let tally = tallies.entry(site).or_default();
                tally.reached += reached;
                tally.fired += fired;
            }
        }
    }
}
