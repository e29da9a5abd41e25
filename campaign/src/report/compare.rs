//! Compares a campaign with an earlier one, and judges the differences.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_replay::{is_same_panic, write_line};
use stormglass_simulator::{NO_PANIC, Tally};

use super::chance;
use super::data::{Found, Report};
use super::recovery::Recovery;
use crate::needs::strip_need;
use crate::results::Coverage;
use crate::words::{counted, rounded, title};

/// The part of an earlier report that is compared, read from its JSON. Unknown fields are ignored.
#[derive(Clone, Debug, Deserialize)]
pub struct Earlier {
    /// The scenario.
    pub scenario: String,
    /// The planted bug, if there was one.
    #[serde(default)]
    pub planted: Option<String>,
    /// Faults went beyond what the scenario tolerates.
    #[serde(default)]
    pub beyond: bool,
    /// The first seed. Reports of earlier versions do not have it.
    #[serde(default)]
    pub first_seed: Option<u64>,
    /// Number of seeds that were run.
    pub seeds_run: u64,
    /// Events per second of real time.
    pub events_per_s: f64,
    /// The distinct failures.
    pub failures: Vec<EarlierFailure>,
    /// Number of seeds that showed each `sometimes` property.
    pub sometimes: BTreeMap<String, u64>,
    /// The states, inputs and buggify points that were reached.
    pub coverage: Coverage,
    /// The scenario's counters.
    #[serde(default)]
    pub facts: BTreeMap<String, Tally>,
    /// Expected counters that no seed has raised.
    #[serde(default)]
    pub unreached: Vec<String>,
    /// Recovery times by liveness property. Reports of earlier versions have none.
    #[serde(default)]
    pub recovery: BTreeMap<String, Recovery>,
}

/// A distinct failure of an earlier campaign.
#[derive(Clone, Debug, Deserialize)]
pub struct EarlierFailure {
    /// Property and cause, in one text.
    pub signature: String,
    /// The violation in detail.
    #[serde(default)]
    pub detail: String,
    /// Number of seeds that failed so.
    pub count: u64,
}

impl EarlierFailure {
    /// Returns true for the same failure. A panic may have moved in its file, and older reports name no needs.
    fn is(&self, now: &Found) -> bool {
        self.signature == now.signature
            || strip_need(&now.signature).is_some_and(|signature| signature == self.signature)
            || now.property == NO_PANIC
                && (strip_need(&self.signature).is_none() || strip_need(&now.signature).is_some())
                && is_same_panic((&self.signature, &self.detail), (&now.signature, &now.detail))
    }
}

/// The JSON that `campaign --json` prints: one report, or those of several scenarios.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged)]
pub enum EarlierReports {
    /// Several reports.
    Several {
        /// One for each scenario.
        scenarios: Vec<Earlier>,
    },
    /// One report.
    One(Box<Earlier>),
}

impl EarlierReports {
    /// The report of this scenario with this bug, within or beyond what it tolerates.
    pub fn of(&self, scenario: &str, planted: Option<&str>, beyond: bool) -> Option<&Earlier> {
        let all = match self {
            EarlierReports::Several { scenarios } => &scenarios[..],
            EarlierReports::One(report) => std::slice::from_ref(&**report),
        };
        let wanted = (scenario, planted, beyond);
        all.iter().find(|one| (&*one.scenario, one.planted.as_deref(), one.beyond) == wanted)
    }
}

/// The judgement of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Trend {
    /// For information: it depends on the computer, or cannot be compared.
    Same,
    /// It has become better.
    Better,
    /// It has become worse.
    Worse,
}

/// A difference between two campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Change {
    /// Its judgement.
    pub trend: Trend,
    /// A description in one sentence.
    pub what: String,
}

/// All differences between two campaigns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Changes {
    /// The scenario.
    pub scenario: String,
    /// The planted bug, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
    /// Worse if anything is worse, otherwise better if anything is better.
    pub trend: Trend,
    /// Number of failures that the earlier campaign did not find, though chance may explain that: its
    /// seeds were others, and few seeds fail.
    #[serde(skip_serializing_if = "is_zero")]
    pub undecided_failures: u64,
    /// The differences one by one.
    pub changes: Vec<Change>,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Changes {
    /// For a campaign without an earlier one: worse if it failed.
    pub fn of_new(now: &Report) -> Changes {
        let (trend, verdict) = match now.passed {
            true => (Trend::Same, "passed"),
            false => (Trend::Worse, "failed"),
        };
        let what = format!("the earlier report does not have it; it {verdict}");
        let (scenario, planted) = (now.scenario.clone(), now.planted.clone());
        let changes = vec![Change { trend, what }];
        Changes { scenario, planted, trend, undecided_failures: 0, changes }
    }
}

