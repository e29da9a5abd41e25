//! Decides how each column of new rows is compared. A column in which equal reference runs disagree is noise.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_stores::{Cell, Table};

use super::values::{Cells, NewRows, Value, value_in};
use crate::data::census::{Column, ONE, Quantity};
use crate::data::snapshot::Snapshot;
use crate::footprints::model::Footprints;
use crate::thresholds::FEW_USERS;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparison {
    /// All users leave the same values.
    Literal,
    /// Each user gets other ids or serial numbers. Only their equality within the column counts.
    Renamed,
    /// A user changes the flag in the rows of earlier users, as for the one release that is live.
    SharedFlag,
    /// Each row adds an amount to the row before, which may be of another user. Only equality counts.
    Balance,
}

impl Comparison {
    /// True if the values of one user depend on the others, so that only a reference run with all of them is right.
    pub fn is_shared(self) -> bool {
        matches!(self, Comparison::SharedFlag | Comparison::Balance)
    }

    pub(super) fn renames(self) -> bool {
        matches!(self, Comparison::Renamed | Comparison::Balance)
    }
}

/// The compared columns of each table.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Columns {
    tables: BTreeMap<String, BTreeMap<String, Comparison>>,
    /// The older rows whose keys the compared columns have, each with its table and its plain numbers.
    anchors: Vec<(String, Cells)>,
}

/// The rows from which the comparisons are learned.
pub struct Lessons<'l> {
    pub footprints: &'l Footprints,
    /// The data from which the reference runs begin.
    pub start: &'l Snapshot,
    /// The new rows of the reference runs with one user who keeps the order of a flow.
    pub usual: Vec<&'l NewRows>,
    /// The new rows of many further users, among them the very first one.
    pub others: &'l NewRows,
    /// The columns that change in older rows.
    pub updated: &'l BTreeSet<Column>,
}

impl Lessons<'_> {
    fn comparison(&self, column @ Column { table, name }: &Column) -> Option<Comparison> {
        let values_of = |rows: &NewRows| {
            let own = rows.get(table).into_iter().flatten();
            Vec::from_iter(own.map(|cells| value_in(cells, name).of_any_user()))
        };
        let usual = BTreeSet::from_iter(self.usual.iter().flat_map(|rows| values_of(rows)));
        let others = BTreeSet::from_iter(values_of(self.others));
        let all = &usual | &others;
        let is_foreign_key =
            self.start.table(table).is_some_and(|it| it.foreign_keys.contains(name));
        let is_plain = all.iter().all(Value::is_plain);
        if self.footprints.counts_attempts(column) {
            None
        } else if self.updated.contains(column) {
            (is_plain && all.len() == 2).then_some(Comparison::SharedFlag)
        } else if is_foreign_key || all.iter().any(Value::is_token) {
            // Users may rightly share any older row.
            let is_new = |value: &Value| {
                *value == Value::Empty || self.is_new_id(column, value, is_foreign_key)
            };
            usual.iter().all(is_new).then_some(Comparison::Renamed)
        } else if others.is_subset(&usual) {
            is_plain.then_some(Comparison::Literal)
        } else {
            sequence(self.others.get(table)?, name)
        }
    }

    /// True if a foreign key names a new row, or if no older row has a token in its column.
    fn is_new_id(&self, column: &Column, id: &Value, is_foreign_key: bool) -> bool {
        if is_foreign_key {
            let mut tables = self.usual.iter().copied().flatten();
            return tables.any(|(name, rows)| {
                let key = self.start.table(name).and_then(|it| it.columns.first());
                key.is_some_and(|key| {
                    Column::new(name, key) != *column
                        && rows.iter().any(|it| value_in(it, key) == id)
                })
            });
        }
        let older = self.start.table(&column.table).into_iter().flat_map(|it| &it.rows);
        id.is_token() && !older.flatten().any(|cell| *cell == id.to_cell())
    }

    /// The older rows that the literal columns of new rows may refer to. Another start may give them other ids or prices.
    fn anchors(&self, columns: &Columns) -> Vec<(String, Cells)> {
        let mut keys = BTreeSet::new();
        for (table, rows) in self.usual.iter().copied().flatten() {
            let literal = columns
                .tables
                .get(table)
                .into_iter()
                .flatten()
                .filter(|(_, it)| **it == Comparison::Literal);
            let foreign = self.start.table(table).into_iter().flat_map(|it| &it.foreign_keys);
            for name in literal.map(|(name, _)| name).chain(foreign) {
                keys.extend(rows.iter().filter_map(|cells| cells.get(name)).map(Value::to_cell));
            }
        }
        let older = self.start.tables().filter(|(name, _)| !self.footprints.adds_rows_to(name));
        let mut anchors = Vec::new();
        for (name, table) in older {
            for row in
                table.rows.iter().filter(|row| row.first().is_some_and(|it| keys.contains(it)))
            {
                let numbers =
                    table.columns.iter().zip(row).filter_map(|(column, cell)| match cell {
                        Cell::Number(number) => Some((column.clone(), Value::Number(*number))),
                        _ => None,
                    });
                let is_steady = |(column, value): &(String, Value)| {
                    value.is_plain() && !self.updated.contains(&Column::new(name, column))
                };
                anchors.push((name.to_owned(), numbers.filter(is_steady).collect()));
            }
        }
        anchors
    }
}

