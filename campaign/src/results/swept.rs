//! The results of the searchers.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_replay::internal::as_list;
use stormglass_searchers::{Claim, Depth, Pass, Places, Progress, Results, Tried};
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::{Signature, Tally};

use super::share::{Hit, Share};

/// The results of the searchers so far. Their runs do not count among the seeds.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct SweptPart {
    /// The other fields follow from these, apart from the times.
    pub(crate) results: Results,
    pub(crate) progress: Progress,
    pub(crate) table: Vec<Tried>,
    #[serde(with = "as_list")]
    pub(crate) hits: BTreeMap<Signature, Hit>,
    pub(crate) elapsed: Duration,
    /// Number of the runs that earlier nights have made.
    pub(crate) earlier_runs: u64,
    /// The names of the counters of the [scope](crate::Scope) that the runs have raised.
    pub(crate) scope: BTreeSet<String>,
    pub(crate) depth: Depth,
    /// See [`System::first_seed`](stormglass_searchers::System::first_seed).
    #[serde(default)]
    pub(crate) first_seed: u64,
    /// The tables that are wrong without faults. Their commits get no faults.
    #[serde(default)]
    pub(crate) wrong_tables: Vec<String>,
    /// The types of requests whose results are all from the cache.
    pub(crate) skipped: BTreeSet<Option<u32>>,
    /// The signatures of the failures that only runs have shown which the reduced sweep omits.
    pub(crate) missed: BTreeSet<String>,
}

impl SweptPart {
    /// Adds the results of another part. Only a scheduler can then count the runs, since parts share some.
    pub(crate) fn merge(&mut self, other: SweptPart) {
        // Parts of several campaigns count the random runs of the first campaign, whatever the order of their files.
        if self.results.count() == 0 || other.first_seed < self.first_seed {
            self.first_seed = other.first_seed;
        }
        self.results.merge(other.results);
        (self.depth, self.wrong_tables) = (other.depth, other.wrong_tables);
        other.hits.into_iter().for_each(|(it, hit)| _ = self.hits.entry(it).or_insert(hit));
        self.elapsed = self.elapsed.saturating_add(other.elapsed);
        self.scope.extend(other.scope);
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

    /// The figure of the steps that only seeds have reached.
    pub(crate) const DISCOVERED: &str = "discovered steps";
    /// The same for the steps at which samples hold a thread.
    pub(crate) const HELD: &str = "steps for holds";
    /// The figure of the stress tests.
    pub(crate) const STRESS_TESTS: &str = "stress tests";
    /// The figure of the sweep of cancellations.
    pub(crate) const WITH_CANCELLATIONS: &str = "runs with cancellations";
    /// The figures of the sweep of schedules.
    pub(crate) const PLACES: [&str; 4] =
        ["places for switches", "tried places", "shared places", "tried shared places"];
    /// The further figures of a reduced sweep.
    pub(crate) const OF_REDUCTION: [&str; 3] = ["probes", "omitted runs", "milliseconds left"];
    /// The figures of each of its types of requests. The name of the type follows `of`.
    pub(crate) const OF_REQUEST: [&str; 13] = [
        "commits",
        "writes",
        "outside calls",
        "files",
        "shared steps",
        "unfaulted statements",
        "resets",
        "errors",
        "crashes",
        "races",
        "runs left",
        "failing runs",
        "skips",
    ];
    /// The beginning of the name of a failure that only samples show.
    pub(crate) const MISSED: &str = "missed by the reduction: ";

    /// The names of the figures of a pass: its runs so far, and those that are left.
    pub(crate) fn of_pass(pass: Pass) -> [String; 2] {
        ["runs", "runs left"].map(|figure| format!("{figure} in pass {}", pass as usize + 1))
    }

    /// The figures of a reduced sweep, with their names.
    fn figures_of_reduction(&self) -> Vec<(String, u64)> {
        let Progress { coverage, probes, samples, weights: [made, left], unsettled, .. } =
            &self.progress;
        let time = (self.elapsed.as_millis() as u64).saturating_mul(*left) / made.max(&1);
        let own = Self::OF_REDUCTION.map(str::to_owned).into_iter().zip([*probes, *samples, time]);
        let of_request = |it: &Claim| {
            let [left, failing] = unsettled.get(&it.request).copied().unwrap_or_default();
            let (names, skips) = (
                Self::OF_REQUEST.map(|figure| format!("{figure} of {}", it.name)),
                self.skipped.contains(&Some(it.request)).into(),
            );
            let (effects, faults) = (
                [it.commits, it.writes, it.calls, it.files, it.shared, it.unfaulted],
                [it.resets, it.errors, it.crashes, it.races],
            );
            names.into_iter().zip(effects.into_iter().chain(faults).chain([left, failing, skips]))
        };
        let passes = Pass::ALL.into_iter().zip(self.progress.passes);
        let passes = passes.flat_map(|(pass, runs)| Self::of_pass(pass).into_iter().zip(runs));
        let all = own.chain(passes).chain(coverage.claims.iter().flat_map(of_request));
        all.filter(|_| !coverage.claims.is_empty()).collect()
    }

    /// Its facts for a report. `seeds` are the results of the seeds beside it.
    pub(crate) fn facts(&self, seeds: &Share) -> Vec<(String, Tally)> {
        let (it, millis) = (&self.progress, self.elapsed.as_millis() as u64);
        let values = [
            it.coverage.requests,
            it.coverage.unlisted,
            it.steps,
            it.broken,
            it.made,
            it.left,
            it.idle,
            millis,
            self.earlier_runs,
        ];
        let figures = Self::FIGURES.map(str::to_owned).into_iter().zip(values);
        let sampled = [
            (Self::DISCOVERED, it.coverage.discovered),
            (Self::HELD, it.coverage.held),
            (Self::STRESS_TESTS, it.coverage.stress_tests),
            (Self::WITH_CANCELLATIONS, it.coverage.with_cancellations),
        ];
        let Places { passed, tried, shared } = it.coverage.places;
        let places = Self::PLACES.into_iter().zip([passed, tried, shared[0], shared[1]]);
        let sampled = sampled
            .into_iter()
            .chain(places)
            .filter(|it| it.1 > 0)
            .map(|it| (it.0.to_owned(), it.1));
        let missed = self.missed.iter().map(|it| (format!("{}{it}", Self::MISSED), 1));
        let figures = figures.chain(sampled).chain(missed).chain(self.figures_of_reduction());
        let figures =
            figures.map(|(name, total)| (CounterKind::Sweep(&name).to_string(), 1, total));
        let failing = self.hits.iter().map(|(signature, hit)| {
            let seeds = seeds.hits.get(signature).map_or(0, |it| it.count);
            (CounterKind::SweptFailure(&signature.to_string()).to_string(), seeds, hit.count)
        });
        let fact = |(name, runs, total)| (name, Tally { runs, total, most: total });
        figures
            .chain(failing)
            .chain(self.scope.union(&it.coverage.gaps).map(|name| (name.clone(), 1, 1)))
            .map(fact)
            .collect()
    }
}