/// A recovery that takes longer by more than this, in percent, is worse. Times are exact to two percent.
const TOLERATED_PERCENT: f64 = 10.0;

/// Compares a campaign with an earlier one of the same scenario.
///
/// Worse are a new failure; a `sometimes` property, an expected counter, a pair of state and input kind or a
/// buggify point that is no longer reached; and a recovery whose median or 99th percentile is longer by more
/// than a tenth. Speed is printed, not judged.
///
/// If both campaigns began with the same seed, a seed that passed then and fails now is a new failure, and a
/// feature that is missing was lost, unless it was rare or there are fewer seeds. Over other seeds, campaigns
/// differ by chance. So they are compared by Fisher's exact test and by confidence intervals of the recovery
/// times: two equal campaigns differ with a probability of one in a hundred at most, all figures together.
pub fn compare(earlier: &Earlier, now: &Report) -> Changes {
    let mut comparison = Comparison::new(earlier, now);
    if earlier.seeds_run != now.seeds_run {
        let what = format!("{} then, {} now", counted(earlier.seeds_run, "seed"), now.seeds_run);
        comparison.add(Trend::Same, what);
    }
    comparison.failures();
    comparison.sometimes();
    comparison.expected();
    comparison.coverage();
    comparison.recoveries();
    let what = format!(
        "{:.0} events/s then, {:.0} now (not judged)",
        earlier.events_per_s, now.events_per_s
    );
    comparison.add(Trend::Same, what);
    let Comparison { changes, undecided_failures, .. } = comparison;
    let trend = changes.iter().map(|change| change.trend).max().unwrap_or(Trend::Same);
    let (scenario, planted) = (now.scenario.clone(), now.planted.clone());
    Changes { scenario, planted, trend, undecided_failures, changes }
}

/// A feature that fewer seeds have shown is so rare that others may have missed it by chance.
const RARELY: u64 = 10;

/// Returns true if a feature of `count` seeds would hardly be missing by chance in as many others: with other
/// code, the same seeds are other runs. A feature of less than one seed in a hundred is rare.
fn is_common(count: u64, seeds: u64) -> bool {
    count >= RARELY && count >= seeds / 100
}

/// Follows a difference that chance may explain.
const TOO_FEW: &str = "; too few seeds to tell";

/// The number of seeds that showed a feature, and how often all of them did.
#[derive(Clone, Copy)]
struct Seen {
    seeds: u64,
    times: u64,
}

impl Seen {
    fn in_seeds(seeds: u64) -> Seen {
        Seen { seeds, times: seeds }
    }
}

struct Comparison<'c> {
    earlier: &'c Earlier,
    now: &'c Report,
    /// Both began with the same seed, so that one has run all seeds of the other.
    has_same_seeds: bool,
    /// Number of features that are compared.
    features: usize,
    changes: Vec<Change>,
    undecided_failures: u64,
}

impl<'c> Comparison<'c> {
    fn new(earlier: &'c Earlier, now: &'c Report) -> Self {
        let reached = |coverage: &Coverage| coverage.pairs.len() + 2 * coverage.sites.len();
        let features = earlier.failures.len().max(now.failures.len())
            + now.sometimes.len()
            + now.reached.len()
            + now.unreached.len()
            + reached(&earlier.coverage).max(reached(&now.coverage));
        Comparison {
            earlier,
            now,
            has_same_seeds: earlier.first_seed.is_none_or(|first| first == now.first_seed),
            features,
            changes: Vec::new(),
            undecided_failures: 0,
        }
    }

    fn add(&mut self, trend: Trend, what: String) {
        self.changes.push(Change { trend, what });
    }

    /// Adds a difference that counts as this trend, unless chance explains it.
    fn add_unless_chance(&mut self, is_chance: bool, trend: Trend, what: String) {
        match is_chance {
            // Both have run the same seeds; more of them would not help.
            true if self.has_same_seeds => self.add(Trend::Same, what),
            true => self.add(Trend::Same, what + TOO_FEW),
            false => self.add(trend, what),
        }
    }

