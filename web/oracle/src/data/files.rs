//! Follows the names in rows to their files.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_stores::Cell;

use crate::data::census::Column;
use crate::data::snapshot::Row;
use crate::thresholds::SHORTEST_NAME;

/// The state of a file or an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Stored {
    Empty,
    Filled,
}

/// The last parts of the paths of all files, and of the keys of all objects.
pub type FileNames = BTreeMap<String, Stored>;

/// The columns that may name files.
pub struct FileColumns {
    /// The files before the first request.
    old: FileNames,
    /// For each column so far, the least state of its files, if all its texts have named new ones.
    columns: BTreeMap<Column, Option<Stored>>,
}

impl FileColumns {
    pub fn beside(old: FileNames) -> FileColumns {
        FileColumns { old, columns: BTreeMap::new() }
    }

    pub fn add(&mut self, rows: &[Row], files: &FileNames) {
        for (column, name) in rows.iter().flat_map(names_in) {
            let new = name.filter(|it| !self.old.contains_key(*it));
            let state = new.and_then(|it| files.get(it).copied());
            self.columns.entry(column).and_modify(|it| *it = state.min(*it)).or_insert(state);
        }
    }

    pub fn found(&self) -> Vec<(Column, Stored)> {
        let all = self.columns.iter();
        all.filter_map(|(column, least)| Some((column.clone(), (*least)?))).collect()
    }
}

/// Each text of a row with its column, as the name of a file if it may be one.
pub(crate) fn names_in(row: &Row) -> impl Iterator<Item = (Column, Option<&str>)> {
    row.cells.iter().filter_map(|(name, cell)| match cell {
        Cell::Text(text) if !text.is_empty() => {
            Some((Column::new(&row.table, name), own_name(text)))
        }
        _ => None,
    })
}

/// Only a name with a digit differs between replays. Any other may be a fallback, such as `default.png`.
fn own_name(path: &str) -> Option<&str> {
    let is_distinct = path.len() >= SHORTEST_NAME || path.contains(['.', '/']);
    path.rsplit('/').next().filter(|it| is_distinct && it.contains(|it: char| it.is_ascii_digit()))
}
