//! Turns the values of keys into the rows of tables.

use std::collections::{BTreeMap, BTreeSet};

use super::key::{Key, Type};
use super::pattern::pattern;
use super::reply::{Reply, UNEXPECTED};
use crate::contents::Budget;
use crate::{Cell, Contents, Error, Table};

/// Column names in parentheses differ from the names of fields.
const KEY: &str = "(key)";

/// A row: the cells of the fixed columns, and the fields by name.
type Row = (Vec<Cell>, BTreeMap<String, Cell>);

#[derive(Default)]
pub struct Tables {
    /// The fixed columns and the rows of each table.
    tables: BTreeMap<String, (&'static [&'static str], Vec<Row>)>,
    contents: Contents,
    /// Counts the rows as they arrive, each with its copy of the key.
    budget: Budget,
}

impl Tables {
    pub fn add_unread(&mut self, key: &Key, type_name: &str) {
        self.contents.unread.insert(name(key, type_name));
    }

    /// Adds the reply to the key's command. A key that has vanished adds no row.
    pub fn add(&mut self, key: &Key, value: &Reply) -> Result<(), Error> {
        let plain = |cells: Vec<Cell>| (cells, BTreeMap::new());
        let mut rows = Vec::new();
        let (type_name, columns): (_, &[_]) = match &key.of_type {
            Type::String => {
                if !matches!(value, Reply::Null) {
                    rows.push(plain(vec![cell(value)?]));
                }
                ("string", &[KEY, "value"])
            }
            Type::List => {
                for (index, element) in value.list()?.iter().enumerate() {
                    rows.push(plain(vec![Cell::integer(index as i64), cell(element)?]));
                }
                ("list", &[KEY, "index", "value"])
            }
            Type::Set => {
                for member in value.list()? {
                    rows.push(plain(vec![cell(member)?]));
                }
                ("set", &[KEY, "member"])
            }
            Type::SortedSet => {
                for [member, score] in pairs(value)? {
                    rows.push(plain(vec![cell(member)?, Cell::number(score.bytes()?)]));
                }
                ("sorted set", &[KEY, "member", "score"])
            }
            Type::Stream => {
                for entry in value.list()? {
                    let [id, fields] = entry.list()? else { return Err(UNEXPECTED) };
                    let fields = pairs(fields)?.iter().map(field).collect::<Result<_, _>>()?;
                    rows.push((vec![Cell::text(id.bytes()?)], fields));
                }
                ("stream", &[KEY, "(id)"])
            }
            Type::Hash => {
                // A field whose name is data, such as an identifier, is a row: as a column it would differ
                // between runs.
                let (mut fields, mut entries) = (BTreeMap::new(), Vec::new());
                for pair @ [name, value] in pairs(value)? {
                    if pattern(name.bytes()?).as_bytes() == name.bytes()? {
                        fields.extend([field(pair)?]);
                    } else {
                        entries.push(plain(vec![cell(name)?, cell(value)?]));
                    }
                }
                self.add_rows(key, "hash entries", &[KEY, "field", "value"], entries)?;
                rows.extend((!fields.is_empty()).then_some((Vec::new(), fields)));
                ("hash", &[KEY])
            }
            Type::Gone | Type::Other(_) => return Err(UNEXPECTED),
        };
        self.add_rows(key, type_name, columns, rows)
    }

    fn add_rows(
        &mut self,
        key: &Key,
        type_name: &str,
        columns: &'static [&str],
        rows: Vec<Row>,
    ) -> Result<(), Error> {
        if rows.is_empty() {
            return Ok(());
        }
        rows.iter().try_for_each(|_| self.budget.add_row(columns.len(), key.name.len()))?;
        let name = name(key, type_name);
        if key.expires {
            self.contents.expiring.insert(name.clone());
        }
        let key = Cell::text(&key.name);
        let (_, all) = self.tables.entry(name).or_insert((columns, Vec::new()));
        all.extend(rows.into_iter().map(|(mut cells, fields)| {
            cells.insert(0, key.clone());
            (cells, fields)
        }));
        Ok(())
    }

    /// Gives each table a column for each field of its rows.
    pub fn finish(mut self) -> Result<Contents, Error> {
        let mut budget = Budget::default();
        for (name, (fixed, rows)) in self.tables {
            let names: BTreeSet<_> =
                rows.iter().flat_map(|(_, fields)| fields.keys()).cloned().collect();
            let columns =
                fixed.iter().map(|&name| name.into()).chain(names.iter().cloned()).collect();
            let mut table = Table { columns, ..Table::default() };
            for (mut cells, mut fields) in rows {
                // Many distinct fields make many empty cells.
                budget.add_row(table.columns.len(), 0)?;
                cells.extend(names.iter().map(|name| fields.remove(name).unwrap_or(Cell::Null)));
                table.rows.push(cells);
            }
            self.contents.tables.insert(name, table);
        }
        Ok(self.contents.sorted())
    }
}

/// A name such as `user:* (hash)` or `session:* (string, database 2, expiring)`.
fn name(key: &Key, type_name: &str) -> String {
    let database =
        if key.database == 0 { String::new() } else { format!(", database {}", key.database) };
    let expiry = if key.expires { ", expiring" } else { "" };
    format!("{} ({type_name}{database}{expiry})", pattern(&key.name))
}

fn pairs(reply: &Reply) -> Result<&[[Reply; 2]], Error> {
    let (pairs, []) = reply.list()?.as_chunks() else { return Err(UNEXPECTED) };
    Ok(pairs)
}

fn field([name, value]: &[Reply; 2]) -> Result<(String, Cell), Error> {
    Ok((Cell::text(name.bytes()?).to_string(), cell(value)?))
}

/// Redis has no type for numbers. A value is a number if it is exactly how that number is printed.
fn cell(value: &Reply) -> Result<Cell, Error> {
    let value = value.bytes()?;
    Ok(match Cell::number(value) {
        number @ Cell::Number(_) if number.to_string().as_bytes() != value => Cell::text(value),
        cell => cell,
    })
}
