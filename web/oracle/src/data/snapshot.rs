//! All data of a system at one moment, and their changes row by row.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use stormglass_outside::{Effect, Repetition};
use stormglass_stores::{Cell, Contents, Table};

use crate::data::census::{Census, Column, Quantity, amount_in, is_empty, length_in};
use crate::thresholds::MOST_CHANGED_ROWS;

#[derive(Clone, Default)]
pub struct Snapshot {
    /// By their names in a report.
    pub stores: BTreeMap<String, Store>,
    /// The effects on the outside world, the oldest first.
    pub calls: Vec<Effect>,
}

#[derive(Clone)]
pub struct Store {
    pub contents: Arc<Contents>,
    /// It ends each transaction with a sync or the release of a lock, so a study can see each one.
    pub has_commits: bool,
}

/// The difference between two snapshots.
#[derive(Clone, Default)]
pub struct Change {
    pub amounts: Census,
    /// The tables in which any row differs.
    pub tables: BTreeSet<String>,
    /// The columns that have changed in existing rows.
    pub updated: BTreeSet<Column>,
    /// Those of these columns in which a cell has got its first value, or has lost its value.
    pub filled: BTreeSet<Column>,
    /// Those in which a number has changed.
    pub numbers: BTreeSet<Column>,
    /// Those in which that number is the length of a list.
    pub lists: BTreeSet<Column>,
    /// The new and the updated rows.
    pub written: Vec<Row>,
    /// The tables of which `written` lacks some rows, or takes some updated rows for new ones.
    pub partial: BTreeSet<String>,
    pub calls: Vec<Effect>,
}

#[derive(Clone)]
pub struct Row {
    pub table: String,
    pub cells: BTreeMap<String, Cell>,
    pub is_new: bool,
}

impl Store {
    /// The tables with their rows. Keys with an expiry do not count, since any of them may vanish.
    pub fn tables(&self) -> impl Iterator<Item = (&str, &Table)> {
        let all = self.contents.tables.iter().map(|(name, table)| (&**name, table));
        all.filter(|(name, _)| !self.contents.expiring.contains(*name))
    }

    /// The number of the rows of these tables, and of those that are only counted.
    pub fn sizes(&self) -> BTreeMap<&str, i128> {
        let counted =
            self.contents.counts.iter().map(|(name, count)| (&**name, i128::from(*count)));
        self.tables().map(|(name, table)| (name, table.rows.len() as i128)).chain(counted).collect()
    }
}

impl Snapshot {
    pub fn add(&mut self, name: String, contents: Contents, has_commits: bool) {
        self.stores.insert(name, Store { contents: contents.into(), has_commits });
    }

    pub(crate) fn tables(&self) -> impl Iterator<Item = (&str, &Table)> {
        self.stores.values().flat_map(Store::tables)
    }

    pub(crate) fn table(&self, name: &str) -> Option<&Table> {
        self.stores.values().find_map(|store| store.contents.tables.get(name))
    }

    /// False if only a store without commits can have a table. Such a store has a table only after its first row.
    pub(crate) fn has_commits_for(&self, table: &str) -> bool {
        let mut stores = self.stores.values();
        stores.clone().all(|store| store.has_commits)
            || stores.any(|store| store.has_commits && store.contents.tables.contains_key(table))
    }

    pub fn census(&self) -> Census {
        let mut census = Census::default();
        for store in self.stores.values() {
            store
                .sizes()
                .into_iter()
                .for_each(|(name, it)| census.add(Quantity::Rows(name.into()), it));
            store.tables().for_each(|it| census.add_columns(it, &Vec::from_iter(&it.1.rows), 1));
        }
        self.calls.iter().for_each(|it| census.add(Quantity::of_call(it), 1));
        census
    }

    /// The rows that are new or changed since the data before the first request.
    pub fn written_since(&self, base: &Snapshot) -> Vec<Row> {
        self.since(base, base).written
    }

    /// The changes since an earlier snapshot. `base` has the stores that the earlier one has not known yet.
    pub fn since(&self, earlier: &Snapshot, base: &Snapshot) -> Change {
        let calls = self.calls.get(earlier.calls.len()..).unwrap_or_default();
        let mut change = Change { calls: calls.to_vec(), ..Change::default() };
        calls.iter().for_each(|it| change.amounts.add(Quantity::of_call(it), 1));
        for (name, store) in &self.stores {
            let before = earlier.stores.get(name).or(base.stores.get(name));
            before.inspect(|before| change.add_store([before, store]));
        }
        change
    }
}