    /// Adds a feature that is gone. That counts as this trend, unless chance explains it.
    fn gone(&mut self, then: Seen, trend: Trend, what: String) {
        let (before, seeds) = (self.earlier.seeds_run, self.now.seeds_run);
        if self.has_same_seeds {
            let is_chance = seeds < before || !is_common(then.times, before);
            return self.add_unless_chance(is_chance, trend, what);
        }
        match chance::explains(then.seeds, before, seeds, self.features) {
            true if then.seeds == 0 || before == 0 => self.add(Trend::Same, what + TOO_FEW),
            true => {
                let more = chance::enough(then.seeds, before, self.features) - seeds;
                self.add(Trend::Same, format!("{what}{TOO_FEW}, {more} more would"));
            }
            false => self.add(trend, what),
        }
    }

    /// Returns true if chance explains that a feature is new.
    fn may_be_found(&self, now: Seen) -> bool {
        let (before, seeds) = (self.earlier.seeds_run, self.now.seeds_run);
        match self.has_same_seeds {
            true => !is_common(now.times, seeds),
            false => chance::explains(now.seeds, seeds, before, self.features),
        }
    }

    fn failures(&mut self) {
        let (earlier, now) = (self.earlier, self.now);
        for found in &now.failures {
            let (signature, count) = (&found.signature, found.count);
            let same = earlier.failures.iter().filter(|then| then.is(found));
            match same.min_by_key(|then| then.signature != *signature) {
                None => {
                    let what = format!("a new failure, in {}: {signature}", counted(count, "seed"));
                    // The sweep does not depend on the seeds.
                    let is_chance = now.swept_failures(found) == 0
                        && !earlier.has_run(found.seed)
                        && self.may_be_found(Seen::in_seeds(count));
                    self.undecided_failures += u64::from(is_chance);
                    self.add_unless_chance(is_chance, Trend::Worse, what);
                }
                Some(then) if then.count != count => {
                    let then = counted(then.count, "seed");
                    self.add(
                        Trend::Same,
                        format!("failed in {then} then, in {count} now: {signature}"),
                    );
                }
                Some(_) => {}
            }
        }
        for then in &earlier.failures {
            if !now.failures.iter().any(|now| then.is(now)) {
                let what = format!("no longer fails: {}", then.signature);
                self.gone(Seen::in_seeds(then.count), Trend::Better, what);
            }
        }
    }

    fn sometimes(&mut self) {
        let (earlier, now) = (self.earlier, self.now);
        let seeds = |count| counted(count, "seed");
        for (name, &count) in &now.sometimes {
            match earlier.sometimes.get(name).copied() {
                Some(before) if before == count => {}
                Some(before @ 1..) if count == 0 => {
                    let what = format!("seen in {} then, never now: {name}", seeds(before));
                    self.gone(Seen::in_seeds(before), Trend::Worse, what);
                }
                Some(0) => {
                    self.found(count, format!("never seen then, in {} now: {name}", seeds(count)))
                }
                Some(before) => {
                    let before = seeds(before);
                    self.add(Trend::Same, format!("seen in {before} then, in {count} now: {name}"));
                }
                None => {
                    self.add(Trend::Same, format!("not checked then, in {}: {name}", seeds(count)));
                }
            }
        }
        for name in earlier.sometimes.keys().filter(|name| !now.sometimes.contains_key(*name)) {
            self.add(Trend::Same, format!("no longer checked: {name}"));
        }
    }

    /// Adds a feature that both campaigns looked for, and that is seen for the first time.
    fn found(&mut self, count: u64, what: String) {
        let is_chance = !self.has_same_seeds && self.may_be_found(Seen::in_seeds(count));
        self.add_unless_chance(is_chance, Trend::Better, what);
    }

    /// Compares the counters that the scenario expects.
    fn expected(&mut self) {
        let (earlier, now) = (self.earlier, self.now);
        let runs =
            |facts: &BTreeMap<String, Tally>, name| facts.get(name).map_or(0, |fact| fact.runs);
        let seeds = |count| counted(count, "seed");
        for name in &now.unreached {
            let before = runs(&earlier.facts, name);
            if before > 0 {
                let what =
                    format!("expected, reached in {} then, never now: {name}", seeds(before));
                self.gone(Seen::in_seeds(before), Trend::Worse, what);
            }
        }
        for name in now.reached.iter().filter(|name| earlier.unreached.contains(name)) {
            let count = runs(&now.facts, name);
            let what = format!("expected, never reached then, in {} now: {name}", seeds(count));
            self.found(count, what);
        }
    }

