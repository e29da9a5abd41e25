//! The footprints of all steps, as a study has learned them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::data::census::{Census, Column, Quantity};
use crate::data::snapshot::Snapshot;
use crate::footprints::states::{Signs, States};
use crate::ledger::Ledger;
use crate::steps::StepId;
use crate::sums::Span;
use crate::thresholds::FEW_USERS;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Footprints {
    pub measures: Vec<Measure>,
    pub(crate) works: Vec<(StepId, Work)>,
    pub(crate) states: States,
    /// The signs in the data before the first request.
    pub(crate) first_signs: BTreeMap<String, Signs>,
    /// The patterns of all outside calls without faults.
    pub(crate) calls: BTreeSet<String>,
    /// The calls that two nodes make for one step, even without faults.
    pub doubled: Vec<(StepId, Quantity)>,
    /// The steps that are events of a provider.
    pub events: BTreeSet<StepId>,
    /// The steps that store a new token and no text of their user, and that succeed again if they are repeated.
    pub logins: BTreeSet<StepId>,
    /// The steps that make a harmful call without an idempotency key. After an error, only a person can tell its outcome.
    pub(crate) irrevocable: BTreeSet<StepId>,
    /// The patterns of the calls that have the same content for different users.
    pub(crate) alike: BTreeSet<String>,
}

/// A quantity, and the changes that steps make to it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Measure {
    pub quantity: Quantity,
    pub rule: Rule,
    /// Its amount before the first request.
    pub(crate) base: i128,
    pub(crate) effects: Vec<Effect>,
    /// It adds up the lengths of lists.
    pub is_length: bool,
    /// The effects also hold after a repeated step. The lines of an order do not, if an item gets into its cart twice.
    pub bears_repetitions: bool,
}

/// The freedom of a quantity under faults. An answered step must always make its change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rule {
    /// A failed step makes its change together with all others, or not at all.
    Exact,
    /// The same, but a surplus is no finding. A failure may leave a row in any state, and repeated calls have a
    /// checker of their own.
    Atomic,
    /// A failed step may make its change alone, and a surplus is no finding.
    AtLeast,
    /// Each attempt may make its change alone.
    Bookkeeping,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Effect {
    pub(crate) step: StepId,
    pub(crate) first: i128,
    /// The change that a repetition of the same request makes.
    pub(crate) again: i128,
    /// The position of its commit among those of the step.
    pub(crate) stage: u32,
}

/// The work of a step.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Work {
    /// The tables that it writes, also in passing.
    pub(crate) tables: BTreeSet<String>,
    /// Those that hold the item for which the user has asked, such as an order. A failure in another table may concern
    /// only a side job, such as a notification.
    pub(crate) subjects: BTreeSet<String>,
    /// Number of its commits before the answer.
    pub(crate) prompt_commits: u32,
    /// The quantities that are lower between those commits than before and after them, as when it deletes rows and adds new ones.
    pub(crate) dips: BTreeSet<Quantity>,
    /// It goes on after the answer.
    pub(crate) has_background: bool,
    /// The tables that it writes after the answer.
    pub(crate) job_tables: BTreeSet<String>,
    /// The columns whose totals it changes after the answer.
    pub(crate) job_columns: BTreeSet<Column>,
}

impl Work {
    /// Number of the rows of a table that record a failure of this work.
    pub(crate) fn failures_in(&self, table: &str, signs: &Signs) -> u32 {
        let failed = if self.tables.contains(table) { signs.failed.count } else { 0 };
        failed + if self.has_background { signs.strange } else { 0 }
    }

    /// True if a job of this work may have left the signs of a table.
    pub(crate) fn has_job_for(&self, table: &str, signs: &Signs) -> bool {
        self.job_tables.contains(table) || self.has_background && signs.strange > 0
    }
}

impl Measure {
    pub(crate) fn effect(&self, step: StepId) -> Effect {
        let own = self.effects.iter().find(|it| it.step == step);
        own.copied().unwrap_or(Effect { step, first: 0, again: 0, stage: 0 })
    }

    pub(crate) fn is_atomic(&self) -> bool {
        matches!(self.rule, Rule::Exact | Rule::Atomic)
    }

    /// True if it counts attempts or tokens.
    pub fn is_bookkeeping(&self) -> bool {
        self.rule == Rule::Bookkeeping || self.rule == Rule::AtLeast && self.quantity.is_sum()
    }

