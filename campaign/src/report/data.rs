//! A report as data, and its verdict.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Serialize;
use stormglass_replay::Summary;
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::{Difference, Signature, Tally, UNDECIDED};

use super::novelty::Novelty;
use super::recovery::Recovery;
use crate::explain::Symptoms;
use crate::options::Options;
use crate::results::{Coverage, End, Part, Searched, SeedSet};
use crate::shrink::ShrunkSize;
use crate::tested::Tested;

/// Number of seeds from which on a `sometimes` property must be seen. Seeds that never reach a state only show that
/// it is rare. So many miss one that 1 seed in 100 reaches with a probability of less than 1 in 20,000.
const SEEDS_FOR_SOMETIMES: u64 = 1_000;
/// The same for an expected counter, which 1 seed in 1,000 raises: counters stand for the cells of whole tables.
const SEEDS_FOR_COUNTER: u64 = 10_000;

/// The result of a campaign.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The scenario.
    pub scenario: String,
    /// The planted bug, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
    /// Faults went beyond what the scenario tolerates.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub beyond: bool,
    /// The first seed.
    pub first_seed: u64,
    /// Number of seeds that were run.
    pub seeds_run: u64,
    /// The seeds that no part of a merged campaign has.
    #[serde(skip_serializing_if = "SeedSet::is_empty")]
    pub missing: SeedSet,
    /// Number of events in all runs.
    pub events: u64,
    /// Real time of the search, without shrinking. Of a merged campaign, the sum over its parts.
    pub elapsed_s: f64,
    /// Events per second of real time.
    pub events_per_s: f64,
    /// Virtual time of all runs.
    pub simulated_s: f64,
    /// A digest of the run hashes of all seeds ([`with_chain`](crate::with_chain)), in hexadecimal. It is equal in two
    /// campaigns over the same seeds if each seed was the same run in both.
    pub chains: String,
    /// It has made runs, and has no failure and nothing [missed](Report::missed) or [unjudged](Report::unjudged). It may
    /// have [gaps](crate::Scope::gaps).
    pub passed: bool,
    /// The user ended it before all seeds were run.
    pub interrupted: bool,
    /// It ended before all seeds were run, since too many of them did not end.
    pub ended_early: bool,
    /// The distinct failures. Those of executables are [ranked](Report::is_ranked).
    pub failures: Vec<Found>,
    /// Known defects that were met, and tolerated.
    pub known: Vec<Found>,
    /// Number of seeds that showed each `sometimes` property.
    pub sometimes: BTreeMap<String, u64>,
    /// For each liveness property, the time from the end of the faults until it held.
    pub recovery: BTreeMap<String, Recovery>,
    /// Number of seeds whose cluster was unrecoverable by design, so that liveness was not checked.
    pub stuck_by_design: u64,
    /// The states, inputs and buggify points that were reached.
    pub coverage: Coverage,
    /// Estimates of the behaviour that further seeds would show. None for fewer than two seeds, or if the
    /// campaign ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub novelty: Option<Novelty>,
    /// The scenario's counters.
    pub facts: BTreeMap<String, Tally>,
    /// Expected counters that some seed has raised.
    pub reached: Vec<String>,
    /// Expected counters that no seed has raised.
    pub unreached: Vec<String>,
}

/// A distinct failure.
#[derive(Clone, Debug, Serialize)]
pub struct Found {
    /// Property and cause, in one text.
    pub signature: String,
    /// The property.
    pub property: String,
    /// The violation in detail, for people.
    pub detail: String,
    /// The lowest seed that fails so. For a failure [of the sweep](Report::swept_failures), the seed of its log.
    pub seed: u64,
    /// Number of seeds that fail so, or 1 if only the sweep does.
    pub count: u64,
    /// The shrunk log.
    pub log: Option<PathBuf>,
    /// Number of deviations in the shrunk log.
    pub deviations: Option<usize>,
    /// Number of events in its run.
    pub events: Option<u64>,
    /// The size before and after shrinking.
    pub shrunk: Option<ShrunkSize>,
    /// The first step that differs, if the seed is not the same run each time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub difference: Option<Difference>,
    /// The reason if the failure could not be shrunk or its log not be written.
    pub trouble: Option<String>,
    /// Signatures of the properties that the shrunk run violates next. Failures that follow one another have
    /// probably one cause.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// Further signs by which [`Report::causes`] groups it.
    #[serde(default, skip_serializing_if = "Symptoms::is_empty")]
    pub symptoms: Symptoms,
    /// The summary of the shrunk run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub summary: Option<Summary>,
    /// The story of the shrunk run.
    #[serde(skip)]
    pub story: Vec<String>,
}

impl Found {
    /// True if the command `shrink` may make its log smaller.
    #[doc(hidden)]
    pub fn is_shrinkable(&self) -> bool {
        self.shrunk.map_or(self.property != stormglass_simulator::STEP_RETURNS, |it| !it.minimal)
    }

    pub(crate) fn new(signature: &Signature, detail: String, seed: u64, count: u64) -> Self {
        Found {
            signature: signature.to_string(),
            property: signature.property.clone(),
            detail,
            seed,
            count,
            log: None,
            deviations: None,
            events: None,
            shrunk: None,
            difference: None,
            trouble: None,
            next: Vec::new(),
            symptoms: Symptoms::default(),
            summary: None,
            story: Vec::new(),
        }
    }
}