    fn coverage(&mut self) {
        let (then, now) = (covered(&self.earlier.coverage), covered(&self.now.coverage));
        for (name, &seen) in then.iter().filter(|(name, _)| !now.contains_key(*name)) {
            self.gone(seen, Trend::Worse, format!("no longer reached: {name}"));
        }
        for (name, &seen) in now.iter().filter(|(name, _)| !then.contains_key(*name)) {
            let is_chance = self.may_be_found(seen);
            self.add_unless_chance(is_chance, Trend::Better, format!("newly reached: {name}"));
        }
    }

    fn recoveries(&mut self) {
        let (earlier, now) = (self.earlier, self.now);
        let are_same = earlier.first_seed.is_none()
            || self.has_same_seeds && earlier.seeds_run == now.seeds_run;
        for (name, recovery) in &now.recovery {
            let Some(before) = earlier.recovery.get(name) else {
                self.add(Trend::Same, format!("not measured then: recovery until {name}"));
                continue;
            };
            let figures = [
                (
                    "median",
                    (before.median_s, recovery.median_s),
                    Some((before.median_between_s, recovery.median_between_s)),
                ),
                (
                    "99 %",
                    (before.p99_s, recovery.p99_s),
                    Some((before.p99_between_s, recovery.p99_between_s)),
                ),
                ("longest", (before.max_s, recovery.max_s), None),
            ];
            for (figure, (then, now), judged) in figures.into_iter().filter(|it| it.1.0 != it.1.1) {
                let trend = if now > then { Trend::Worse } else { Trend::Better };
                let is_far = (now - then).abs() > then * TOLERATED_PERCENT / 100.0;
                let (then, now) = (rounded(then), rounded(now));
                let what = format!("recovery, {figure}: {then} then, {now} now: {name}");
                match judged.filter(|_| is_far) {
                    None => self.add(Trend::Same, what),
                    Some((then, now)) if !are_same && then.overlaps(now) => {
                        self.add(Trend::Same, what + TOO_FEW);
                    }
                    Some(_) => self.add(trend, what),
                }
            }
        }
    }
}

impl Earlier {
    /// Returns true if the campaign has run this seed, or if its first seed is unknown.
    fn has_run(&self, seed: u64) -> bool {
        self.first_seed
            .is_none_or(|first| (first..first.saturating_add(self.seeds_run)).contains(&seed))
    }
}

/// The pairs of state and input kind and the buggify points that were reached, and the points that fired.
fn covered(coverage: &Coverage) -> BTreeMap<String, Seen> {
    let mut all = BTreeMap::new();
    for (pair, &times) in &coverage.pairs {
        let seeds = coverage.pair_seeds.get(pair).copied().unwrap_or_default();
        all.insert(pair.clone(), Seen { seeds, times });
    }
    for (site, tally) in &coverage.sites {
        let seeds = coverage.site_seeds.get(site).copied().unwrap_or_default();
        let reached = Seen { seeds: seeds.reached, times: tally.reached };
        let fired = Seen { seeds: seeds.fired, times: tally.fired };
        all.extend([
            (format!("buggify point {site}"), reached),
            (format!("buggify point {site}, fired"), fired),
        ]);
    }
    all.retain(|_, seen| seen.times > 0);
    all
}

impl fmt::Display for Changes {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = match self.trend {
            Trend::Same | Trend::Better if self.undecided_failures > 0 => {
                "fails in another way than the earlier campaign, in too few seeds to tell whether it is \
                 worse"
            }
            Trend::Worse => "WORSE than the earlier campaign",
            Trend::Better => "better than the earlier campaign",
            Trend::Same => "no worse than the earlier campaign",
        };
        write_line!(out, "{}: {verdict}", title(&self.scenario, self.planted.as_deref()))?;
        for Change { trend, what } in &self.changes {
            let mark = match trend {
                Trend::Worse => "WORSE",
                Trend::Better => "better",
                Trend::Same => "",
            };
            write_line!(out, "  {mark:6}  {what}")?;
        }
        Ok(())
    }
}
