//! Finds the rows whose texts, numbers, states or files are not those of requests in turns.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use stormglass_findings::Flaw;
use stormglass_flows::Replay;
use stormglass_stores::Cell;

use super::census::{Column, Quantity};
use super::detours::{Outcome, order_of, pair_as_in_turns};
use super::finding::Finding;
use super::gaps::Gap;
use super::novelties::Novelty;
use super::round::Round;
use super::serials::{Balance, duplicates};
use super::snapshot::{Change, Row};
use super::values::{Place, lost, names_in};
use crate::automatic::Automatic;
use crate::flows::StepId;
use crate::flows::detour::{Detour, Trip};

/// True if the manifest accepts any difference of a column, or of the rows of its table.
fn is_accepted(automatic: &Automatic, column: &Column) -> bool {
    let quantity = Quantity::Filled(column.clone());
    quantity.rows().iter().chain([&quantity]).any(|it| automatic.accepts(&it.name()))
}

impl Outcome<'_> {
    fn change(&self) -> &Change {
        self.change.get_or_init(|| self.round.snapshot.since(self.base, self.base))
    }

    fn written(&self) -> &[Row] {
        &self.change().written
    }

    /// The replays whose steps have succeeded, each with its flow, its number, and the places that must have its texts.
    fn acknowledged(&self) -> Vec<(usize, u64, Cow<'_, BTreeSet<Place>>)> {
        let (ledger, kept) = (&self.round.ledger, &self.studied.values.kept);
        if let Some(trip) = &ledger.trip
            && let Some(conflict) = self.studied.conflict_of(trip)
        {
            let kept = conflict.turns.iter().map(|it| it.kept.clone()).reduce(|all, it| &all & &it);
            return Vec::from_iter(kept.map(|it| (trip.flow, trip.number, Cow::Owned(it))));
        }
        let is_usual = |it: &Trip| {
            it.has_usual_order()
                || matches!(it.detours[..], [Detour::Redelivers(_)])
                || order_of(self.studied, it).is_some_and(|it| it.has_usual_values)
        };
        let whole = ledger.whole.iter().filter(|it| !ledger.doubled.contains_key(&it.1));
        let usual = whole.filter(|_| ledger.trip.iter().all(is_usual));
        usual.filter_map(|&(flow, it)| Some((flow, it, Cow::Borrowed(kept.get(flow)?)))).collect()
    }

    /// The texts of those replays that their rows lack. A table with accepted findings may lack any.
    pub(super) fn lost_values(
        &self,
        automatic: &Automatic,
        gaps: &mut BTreeSet<Gap>,
    ) -> Vec<Finding> {
        let (mut all, mut losers) = (Vec::new(), BTreeMap::<Column, BTreeSet<u64>>::new());
        for (flow, number, kept) in self.acknowledged() {
            let replay = Replay::new(self.read[flow].clone(), number);
            for (nth, column) in lost(&kept, &replay, &self.round.snapshot) {
                if is_accepted(automatic, &column)
                    || self.studied.footprints.may_be_trimmed(&column, &self.round.ledger)
                {
                    continue;
                }
                let place = Quantity::Filled(column.clone()).place();
                if self.has_shortened(&column) {
                    gaps.insert(Gap::LongValues(place));
                    continue;
                }
                let replays = losers.entry(column.clone()).or_default();
                replays.insert(number);
                let (step, text) = replay.texts().swap_remove(nth);
                let harm = format!("loses a value of {place}");
                let fact = format!("no row has {text:?}, although all steps have succeeded");
                let at = (self.flows, StepId { flow, step });
                let finding = Finding::of(Flaw::Lost, at, &place, harm, vec![fact]);
                let excuse = self.open_work_in(&column.table, replays.len());
                all.push(finding.in_table(&column.table).unless(excuse));
            }
        }
        all
    }

    /// True if a reading cannot show all texts of a column.
    fn has_shortened(&self, Column { table, name }: &Column) -> bool {
        let own = self.written().iter().filter(|row| row.table == *table);
        own.filter_map(|row| row.cells.get(name)).any(Cell::is_shortened)
    }

    /// The step that has probably written a column: one that has failed, or else one that fills it.
    fn writer_of(&self, column: &Column) -> Option<StepId> {
        let (footprints, filled) = (&self.studied.footprints, Quantity::Filled(column.clone()));
        let filled = footprints.measures.iter().find(|it| it.quantity == filled);
        let writers = footprints.works.iter().filter(|it| it.1.tables.contains(&column.table));
        writers.map(|it| it.0).min_by_key(|step| {
            let tally = self.round.ledger.of(*step);
            (
                tally.unanswered + tally.repeated == 0,
                filled.is_none_or(|it| it.effect(*step).first <= 0),
            )
        })
    }

    /// The first of some novelties that no row has.
    pub(super) fn lacking<'n>(&self, all: &'n BTreeSet<Novelty>) -> Option<&'n Novelty> {
        all.iter().find(|it| !it.is_in(self.written()))
    }

    /// A number that the racing writes of one user leave in each order, and that no row has.
    pub(super) fn lost_number(&self, automatic: &Automatic) -> Option<Finding> {
        let trip = self.round.ledger.trip.as_ref()?;
        let (step, orders) = match self.studied.conflict_of(trip) {
            Some(it) => {
                (it.crossing.second, Vec::from_iter(it.turns.iter().map(|it| &it.novelties)))
            }
            None => {
                let pair = pair_as_in_turns(self.studied, trip).filter(|it| !it.is_limited)?;
                (pair.fork.step, vec![&pair.novelties])
            }
        };
        let lacks = Option::<Vec<_>>::from_iter(orders.into_iter().map(|it| self.lacking(it)))?;
        let Novelty { column: column @ Column { table, name }, value } = lacks.first()?;
        let (at, place) =
            ((self.flows, StepId { flow: trip.flow, step }), format!("{table}.{name}"));
        let (harm, fact) =
            (format!("leaves a wrong {place}"), format!("no row has {value}, as one has in turns"));
        let finding = Finding::of(Flaw::Lost, at, &place, harm, vec![fact]).in_table(table);
        (!is_accepted(automatic, column)).then(|| finding.unless(self.open_work_in(table, 1)))
    }

    /// The serial numbers that two rows have. A row of a further attempt may rightly repeat the number of its item.
    pub(super) fn double_numbers(&self, automatic: &Automatic) -> Vec<Finding> {
        let Round { ledger, snapshot, .. } = self.round;
        if ledger.has_repetitions() || ledger.trip.iter().any(|it| !it.has_usual_order()) {
            return Vec::new();
        }
        let finding = |column @ Column { table, name }: &Column| {
            let numbers = duplicates(column, snapshot);
            let number = numbers.first().filter(|_| !is_accepted(automatic, column))?;
            let rows = Quantity::Rows(table.clone());
            let measure = self.studied.footprints.measures.iter().find(|it| it.quantity == rows)?;
            let is_usual =
                self.totals.census.amount(&rows) == measure.base + measure.of_answered(ledger);
            is_usual.then_some(())?;
            let (at, place) = ((self.flows, self.writer_of(column)?), format!("{table}.{name}"));
            let harm = format!("gives two rows the same {place}");
            let fact = format!("two rows have {number}, and in turns each gets the next number");
            let finding = Finding::of(Flaw::OverLimit, at, &place, harm, vec![fact]);
            Some(finding.in_table(table).unless(self.open_work_in(table, numbers.len())))
        };
        self.studied.values.serials.iter().filter_map(finding).collect()
    }

    /// The running balances that have skipped a row.
    pub(super) fn broken_balances(&self, automatic: &Automatic) -> Vec<Finding> {
        let ledger = &self.round.ledger;
        // A lowered limit has changed a balance without a row.
        if ledger.trip.iter().any(|it| matches!(it.detours[0], Detour::Approaches(..))) {
            return Vec::new();
        }
        let unfinished = ledger.begun.saturating_sub(ledger.whole.len());
        let finding = |balance @ Balance { column, amount, .. }: &Balance| {
            let Column { table, name } = column;
            let breaks = balance.breaks(&self.round.snapshot, self.base, unfinished);
            (breaks > 0 && !is_accepted(automatic, column)).then_some(())?;
            let (at, place) = ((self.flows, self.writer_of(column)?), format!("{table}.{name}"));
            let harm = format!("breaks the running total in {place}");
            let fact = format!("in turns, each row adds its {amount} to the {name} of another row");
            let finding = Finding::of(Flaw::Lost, at, &place, harm, vec![fact]);
            Some(finding.in_table(table).unless(self.open_work_in(table, breaks)))
        };
        self.studied.values.balances.iter().filter_map(finding).collect()
    }

    /// The exclusive states that several rows have. A step without an answer may have stopped between two of them.
    pub(super) fn shared_states(&self, automatic: &Automatic) -> Vec<Finding> {
        let ledger = &self.round.ledger;
        let finding = |(quantity, step): &(Quantity, StepId)| {
            let (rows, place) = (self.totals.census.rows_with(quantity), quantity.place());
            let mut writers = self
                .studied
                .footprints
                .works
                .iter()
                .filter(|it| it.1.tables.contains(quantity.owner()));
            let is_settled = writers.all(|it| ledger.of(it.0).unanswered == 0);
            let has_grown = rows > 1 && rows > self.base.census().rows_with(quantity);
            (has_grown && is_settled && !is_accepted(automatic, quantity.column()?))
                .then_some(())?;
            let harm = format!("sets {place} in {rows} rows at once");
            let fact = format!("{} is {rows}, and in turns it stays 1", quantity.subject());
            Some(
                Finding::of(Flaw::OverLimit, (self.flows, *step), &place, harm, vec![fact])
                    .in_table(quantity.owner())
                    .unless(self.open_work_in(quantity.owner(), rows as usize - 1)),
            )
        };
        self.studied.values.exclusive.iter().filter_map(finding).collect()
    }

    /// The rows of the run that name a missing or empty file. A row in a passing or failed state may do so.
    pub(super) fn missing_files(
        &self,
        automatic: &Automatic,
        gaps: &mut BTreeSet<Gap>,
    ) -> Vec<Finding> {
        let columns = &self.studied.values.files;
        let Some(files) = &self.round.files else {
            gaps.extend(columns.first().map(|_| Gap::UnlistedFiles));
            return Vec::new();
        };
        let tables = columns.iter().map(|(column, _)| &column.table);
        gaps.extend(
            tables.filter(|it| self.change().partial.contains(*it)).cloned().map(Gap::ManyRows),
        );
        let finding = |row: &Row, column: Column, file: Option<&str>| {
            let (_, least) = columns.iter().find(|it| it.0 == column)?;
            let file =
                file.filter(|it| files.get(*it) < Some(least) && !is_accepted(automatic, &column))?;
            let (step, Column { table, name }) = (self.writer_of(&column)?, column);
            let place = format!("{table}.{name}");
            let state = if files.contains_key(file) { "is empty" } else { "does not exist" };
            let harm = format!("leaves a row in {table} without its file");
            let fact = format!("{place} names {file}, which {state}");
            let finding =
                Finding::of(Flaw::MissingFile, (self.flows, step), &place, harm, vec![fact]);
            Some(finding.in_table(&table).unless(self.open_row(row)))
        };
        let mut all = Vec::new();
        for row in self.written() {
            let names = names_in(std::slice::from_ref(row));
            all.extend(names.filter_map(|(column, file)| finding(row, column, file)));
        }
        all
    }
}
