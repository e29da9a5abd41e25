use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::SiteTally;
use stormglass_simulator::{Counters, Distribution, Scenario, Seeds, World};

/// The results of all searches of a world.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Totals {
    /// See [`World::counters`].
    pub counters: Counters,
    /// See [`World::sometimes`].
    pub sometimes: Vec<(String, u64)>,
    /// See [`World::pairs`].
    #[serde(with = "as_list")]
    pub pairs: BTreeMap<(String, String), u64>,
    /// See [`World::pair_runs`].
    #[serde(with = "as_list")]
    pub pair_runs: BTreeMap<(String, String), u64>,
    /// See [`World::orders`].
    #[serde(with = "as_list")]
    pub orders: BTreeMap<[String; 3], Seeds>,
    /// See [`World::sites`].
    pub sites: BTreeMap<String, SiteTally>,
    /// See [`World::site_runs`].
    pub site_runs: BTreeMap<String, SiteTally>,
    /// See [`World::recoveries`].
    pub recoveries: Vec<(String, Distribution)>,
    /// See [`World::stuck_by_design`].
    pub stuck_by_design: u64,
}

impl Totals {
    pub(crate) fn of<S: Scenario>(world: &World<'_, S>) -> Totals {
        Totals {
            counters: world.counters().clone(),
            sometimes: all_named(world.sometimes()),
            pairs: pairs(world.pairs()),
            pair_runs: pairs(world.pair_runs()),
            orders: orders(world.orders()),
            sites: sites(world.sites()),
            site_runs: sites(world.site_runs()),
            recoveries: world
                .recoveries()
                .map(|(name, spans)| (name.to_owned(), spans.clone()))
                .collect(),
            stuck_by_design: world.stuck_by_design(),
        }
    }

    /// Adds the results of another world of the same scenario.
    pub(crate) fn add(&mut self, more: Totals) {
        self.counters.merge(&more.counters);
        for ((_, seen), (_, more)) in self.sometimes.iter_mut().zip(more.sometimes) {
            *seen += more;
        }
        for (counts, more) in [(&mut self.pairs, more.pairs), (&mut self.pair_runs, more.pair_runs)]
        {
            for (pair, count) in more {
                *counts.entry(pair).or_default() += count;
            }
        }
        for (order, seeds) in more.orders {
            self.orders.entry(order).or_default().add(seeds);
        }
        for (sites, more) in [(&mut self.sites, more.sites), (&mut self.site_runs, more.site_runs)]
        {
            for (name, more) in more {
                let tally = sites.entry(name).or_default();
                tally.reached += more.reached;
                tally.fired += more.fired;
            }
        }
        for ((_, spans), (_, more)) in self.recoveries.iter_mut().zip(more.recoveries) {
            spans.merge(&more);
        }
        self.stuck_by_design += more.stuck_by_design;
    }
}

/// Serializes a map as a list of pairs, since JSON has no tuples as keys.
pub mod as_list {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    /// Writes the pairs in the order of their keys.
    pub fn serialize<S: Serializer>(
        map: &BTreeMap<impl Serialize, impl Serialize>,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        to.collect_seq(map)
    }

    /// Reads the pairs in any order.
    pub fn deserialize<'de, D, K, V>(from: D) -> Result<BTreeMap<K, V>, D::Error>
    where
        D: Deserializer<'de>,
        K: Deserialize<'de> + Ord,
        V: Deserialize<'de>,
    {
        Vec::<(K, V)>::deserialize(from).map(BTreeMap::from_iter)
    }
}

// These are compiled once, and not again for each scenario.

fn all_named(counts: &[(&'static str, u64)]) -> Vec<(String, u64)> {
    counts.iter().map(|(name, count)| ((*name).to_owned(), *count)).collect()
}

fn pairs(counts: BTreeMap<(&'static str, &'static str), u64>) -> BTreeMap<(String, String), u64> {
    let owned =
        |((state, kind), count): ((&str, &str), _)| ((state.to_owned(), kind.to_owned()), count);
    counts.into_iter().map(owned).collect()
}

fn orders(orders: BTreeMap<[&'static str; 3], Seeds>) -> BTreeMap<[String; 3], Seeds> {
    orders.into_iter().map(|(order, seeds)| (order.map(str::to_owned), seeds)).collect()
}

fn sites(tallies: BTreeMap<&'static str, SiteTally>) -> BTreeMap<String, SiteTally> {
    tallies.into_iter().map(|(name, tally)| (name.to_owned(), tally)).collect()
}
