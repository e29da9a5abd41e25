//! The values of a file of TOML or YAML, with their places.

use std::hash::{Hash, Hasher};
use std::path::Path;
use std::rc::Rc;

pub(crate) use stormglass_decoders::secrets::masked;
use toml::de::{DeTable, DeValue};

use crate::Error;
use crate::error::excerpt;

/// Longest part of a key or a name that an error repeats.
pub(crate) const QUOTED: usize = 60;

pub(crate) type Entries = Vec<(String, Tree)>;

#[derive(Clone)]
pub(crate) struct Tree {
    pub(crate) data: Data,
    pub(crate) origin: Origin,
    pub(crate) merge: Merge,
}

/// The places of its values do not count.
impl Hash for Tree {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Tree { data, merge, origin: _ } = self;
        (data, merge).hash(into);
    }
}

#[derive(Clone, Hash)]
pub(crate) enum Data {
    Null,
    Text(String),
    /// Its text, and its value if that fits.
    Integer(String, Option<i64>),
    Float(String),
    Boolean(bool),
    Date(String),
    List(Vec<Tree>),
    /// In the order of the file.
    Table(Entries),
}

/// The place at which the user has written a value.
#[derive(Clone)]
pub(crate) struct Origin {
    pub(crate) file: Rc<Path>,
    pub(crate) line: usize,
    /// Its key with those of all tables around it: `services.db.image`.
    pub(crate) key: Rc<str>,
    pub(crate) syntax: Syntax,
    /// It contains the value of a variable, which may be a secret.
    pub(crate) has_variable: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    Toml,
    /// A key of a manifest in `x-stormglass`.
    Yaml,
    /// A key of Compose, whose text has no placeholders.
    Compose,
}

/// The effect of a value on the one that an earlier file has for its key.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Merge {
    Extend,
    Replace,
    Remove,
}

impl Syntax {
    /// Writes an example in this syntax. It is inline TOML of our own, and has no text of the user.
    pub(crate) fn spell(self, example: &'static str) -> String {
        if self == Syntax::Toml { example.to_owned() } else { example.replace(" = ", ": ") }
    }
}

impl Origin {
    pub(crate) fn of_file(file: &Path, syntax: Syntax) -> Origin {
        Origin { file: file.into(), line: 1, key: "".into(), syntax, has_variable: false }
    }

    /// The place of one of its keys.
    pub(crate) fn below(&self, name: &str, line: usize) -> Origin {
        Origin { key: joined(&self.key, name).into(), line, ..self.clone() }
    }

    pub(crate) fn error(&self, problem: impl AsRef<str>) -> Error {
        let (separator, problem) = (if self.key.is_empty() { "" } else { ": " }, problem.as_ref());
        let problem = if self.has_variable { masked(problem) } else { problem.to_owned() };
        Error::new(&self.file, Some(self.line), format!("{}{separator}{problem}", self.key))
    }

    pub(crate) fn with(&self, data: Data) -> Tree {
        Tree { data, origin: self.clone(), merge: Merge::Extend }
    }
}

/// A key below another.
pub(crate) fn joined(key: &str, name: &str) -> String {
    format!("{key}{}{}", if key.is_empty() { "" } else { "." }, excerpt(name, QUOTED))
}

impl Tree {
    pub(crate) fn of_toml(file: &Path, text: &str) -> Result<Tree, Error> {
        let breaks = Vec::from_iter(text.match_indices('\n').map(|(position, _)| position));
        let line_at = |position| breaks.partition_point(|it| *it < position) + 1;
        let table = DeTable::parse(text).map_err(|error| {
            let remedy = match file.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")) {
                true => "correct the TOML there",
                false => "a manifest is written in TOML, and `stormglass new NAME --executables` writes an example",
            };
            let line = error.span().map(|span| line_at(span.start));
            Error::new(file, line, format!("{}; {remedy}", error.message()))
        })?;
        Ok(convert(
            &DeValue::Table(table.into_inner()),
            &Origin::of_file(file, Syntax::Toml),
            &line_at,
        ))
    }

    /// The value of a key, if this is a table that has one.
    pub(crate) fn get(&self, key: &str) -> Option<&Tree> {
        let Data::Table(entries) = &self.data else { return None };
        entries.iter().find(|(name, value)| name == key && !value.is_null()).map(|(_, value)| value)
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(self.data, Data::Null)
    }

    pub(crate) fn is_table(&self) -> bool {
        matches!(self.data, Data::Table(_))
    }

    pub(crate) fn is_list(&self) -> bool {
        matches!(self.data, Data::List(_))
    }

    /// A string, or the text of a number, a boolean or a date.
    pub(crate) fn scalar(&self) -> Option<&str> {
        match &self.data {
            Data::Text(text) | Data::Integer(text, _) | Data::Float(text) | Data::Date(text) => {
                Some(text)
            }
            Data::Boolean(flag) => Some(if *flag { "true" } else { "false" }),
            Data::Null | Data::List(_) | Data::Table(_) => None,
        }
    }

    /// The problem of a value that has the wrong type.
    pub(crate) fn mismatch(&self, wanted: &str) -> String {
        let found = match (&self.data, self.origin.syntax) {
            (Data::Null, _) => "empty",
            (Data::Text(_), _) => "a string",
            (Data::Integer(..), _) => "an integer",
            (Data::Float(_), _) => "a float",
            (Data::Boolean(_), _) => "a boolean",
            (Data::Date(_), _) => "a datetime",
            (Data::List(_), Syntax::Toml) => "an array",
            (Data::List(_), _) => "a list",
            (Data::Table(_), Syntax::Toml) => "a table",
            (Data::Table(_), _) => "a mapping",
        };
        format!("is {found}; write {wanted}")
    }
}

fn convert(value: &DeValue, origin: &Origin, line_at: &dyn Fn(usize) -> usize) -> Tree {
    origin.with(match value {
        DeValue::String(text) => Data::Text(text.to_string()),
        DeValue::Integer(digits) => Data::Integer(
            digits.to_string(),
            i64::from_str_radix(digits.as_str(), digits.radix()).ok(),
        ),
        DeValue::Float(digits) => Data::Float(digits.as_str().to_owned()),
        DeValue::Boolean(flag) => Data::Boolean(*flag),
        DeValue::Datetime(time) => Data::Date(time.to_string()),
        DeValue::Array(items) => Data::List(Vec::from_iter(items.iter().map(|item| {
            let origin = Origin { line: line_at(item.span().start), ..origin.clone() };
            convert(item.get_ref(), &origin, line_at)
        }))),
        DeValue::Table(table) => {
            let mut entries = Vec::from_iter(table);
            entries.sort_by_key(|(key, _)| key.span().start);
            Data::Table(Vec::from_iter(entries.into_iter().map(|(key, value)| {
                let origin = origin.below(key.get_ref(), line_at(key.span().start));
                (key.get_ref().to_string(), convert(value.get_ref(), &origin, line_at))
            })))
        }
    })
}
