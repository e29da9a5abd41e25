//! Finds the columns that give each row the next number, as for invoices or a running balance.

use std::collections::BTreeSet;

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

fn first_duplicate(numbers: &[i128]) -> Option<i128> {
    numbers.windows(2).find(|it| it[0] == it[1]).map(|it| it[0])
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
                && first_duplicate(&numbers).is_none()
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

/// A number that two rows have in a column.
pub(super) fn duplicate(column: &Column, snapshot: &Snapshot) -> Option<i128> {
    let mut own = tables(snapshot).filter(|it| it.0 == column.table);
    own.find_map(|(_, table)| first_duplicate(&numbers(table, &column.name)))
}
