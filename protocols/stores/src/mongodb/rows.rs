//! Turns the documents of a collection into a table.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_decoders::bson::{Document, Value};

use crate::bytes::lossy;
use crate::contents::Budget;
use crate::{Cell, Error, Table};

/// An embedded document with more fields or a longer path is one cell.
const MOST_FIELDS: usize = 64;
const LONGEST_PATH: usize = 100;
/// The name of a field with more digits is an id or a date, and no column.
const MOST_DIGITS: usize = 3;

/// The cells of a document, by their paths.
pub(super) type Row = BTreeMap<String, Cell>;

pub(super) fn row(document: Document) -> Row {
    let mut row = Row::new();
    document.for_each(|(name, value)| add(lossy(name), value, &mut row));
    row
}

fn has_fixed_fields(document: &Document) -> bool {
    document.clone().enumerate().all(|(nth, (name, _))| {
        nth < MOST_FIELDS && name.iter().filter(|it| it.is_ascii_digit()).count() <= MOST_DIGITS
    })
}

fn add(path: String, value: Value, row: &mut Row) {
    if let Value::Array(items) = &value {
        row.insert(format!("{path}.length"), Cell::integer(items.clone().count() as i64));
    }
    let cell = match value {
        Value::Document(fields) if path.len() <= LONGEST_PATH && has_fixed_fields(&fields) => {
            return fields.for_each(|(name, it)| add(format!("{path}.{}", lossy(name)), it, row));
        }
        Value::Null => Cell::Null,
        Value::Integer(number) => Cell::integer(number),
        Value::Double(_) | Value::Decimal(_) => Cell::number(value.to_string().as_bytes()),
        Value::Text(text) => Cell::text(text),
        _ => Cell::text(value.to_string().as_bytes()),
    };
    row.insert(path, cell);
}

/// A table with a column for each path of any row. The empty cells count in the budget, too.
pub(super) fn table(rows: Vec<Row>, budget: &mut Budget) -> Result<Table, Error> {
    let columns = BTreeSet::from_iter(rows.iter().flat_map(Row::keys));
    let mut table = Table { columns: columns.into_iter().cloned().collect(), ..Table::default() };
    for mut row in rows {
        budget.add_row(table.columns.len(), 0)?;
        let cells = table.columns.iter().map(|it| row.remove(it).unwrap_or(Cell::Null));
        table.rows.push(cells.collect());
    }
    Ok(table)
}