impl Value {
    fn to_cell(&self) -> Cell {
        match self {
            Value::Number(number) => Cell::Number(*number),
            Value::Text(text) => Cell::Text(text.clone()),
            _ => Cell::Null,
        }
    }
}

/// The comparison of a column in which most rows continue another row: by 1, or by an amount of their own.
fn sequence(rows: &[Cells], column: &str) -> Option<Comparison> {
    let numbered = rows.iter().filter(|cells| *value_in(cells, column) != Value::Empty);
    let numbered: Vec<_> = numbered
        .map(|cells| Some((value_in(cells, column).serial_number()?, cells)))
        .collect::<Option<_>>()?;
    let all = BTreeSet::from_iter(numbered.iter().map(|(number, _)| *number));
    let continues_by = |amount: &dyn Fn(&Cells) -> Option<i128>| {
        let continues = |(number, cells): &&(i128, &Cells)| {
            amount(cells).is_some_and(|by| by != 0 && all.contains(&number.wrapping_sub(by)))
        };
        let starts = numbered.len() - numbered.iter().filter(continues).count();
        // The rows of the trials with retries are missing, so a sequence has two starts.
        all.len() > FEW_USERS && starts <= 2 + numbered.len() / (2 * FEW_USERS)
    };
    let is_amount = |name: &String| {
        name != column && continues_by(&|cells| value_in(cells, name).serial_number())
    };
    if continues_by(&|_| Some(ONE)) {
        Some(Comparison::Renamed)
    } else {
        rows.first()?.keys().any(is_amount).then_some(Comparison::Balance)
    }
}

impl Columns {
    /// Covers the tables whose rows add up. All others are noise.
    pub fn learn(lessons: &Lessons<'_>) -> Columns {
        let mut all = BTreeSet::new();
        for (table, rows) in lessons.usual.iter().copied().flatten() {
            if lessons.footprints.is_exact(&Quantity::Rows(table.clone())) {
                all.extend(rows.iter().flat_map(Cells::keys).map(|name| Column::new(table, name)));
            }
        }
        let mut columns = Columns::default();
        for column in all {
            let own = columns.tables.entry(column.table.clone()).or_default();
            own.extend(lessons.comparison(&column).map(|comparison| (column.name, comparison)));
        }
        Columns { anchors: lessons.anchors(&columns), ..columns }
    }

    pub(super) fn tables(&self) -> impl Iterator<Item = (&String, &BTreeMap<String, Comparison>)> {
        self.tables.iter()
    }

    pub fn all(&self) -> impl Iterator<Item = (Column, Comparison)> {
        self.tables.iter().flat_map(|(table, columns)| {
            columns.iter().map(|(name, comparison)| (Column::new(table, name), *comparison))
        })
    }

    pub fn get(&self, column: &Column) -> Option<Comparison> {
        self.tables.get(&column.table)?.get(&column.name).copied()
    }

    pub fn retain(&mut self, keeps: impl Fn(&Column) -> bool) {
        for (table, columns) in &mut self.tables {
            columns.retain(|name, _| keeps(&Column::new(table, name)));
        }
    }

    /// Keeps only the compared cells of some rows, and gives their ids short names.
    pub fn reduce(&self, rows: &mut NewRows) {
        rows.retain(|table, _| self.tables.contains_key(table));
        for (table, rows) in rows {
            let (columns, mut ids) = (&self.tables[table], BTreeMap::new());
            for cells in rows {
                cells.retain(|name, value| columns.contains_key(name) && *value != Value::Empty);
                for (_, value) in cells.iter_mut().filter(|(name, _)| columns[*name].renames()) {
                    let next = ids.len();
                    *value = Value::Id(*ids.entry(value.clone()).or_insert(next));
                }
            }
        }
    }

    /// False if a run has other ids or numbers than the study in the older rows that new ones refer to.
    pub fn have_anchors_in(&self, snapshot: &Snapshot) -> bool {
        let has = |table: &Table, cells: &Cells| {
            table.rows.iter().any(|row| {
                let mut own = table.columns.iter().zip(row);
                own.all(|(name, cell)| cells.get(name).is_none_or(|it| it.to_cell() == *cell))
            })
        };
        let mut anchors = self.anchors.iter();
        anchors.all(|(name, cells)| snapshot.table(name).is_none_or(|table| has(table, cells)))
    }
}
