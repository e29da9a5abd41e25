//! Finds the rows in which an application has recorded a failure, by their values and not by any name.
//!
//! Without faults, a column has some values *at rest*, and others only *in passing*, between two commits of a step.
//! A row that stays at a passing value is unfinished. A value that the application never writes without faults is
//! its reaction to one.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stormglass_stores::Cell;

use crate::data::census::{Column, ONE, is_empty, is_word};
use crate::data::snapshot::{Change, Row, Snapshot};
use crate::thresholds::{LARGEST_CODE, MOST_STATES};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Value {
    Empty,
    Word(String),
    Code(i32),
    /// A time, an id or prose. A column that has it may have any value.
    Other,
}

impl Value {
    fn of(cell: &Cell) -> Value {
        match cell {
            _ if is_empty(cell) => Value::Empty,
            Cell::Text(text) if is_word(text) => Value::Word(text.clone()),
            Cell::Number(number) if number % ONE == 0 && number.abs() < LARGEST_CODE * ONE => {
                Value::Code((number / ONE) as i32)
            }
            _ => Value::Other,
        }
    }

    fn is_in(&self, all: &BTreeSet<Value>) -> bool {
        all.contains(self) || *self != Value::Empty && all.contains(&Value::Other)
    }
}

/// The values that trials have written, by table and column.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Vocabulary(BTreeMap<String, BTreeMap<String, BTreeSet<Value>>>);

impl Vocabulary {
    /// Adds the values of a change. If the trial `is_repeated`, a new value shows that its column has names or ids.
    pub fn add(&mut self, change: &Change, is_repeated: bool) {
        for row in &change.written {
            let table = self.0.entry(row.table.clone()).or_default();
            for (column, value) in row.cells.iter().map(|(name, it)| (name, Value::of(it))) {
                let all = table.entry(column.clone()).or_default();
                if !value.is_in(all) {
                    let is_open =
                        value != Value::Empty && (is_repeated || all.len() >= MOST_STATES);
                    all.insert(if is_open { Value::Other } else { value });
                }
            }
        }
    }

    /// Lets a column have any value.
    pub(crate) fn open(&mut self, Column { table, name }: &Column) {
        self.0.get_mut(table).and_then(|it| it.get_mut(name)).map(|it| it.insert(Value::Other));
    }

    fn values(&self, table: &str, column: &str) -> &BTreeSet<Value> {
        static NONE: BTreeSet<Value> = BTreeSet::new();
        self.0.get(table).and_then(|it| it.get(column)).unwrap_or(&NONE)
    }
}

/// The values that rows have without faults.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct States {
    pub(crate) at_rest: Vocabulary,
    /// The values after any commit.
    pub(crate) seen: Vocabulary,
    /// The study has seen each commit. Otherwise an unknown value may be a passing one.
    pub(crate) is_complete: bool,
}

/// Some rows of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rows {
    pub(crate) count: u32,
    /// Their numbers by their states, such as `status = "pending"`.
    states: BTreeMap<String, u32>,
}

impl Rows {
    fn add(&mut self, state: &str) {
        self.count += 1;
        *self.states.entry(state.to_owned()).or_default() += 1;
    }

    fn since(mut self, base: &Rows) -> Rows {
        self.count = self.count.saturating_sub(base.count);
        self.states.retain(|state, count| self.count > 0 && Some(&*count) > base.states.get(state));
        self
    }

    /// Their table with each of their states.
    pub(crate) fn names(&self, table: &str) -> Vec<String> {
        self.states.keys().map(|state| format!("{table} with {state}")).collect()
    }
}

/// The rows of a table that show the effect of a fault.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signs {
    /// Rows that record a failure.
    pub(crate) failed: Rows,
    /// Rows that stay in a passing state.
    pub(crate) unfinished: Rows,
    /// Rows with any value that no row has at rest.
    pub(crate) unusual: Rows,
    /// Rows with an unknown number, such as that of a second attempt.
    pub(crate) renumbered: u32,
    /// Rows of a table that is never written without faults, such as one of dead letters.
    pub(crate) strange: u32,
}

impl Signs {
    /// The signs that have appeared since the start. A table that had rows then is no strange one.
    pub(crate) fn since(self, base: &Signs) -> Signs {
        Signs {
            failed: self.failed.since(&base.failed),
            unfinished: self.unfinished.since(&base.unfinished),
            unusual: self.unusual.since(&base.unusual),
            renumbered: self.renumbered.saturating_sub(base.renumbered),
            strange: if base.strange > 0 { 0 } else { self.strange },
        }
    }
}

/// The known values of one column.
struct Known<'s> {
    name: &'s str,
    at_rest: &'s BTreeSet<Value>,
    seen: &'s BTreeSet<Value>,
    has_words: bool,
    /// It has passing values, and so shows the progress of the work.
    shows_progress: bool,
    /// It has numbers that no count of attempts has without faults.
    has_codes: bool,
}

