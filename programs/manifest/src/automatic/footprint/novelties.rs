//! Finds the values that only a detour leaves in rows, such as the position of a second item, or the total of a larger order.
//!
//! Footprints leave out the numbers of new rows, since most are ids and times. A column that has the same few values for all users
//! is neither.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_stores::Cell;

use super::census::{Column, ONE};
use super::snapshot::Row;

/// A column has this many times as many rows as values, if all users get the same values.
const FEWEST_USES: usize = 3;
/// A larger number may be a day such as 20270103, or seconds since 1970.
const EARLIEST_TIME: i128 = 10_000_000 * ONE;

/// A value that no plain replay leaves in its column.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Novelty {
    pub(super) column: Column,
    pub(super) value: String,
}

impl Novelty {
    pub(super) fn is_in(&self, rows: &[Row]) -> bool {
        let cells = rows.iter().filter(|it| it.table == self.column.table);
        cells
            .filter_map(|it| it.cells.get(&self.column.name))
            .any(|it| it.to_string() == self.value)
    }
}

/// The novelties of the columns in which two trials agree. Ids and durations differ, although some may be equal by chance.
pub(crate) fn confirmed(one: &BTreeSet<Novelty>, other: &BTreeSet<Novelty>) -> BTreeSet<Novelty> {
    let unsteady = BTreeSet::from_iter(one.symmetric_difference(other).map(|it| &it.column));
    one.iter().filter(|it| !unsteady.contains(&it.column)).cloned().collect()
}

fn cells(rows: &[Row]) -> impl Iterator<Item = (Column, &Cell)> {
    rows.iter().flat_map(|Row { table, cells, .. }| {
        cells.iter().map(|(name, it)| (Column { table: table.clone(), name: name.clone() }, it))
    })
}

/// True for an amount, a position, or a text with one, such as `INV-0002`. A date has three groups of digits.
fn is_numeral(cell: &Cell) -> bool {
    match cell {
        Cell::Number(number) => (-EARLIEST_TIME..EARLIEST_TIME).contains(number),
        Cell::Text(text) => {
            let groups = text.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty());
            matches!(groups.count(), 1 | 2)
        }
        Cell::Null => false,
    }
}

/// The columns in which the plain replays of all users leave the same values, each with these values.
#[derive(Default)]
pub(crate) struct Usual(BTreeMap<Column, BTreeSet<Cell>>);

impl Usual {
    pub(crate) fn of(rows: &[Row]) -> Usual {
        let mut all = BTreeMap::<Column, (usize, BTreeSet<Cell>)>::new();
        for (column, cell) in cells(rows) {
            let (count, values) = all.entry(column).or_default();
            *count += 1;
            values.insert(cell.clone());
        }
        let shared = all.into_iter().filter(|(_, (count, it))| *count >= it.len() * FEWEST_USES);
        Usual(shared.map(|(column, (_, values))| (column, values)).collect())
    }

    pub(crate) fn novelties(&self, rows: &[Row]) -> BTreeSet<Novelty> {
        let new = cells(rows).filter(|(column, cell)| {
            is_numeral(cell) && self.0.get(column).is_some_and(|it| !it.contains(cell))
        });
        new.map(|(column, cell)| Novelty { column, value: cell.to_string() }).collect()
    }
}