impl Report {
    /// The report of a search whose failures have been shrunk.
    pub(crate) fn new(
        scenario: Tested<'_>,
        options: &Options,
        Searched { part: Part { share, elapsed, swept }, end, .. }: Searched,
        failures: Vec<Found>,
        known: Vec<Found>,
    ) -> Report {
        let elapsed_s = elapsed.as_secs_f64();
        let (reached, unreached) =
            scenario.expected_facts().into_iter().partition(|name| share.facts.get(name).runs > 0);
        let of_sweep = swept.map(|swept| swept.facts(&share));
        let recoveries = share.recoveries.iter();
        let mut report = Report {
            scenario: scenario.name().to_owned(),
            planted: scenario.planted.map(str::to_owned),
            beyond: options.beyond,
            first_seed: options.seeds.start,
            seeds_run: share.seeds,
            missing: SeedSet::default(),
            events: share.events,
            elapsed_s,
            events_per_s: share.events as f64 / elapsed_s.max(1e-9),
            simulated_s: share.simulated_ns as f64 / 1e9,
            chains: format!("{:016x}", share.chains),
            passed: false,
            interrupted: end == Some(End::Interrupted),
            ended_early: end == Some(End::Early),
            failures,
            known,
            sometimes: share.sometimes,
            recovery: recoveries.map(|(name, spans)| (name.clone(), spans.into())).collect(),
            stuck_by_design: share.stuck_by_design,
            coverage: share.coverage,
            novelty: (share.seeds > 1 && end != Some(End::Early) && !share.orders.is_empty())
                .then(|| Novelty::of(share.orders.into_values())),
            facts: share.facts.iter().map(|(name, tally)| (name.to_owned(), tally)).collect(),
            reached,
            unreached,
        };
        report.count_edges();
        report.keep_common_warnings();
        let seeds = report.seeds_run;
        report.facts.retain(|name, _| CounterKind::of(name).unjudged().is_none());
        // A failure ends its run before the checkers are done, and nothing needs to work beyond tolerance.
        if report.failures.is_empty() && !report.beyond {
            let in_all = Tally { runs: seeds, total: seeds, most: 1 };
            report.facts.extend(share.facts.unjudged(seeds).into_iter().map(|name| (name, in_all)));
        }
        report.facts.extend(of_sweep.into_iter().flatten());
        report.add_time_limit(end, options.seeds.end - options.seeds.start);
        report.add_missing_sweep(scenario);
        let has_swept = report.swept_runs() > 0 && !report.interrupted;
        if report.seeds_run == 0
            && has_swept
            && let Some(baseline) = scenario.baseline(options.beyond)
        {
            report.judge_by(baseline);
        }
        report.passed = (report.seeds_run > 0 || has_swept)
            && report.failures.is_empty()
            && report.unjudged().next().is_none()
            && report.missed().next().is_none()
            && report.mostly_undecided().is_none();
        report
    }

    /// True if the failures are in the order of their importance: wrong or lost data, a system that stays stuck, errors.
    /// Among equals, the failure with the mildest faults comes first.
    pub fn is_ranked(&self) -> bool {
        self.has_learned_plan()
    }

    /// The reasons why a checker has seen nothing in any seed: for example, no request has succeeded. They fail the
    /// campaign at any number of seeds.
    pub fn unjudged(&self) -> impl Iterator<Item = &str> {
        self.kinds().filter_map(|(kind, _)| kind.unjudged())
    }

    /// All counters, with their kinds.
    pub(super) fn kinds(&self) -> impl Iterator<Item = (CounterKind<'_>, Tally)> {
        self.facts.iter().map(|(name, tally)| (CounterKind::of(name), *tally))
    }

    /// The `sometimes` properties that no seed showed.
    pub fn never_seen(&self) -> impl Iterator<Item = &str> {
        self.sometimes.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name.as_str())
    }

    /// The expected states that no seed has reached, although chance does not explain that: `sometimes`
    /// properties from 1,000 seeds on, and expected counters from 10,000. They fail the campaign.
    ///
    /// Nothing is missed by a campaign that was ended early or went beyond tolerance, or by one with a planted
    /// bug, which may prevent it.
    pub fn missed(&self) -> impl Iterator<Item = &str> {
        self.unseen().filter(|(_, seeds)| self.seeds_run >= *seeds).map(|(name, _)| name)
    }

    /// The expected states that no seed has reached, and that would be [missed](Report::missed) with more seeds.
    /// Each has the number of seeds that this takes.
    pub fn inconclusive(&self) -> impl Iterator<Item = (&str, u64)> {
        self.unseen().filter(|(_, seeds)| self.seeds_run < *seeds)
    }

    /// The expected states that no seed has reached, each with the number of seeds that must reach it.
    fn unseen(&self) -> impl Iterator<Item = (&str, u64)> {
        let whole = !self.interrupted && !self.ended_early && self.seeds_run > 1;
        self.unreached_states().filter(move |_| whole)
    }

    /// Like [`unseen`](Report::unseen), also after a single seed or an early end.
    pub(super) fn unreached_states(&self) -> impl Iterator<Item = (&str, u64)> {
        let judged = self.seeds_run > 0 && !self.beyond && self.planted.is_none();
        let properties = self.never_seen().map(|name| (name, SEEDS_FOR_SOMETIMES));
        let counters = self.unreached.iter().map(|name| (name.as_str(), SEEDS_FOR_COUNTER));
        properties.chain(counters).filter(move |_| judged)
    }

    /// Number of seeds whose client history could not be checked, if these are more than half and at
    /// least ten. Then a search without a violation says little, and does not pass.
    pub fn mostly_undecided(&self) -> Option<u64> {
        // Fewer can be the rare hard seeds of a scenario, for example one that is run alone.
        const BEYOND_CHANCE: u64 = 10;
        let undecided = self.facts.get(UNDECIDED).map_or(0, |tally| tally.runs);
        (undecided > self.seeds_run / 2 && undecided >= BEYOND_CHANCE).then_some(undecided)
    }
}
