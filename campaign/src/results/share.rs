use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_replay::internal::{View, as_list};
use stormglass_replay::{AnyWorld, Totals};
use stormglass_searchers::Run;
use stormglass_simulator::internal::execution::{Ask, End, Observed, RunSpec};
use stormglass_simulator::{
    Deviation, Distribution, Facts, FatalStep, Outcome, Recorded, Seeds, Signature,
};

use super::coverage::Coverage;
use super::seed_set::SeedSet;
use crate::needs::{Harsh, without_need};
use crate::options::{Options, seeds_to_discover};

/// The results of a search: of one thread, or of several together.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Share {
    pub(crate) seeds: u64,
    /// The seeds that were run.
    pub(crate) covered: SeedSet,
    pub(crate) events: u64,
    pub(crate) simulated_ns: u128,
    /// The digest of all run hashes: see [`with_chain`].
    pub(crate) chains: u64,
    #[serde(with = "as_list")]
    pub(crate) hits: BTreeMap<Signature, Hit>,
    pub(crate) sometimes: BTreeMap<String, u64>,
    pub(crate) coverage: Coverage,
    /// The seeds that showed each order of inputs. Older checkpoints have none.
    #[serde(default, with = "as_list")]
    pub(crate) orders: BTreeMap<[String; 3], Seeds>,
    pub(crate) facts: Facts,
    pub(crate) recoveries: BTreeMap<String, Distribution>,
    pub(crate) stuck_by_design: u64,
    /// Number of seeds that reached the limit of events.
    pub(crate) runaways: u64,
    /// The seeds that are compared with a second run.
    #[serde(skip)]
    pub(crate) compared: Vec<(u64, Outcome)>,
}

/// A distinct failure, with the details of its lowest seed. Seeds that meet no known failure before come first.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Hit {
    pub(crate) seed: u64,
    pub(crate) chain: u64,
    pub(crate) count: u64,
    /// It is a known defect in every seed that shows it.
    pub(crate) known: bool,
    /// Each seed that shows it has met a known failure before.
    pub(crate) follows_known: bool,
    pub(crate) detail: String,
    /// The step that never returned, if that is the failure.
    pub(crate) fatal: Option<FatalStep>,
    /// The next lowest seeds, among those that meet no known failure before.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) others: Vec<u64>,
    /// The lowest seed that is known to have no crash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) without_crash: Option<u64>,
    /// The lowest one that has no reset connection either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) without_reset: Option<u64>,
    /// The first run of the sweep that fails so. It comes before all seeds, and the details are its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) swept: Option<Run>,
    /// The first further run of the sweep for each set of operators and each searcher, the smallest sets first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) other_runs: Vec<Run>,
}

/// Number of further seeds, and of further swept runs, that are kept of a failure.
const MOST_OTHERS: usize = 7;

/// The positions of the operators and procedures that a swept run starts.
fn operators_of(run: &Run) -> BTreeSet<u32> {
    let asks = run.proposal.spec.schedule().into_iter().flat_map(|it| it.asks.iter().flatten());
    asks.filter_map(|it| if let Ask::Procedure(nth, _) = it { Some(*nth) } else { None }).collect()
}

impl Hit {
    /// The failure of one seed.
    pub(crate) fn new(seed: u64, chain: u64, detail: String) -> Hit {
        let (known, follows_known) = (false, false);
        Hit {
            seed,
            chain,
            count: 1,
            known,
            follows_known,
            detail,
            fatal: None,
            others: Vec::new(),
            without_crash: None,
            without_reset: None,
            swept: None,
            other_runs: Vec::new(),
        }
    }

    /// The flags of a short campaign that finds it again, if its sweep had this first seed.
    pub(crate) fn flags(&self, first_seed: u64) -> String {
        match &self.swept {
            // Only a campaign of many seeds has the other searchers.
            Some(run) if run.searcher > 0 => {
                let end =
                    first_seed.saturating_add(seeds_to_discover(run.position.saturating_add(1)));
                let start = if first_seed > 0 { format!("{first_seed}..") } else { String::new() };
                format!("--seeds {start}{end} --fail-fast")
            }
            Some(run) => format!("--seeds 1 --sweep {}", run.position.saturating_add(1)),
            None => format!("--seeds {}..{}", self.seed, self.seed.saturating_add(1)),
        }
    }