    pub(crate) fn of_answered(&self, ledger: &Ledger) -> i128 {
        self.effects.iter().map(|it| it.first * i128::from(ledger.of(it.step).answered)).sum()
    }

    /// The changes that the steps of a ledger may have made, if each request has taken effect wholly or not at all.
    pub(crate) fn allowed(&self, ledger: &Ledger) -> Span {
        self.effects.iter().fold(Span::of(self.of_answered(ledger)), |sum, it| {
            let tally = ledger.of(it.step);
            sum + Span::up_to(it.first) * tally.unanswered + Span::up_to(it.again) * tally.repeated
        })
    }
}

impl Footprints {
    /// Takes the data before the first request. Those of a run may have other random seed data than those of the study.
    pub fn begin_with(&mut self, base: &Snapshot) {
        let census = base.census();
        self.measures.iter_mut().for_each(|it| it.base = census.amount(&it.quantity));
        self.first_signs = self.states.signs(base);
    }

    /// The footprints that hold for the requests of a ledger.
    pub(crate) fn valid_for(&self, ledger: &Ledger) -> Cow<'_, Footprints> {
        let mut valid = Cow::Borrowed(self);
        let holds = |it: &Measure| {
            (it.bears_repetitions || !ledger.has_repetitions())
                && (!it.is_length || ledger.begun <= FEW_USERS)
        };
        if !self.measures.iter().all(holds) {
            valid.to_mut().measures.retain(holds);
        }
        valid
    }

    /// True if a column has lists that may have dropped their oldest items by now.
    pub(crate) fn may_be_trimmed(&self, column: &Column, ledger: &Ledger) -> bool {
        let is_its_length = |it: &Measure| it.is_length && it.quantity.column() == Some(column);
        ledger.begun > FEW_USERS && self.measures.iter().any(is_its_length)
    }

    /// The steps that make the outside calls of each pattern.
    pub fn callers(&self) -> BTreeMap<String, BTreeSet<StepId>> {
        let calls = self.measures.iter().filter(|it| it.quantity.is_call());
        let steps = |it: &Measure| it.effects.iter().map(|it| it.step).collect();
        calls.map(|it| (it.quantity.owner().to_owned(), steps(it))).collect()
    }

    /// The steps that change any data.
    pub fn steps(&self) -> impl Iterator<Item = StepId> {
        self.works.iter().map(|it| it.0)
    }

    pub(crate) fn work(&self, step: StepId) -> Option<&Work> {
        self.works.iter().find(|it| it.0 == step).map(|it| &it.1)
    }

    pub fn has_background(&self, step: StepId) -> bool {
        self.work(step).is_some_and(|it| it.has_background)
    }

    /// True if two steps write to the same table.
    pub fn share_table(&self, one: StepId, other: StepId) -> bool {
        let both = self.work(one).zip(self.work(other));
        both.is_some_and(|(one, other)| !one.tables.is_disjoint(&other.tables))
    }

    /// True if the background work of any step changes a quantity.
    pub(crate) fn is_late(&self, measure: &Measure) -> bool {
        measure.effects.iter().any(|effect| {
            let work = self.work(effect.step);
            work.is_some_and(|it| it.has_background && effect.stage >= it.prompt_commits)
        })
    }

    /// True if a step has a later commit that changes no compared quantity, as when it gives a row another parent.
    pub fn has_unseen_commit(&self, step: StepId) -> bool {
        let commits = self.work(step).map_or(0, |it| it.prompt_commits);
        (1..commits).any(|stage| self.measures.iter().all(|it| it.effect(step).stage != stage))
    }

    /// The compared rows and sums that a step lowers in passing.
    pub fn dips_of(&self, step: StepId) -> impl Iterator<Item = &Measure> {
        let work = self.work(step);
        self.measures.iter().filter(move |it| {
            it.rule == Rule::Exact && work.is_some_and(|own| own.dips.contains(&it.quantity))
        })
    }

    /// True if a step changes more than bookkeeping.
    pub fn has_lasting_effect(&self, step: StepId) -> bool {
        self.measures.iter().any(|it| it.is_atomic() && it.effect(step).first != 0)
    }

    /// True if a step adds or removes rows, or moves an amount.
    pub fn is_counted(&self, step: StepId) -> bool {
        self.measures.iter().any(|it| it.rule == Rule::Exact && it.effect(step).first != 0)
    }

    /// True if only one step of all flows writes to a table.
    pub fn has_one_writer(&self, table: &str) -> bool {
        self.works.iter().filter(|it| it.1.tables.contains(table)).count() == 1
    }

    pub fn is_exact(&self, quantity: &Quantity) -> bool {
        self.measures.iter().any(|it| it.rule == Rule::Exact && it.quantity == *quantity)
    }

    pub(crate) fn adds_rows_to(&self, table: &str) -> bool {
        self.measures.iter().any(|it| matches!(&it.quantity, Quantity::Rows(own) if own == table))
    }

    /// True if the totals have a sum or a state of a column.
    pub(crate) fn compares(&self, column: &Column) -> bool {
        self.measures.iter().any(|it| it.quantity.column() == Some(column))
    }

    pub(crate) fn counts_attempts(&self, column: &Column) -> bool {
        self.measures.iter().any(|it| it.is_bookkeeping() && it.quantity.column() == Some(column))
    }

    /// True if a request has failed, or if a job may have left the signs of a table.
    pub(crate) fn has_failure(&self, ledger: &Ledger, table: &str, signs: &Signs) -> bool {
        let mut sent = self.works.iter().filter(|(step, _)| ledger.is_sent(*step));
        ledger.failed_steps().next().is_some()
            || sent.any(|(_, work)| work.has_job_for(table, signs))
    }

    /// True if a step writes to any of some tables.
    pub fn writes_any(&self, step: StepId, tables: &BTreeSet<String>) -> bool {
        self.work(step).is_some_and(|work| !work.tables.is_disjoint(tables))
    }

    /// True if each repetition of a step is [counted](Self::is_counted), too.
    pub fn adds_up(&self, step: StepId) -> bool {
        self.measures.iter().any(|it| it.rule == Rule::Exact && it.effect(step).again != 0)
    }

    /// The changes that a whole replay of a flow makes to the databases.
    pub fn of_replay(&self, flow: usize) -> Vec<(Quantity, i128)> {
        let sum = |it: &Measure| {
            it.effects.iter().filter(|it| it.step.flow == flow).map(|it| it.first).sum()
        };
        let stored = self.measures.iter().filter(|it| it.is_atomic() && !it.quantity.is_call());
        stored.map(|it| (it.quantity.clone(), sum(it))).filter(|it| it.1 != 0).collect()
    }

    /// The part of a change that the answered steps of a ledger do not explain.
    pub fn surplus(&self, ledger: &Ledger, change: &Census) -> Vec<(Quantity, i128)> {
        let all = self
            .measures
            .iter()
            .map(|it| (it.quantity.clone(), change.amount(&it.quantity) - it.of_answered(ledger)));
        all.filter(|it| it.1 != 0).collect()
    }

    /// The footprint of a step in words, without the states of its new rows.
    pub fn changes_of(&self, step: StepId) -> impl Iterator<Item = String> {
        let is_counted = move |table: &str| {
            self.measures
                .iter()
                .any(|it| it.quantity.owner() == table && it.effect(step).first != 0)
        };
        let written = self.works.iter().filter(move |it| it.0 == step).flat_map(|it| &it.1.tables);
        let others = written.filter(move |it| !is_counted(it)).cloned();
        let counted =
            self.measures.iter().filter_map(move |it @ Measure { quantity, rule, .. }| {
                let change = Some(it.effect(step).first)
                    .filter(|it| *it != 0)
                    .map(|it| quantity.change(it))?;
                match quantity {
                    Quantity::Word(..) if *rule == Rule::AtLeast => None,
                    Quantity::Word(_, word) => {
                        Some(format!("{} = {word:?} {change}", quantity.place()))
                    }
                    Quantity::Filled(_) => Some(format!("{} set {change}", quantity.place())),
                    _ => Some(format!("{} {change}", quantity.place())),
                }
            });
        counted.chain(others)
    }

    /// The signs of faults that have appeared in each table since then.
    pub(crate) fn signs(&self, snapshot: &Snapshot) -> BTreeMap<String, Signs> {
        let mut all = self.states.signs(snapshot);
        for (table, signs) in &mut all {
            if let Some(first) = self.first_signs.get(table) {
                *signs = std::mem::take(signs).since(first);
            }
        }
        all
    }
}
