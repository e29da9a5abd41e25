//! Finds the quantities whose footprints add up.
//!
//! Each trial without faults is a test of the footprints. A quantity that fails one is masked: it is a time, an id, a log,
//! or it depends on the order of the flows.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_flows::Replay;
use stormglass_outside::{MAIL, Repetition};

use crate::data::census::{Census, Column, ONE, Quantity};
use crate::data::snapshot::{Change, Snapshot, made_by_two_nodes};
use crate::footprints::commits::Behaviour;
use crate::footprints::model::{Effect, Footprints, Measure, Rule};
use crate::footprints::states::{States, Vocabulary};
use crate::ledger::Ledger;
use crate::steps::StepId;
use crate::sums::{Span, UNBOUNDED};

/// The changes of the data in the trials so far, each from one state of rest to the next.
#[derive(Default)]
pub struct Trials {
    /// The change that each step has made when it ran alone for the first time.
    firsts: BTreeMap<StepId, Census>,
    /// The change that a repetition of its request has made.
    repetitions: BTreeMap<StepId, Census>,
    /// All further changes.
    tests: Vec<Test>,
    /// The same for the steps that have followed a repeated one.
    after_repetitions: Vec<Test>,
    /// The columns that steps change in existing rows, as in a [`Change`].
    pub updated: BTreeSet<Column>,
    filled: BTreeSet<Column>,
    numbers: BTreeSet<Column>,
    lists: BTreeSet<Column>,
    at_rest: Vocabulary,
    /// The further trials only repeat the steps of the earlier ones.
    pub is_repeating: bool,
    doubled: BTreeMap<Quantity, StepId>,
    /// The tables from which the refused repetition of a step removes the rows of its first request.
    undone: BTreeSet<(StepId, String)>,
    irrevocable: BTreeSet<StepId>,
    /// The contents of the outside calls in all tests.
    contents: BTreeSet<[u8; 32]>,
    alike: BTreeSet<String>,
}

/// A change that the footprints of some steps must explain.
struct Test {
    steps: Ledger,
    change: Census,
    /// Two workers may send one mail even in the study. A run then shows that, so the mail must stay compared.
    copied_mails: i128,
}

impl Trials {
    /// Adds the change that one answered step has made.
    pub fn add_step(&mut self, step: StepId, change: Change) {
        self.add_updates(&change, |_| true);
        if self.firsts.contains_key(&step) {
            return self.add(Ledger::of_answered([step]), change);
        }
        for call in made_by_two_nodes(&change.calls) {
            self.doubled.entry(Quantity::of_call(call)).or_insert(step);
        }
        if change.calls.iter().any(|it| it.repetition == Repetition::Harmful && !it.has_key) {
            self.irrevocable.insert(step);
        }
        self.at_rest.add(&change, self.is_repeating);
        self.firsts.insert(step, change.amounts);
    }

    /// The same for a step whose replay has sent the earlier steps twice.
    pub fn add_after_repetitions(&mut self, step: StepId, change: Change) {
        self.add_step(step, change);
        self.after_repetitions.extend(self.tests.pop_if(|_| step.step > 0));
    }

    /// Adds some of the columns that a step has changed in existing rows.
    pub fn add_updates(&mut self, change: &Change, counts: impl Fn(&&Column) -> bool) {
        self.updated.extend(change.updated.iter().filter(&counts).cloned());
        self.filled.extend(change.filled.iter().filter(&counts).cloned());
        self.lists.extend(change.lists.iter().filter(&counts).cloned());
        self.numbers.extend(change.numbers.iter().filter(&counts).cloned());
    }

    /// Adds the change that the repetition of a replay's current step has made, with the status of its answer.
    pub fn add_repetition(
        &mut self,
        step: StepId,
        (replay, status): (&Replay, Option<u16>),
        change: Change,
    ) {
        self.at_rest.add(&change, self.is_repeating);
        let (method, again) = (replay.flow().steps()[step.step].method(), &change.amounts);
        let first = self.firsts.get(&step).cloned().unwrap_or_default();
        // The second use of a token may rightly revoke the result of the first.
        let is_refused = matches!(status, Some(400..500)) && !replay.spends_token();
        let is_complete = replay.only_names_item() && self.has_moved_once(step, again);
        let mut amounts = again.clone();
        for (quantity, amount) in again.iter() {
            let repeats = amount.signum() == first.amount(quantity).signum();
            let is_forbidden = match quantity {
                Quantity::Rows(table) if is_refused && amount < 0 && first.amount(quantity) > 0 => {
                    self.undone.insert((step, table.clone()));
                    false
                }
                Quantity::Calls { may_repeat, .. } => is_complete && repeats && !may_repeat,
                Quantity::Sum(_) => {
                    is_complete && repeats && amount.abs() != ONE
                        || self.must_not_repeat((step, method), quantity, again)
                }
                _ => false,
            };
            if is_forbidden {
                amounts.add(quantity.clone(), amount.wrapping_neg());
            }
        }
        self.repetitions.insert(step, amounts);
    }

