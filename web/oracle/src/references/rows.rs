//! Compares the new rows of a run with those of a reference run.

use std::collections::{BTreeMap, BTreeSet};

use super::columns::{Columns, Comparison};
use super::values::{Cells, NewRows, Value, value_in};
use crate::data::census::Column;

/// The columns that count in one run.
#[derive(Clone, Copy)]
pub struct Scope {
    /// One reference run has all users of the run.
    pub has_shared: bool,
    /// The run has the date and the seeded numbers of the study.
    pub has_amounts: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// No row has this value of the reference run. A row has the second value in its place.
    Value(Column, Value, Value),
    /// Rows share this id or number, or do not, unlike those of the reference run.
    Sharing(Column, Option<Value>),
    /// The rows of this table have the right values, in other combinations.
    Combination(String),
}

impl Mismatch {
    pub fn table(&self) -> &str {
        match self {
            Mismatch::Value(column, ..) | Mismatch::Sharing(column, _) => &column.table,
            Mismatch::Combination(table) => table,
        }
    }

    pub fn column(&self) -> Option<&Column> {
        match self {
            Mismatch::Value(column, ..) | Mismatch::Sharing(column, _) => Some(column),
            Mismatch::Combination(_) => None,
        }
    }
}

#[derive(Debug, Default)]
pub struct Differences {
    /// The tables that have other numbers of rows. The totals judge these.
    pub uneven: Vec<String>,
    pub mismatches: Vec<Mismatch>,
    /// The columns with a state, a flag or a count of attempts that the reference run lacks. It records an error.
    pub marked: Vec<Column>,
}

/// The items of a list that another one lacks, with their repetitions.
fn without<T: Ord + Clone>(all: &[T], others: &[T]) -> Vec<T> {
    let mut counts = counted(others);
    let mut rest = Vec::new();
    for item in all {
        match counts.get_mut(item) {
            Some(count @ 1..) => *count -= 1,
            _ => rest.push(item.clone()),
        }
    }
    rest
}

fn counted<T: Ord>(all: &[T]) -> BTreeMap<&T, usize> {
    let mut counts = BTreeMap::new();
    all.iter().for_each(|item| *counts.entry(item).or_default() += 1);
    counts
}

fn values(rows: &[Cells], column: &str) -> Vec<Value> {
    rows.iter().map(|cells| value_in(cells, column).clone()).collect()
}

/// For each id, the number of the rows that share it, in rising order.
fn sizes_of_groups(ids: &[Value]) -> Vec<usize> {
    let groups = counted(ids).into_iter().filter(|(id, _)| **id != Value::Empty);
    let mut sizes = Vec::from_iter(groups.map(|(_, size)| size));
    sizes.sort_unstable();
    sizes
}

/// The cells of a row in some columns.
fn part(cells: &Cells, columns: &[&String]) -> Vec<Value> {
    columns.iter().map(|name| value_in(cells, name).clone()).collect()
}

/// The `literal` parts of the rows that share each id of a column. Equal groups mean that a renaming exists.
fn groups(rows: &[Cells], literal: &[&String], column: Option<&String>) -> Vec<Vec<Vec<Value>>> {
    let mut all = BTreeMap::<_, Vec<_>>::new();
    for cells in rows {
        all.entry(column.map(|name| value_in(cells, name))).or_default().push(part(cells, literal));
    }
    let mut all = Vec::from_iter(all.into_values());
    all.iter_mut().for_each(|group| group.sort());
    all.sort();
    all
}

fn rows_of<'r>(all: &'r NewRows, table: &str) -> &'r [Cells] {
    all.get(table).map_or(&[], Vec::as_slice)
}

impl Differences {
    /// Adds the difference of a literal column. Returns true if it has none.
    fn add_literal(
        &mut self,
        column: Column,
        [found, expected]: [&[Value]; 2],
        scope: Scope,
    ) -> bool {
        let (missing, extra) = (without(expected, found), without(found, expected));
        let Some(other) = extra.first() else { return true };
        let is_number = |value: &Value| matches!(value, Value::Number(_));
        if !scope.has_amounts && missing.iter().any(is_number) {
            return false;
        }
        let amount = missing.iter().find(|it| it.is_amount());
        if amount.is_some() || extra.iter().all(|it| expected.contains(it)) {
            let lacked = amount.unwrap_or(&missing[0]);
            self.mismatches.push(Mismatch::Value(column, lacked.clone(), other.clone()));
        } else {
            self.marked.push(column);
        }
        false
    }

    /// The same for a column of ids.
    fn add_renamed(&mut self, column: Column, [found, expected]: [&[Value]; 2]) -> bool {
        let [own, its] = [found, expected].map(sizes_of_groups);
        if own == its {
            return true;
        }
        if own.iter().sum::<usize>() == its.iter().sum::<usize>() {
            let size = without(&own, &its).pop().filter(|_| own.len() < its.len());
            let shared = counted(found).into_iter().find(|(_, count)| Some(*count) == size);
            self.mismatches.push(Mismatch::Sharing(column, shared.map(|(id, _)| id.clone())));
        } else {
            self.marked.push(column);
        }
        false
    }