    /// Records its run, up to a fatal step if there is one. That confirms the run, so the world takes no kept start from now on.
    pub(crate) fn record(&self, world: &dyn AnyWorld) -> Recorded {
        world.runs().avoid_kept_starts();
        let spec = self.spec(world).ending(End::at(self.fatal.as_ref()));
        let Observed { outcome, deviations, .. } =
            world.runs().execute(&spec.borrowed(), &View::Recording).observed;
        Recorded { outcome, deviations: deviations.or(spec.list().cloned()).unwrap_or_default() }
    }

    /// The description of its run.
    pub(crate) fn spec(&self, world: &dyn AnyWorld) -> RunSpec<Vec<Deviation>> {
        match &self.swept {
            Some(run) => run.proposal.spec.with_list(|json| world.numbered(json)),
            None => RunSpec::of_seed(self.seed),
        }
    }

    /// The descriptions of its further runs that it has kept.
    pub(crate) fn further_runs(&self) -> impl Iterator<Item = RunSpec> {
        let swept = self.other_runs.iter().map(|it| it.proposal.spec.clone());
        swept.chain(self.others.iter().copied().map(RunSpec::of_seed))
    }

    /// The lowest seed that is known to have none of these faults.
    pub(crate) fn without(&self, faults: Harsh) -> Option<u64> {
        match faults {
            Harsh::Crashes => self.without_crash,
            Harsh::CrashesAndResets => self.without_reset,
        }
    }

    /// True if the failure is only counted, and does not fail a campaign with these options.
    ///
    /// A signature is known since the scenario marks it as a known defect, and then the run ends; or since the
    /// options list it, and then the run continues.
    pub(crate) fn is_known(&self, signature: &Signature, options: &Options) -> bool {
        self.known && !options.strict
            || options.known.contains(signature)
            || options.known.contains(&without_need(signature))
    }

    /// Adds it to the failures of other runs.
    pub(crate) fn add_to(self, hits: &mut BTreeMap<Signature, Hit>, signature: Signature) {
        match hits.entry(signature) {
            Entry::Vacant(place) => _ = place.insert(self),
            Entry::Occupied(mut place) => place.get_mut().merge(self),
        }
    }

    /// Adds further seeds of the same failure.
    fn merge(&mut self, mut other: Hit) {
        let order = |it: &Hit| {
            (
                it.follows_known,
                it.swept.as_ref().map_or((usize::MAX, 0), |it| (it.searcher, it.position)),
                it.seed,
            )
        };
        if order(&other) < order(self) {
            std::mem::swap(self, &mut other);
        }
        self.count += other.count;
        self.without_crash = self.without_crash.into_iter().chain(other.without_crash).min();
        self.without_reset = self.without_reset.into_iter().chain(other.without_reset).min();
        self.known &= other.known;
        self.others.extend((!other.follows_known && other.swept.is_none()).then_some(other.seed));
        self.others.extend(other.others);
        self.others.sort_unstable();
        // No seed is likely to shrink further than a swept run.
        self.others.truncate(if self.swept.is_some() { 0 } else { MOST_OTHERS });
        let runs = &mut self.other_runs;
        runs.extend(other.swept.into_iter().chain(other.other_runs));
        runs.sort_by_cached_key(|it| {
            let operators = operators_of(it);
            (operators.len(), operators, it.searcher, it.position)
        });
        runs.dedup_by_key(|it| (operators_of(it), it.searcher));
        runs.truncate(MOST_OTHERS);
    }
}

