//! The data that the checker compares, and those that it leaves out.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_oracle::data::census::{Column, Quantity};
use stormglass_oracle::footprints::learning::Trials;
use stormglass_oracle::footprints::model::{Footprints, Measure, Rule};
use stormglass_oracle::gaps::Gap;
use stormglass_oracle::steps::StepId;
use stormglass_simulator::internal::{CounterKind, ScopePart};
use stormglass_simulator::{Counters, GapKind};

use super::bench::Bench;
use super::reason::Reason;
use crate::Manifest;
use crate::flows::Flows;
use crate::gaps::warn;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Extent {
    /// The tables and the calls, each with its store.
    compared: BTreeSet<(String, String)>,
    left_out: BTreeMap<String, Reason>,
    /// The reason why the study has found nothing to compare.
    nothing: Option<Nothing>,
    gaps: BTreeSet<Gap>,
    /// The columns that steps update, and whose totals differ between equal replays. Only the study needs them.
    #[serde(skip)]
    pub(super) irregular: BTreeSet<Column>,
    /// The names of `checks.ignore` that stand for no table.
    unmatched: BTreeSet<String>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Nothing {
    OldSide,
    NoDatabase,
    Unread,
    NoChange,
}

impl Extent {
    /// Two releases may rightly differ.
    pub(super) fn with_old_side() -> Extent {
        Extent { nothing: Some(Nothing::OldSide), ..Extent::default() }
    }

    pub(super) fn expiring_keys(&self) -> Vec<String> {
        let all = self.left_out.iter().filter(|(_, reason)| matches!(reason, Reason::Expiring));
        all.map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn leave_out_access_logs(&mut self, tables: BTreeSet<String>) {
        self.left_out.extend(tables.into_iter().map(|it| (it, Reason::AccessLog)));
    }

    pub(super) fn leave_out_optional(&mut self, tables: BTreeSet<String>) {
        self.compared.retain(|it| !tables.contains(&it.0));
        self.left_out.extend(tables.into_iter().map(|it| (it, Reason::Optional)));
    }

    pub(super) fn of(bench: &Bench<'_, '_>, trials: &Trials, footprints: &Footprints) -> Extent {
        let (survey, behaviour) = (&bench.survey, &bench.behaviour);
        let (mut compared, mut left_out) = (BTreeSet::new(), survey.unread.clone());
        let ignored =
            bench.manifest.checks.ignored.iter().filter(|it| !survey.unmatched.contains(*it));
        left_out.extend(ignored.map(|name| (name.clone(), Reason::Ignored)));
        let mut irregular = BTreeSet::new();
        let (changed, measured) =
            (trials.quantities(), || footprints.measures.iter().map(|it| &it.quantity));
        for (name, store) in survey.base.stores.iter().chain(&bench.latest.stores) {
            compared
                .extend(store.sizes().into_keys().map(|table| (table.to_owned(), name.clone())));
            left_out.extend(store.contents.unread.iter().map(|it| (it.clone(), Reason::Forbidden)));
            left_out
                .extend(store.contents.expiring.iter().map(|it| (it.clone(), Reason::Expiring)));
        }
        compared.extend(
            measured()
                .filter(|it| it.is_call())
                .map(|it| (it.place(), "the outside world".to_owned())),
        );
        left_out.extend(
            survey.stores.counted.iter().map(|it| (format!("the columns of {it}"), Reason::Large)),
        );
        let counts = changed.iter().filter(|it| it.column().is_none()).cloned();
        for quantity in counts.chain(trials.updated.iter().cloned().map(Quantity::Sum)) {
            let (place, owner) = (quantity.place(), quantity.owner());
            let is_counter =
                |it: &Measure| it.rule == Rule::Bookkeeping && it.quantity.owner() == owner;
            let name = match quantity {
                _ if measured().any(|it| it.place() == place) => continue,
                _ if measured().all(|it| it.owner() != owner)
                    && changed.contains(&Quantity::Rows(owner.to_owned())) =>
                {
                    owner.to_owned()
                }
                Quantity::Rows(_) if footprints.measures.iter().any(is_counter) => continue,
                Quantity::Rows(_) => format!("the rows of {owner}"),
                _ => place.clone(),
            };
            let is_restless = behaviour.restless.iter().any(|it| it.place() == place);
            let is_countable = changed.iter().any(|it| it.place() == place);
            let is_irregular = is_countable && !is_restless && name == place;
            irregular.extend(quantity.column().filter(|_| is_irregular).cloned());
            left_out.entry(name).or_insert(match () {
                () if is_restless => Reason::Restless,
                () if is_countable => Reason::Irregular,
                () => Reason::Opaque,
            });
        }
        let nothing =
            (footprints.measures.is_empty() && footprints.doubled.is_empty()).then(|| match () {
                () if left_out.values().any(Reason::is_gap) => Nothing::Unread,
                () if bench.latest.stores.is_empty() => Nothing::NoDatabase,
                () => Nothing::NoChange,
            });
        let large = survey.stores.counted.iter();
        let large = large.filter(|table| changed.iter().any(|it| it.owner() == *table));
        let gaps = large.cloned().map(Gap::LargeTable).collect();
        let mut extent = Extent {
            compared,
            left_out,
            nothing,
            gaps,
            irregular,
            unmatched: survey.unmatched.clone(),
        };
        footprints.measures.iter().for_each(|measure| extent.leave_out_some_runs(measure));
        extent
    }

    /// Notes the runs in which a measure is not compared.
    fn leave_out_some_runs(&mut self, measure: &Measure) {
        let runs = [
            (measure.is_bookkeeping(), "after a failed step", Reason::Bookkeeping),
            (!measure.bears_repetitions, "after a failed or doubled request", Reason::Repetitions),
            (measure.is_length, "after many replays", Reason::LongLists),
        ];
        for (_, runs, reason) in runs.into_iter().filter(|(applies, ..)| *applies) {
            self.left_out.insert(format!("{} {runs}", measure.quantity.place()), reason);
        }
    }

    /// Notes the columns of compared tables in which steps only add numbers with their new rows.
    pub(super) fn leave_out_new_numbers(&mut self, trials: &Trials, footprints: &Footprints) {
        let measured = || footprints.measures.iter().map(|it| &it.quantity);
        for sum in trials.quantities().into_iter().filter(Quantity::is_sum) {
            if measured().any(|it| it.owner() == sum.owner()) && measured().all(|it| *it != sum) {
                self.left_out.entry(sum.place()).or_insert(Reason::NewNumbers);
            }
        }
    }

    pub(super) fn leave_out_irregular(&mut self, quantity: &Quantity) {
        self.left_out.insert(quantity.subject(), Reason::Irregular);
    }

    pub(super) fn add_gaps(&mut self, gaps: impl Iterator<Item = Gap>) {
        self.gaps.extend(gaps);
    }

    pub(super) fn leave_out_late_work(&mut self) {
        self.left_out.insert("late background work".to_owned(), Reason::LateWork);
    }

    /// Notes that the texts or the values of some columns are compared, although no count of them is.
    pub(super) fn add_columns(&mut self, columns: impl Iterator<Item = Column>) {
        let names = BTreeSet::from_iter(columns.map(|it| it.to_string()));
        self.left_out.retain(|name, reason| {
            !names.contains(name)
                || !matches!(reason, Reason::Irregular | Reason::Opaque | Reason::NewNumbers)
        });
    }

    pub(super) fn leave_out_high_limit(&mut self, operation: &str) {
        self.left_out.insert(format!("any limit of {operation}"), Reason::HighLimit);
    }

    pub(super) fn leave_out_stock(&mut self, stock: &Quantity) {
        self.left_out.insert(format!("the last unit of {}", stock.place()), Reason::FixedStock);
    }

    pub(super) fn leave_out_burst(&mut self, operation: &str) {
        self.left_out.insert(format!("a burst of {operation}"), Reason::SlowStep);
    }

    pub(crate) fn leave_out_for_own_checks(&mut self, name: String) {
        self.left_out.insert(name, Reason::OwnChecks);
    }

    /// Notes the calls that have repeated an idempotency key, unless each replay has had an effect of its own.
    pub(super) fn leave_out_repeated(&mut self, patterns: Vec<String>, trials: &Trials) {
        let effects = BTreeSet::from_iter(trials.quantities().iter().map(Quantity::place));
        self.left_out.extend(
            patterns.into_iter().filter(|it| !effects.contains(it)).map(|it| (it, Reason::SameKey)),
        );
    }

    /// Notes the steps that a retry or a double click may apply twice.
    pub(super) fn leave_out_repetitions(&mut self, flows: &Flows, footprints: &Footprints) {
        let is_free = |it: &StepId| !flows.step(*it).is_read() && flows.step(*it).once().is_none();
        let steps = footprints.steps().filter(|it| footprints.adds_up(*it)).filter(is_free);
        self.left_out.extend(
            steps.map(|it| (format!("a repeated {}", flows.operation(it)), Reason::AddsUp)),
        );
    }

    pub(crate) fn leave_out_values_beside_accepted(&mut self) {
        self.left_out
            .insert("the rows and pages of runs with accepted sums".to_owned(), Reason::Accepted);
    }

    pub(crate) fn leave_out_accepted(&mut self, quantity: &Quantity) {
        self.left_out.insert(quantity.place(), Reason::Accepted);
    }

    /// Gives the true reason for a table that the campaign has accepted by itself, and for its columns.
    pub(crate) fn leave_out_wrong(&mut self, table: String) {
        let is_column = |name: &str| name.rsplit_once('.').is_some_and(|it| it.0 == table);
        self.left_out
            .retain(|name, reason| !matches!(reason, Reason::Accepted) || !is_column(name));
        self.left_out.insert(table, Reason::Wrong);
    }

    /// Forgets the tables of which no quantity is compared.
    pub(crate) fn keep_compared(&mut self, footprints: &Footprints) {
        self.compared
            .retain(|(name, _)| footprints.measures.iter().any(|it| it.quantity.owner() == name));
    }

    /// Adds it to the scope of a run. A campaign that compares nothing fails, unless its manifest expects that.
    pub(crate) fn count(&self, manifest: &Manifest, counters: &mut Counters) {
        self.gaps.iter().for_each(|gap| gap.count(counters));
        for name in &self.unmatched {
            let text =
                format!("no table and no group of nodes has the name `{name}` of `checks.ignore`");
            counters.raise(CounterKind::Warning(&text));
        }
        self.compared
            .iter()
            .for_each(|(name, store)| counters.raise(ScopePart::Compared.of(name, store)));
        self.left_out
            .iter()
            .for_each(|(name, it)| counters.raise(ScopePart::LeftOut.of(name, &it.to_string())));
        let mut gaps = self.left_out.iter().filter(|it| it.1.is_gap()).map(|it| it.0);
        match (gaps.next(), gaps.count()) {
            (None, _) => {}
            (Some(first), 0) => {
                warn(counters, GapKind::Uncompared, &format!("the comparison lacks {first}"))
            }
            (Some(first), others) => warn(
                counters,
                GapKind::Uncompared,
                &format!("the comparison lacks {first} and {others} more"),
            ),
        }
        match (self.nothing, self.problem(manifest)) {
            (None, _) => {}
            (Some(Nothing::OldSide), _) => warn(
                counters,
                GapKind::Uncompared,
                "no data and no answers are compared, since the deploy changes the code",
            ),
            (_, None) => {
                counters.raise(ScopePart::LeftOut.of("all data", "`checks.stores` is empty"))
            }
            (_, Some(problem)) => {
                warn(counters, GapKind::Uncompared, &problem);
                counters.raise(CounterKind::Unjudged(&problem));
            }
        }
    }

    /// The reason why a campaign would compare no data, unless the manifest expects that.
    pub(crate) fn problem(&self, manifest: &Manifest) -> Option<String> {
        let reason = match self.nothing? {
            Nothing::OldSide => return None,
            _ if manifest.checks.stores.as_ref().is_some_and(Vec::is_empty) => return None,
            Nothing::Unread => "they cannot be read (name a login in `checks.stores`",
            Nothing::NoDatabase => "no database was found (name a server in `checks.stores`",
            Nothing::NoChange => {
                "no flow changes a database in the same way each time (record one that adds something"
            }
        };
        Some(format!(
            "no data are compared, since {reason}, or write `stores = []` in [checks] to test without data)"
        ))
    }
}
