//! The data of a system as numbers that add up.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use stormglass_outside::{Effect, Repetition};
use stormglass_stores::{Cell, Table};

use crate::thresholds::LONGEST_WORD;

/// The amount 1 of a [sum](Quantity::Sum).
pub const ONE: i128 = 1_000_000;

/// A number that describes data. The order is that in which findings are reported.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Quantity {
    /// Number of the rows of a table.
    Rows(String),
    /// Number of the calls that have changed the outside world, by their pattern.
    Calls {
        pattern: String,
        /// Providers expect repetitions, as of mail.
        may_repeat: bool,
    },
    /// The sum of a column, in millionths.
    Sum(Column),
    /// Number of the rows that have a value such as `paid`. Values with digits do not count, since they are times or ids.
    Word(Column, String),
    /// Number of the rows in which a column such as `paid_at` has any value.
    Filled(Column),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Column {
    pub table: String,
    pub name: String,
}

impl Column {
    pub fn new(table: &str, name: &str) -> Column {
        Column { table: table.to_owned(), name: name.to_owned() }
    }
}

impl fmt::Display for Column {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.table, self.name)
    }
}

impl Quantity {
    pub fn of_call(Effect { pattern, repetition, .. }: &Effect) -> Quantity {
        Quantity::Calls { pattern: pattern.clone(), may_repeat: *repetition != Repetition::Harmful }
    }

    /// The name by which a manifest accepts all its findings.
    pub fn name(&self) -> String {
        let kind = match self {
            Quantity::Rows(_) => "rows",
            Quantity::Calls { .. } => "calls",
            _ => "values",
        };
        format!("{kind}: {}", self.place())
    }

    /// The name of its table, or the pattern of its calls.
    pub fn owner(&self) -> &str {
        match self {
            Quantity::Rows(name) | Quantity::Calls { pattern: name, .. } => name,
            Quantity::Sum(it) | Quantity::Word(it, _) | Quantity::Filled(it) => &it.table,
        }
    }

    /// Its owner, with the column if it describes one.
    pub fn place(&self) -> String {
        self.column().map_or_else(|| self.owner().to_owned(), Column::to_string)
    }

    pub fn column(&self) -> Option<&Column> {
        match self {
            Quantity::Sum(it) | Quantity::Word(it, _) | Quantity::Filled(it) => Some(it),
            _ => None,
        }
    }

    /// The rows of its table, if it describes a column.
    pub fn rows(&self) -> Option<Quantity> {
        Some(Quantity::Rows(self.column()?.table.clone()))
    }

    /// The host in the pattern of its calls.
    pub(crate) fn host(&self) -> Option<&str> {
        self.owner().split([' ', '/']).nth(1)
    }

    pub fn is_sum(&self) -> bool {
        matches!(self, Quantity::Sum(_))
    }

    pub fn is_call(&self) -> bool {
        matches!(self, Quantity::Calls { .. })
    }

    /// A noun for it.
    pub fn subject(&self) -> String {
        match self {
            Quantity::Rows(table) => format!("the number of rows in {table}"),
            Quantity::Calls { pattern, .. } => format!("the number of effects of `{pattern}`"),
            Quantity::Sum(it) => format!("the sum of {it}"),
            Quantity::Filled(it) => {
                format!("the number of rows in {} with a value in {}", it.table, it.name)
            }
            Quantity::Word(it, word) => {
                format!("the number of rows in {} with {} = {word:?}", it.table, it.name)
            }
        }
    }

    /// A change of it, with its sign.
    pub fn change(&self, amount: i128) -> String {
        let sign = if amount > 0 { "+" } else { "" };
        match self {
            Quantity::Sum(_) => format!("{sign}{}", Cell::Number(amount)),
            _ => format!("{sign}{amount}"),
        }
    }
}

/// The quantities of some data, or their changes. Tables of one name add up, as the shards of a cluster do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Census(BTreeMap<Quantity, i128>);

impl Census {
    pub(crate) fn add(&mut self, quantity: Quantity, amount: i128) {
        let sum = self.0.remove(&quantity).unwrap_or(0).wrapping_add(amount);
        self.0.extend((sum != 0).then_some((quantity, sum)));
    }