impl States {
    fn known<'s>(&'s self, table: &str, column: &'s str) -> Known<'s> {
        let (at_rest, seen) = (self.at_rest.values(table, column), self.seen.values(table, column));
        let has_words = at_rest.iter().chain(seen).any(|it| matches!(it, Value::Word(_)));
        let has_codes = seen.iter().any(|it| matches!(it, Value::Code(..0 | 2..)));
        Known {
            name: column,
            at_rest,
            seen,
            has_words,
            has_codes,
            shows_progress: seen.iter().any(|it| !it.is_in(at_rest)),
        }
    }

    /// The states through which the rows of a table go.
    pub(crate) fn words_of<'s>(&'s self, table: &'s str) -> impl Iterator<Item = &'s str> {
        let columns = self.at_rest.0.get(table).into_iter().flatten();
        let closed = columns.filter(|(_, it)| !it.contains(&Value::Other));
        let states = closed
            .map(|(name, _)| self.seen.values(table, name))
            .filter(|it| it.len() > 1)
            .flatten();
        states.filter_map(|it| if let Value::Word(word) = it { Some(&**word) } else { None })
    }

    /// The signs of one row of a table that the flows write.
    pub(crate) fn signs_of_row(&self, Row { table, cells, .. }: &Row) -> Signs {
        let columns = Vec::from_iter(cells.keys().map(|name| self.known(table, name)));
        let mut signs = Signs::default();
        add_row(&mut signs, &columns, &Vec::from_iter(cells.values().cloned()), self.is_complete);
        signs
    }

    /// The signs in each table that has any.
    pub fn signs(&self, snapshot: &Snapshot) -> BTreeMap<String, Signs> {
        let mut all = BTreeMap::<String, Signs>::new();
        for store in snapshot.stores.values() {
            let is_complete = self.is_complete && store.has_commits;
            for (name, table) in store.tables() {
                let signs = all.entry(name.to_owned()).or_default();
                if self.seen.0.contains_key(name) {
                    let columns =
                        Vec::from_iter(table.columns.iter().map(|it| self.known(name, it)));
                    table.rows.iter().for_each(|row| add_row(signs, &columns, row, is_complete));
                } else if is_complete {
                    signs.strange += table.rows.len() as u32;
                }
            }
        }
        all.retain(|_, it| *it != Signs::default());
        all
    }
}

fn add_row(signs: &mut Signs, columns: &[Known<'_>], row: &[Cell], is_complete: bool) {
    let cells = columns.iter().zip(row.iter().map(Value::of));
    // The study sees a row of a queue only once, so its ids and names look like states. Only 0 and no value are sure.
    let is_sure = |it: &Known<'_>| {
        !it.at_rest.is_empty()
            || it.seen.contains(&Value::Code(0))
            || it.seen.iter().eq([&Value::Empty])
    };
    let is_queued = columns.iter().all(|it| it.at_rest.is_empty());
    let cells = cells.filter(|(column, _)| is_sure(column));
    let unusual = cells.filter(|(column, value)| !value.is_in(column.at_rest));
    let (passing, unknown): (Vec<_>, Vec<_>) =
        unusual.partition(|(it, value)| value.is_in(it.seen));
    let is_state = |(column, value): &(&Known<'_>, Value)| match value {
        Value::Word(_) => column.has_words,
        Value::Code(_) => column.has_codes && column.shows_progress && !is_queued,
        _ => false,
    };
    let is_renumbered = unknown.iter().any(|it| matches!(it.1, Value::Code(_)) && !is_state(it));
    let has_failed = if unknown.iter().any(is_state) {
        true
    } else if passing.iter().any(is_state) {
        // It has used up its attempts. An error alone may only show why it is stuck.
        is_renumbered
    } else if is_queued || !passing.is_empty() {
        !unknown.is_empty()
    } else {
        // A row that has succeeded at its second attempt may keep the error of its first one. But a state that only
        // goes from 0 to 1 looks like a count of attempts.
        let mut progress = columns.iter().filter(|it| it.shows_progress);
        unknown.iter().any(|it| it.0.shows_progress)
            && progress.all(|it| it.seen.contains(&Value::Code(0)) && !it.has_codes)
    };
    let state = unknown.iter().chain(&passing).find(|it| is_state(it));
    let label = match (state, unknown.first().or(passing.first())) {
        (Some((column, Value::Word(word))), _) => format!("{} = {word:?}", column.name),
        (Some((column, Value::Code(code))), _) => format!("{} = {code}", column.name),
        (_, Some((column, _))) => format!("an unusual {}", column.name),
        (_, None) => return,
    };
    if has_failed && is_complete {
        signs.failed.add(&label);
    } else if state.is_some() {
        signs.unfinished.add(&label);
    }
    signs.unusual.add(&label);
    signs.renumbered += u32::from(is_renumbered);
}