impl Share {
    /// The results of a world's searches, without their failures.
    pub(crate) fn of(totals: Totals, beyond: bool) -> Share {
        let coverage = Coverage::of(&totals);
        let Totals { counters, sometimes, recoveries, stuck_by_design, orders, .. } = totals;
        // Beyond tolerance, no `sometimes` property has to hold.
        let sometimes = sometimes.into_iter().filter(|_| !beyond);
        Share {
            sometimes: sometimes.collect(),
            coverage,
            orders,
            facts: counters,
            recoveries: recoveries.into_iter().collect(),
            stuck_by_design,
            ..Share::default()
        }
    }

    /// Adds the figures of a seed.
    pub(crate) fn count(&mut self, seed: u64, outcome: &Outcome) {
        self.seeds += 1;
        self.covered.insert(seed);
        self.events += outcome.events;
        self.simulated_ns += u128::from(outcome.time.as_nanos());
        self.chains = with_chain(self.chains, seed, outcome.chain);
    }

    /// Adds a failure.
    pub(crate) fn hit(&mut self, signature: Signature, hit: Hit) {
        hit.add_to(&mut self.hits, signature);
    }

    /// True if its figures agree with each other. Those from a damaged file may not.
    pub(crate) fn is_consistent(&self) -> bool {
        let was_run = |seed| self.covered.ranges().iter().any(|range| range.contains(&seed));
        self.seeds == self.covered.len()
            && self.simulated_ns <= u128::from(self.seeds) * u128::from(u64::MAX)
            && self
                .hits
                .values()
                .all(|hit| was_run(hit.seed) && (1..=self.seeds).contains(&hit.count))
            && self.hits.values().flat_map(|hit| &hit.others).copied().all(was_run)
            && self.recoveries.values().all(Distribution::is_consistent)
    }

    /// The largest of the counters that a merge adds.
    pub(crate) fn largest_counter(&self) -> u64 {
        [self.seeds, self.events, self.stuck_by_design, self.runaways]
            .into_iter()
            .chain(self.sometimes.values().copied())
            .chain(self.coverage.counters())
            .chain(self.orders.values().map(|seeds| seeds.count))
            .chain(self.facts.iter().map(|(_, tally)| tally.runs))
            .chain(self.recoveries.values().map(Distribution::count))
            .fold(0, u64::max)
    }

    pub(crate) fn merge(&mut self, other: Share) {
        // All fields by name, so that the compiler finds one that is forgotten.
        let Share {
            seeds,
            covered,
            events,
            simulated_ns,
            chains,
            hits,
            sometimes,
            coverage,
            orders,
            facts,
            recoveries,
            stuck_by_design,
            runaways,
            compared,
        } = other;
        self.seeds += seeds;
        self.covered = self.covered.union(&covered);
        self.events += events;
        self.simulated_ns += simulated_ns;
        self.chains = self.chains.wrapping_add(chains);
        hits.into_iter().for_each(|(signature, hit)| self.hit(signature, hit));
        for (name, count) in sometimes {
            *self.sometimes.entry(name).or_default() += count;
        }
        self.coverage.merge(coverage);
        for (order, seeds) in orders {
            self.orders.entry(order).or_default().add(seeds);
        }
        self.facts.merge(&facts);
        for (name, spans) in recoveries {
            self.recoveries.entry(name).or_default().merge(&spans);
        }
        self.stuck_by_design += stuck_by_design;
        self.runaways += runaways;
        self.compared.extend(compared);
    }
}

/// Adds the run hash of a seed to a digest of others. The order of seeds does not matter.
pub fn with_chain(digest: u64, seed: u64, chain: u64) -> u64 {
    digest.wrapping_add(chain.wrapping_mul(seed.wrapping_mul(2) | 1))
}

/// A search ends early once so many seeds did not end …
const MOST_RUNAWAYS: u64 = 4;
/// … and that was at least one of so many. Each takes as long as thousands of others, so that the
/// search would seem to hang.
const RARE: u64 = 16;

/// True if so many seeds did not end that a search ends early.
pub(crate) fn runs_away(runaways: u64, seeds: u64) -> bool {
    runaways >= MOST_RUNAWAYS && runaways.saturating_mul(RARE) >= seeds
}