    /// True if a step takes an existing row to its last state or raises its flag, and its repetition does not do so `again`.
    fn has_moved_once(&self, step: StepId, again: &Census) -> bool {
        let Some(first) = self.firsts.get(&step) else { return false };
        let later = self.firsts.iter().filter(|it| it.0.flow == step.flow && *it.0 > step);
        first.iter().any(|(quantity, amount)| {
            let has_moved = match quantity {
                Quantity::Word(..) => amount < 0,
                Quantity::Sum(column) => amount == ONE && self.numbers.contains(column),
                _ => false,
            };
            let has_same_rows = quantity.rows().is_some_and(|it| first.amount(&it) == 0);
            let mut later = later.clone().flat_map(|it| it.1.quantities());
            has_moved
                && has_same_rows
                && again.amount(quantity) == 0
                && later.all(|it| it.column() != quantity.column())
        })
    }

    /// True if the refused repetition of a step removes rows of a quantity's table that its first request has added.
    pub fn is_undone_by_repetition(&self, step: StepId, quantity: &Quantity) -> bool {
        self.undone.contains(&(step, quantity.owner().to_owned()))
    }

    /// True if a repetition finds its work done, and so must not change a sum `again`.
    fn must_not_repeat(
        &self,
        (step, method): (StepId, &str),
        sum: &Quantity,
        again: &Census,
    ) -> bool {
        let Some(first) = self.firsts.get(&step) else { return false };
        let amount = again.amount(sum);
        // A change by 1 may count requests or revisions, unless another step takes it back.
        let is_amount = ![ONE, -ONE].contains(&amount)
            || self.firsts.values().any(|it| it.amount(sum) == -amount);
        // DELETE and PUT are idempotent by RFC 9110.
        if method == "DELETE" {
            return (is_amount || amount < 0) && first.quantities().any(|it| again.amount(it) == 0);
        }
        let is_recorded = again.quantities().any(|it| !it.is_sum());
        let is_untouched = |it: &&Quantity| {
            !it.is_call() && again.quantities().all(|own| own.owner() != it.owner())
        };
        let counts = |rows: &Quantity| {
            let is_equal = |it: &Census| it.amount(sum) == it.amount(rows) * amount;
            method == "PUT"
                && matches!(rows, Quantity::Rows(_))
                && self.firsts.values().all(is_equal)
        };
        let mut done = first.quantities().filter(is_untouched);
        !is_recorded
            && amount.signum() == first.amount(sum).signum()
            && done.any(|it| is_amount || counts(it))
    }

    pub fn add(&mut self, steps: Ledger, change: Change) {
        self.at_rest.add(&change, self.is_repeating);
        let mut copied_mails = 0;
        for (nth, call) in change.calls.iter().enumerate() {
            let is_copy = change.calls[..nth].iter().any(|it| it.content == call.content);
            copied_mails += i128::from(is_copy && call.pattern == MAIL);
            if !is_copy && self.contents.contains(&call.content) {
                self.alike.insert(call.pattern.clone());
            }
        }
        self.contents.extend(change.calls.iter().map(|it| it.content));
        self.tests.push(Test { steps, change: change.amounts, copied_mails });
    }

    /// The quantities that any step changes.
    pub fn quantities(&self) -> BTreeSet<Quantity> {
        let own = self.firsts.values().flat_map(Census::quantities).cloned();
        own.chain(self.numbers.iter().cloned().map(Quantity::Sum)).collect()
    }

    /// True if a repetition of a step adds a row to a table.
    pub fn adds_again(&self, step: StepId, table: &str) -> bool {
        self.repetitions
            .get(&step)
            .is_some_and(|it| it.amount(&Quantity::Rows(table.to_owned())) > 0)
    }

