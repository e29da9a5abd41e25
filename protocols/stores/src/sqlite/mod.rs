//! Reads SQLite from its [file format](https://www.sqlite.org/fileformat2.html).

pub mod pages;
mod schema;
mod tokens;
mod tree;

use self::pages::Pages;
use self::schema::Schema;
use self::tree::{Trees, Value, values};
use crate::bytes::lossy;
use crate::contents::Budget;
use crate::{Cell, Contents, Counted, Error, Table};

/// The endings of the tables in which SQLite's modules keep a virtual table. The first three have a row for each of its rows.
const SHADOWS: [&str; 11] = [
    "docsize", "content", "rowid", "config", "data", "idx", "node", "parent", "segdir", "segments",
    "stat",
];

/// Reads the committed state of a database from its file, and from the files that end in `-wal` and `-journal`.
pub fn read_sqlite(
    database: &[u8],
    wal: Option<&[u8]>,
    journal: Option<&[u8]>,
    counted: &Counted,
) -> Result<Contents, Error> {
    let pages = Pages::new(database, wal.unwrap_or_default(), journal.unwrap_or_default())?;
    let mut contents = Contents::default();
    if pages.count == 0 {
        return Ok(contents);
    }
    let (mut trees, mut budget) = (Trees::new(pages), Budget::default());
    let mut all = tables(&mut trees)?;
    // A virtual table has no tree.
    for (name, ..) in Vec::from_iter(all.extract_if(.., |it| it.1 == 0)) {
        let shadows =
            SHADOWS.map(|end| all.extract_if(.., |it| it.0 == format!("{name}_{end}")).next());
        match shadows[..3].iter().flatten().next() {
            Some((_, root, _)) => _ = contents.counts.insert(name, count(&mut trees, *root, true)?),
            None => _ = contents.unread.insert(name),
        }
    }
    for (name, root, sql) in all {
        let table = match Schema::parse(&sql) {
            Some(schema) if counted.contains(&name) => {
                contents.counts.insert(name, count(&mut trees, root, schema.has_rowids)?);
                continue;
            }
            Some(schema) => {
                budget.begin(&name);
                table(&mut trees, root, &schema, &mut budget).map_err(|it| budget.blame(it))?
            }
            None => None,
        };
        match table {
            Some(table) => _ = contents.tables.insert(name, table),
            None => _ = contents.unread.insert(name),
        }
    }
    Ok(contents.sorted())
}

fn count(trees: &mut Trees, root: usize, has_rowids: bool) -> Result<u64, Error> {
    let mut count = 0;
    trees.walk(root, has_rowids, |_, _| {
        count += 1;
        Ok(())
    })?;
    Ok(count)
}

/// The name, the root page and the statement of each table of the user.
fn tables(trees: &mut Trees) -> Result<Vec<(String, usize, String)>, Error> {
    let (mut tables, mut budget) = (Vec::new(), Budget::default());
    trees.walk(1, true, |_, record| {
        budget.add_row(0, record.len())?;
        match values(record, 5)?[..] {
            [
                Value::Bytes(b"table"),
                Value::Bytes(name),
                _,
                Value::Integer(root),
                Value::Bytes(sql),
            ] => {
                if !name.starts_with(b"sqlite_") {
                    tables.push((
                        Contents::table_name("", &lossy(name)),
                        root as usize,
                        lossy(sql),
                    ));
                }
            }
            [Value::Bytes(b"index" | b"view" | b"trigger"), ..] => {}
            _ => return Err(Error::Broken("the list of tables is invalid")),
        }
        Ok(())
    })?;
    Ok(tables)
}

/// Returns nothing if a row needs a default value that is not a literal.
fn table(
    trees: &mut Trees,
    root: usize,
    schema: &Schema,
    budget: &mut Budget,
) -> Result<Option<Table>, Error> {
    let Schema { columns, has_rowids } = schema;
    let mut rows = Vec::new();
    trees.walk(root, *has_rowids, |rowid, record| {
        let (values, mut size) = (values(record, columns.len())?, record.len());
        let cells = columns.iter().map(|column| match values.get(column.place) {
            _ if column.is_rowid => Some(Cell::integer(rowid)),
            Some(value) => Some(column.cell(*value)),
            None => {
                size += if let Some(Cell::Text(text)) = &column.default { text.len() } else { 0 };
                column.default.clone()
            }
        });
        rows.push(cells.collect::<Option<Vec<_>>>());
        budget.add_row(columns.len(), size)
    })?;
    let keys = columns.iter().filter(|column| column.is_foreign_key);
    let foreign_keys = keys.map(|column| column.name.clone()).collect();
    let columns = columns.iter().map(|column| column.name.clone()).collect();
    Ok(rows.into_iter().collect::<Option<_>>().map(|rows| Table { columns, foreign_keys, rows }))
}