    /// Adds the columns of some rows of a table, so many times.
    pub(crate) fn add_columns(
        &mut self,
        (name, table): (&str, &Table),
        rows: &[&Vec<Cell>],
        times: i128,
    ) {
        for (position, column) in table.columns.iter().enumerate().filter(|_| !rows.is_empty()) {
            let (mut sum, mut filled, mut words) = (0_i128, 0, BTreeMap::<&str, i128>::new());
            let is_foreign_key = table.foreign_keys.contains(column);
            for cell in rows.iter().map(|row| &row[position]).filter(|it| !is_empty(it)) {
                filled += times;
                // The id of the newest row grows like a counter, until a rollback skips one.
                let amount =
                    amount_in(cell).or_else(|| length_in(cell)).filter(|_| !is_foreign_key);
                sum = sum.wrapping_add(amount.unwrap_or(0));
                if let Cell::Text(text) = cell
                    && is_word(text)
                {
                    *words.entry(text).or_default() += times;
                }
            }
            let column = Column { table: name.to_owned(), name: column.clone() };
            for (word, count) in words {
                self.add(Quantity::Word(column.clone(), word.to_owned()), count);
            }
            self.add(Quantity::Sum(column.clone()), sum.wrapping_mul(times));
            self.add(Quantity::Filled(column), filled);
        }
    }

    /// The changes since an earlier census.
    pub fn since(&self, earlier: &Census) -> Census {
        let mut change = self.clone();
        earlier.iter().for_each(|(it, amount)| change.add(it.clone(), amount.wrapping_neg()));
        change
    }

    pub fn amount(&self, quantity: &Quantity) -> i128 {
        self.0.get(quantity).copied().unwrap_or(0)
    }

    /// The quantities that are not 0.
    pub fn quantities(&self) -> impl Iterator<Item = &Quantity> {
        self.0.keys()
    }

    /// Those quantities with their amounts.
    pub fn iter(&self) -> impl Iterator<Item = (&Quantity, i128)> {
        self.0.iter().map(|(quantity, amount)| (quantity, *amount))
    }
}

/// The number in a cell, or the total of a JSON object that has only counts, such as `{"yes": 2, "no": 1}`.
pub(crate) fn amount_in(cell: &Cell) -> Option<i128> {
    match cell {
        Cell::Number(number) => Some(*number),
        Cell::Text(text) if text.starts_with("{\"") => {
            let counts: BTreeMap<String, i64> = serde_json::from_str(text).ok()?;
            Some(counts.into_values().map(|it| i128::from(it) * ONE).sum())
        }
        _ => None,
    }
}

/// The length of a JSON list or of an array of PostgreSQL in a cell, as an amount.
pub(crate) fn length_in(cell: &Cell) -> Option<i128> {
    match cell {
        Cell::Text(text) if text.starts_with('[') => {
            Some(serde_json::from_str::<Vec<IgnoredAny>>(text).ok()?.len() as i128 * ONE)
        }
        Cell::Text(text) => Some(length_of_array(text)? * ONE),
        _ => None,
    }
}

/// Number of the items in a text such as `{1,2}` or `{"a b",c}`. A colon outside of quotes makes it an object of JSON.
fn length_of_array(text: &str) -> Option<i128> {
    let items = text.strip_prefix('{')?.strip_suffix('}')?;
    let (mut commas, mut is_quoted, mut letters) = (0, false, items.chars());
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => _ = letters.next(),
            '"' => is_quoted = !is_quoted,
            ',' if !is_quoted => commas += 1,
            ':' if !is_quoted => return None,
            _ => {}
        }
    }
    Some(if items.is_empty() { 0 } else { commas + 1 })
}

pub(crate) fn is_empty(cell: &Cell) -> bool {
    matches!(cell, Cell::Null) || matches!(cell, Cell::Text(text) if text.is_empty())
}

pub(crate) fn is_word(text: &str) -> bool {
    (1..=LONGEST_WORD).contains(&text.len()) && !text.contains(|it: char| it.is_ascii_digit())
}
