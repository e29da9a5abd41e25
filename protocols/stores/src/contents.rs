//! The data of a database, in one form for all kinds of database.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use sha2::{Digest as _, Sha256};

use crate::Error;
use crate::bytes::hex;
use crate::limits::{MAX_BYTES, MAX_ROWS};

/// Length in bytes of the longest value that is kept whole.
const LONG: usize = 4096;
/// Number of characters that are kept of a longer value.
const PREFIX: usize = 100;
const BEFORE_DIGEST: &str = "… sha256:";
const MILLION: u128 = 1_000_000;

/// Names of the tables whose rows are only counted.
pub type Counted = BTreeSet<String>;

/// All data of a database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Contents {
    /// The tables by name. A name includes its schema unless that is the default one.
    pub tables: BTreeMap<String, Table>,
    /// The numbers of rows of the tables that were only counted. They are not in `tables`.
    pub counts: BTreeMap<String, u64>,
    /// The databases that the names of tables include, as those of MySQL do if the address names none.
    pub databases: BTreeSet<String>,
    /// Names of the tables that exist but could not be read. They are not in `tables`.
    pub unread: BTreeSet<String>,
    /// Names of the `tables` that hold Redis keys with an expiry, such as caches and sessions.
    pub expiring: BTreeSet<String>,
}

/// The columns and rows of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Table {
    /// Names of the columns.
    pub columns: Vec<String>,
    /// Names of the `columns` that are part of a declared foreign key.
    pub foreign_keys: BTreeSet<String>,
    /// The rows in sorted order, each with one cell for each column.
    pub rows: Vec<Vec<Cell>>,
}

/// A value in a row.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Cell {
    /// SQL's `NULL`, or a field that a Redis hash or a document lacks.
    Null,
    /// A number in millionths. Further digits are rounded.
    Number(i128),
    /// Any other value. Binary data is `\x` and hexadecimal digits. A long value is a prefix and a digest.
    Text(String),
}

impl Cell {
    pub(crate) fn boolean(value: bool) -> Self {
        Self::Text(value.to_string())
    }

    pub(crate) fn integer(value: i64) -> Self {
        Self::Number(i128::from(value) * MILLION as i128)
    }

    pub(crate) fn text(value: &[u8]) -> Self {
        let text = str::from_utf8(value).ok().filter(|text| !text.contains('\0'));
        if value.len() <= LONG {
            return Self::Text(text.map_or_else(|| format!("\\x{}", hex(value)), Into::into));
        }
        let prefix = match text {
            Some(text) => text.chars().take(PREFIX).collect(),
            None => format!("\\x{}", hex(&value[..PREFIX / 2])),
        };
        Self::Text(format!("{prefix}{BEFORE_DIGEST}{}", hex(&Sha256::digest(value)[..12])))
    }

    /// True if it has only the beginning and the digest of a long value.
    pub fn is_shortened(&self) -> bool {
        matches!(self, Self::Text(text) if text.contains(BEFORE_DIGEST))
    }

    /// Parses a decimal number. NaN, infinities and numbers beyond 10^32 stay text.
    pub(crate) fn number(value: &[u8]) -> Self {
        let number = str::from_utf8(value).ok().and_then(millionths);
        number.map_or_else(|| Self::text(value), Self::Number)
    }
}

fn millionths(text: &str) -> Option<i128> {
    let (sign, text) = text.strip_prefix('-').map_or((1, text), |rest| (-1, rest));
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = || whole.bytes().chain(fraction.bytes());
    if whole.is_empty() || !digits().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let kept = whole.len() as i64 + 6 + i64::from(exponent.parse::<i16>().ok()?);
    let Ok(kept) = usize::try_from(kept) else { return Some(0) };
    let mut digits = digits().map(|digit| i128::from(digit - b'0'));
    let mut number = 0_i128;
    for _ in 0..kept {
        number = number.checked_mul(10)?.checked_add(digits.next().unwrap_or(0))?;
    }
    Some(sign * number.checked_add((digits.next() >= Some(5)).into())?)
}