    fn add_table(
        &mut self,
        (table, columns): (&String, &BTreeMap<String, Comparison>),
        [found, expected]: [&[Cells]; 2],
        scope: Scope,
    ) {
        let (mut literal, mut renamed) = (Vec::new(), Vec::new());
        for (name, comparison) in
            columns.iter().filter(|(_, it)| scope.has_shared || !it.is_shared())
        {
            let (own, its) = (values(found, name), values(expected, name));
            let column = Column::new(table, name);
            if comparison.renames() {
                renamed.extend(self.add_renamed(column, [&own, &its]).then_some(name));
            } else {
                literal.extend(self.add_literal(column, [&own, &its], scope).then_some(name));
            }
        }
        let differs = |ids| groups(found, &literal, ids) != groups(expected, &literal, ids);
        let is_named = self.mismatches.iter().any(|it| it.table() == table);
        if !is_named && (differs(None) || renamed.into_iter().map(Some).any(differs)) {
            self.mismatches.push(Mismatch::Combination(table.clone()));
        }
    }

    /// Orders reference runs by their distance from a run.
    pub fn distance(&self) -> [usize; 3] {
        [self.uneven.len(), self.mismatches.len(), self.marked.len()]
    }
}

impl Columns {
    pub fn compare(&self, found: &NewRows, expected: &NewRows, scope: Scope) -> Differences {
        let mut differences = Differences::default();
        for own @ (table, _) in self.tables() {
            let both = [found, expected].map(|rows| rows_of(rows, table));
            if both[0].len() == both[1].len() {
                differences.add_table(own, both, scope);
            } else {
                differences.uneven.push(table.clone());
            }
        }
        differences
    }

    /// Stops comparing the columns in which two equal reference runs disagree.
    pub fn remove_noise(&mut self, one: &NewRows, other: &NewRows, scope: Scope) {
        let Differences { uneven, mismatches, marked } = self.compare(one, other, scope);
        let is_noise = |column: &Column, mismatch: &Mismatch| match mismatch.column() {
            Some(its) => its == column,
            None => mismatch.table() == column.table,
        };
        let has_named = mismatches.iter().any(|it| it.column().is_some());
        self.retain(|column| {
            !uneven.contains(&column.table)
                && !marked.contains(column)
                && !mismatches.iter().any(|it| is_noise(column, it))
        });
        // The other columns of those tables may still be combined in another way.
        if has_named {
            self.remove_noise(one, other, scope);
        }
    }

    /// The rows of a table that only the run has, and those that only the reference run has, with their literal cells.
    pub fn unmatched(&self, table: &str, [found, expected]: [&NewRows; 2]) -> [Vec<Cells>; 2] {
        let is_literal =
            |name: &str| self.get(&Column::new(table, name)).is_some_and(|it| !it.renames());
        let literal = |cells: &Cells| {
            let own =
                cells.iter().filter(|(name, value)| is_literal(name) && **value != Value::Empty);
            Cells::from_iter(own.map(|(name, value)| (name.clone(), value.clone())))
        };
        let [own, its] =
            [found, expected].map(|rows| Vec::from_iter(rows_of(rows, table).iter().map(literal)));
        [without(&own, &its), without(&its, &own)]
    }

    /// True if some rows have a literal value that no `known` row has. Only a second run shows whether that is noise.
    pub fn has_news(&self, rows: &NewRows, known: &[&NewRows]) -> bool {
        let mut literal = self.all().filter(|(_, comparison)| *comparison == Comparison::Literal);
        literal.any(|(Column { table, name }, _)| {
            let of = |rows: &NewRows| {
                values(rows_of(rows, &table), &name).into_iter().map(|it| it.of_any_user())
            };
            let usual = BTreeSet::from_iter(known.iter().flat_map(|rows| of(rows)));
            of(rows).any(|value| !usual.contains(&value))
        })
    }
}

/// Adds the rows of further replays, whose positions begin at `first`. Their ids differ from all earlier ones.
pub fn append(all: &mut NewRows, further: &NewRows, first: usize) {
    for (table, rows) in further {
        let own = all.entry(table.clone()).or_default();
        let ids = own.iter().flat_map(Cells::values).filter_map(|value| match value {
            Value::Id(id) => Some(id + 1),
            _ => None,
        });
        let first_id = ids.max().unwrap_or(0);
        for mut cells in rows.iter().cloned() {
            for value in cells.values_mut() {
                match value {
                    Value::Id(id) => *id += first_id,
                    Value::Typed(_, replay) => *replay += first,
                    _ => {}
                }
            }
            own.push(cells);
        }
    }
}