    /// `base` has the data before the first request, and `counted` the tables whose columns are not read.
    pub fn footprints(
        &self,
        behaviour: &Behaviour,
        base: &Snapshot,
        counted: &BTreeSet<String>,
    ) -> Footprints {
        let steady = self.quantities().into_iter().filter(|it| !behaviour.restless.contains(it));
        let all = Vec::from_iter(
            steady.map(|it| self.measure(it, behaviour, base)).filter(|it| it.fits(&self.tests)),
        );
        let doubled = all
            .iter()
            .filter_map(|it| Some((*self.doubled.get(&it.quantity)?, it.quantity.clone())));
        let is_wanted = |Measure { quantity, effects, .. }: &&Measure| match quantity {
            Quantity::Calls { .. } => !self.doubled.contains_key(quantity),
            // The rows of counters are made on demand, often one for each minute.
            Quantity::Rows(table) => !all.iter().any(|it| {
                it.quantity.is_sum()
                    && it.rule == Rule::Bookkeeping
                    && it
                        .quantity
                        .column()
                        .is_some_and(|it| it.table == *table && self.numbers.contains(it))
                    && effects.iter().all(|own| it.effect(own.step).first != 0)
            }),
            _ if counted.contains(quantity.owner()) => false,
            // The numbers of new rows are often ids, durations or counts of attempts. Those of old rows are stocks and
            // balances, and those of rows that stand for several steps are totals.
            Quantity::Sum(column) => {
                self.numbers.contains(column)
                    || all.iter().all(|it| Some(&it.quantity) != quantity.rows().as_ref())
            }
            Quantity::Filled(column) => self.filled.contains(column),
            Quantity::Word(..) => true,
        };
        let measures = Vec::from_iter(all.iter().filter(is_wanted).cloned());
        let mut states = States {
            at_rest: self.at_rest.clone(),
            seen: behaviour.seen.clone(),
            is_complete: !behaviour.has_gaps,
        };
        // A wrong balance is no record of a failure.
        let balances =
            measures.iter().filter(|it| it.quantity.is_sum() && it.rule != Rule::AtLeast);
        balances.filter_map(|it| it.quantity.column()).for_each(|it| states.at_rest.open(it));
        let mut works = Vec::from_iter(behaviour.works.clone());
        for (step, work) in &mut works {
            let is_shown =
                |word: &str| behaviour.answers.get(&step.flow).is_some_and(|it| it.contains(word));
            work.subjects
                .extend(work.tables.iter().filter(|it| states.words_of(it).any(is_shown)).cloned());
        }
        let calls = self
            .quantities()
            .into_iter()
            .chain(behaviour.restless.clone())
            .filter(Quantity::is_call);
        let (calls, doubled) = (calls.map(|it| it.place()).collect(), doubled.collect());
        let (irrevocable, alike) = (self.irrevocable.clone(), self.alike.clone());
        let mut footprints = Footprints {
            measures,
            works,
            states,
            calls,
            doubled,
            irrevocable,
            alike,
            ..Footprints::default()
        };
        footprints.begin_with(base);
        footprints
    }

    fn measure(&self, quantity: Quantity, behaviour: &Behaviour, base: &Snapshot) -> Measure {
        let effects = self.firsts.iter().map(|(&step, change)| {
            let again = self.repetitions.get(&step).unwrap_or(change).amount(&quantity);
            // A refusal may end a session, but must not destroy the work of the first request.
            let is_harm = self.is_undone_by_repetition(step, &quantity)
                && !behaviour.tokens.contains(quantity.owner());
            let again = if is_harm { 0 } else { again };
            let stage =
                behaviour.stages.get(&(step, quantity.clone())).copied().unwrap_or(u32::MAX);
            Effect { step, first: change.amount(&quantity), again, stage }
        });
        let effects = Vec::from_iter(effects.filter(|it| (it.first, it.again) != (0, 0)));
        // No transaction covers both a job and a counter in a store without commits, so each delivery of the job may count.
        let is_of_job = |it: &Effect| {
            it.first == ONE && behaviour.works.get(&it.step).is_some_and(|it| it.has_background)
        };
        let counts_jobs = quantity.is_sum()
            && !effects.is_empty()
            && effects.iter().all(is_of_job)
            && !base.has_commits_for(quantity.owner());
        let is_bookkeeping = behaviour.tokens.contains(quantity.owner())
            || quantity.rows().iter().chain([&quantity]).any(|it| behaviour.attempts.contains(it));
        let is_length = matches!(&quantity, Quantity::Sum(it) if self.lists.contains(it));
        let rule = match &quantity {
            _ if behaviour.tries.contains(&quantity) || counts_jobs => Rule::AtLeast,
            Quantity::Rows(_) | Quantity::Sum(_) if is_bookkeeping => Rule::Bookkeeping,
            // A list may also record a failed attempt.
            _ if is_length => Rule::Atomic,
            Quantity::Rows(_) | Quantity::Sum(_) => Rule::Exact,
            _ if is_bookkeeping => Rule::AtLeast,
            Quantity::Calls { may_repeat: true, .. } => Rule::AtLeast,
            Quantity::Word(column, _) if !self.updated.contains(column) => Rule::AtLeast,
            _ => Rule::Atomic,
        };
        let measure =
            Measure { quantity, rule, base: 0, effects, is_length, bears_repetitions: true };
        Measure { bears_repetitions: measure.fits(&self.after_repetitions), ..measure }
    }
}

impl Measure {
    fn fits(&self, tests: &[Test]) -> bool {
        let mut changes = self.effects.iter().flat_map(|it| [it.first, it.again]);
        let is_mail = self.quantity.is_call() && self.quantity.owner() == MAIL;
        let fits = |Test { steps, change, copied_mails }: &Test| {
            let copies = Span::up_to(if is_mail { *copied_mails } else { 0 });
            (self.allowed(steps) + copies).contains(change.amount(&self.quantity))
        };
        // Larger changes are no amounts of an application, and their sums could overflow.
        changes.all(|change| change.unsigned_abs() < (UNBOUNDED / ONE) as u128)
            && tests.iter().all(fits)
    }
}