impl Change {
    fn add_store(&mut self, both: [&Store; 2]) {
        let ([before, after], none) = (both.map(Store::sizes), Table::default());
        for name in BTreeSet::from_iter(before.keys().chain(after.keys()).copied()) {
            let growth = after.get(name).unwrap_or(&0) - before.get(name).unwrap_or(&0);
            self.amounts.add(Quantity::Rows(name.to_owned()), growth);
            let [old, new] = both.map(|it| it.contents.tables.get(name).unwrap_or(&none));
            let is_counted = both.iter().any(|it| it.contents.counts.contains_key(name));
            if growth != 0 || !is_counted && old != new {
                self.tables.insert(name.to_owned());
                (!is_counted).then(|| self.add_table(name, old, new));
            }
        }
    }

    fn add_table(&mut self, name: &str, old: &Table, new: &Table) {
        let (removed, added) = (lacking(old, new), lacking(new, old));
        self.amounts.add_columns((name, old), &removed, -1);
        self.amounts.add_columns((name, new), &added, 1);
        let row = |table: &Table, cells: &[Cell]| {
            let cells = table.columns.iter().cloned().zip(cells.iter().cloned()).collect();
            Row { table: name.to_owned(), cells, is_new: true }
        };
        if added.len() > MOST_CHANGED_ROWS {
            self.partial.insert(name.to_owned());
        }
        let mut written =
            Vec::from_iter(added.iter().take(MOST_CHANGED_ROWS).map(|it| row(new, it)));
        // The keys of a table are unknown, so the most similar row counts as the new version of a removed one.
        // The first column is usually the key, and weighs most.
        for before in removed.iter().take(MOST_CHANGED_ROWS).map(|it| row(old, it)) {
            let candidates = written.iter_mut().filter(|it| it.is_new);
            let key = |row: &Row| row.cells.get(new.columns.first()?).cloned();
            let distance =
                |it: &&mut Row| (key(it) != key(&before), it.differences(&before).count());
            let Some(after) = candidates.min_by_key(distance) else {
                break;
            };
            after.is_new = false;
            for (column, cells) in after.differences(&before) {
                let is_key = new.foreign_keys.contains(column);
                let column = Column { table: name.to_owned(), name: column.to_owned() };
                self.filled.extend(cells.into_iter().any(is_empty).then(|| column.clone()));
                let has_number = !is_key && cells.iter().any(|it| amount_in(it).is_some());
                let has_list = length_in(cells[0]) != length_in(cells[1]);
                self.lists.extend(has_list.then(|| column.clone()));
                self.numbers.extend((has_number || has_list).then(|| column.clone()));
                self.updated.insert(column);
            }
        }
        self.written.append(&mut written);
    }

    /// The columns in which an existing row has got another word or its first value.
    pub(crate) fn moved_states(&self) -> impl Iterator<Item = &Column> {
        self.amounts.quantities().filter_map(|it| match it {
            Quantity::Word(column, _) => self.updated.get(column),
            Quantity::Filled(column) => self.filled.get(column),
            _ => None,
        })
    }

    /// The quantities that have changed, with the sums in which an amount has only moved between rows.
    pub fn quantities(&self) -> impl Iterator<Item = Quantity> {
        self.amounts.quantities().cloned().chain(self.numbers.iter().cloned().map(Quantity::Sum))
    }
}

impl Row {
    pub fn has_json(&self) -> bool {
        self.cells.values().any(|it| matches!(it, Cell::Text(text) if text.starts_with("{\"")))
    }

    /// True if a cell contains one of these texts.
    pub fn has_any(&self, texts: &[String]) -> bool {
        self.cells
            .values()
            .any(|it| matches!(it, Cell::Text(own) if texts.iter().any(|text| own.contains(text))))
    }

    /// The columns in which it differs from another row, each with both cells.
    fn differences<'r>(&'r self, other: &'r Row) -> impl Iterator<Item = (&'r str, [&'r Cell; 2])> {
        let both = self
            .cells
            .iter()
            .map(|(name, it)| (&**name, [it, other.cells.get(name).unwrap_or(&Cell::Null)]));
        both.filter(|(_, [own, its])| own != its)
    }
}

/// The rows of a table that another one lacks. The rows of both are sorted.
fn lacking<'t>(table: &'t Table, other: &Table) -> Vec<&'t Vec<Cell>> {
    let mut others =
        if table.columns == other.columns { &other.rows[..] } else { &[] }.iter().peekable();
    let is_lacking = |row: &&Vec<Cell>| {
        while others.next_if(|it| it < row).is_some() {}
        others.next_if_eq(row).is_none()
    };
    table.rows.iter().filter(is_lacking).collect()
}

/// The calls that another node has made before, with the same content, although a repetition matters.
pub fn made_by_two_nodes(calls: &[Effect]) -> impl Iterator<Item = &Effect> {
    let mut callers = BTreeMap::new();
    let harmful = calls.iter().filter(|it| it.repetition != Repetition::Harmless);
    harmful.filter(move |it| *callers.entry(it.content).or_insert(it.caller.node) != it.caller.node)
}