impl fmt::Display for Cell {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => out.write_str("NULL"),
            Self::Text(text) => out.write_str(text),
            Self::Number(number) => {
                let (sign, size) = (if *number < 0 { "-" } else { "" }, number.unsigned_abs());
                let text = format!("{sign}{}.{:06}", size / MILLION, size % MILLION);
                out.write_str(text.trim_end_matches('0').trim_end_matches('.'))
            }
        }
    }
}

impl Contents {
    /// Joins a schema, which is empty if it is the default one, and a table. Quotes keep the result unambiguous.
    pub(crate) fn table_name(schema: &str, table: &str) -> String {
        let quoted = |name: &str| match name.contains(['.', '"']) {
            true => format!("\"{}\"", name.replace('"', "\"\"")),
            false => name.into(),
        };
        if schema.is_empty() { quoted(table) } else { quoted(schema) + "." + &quoted(table) }
    }

    /// Gives its tables the names that they have in a reading of another server. Only some addresses put a database into them.
    pub fn adopt_names(&mut self, names: &BTreeSet<String>) {
        fn adopt<T>(all: &mut BTreeMap<String, T>, name: &str, databases: &BTreeSet<String>) {
            let bare = name.split_once('.').map(|it| it.1.to_owned());
            let mut others =
                bare.into_iter().chain(databases.iter().map(|it| format!("{it}.{name}")));
            if !all.contains_key(name)
                && let Some(own) = others.find_map(|it| all.remove(&it))
            {
                all.insert(name.to_owned(), own);
            }
        }
        for name in names {
            adopt(&mut self.tables, name, &self.databases);
            adopt(&mut self.counts, name, &self.databases);
        }
    }

    /// Adds the result of a query: all rows of a table, or their number.
    pub(crate) fn add(&mut self, name: String, table: Table, counted: &Counted) {
        match table.rows.first().and_then(|row| row.first()) {
            Some(Cell::Number(count)) if counted.contains(&name) => {
                self.counts.insert(name, (count.unsigned_abs() / MILLION) as u64);
            }
            _ => drop(self.tables.insert(name, table)),
        }
    }

    /// Sorts the rows, since their stored order depends on the history of the database.
    pub(crate) fn sorted(mut self) -> Self {
        self.tables.values_mut().for_each(|table| table.rows.sort_unstable());
        self
    }
}

/// The rows and bytes that were read so far.
#[derive(Clone, Default)]
pub(crate) struct Budget {
    rows: usize,
    bytes: usize,
    /// The table that is being read, with the rows and bytes before it.
    current: Option<(String, usize, usize)>,
    /// The earlier table with the largest share of a limit.
    largest: Option<(usize, String)>,
}

impl Budget {
    /// Counts the further rows for this table.
    pub fn begin(&mut self, table: &str) {
        self.largest = self.largest();
        self.current = Some((table.to_owned(), self.rows, self.bytes));
    }

    fn largest(&self) -> Option<(usize, String)> {
        let current = self.current.as_ref().map(|(name, rows, bytes)| {
            let share = (self.rows - rows).max((self.bytes - bytes) / (MAX_BYTES / MAX_ROWS));
            (share, name.clone())
        });
        current.max(self.largest.clone())
    }

    /// Lets [`Error::TooMuch`] name the largest table so far.
    pub fn blame(&self, error: Error) -> Error {
        let largest = self.largest().filter(|_| error == Error::TooMuch);
        largest.map_or(error, |(_, name)| Error::LargeTable(name))
    }

    /// Counts a row of `cells` values with `bytes` in all.
    pub fn add_row(&mut self, cells: usize, bytes: usize) -> Result<(), Error> {
        self.rows += 1;
        self.bytes = self.bytes.saturating_add(4 * cells).saturating_add(bytes);
        if self.rows > MAX_ROWS || self.bytes > MAX_BYTES { Err(Error::TooMuch) } else { Ok(()) }
    }
}
