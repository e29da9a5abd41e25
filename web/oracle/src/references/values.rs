//! Cells and rows without the texts by which users differ.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_flows::Replay;
use stormglass_stores::Cell;

use crate::data::census::{Column, ONE, is_empty};
use crate::data::snapshot::{Row, Snapshot};
use crate::thresholds::{EARLIEST_TIME, SHORTEST_TOKEN};

/// Stands for a text that a user has typed.
const TYPED: &str = "{fresh}";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Value {
    Empty,
    /// In millionths.
    Number(i128),
    Text(String),
    /// A text around one that the replay with this position has typed.
    Typed(String, usize),
    /// An id after its renaming.
    Id(usize),
}

/// The cells of a new row, by their columns.
pub type Cells = BTreeMap<String, Value>;

/// The new rows of each table.
pub type NewRows = BTreeMap<String, Vec<Cells>>;

/// The column in which a row has a text of a replay.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub replay: usize,
    /// The position of the text among [those of its replay](Replay::texts).
    pub text: usize,
    pub column: Column,
}

/// The texts of some replays.
pub struct Texts(Vec<Vec<String>>);

impl Texts {
    pub fn of<'r>(replays: impl IntoIterator<Item = &'r Replay>) -> Texts {
        let texts = |it: &Replay| it.texts().into_iter().map(|(_, text)| text).collect();
        Texts(replays.into_iter().map(texts).collect())
    }

    /// Each text with the positions of its replay and of itself.
    fn all(&self) -> impl Iterator<Item = (usize, usize, &str)> {
        self.0.iter().enumerate().flat_map(|(replay, texts)| {
            texts.iter().enumerate().map(move |(nth, text)| (replay, nth, &**text))
        })
    }

    fn value(&self, cell: &Cell) -> Value {
        match cell {
            Cell::Number(number) => Value::Number(*number),
            Cell::Text(text) if !is_empty(cell) => {
                let (mut rest, mut typist) = (text.clone(), None);
                for (replay, _, typed) in self.all() {
                    if rest.contains(typed) {
                        rest = rest.replace(typed, TYPED);
                        typist.get_or_insert(replay);
                    }
                }
                match typist {
                    Some(replay) => Value::Typed(rest, replay),
                    None => Value::Text(rest),
                }
            }
            _ => Value::Empty,
        }
    }

    /// The new ones among some written rows.
    pub fn new_rows<'r>(&self, written: impl IntoIterator<Item = &'r Row>) -> NewRows {
        let mut all = NewRows::new();
        for row in written.into_iter().filter(|row| row.is_new) {
            let cells = row.cells.iter().map(|(name, cell)| (name.clone(), self.value(cell)));
            all.entry(row.table.clone()).or_default().push(cells.collect());
        }
        all
    }

    /// Their places in the tables that count. A store without commits may be a cache.
    pub fn places(&self, snapshot: &Snapshot, counts: impl Fn(&str) -> bool) -> BTreeSet<Place> {
        let stores = snapshot.stores.values().filter(|store| store.has_commits);
        let mut places = BTreeSet::new();
        for (name, table) in stores.flat_map(|it| it.tables()).filter(|(name, _)| counts(name)) {
            for (column, cell) in table.rows.iter().flat_map(|row| table.columns.iter().zip(row)) {
                let Cell::Text(cell) = cell else { continue };
                for (replay, text, _) in self.all().filter(|(.., text)| cell.contains(text)) {
                    places.insert(Place { replay, text, column: Column::new(name, column) });
                }
            }
        }
        places
    }
}

/// The value of a column in a row. A document or a hash may lack the field.
pub(super) fn value_in<'c>(cells: &'c Cells, column: &str) -> &'c Value {
    cells.get(column).unwrap_or(&Value::Empty)
}

impl Value {
    /// The same value for any user.
    pub(super) fn of_any_user(&self) -> Value {
        match self {
            Value::Typed(text, _) => Value::Typed(text.clone(), 0),
            other => other.clone(),
        }
    }

    /// True unless it may be a time, or a text with an address.
    pub(super) fn is_plain(&self) -> bool {
        match self {
            Value::Number(number) => (number / ONE).abs() < EARLIEST_TIME,
            Value::Text(_) if self.serial_number().is_some() => true,
            Value::Text(text) | Value::Typed(text, _) => {
                !text.contains(|it: char| it.is_ascii_digit())
            }
            Value::Empty | Value::Id(_) => true,
        }
    }

    /// True for a number that is neither a flag nor the count of a first attempt.
    pub(crate) fn is_amount(&self) -> bool {
        matches!(self, Value::Number(number) if ![0, ONE].contains(number))
    }

    /// True for a UUID, and for a similar id in hexadecimal digits.
    pub(super) fn is_token(&self) -> bool {
        let is_digit = |it: char| it.is_ascii_hexdigit() || it == '-';
        matches!(self, Value::Text(text) if text.len() >= SHORTEST_TOKEN && text.chars().all(is_digit))
    }

    /// Its number, or that in a text such as `INV-2027-0042`. A date has three groups of digits.
    pub(super) fn serial_number(&self) -> Option<i128> {
        match self {
            Value::Number(number) if self.is_plain() => Some(*number),
            Value::Text(text) => {
                let groups =
                    text.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty());
                let ([last] | [_, last]) = Vec::from_iter(groups)[..] else { return None };
                last.parse().ok().filter(|it| *it < EARLIEST_TIME).map(|it: i128| it * ONE)
            }
            _ => None,
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Empty => Cell::Null.fmt(out),
            Value::Number(number) => Cell::Number(*number).fmt(out),
            Value::Text(text) | Value::Typed(text, _) => write!(out, "{text:?}"),
            Value::Id(_) => out.write_str("an id"),
        }
    }
}
