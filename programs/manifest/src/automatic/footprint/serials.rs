//! Finds the columns that give each row the next number, as for invoices, or that carry a balance on.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_stores::{Cell, Table};

use super::census::{Column, ONE};
use super::snapshot::Snapshot;

/// Fewer numbers may follow each other by chance.
const FEWEST: usize = 6;

/// The numbers in a column, in rising order. A text such as `INV-0042` counts by its digits.
fn numbers(table: &Table, column: &str) -> Vec<i128> {
    let position = table.columns.iter().position(|it| it == column);
    let mut all = Vec::from_iter(table.rows.iter().filter_map(|row| match &row[position?] {
        Cell::Number(number) => Some(number / ONE),
        Cell::Text(text) => {
            String::from_iter(text.matches(|it: char| it.is_ascii_digit())).parse().ok()
        }
        _ => None,
    }));
    all.sort_unstable();
    all
}

fn repeated(numbers: &[i128]) -> Vec<i128> {
    numbers.windows(2).filter(|it| it[0] == it[1]).map(|it| it[0]).collect()
}

/// True for 1, and for the amount that the rows of a running balance have. Any other distance leaves gaps in a key for sorting.
fn is_step(distance: i128, table: &Table) -> bool {
    let is_amount = |cell: &&Cell| matches!(cell, Cell::Number(it) if (it / ONE).abs() == distance);
    distance == 1 || table.rows.iter().flatten().filter(is_amount).count() >= FEWEST
}

fn tables(snapshot: &Snapshot) -> impl Iterator<Item = (&str, &Table)> {
    snapshot.stores.values().flat_map(|it| it.tables())
}

/// The columns whose numbers all differ, and whose new numbers follow each other at equal distances.
pub(crate) fn columns(latest: &Snapshot, base: &Snapshot) -> BTreeSet<Column> {
    let mut all = BTreeSet::new();
    for (name, table) in tables(latest) {
        let old = tables(base).find(|it| it.0 == name).map(|it| it.1);
        let is_serial = |column: &&String| {
            let (earlier, numbers) =
                (old.map(|it| numbers(it, column)).unwrap_or_default(), numbers(table, column));
            let new =
                Vec::from_iter(numbers.iter().filter(|it| earlier.binary_search(it).is_err()));
            new.len() >= FEWEST
                && repeated(&numbers).is_empty()
                && new.windows(3).all(|it| it[1] - it[0] == it[2] - it[1])
                && is_step(new[1] - new[0], table)
        };
        let own = table.columns.iter().filter(|it| {
            table.rows.len() > old.map_or(0, |it| it.rows.len())
                && !table.foreign_keys.contains(*it)
        });
        all.extend(
            own.filter(is_serial).map(|it| Column { table: name.to_owned(), name: it.clone() }),
        );
    }
    all
}

/// The numbers in a column that an earlier row has, too.
pub(super) fn duplicates(column: &Column, snapshot: &Snapshot) -> Vec<i128> {
    let own = tables(snapshot).filter(|it| it.0 == column.table);
    own.flat_map(|(_, table)| repeated(&numbers(table, &column.name))).collect()
}

/// A column in which each row has the sum of its `amount` and of the same column of an earlier row.
#[derive(Serialize, Deserialize)]
pub(crate) struct Balance {
    pub(crate) column: Column,
    pub(super) amount: String,
    /// The [starts](Self::starts) after all trials.
    usual: usize,
}

impl Balance {
    /// The balance and the amount of each row.
    fn rows(&self, snapshot: &Snapshot) -> Vec<[i128; 2]> {
        let of_table = |table: &Table| {
            let position = |name| table.columns.iter().position(|it| it == name);
            let (balance, amount) = position(&self.column.name).zip(position(&self.amount))?;
            Some(Vec::from_iter(table.rows.iter().filter_map(|row| {
                match (&row[balance], &row[amount]) {
                    (Cell::Number(balance), Cell::Number(amount)) => Some([*balance, *amount]),
                    _ => None,
                }
            })))
        };
        let own = tables(snapshot).filter(|it| it.0 == self.column.table);
        own.filter_map(|it| of_table(it.1)).flatten().collect()
    }

    /// Number of the rows since the `base` data that have skipped the amount of another one.
    ///
    /// If whole replays return a balance to its first value, then only an `unfinished` one shows where it starts.
    pub(super) fn breaks(&self, snapshot: &Snapshot, base: &Snapshot, unfinished: usize) -> usize {
        let allowed = self.starts(base).max(self.usual).max(unfinished.min(1));
        self.starts(snapshot).saturating_sub(allowed)
    }

    /// Number of the rows that continue no other row. Each account may begin at 0.
    fn starts(&self, snapshot: &Snapshot) -> usize {
        let mut open = BTreeMap::<i128, isize>::new();
        for [balance, amount] in self.rows(snapshot) {
            *open.entry(balance.wrapping_sub(amount)).or_default() += 1;
            *open.entry(balance).or_default() -= 1;
        }
        open.remove(&0);
        open.into_values().filter_map(|it| usize::try_from(it).ok()).sum()
    }
}

/// The running balances that many new rows have continued. Those with equal amounts look like ids, and are [serials](columns).
pub(crate) fn balances(latest: &Snapshot, base: &Snapshot) -> Vec<Balance> {
    let has_grown = |(name, table): &(&str, &Table)| {
        let old = tables(base).find(|it| it.0 == *name).map_or(0, |it| it.1.rows.len());
        table.rows.len() >= old + FEWEST
    };
    let mut all = Vec::new();
    for (name, table) in tables(latest).filter(has_grown) {
        let is_number = |nth: usize| table.rows.iter().all(|it| matches!(it[nth], Cell::Number(_)));
        let columns = table.columns.iter().enumerate().skip(1);
        let numbers = columns.filter(|it| is_number(it.0) && !table.foreign_keys.contains(it.1));
        let numbers = Vec::from_iter(numbers.map(|it| it.1));
        let pairs = numbers.iter().flat_map(|it| numbers.iter().map(move |by| (it, by)));
        for (balance, amount) in pairs.filter(|it| it.0 != it.1) {
            let column = Column { table: name.to_owned(), name: balance.to_string() };
            let new = Balance { column, amount: amount.to_string(), usual: 0 };
            all.push(Balance { usual: new.starts(latest), ..new });
        }
    }
    let continues = |it: &Balance, snapshot| {
        Vec::from_iter(it.rows(snapshot).into_iter().filter(|[sum, by]| sum != by && *by != 0))
    };
    all.retain(|it| {
        let (rows, amounts) = (continues(it, latest), it.rows(latest));
        rows.len() >= continues(it, base).len() + FEWEST
            && amounts.iter().any(|it| it[1] != amounts[0][1])
            && it.usual <= it.starts(base).max(1)
    });
    all
}
