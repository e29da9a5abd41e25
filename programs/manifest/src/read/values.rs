//! Tables and values of TOML that know their keys and lines.

use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use toml::de::{DeTable, DeValue};

use crate::Error;
use crate::error::{excerpt, remedy};

/// Longest part of a key or a name that an error repeats.
const QUOTED: usize = 60;

/// The line of a byte, from 1.
fn line_at(text: &[u8], position: usize) -> usize {
    text.iter().take(position).filter(|byte| **byte == b'\n').count() + 1
}

/// A value of a manifest.
#[derive(Clone)]
pub(super) struct Value<'m> {
    file: &'m Path,
    text: &'m str,
    /// Its key with those of all tables around it: `nodes.db.run`.
    key: String,
    position: usize,
    value: &'m DeValue<'m>,
}

/// A table whose keys are all known.
pub(super) struct Table<'m> {
    pub(super) whole: Value<'m>,
    entries: Vec<(&'m str, Value<'m>)>,
}

/// Parses the text of a manifest.
pub(super) fn parse<'m>(file: &Path, text: &'m str) -> Result<DeValue<'m>, Error> {
    let table = DeTable::parse(text).map_err(|error| {
        let line = error.span().map(|span| line_at(text.as_bytes(), span.start));
        let remedy = match file.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")) {
            true => "correct the TOML there",
            false => "a manifest is written in TOML, and `stormglass new NAME --executables` writes an example",
        };
        Error::new(file, line, format!("{}; {remedy}", error.message()))
    })?;
    Ok(DeValue::Table(table.into_inner()))
}

impl<'m> Value<'m> {
    pub(super) fn root(file: &'m Path, text: &'m str, value: &'m DeValue<'m>) -> Self {
        Value { file, text, key: String::new(), position: 0, value }
    }

    pub(super) fn key(&self) -> &str {
        &self.key
    }

    pub(super) fn line(&self) -> usize {
        line_at(self.text.as_bytes(), self.position)
    }

    /// An error at this value.
    pub(super) fn error(&self, problem: impl AsRef<str>) -> Error {
        let separator = if self.key.is_empty() { "" } else { ": " };
        let problem = format!("{}{separator}{}", self.key, problem.as_ref());
        Error::new(self.file, Some(self.line()), problem)
    }

    fn mismatch(&self, wanted: &str) -> Error {
        let found = self.value.type_str();
        let article = if found.starts_with(['a', 'i']) { "an" } else { "a" };
        self.error(format!("is {article} {found}; write {wanted}"))
    }

    pub(super) fn is_table(&self) -> bool {
        self.value.is_table()
    }

    pub(super) fn is_array(&self) -> bool {
        self.value.is_array()
    }

    /// Its key in the table around it.
    pub(super) fn last_key(&self) -> &str {
        self.key.rsplit('.').next().unwrap_or_default()
    }

    /// The value of a key, if this is a table that has it.
    pub(super) fn entry(&self, key: &str) -> Option<Value<'m>> {
        Some(Value { value: self.value.get(key)?.get_ref(), ..self.clone() })
    }

    /// The entries of a table with any keys, in the order of the file.
    pub(super) fn entries(&self) -> Result<Vec<(&'m str, Value<'m>)>, Error> {
        let table = self.value.as_table().ok_or_else(|| self.mismatch("a table: { key = … }"))?;
        let mut entries = Vec::from_iter(table.iter().map(|(key, value)| {
            let (name, position): (&str, _) = (key.get_ref(), key.span().start);
            let dot = if self.key.is_empty() { "" } else { "." };
            let key = format!("{}{dot}{}", self.key, excerpt(name, QUOTED));
            (name, Value { key, position, value: value.get_ref(), ..*self })
        }));
        entries.sort_by_key(|(_, value)| value.position);
        Ok(entries)
    }

    /// A table that has no other keys than these.
    pub(super) fn table(&self, keys: &[&str]) -> Result<Table<'m>, Error> {
        let entries = self.entries()?;
        match entries.iter().find(|(key, _)| !keys.contains(key)) {
            Some((key, value)) => Err(value.error(format!("unknown key; {}", remedy(key, keys)))),
            None => Ok(Table { whole: self.clone(), entries }),
        }
    }

    /// The items of an array. Any other value stands for an array of itself.
    pub(super) fn items(&self) -> Vec<Value<'m>> {
        let Some(array) = self.value.as_array() else { return vec![self.clone()] };
        let items = array.iter().map(|item| (item.span().start, item.get_ref()));
        items.map(|(position, value)| Value { position, value, ..self.clone() }).collect()
    }

    pub(super) fn string(&self) -> Result<&'m str, Error> {
        let text = self.value.as_str().ok_or_else(|| self.mismatch("a string in quotes"))?;
        match text.contains('\0') {
            true => Err(self.error("has a zero byte; remove it")),
            false => Ok(text),
        }
    }

    /// A string, or the text of a number, a boolean or a date. `3.10` keeps its zero.
    pub(super) fn scalar(&self) -> Result<String, Error> {
        Ok(match self.value {
            DeValue::Integer(digits) => digits.to_string(),
            DeValue::Float(digits) => digits.as_str().to_owned(),
            DeValue::Boolean(flag) => flag.to_string(),
            DeValue::Datetime(time) => time.to_string(),
            _ => self.string()?.to_owned(),
        })
    }

    pub(super) fn boolean(&self) -> Result<bool, Error> {
        self.value.as_bool().ok_or_else(|| self.mismatch("true or false"))
    }

    pub(super) fn number(&self, allowed: RangeInclusive<u32>) -> Result<u32, Error> {
        let wanted = format!("a number from {} to {}", allowed.start(), allowed.end());
        let digits = self.value.as_integer().ok_or_else(|| self.mismatch(&wanted))?;
        let number = u32::from_str_radix(digits.as_str(), digits.radix()).ok();
        number
            .filter(|number| allowed.contains(number))
            .ok_or_else(|| self.error(format!("is out of range; write {wanted}")))
    }

    pub(super) fn duration(&self, allowed: RangeInclusive<Duration>) -> Result<Duration, Error> {
        let [least, most] = [*allowed.start(), *allowed.end()].map(humantime::format_duration);
        let wanted = format!("a time from \"{least}\" to \"{most}\"");
        let text = self.value.as_str().ok_or_else(|| self.mismatch(&wanted))?;
        let duration = humantime::parse_duration(text).ok();
        duration
            .filter(|duration| allowed.contains(duration))
            .ok_or_else(|| self.error(format!("write {wanted}")))
    }

    /// The meaning of one of these names.
    pub(super) fn one_of<T: Clone>(&self, all: &[(&str, T)]) -> Result<T, Error> {
        let name = self.string()?;
        let found = all.iter().find(|(known, _)| *known == name);
        found.map(|(_, meaning)| meaning.clone()).ok_or_else(|| {
            let names = Vec::from_iter(all.iter().map(|(known, _)| *known));
            self.error(format!("`{}` is unknown; {}", excerpt(name, QUOTED), remedy(name, &names)))
        })
    }

    /// The same value in JSON.
    pub(super) fn json(&self) -> Result<serde_json::Value, Error> {
        let number = |number: Option<serde_json::Number>| {
            number.ok_or_else(|| self.error("JSON has no such number; write it in quotes"))
        };
        Ok(match self.value {
            DeValue::String(text) => (**text).into(),
            DeValue::Boolean(flag) => (*flag).into(),
            DeValue::Datetime(time) => time.to_string().into(),
            DeValue::Integer(digits) => {
                let parsed = i64::from_str_radix(digits.as_str(), digits.radix());
                number(parsed.ok().map(Into::into))?.into()
            }
            DeValue::Float(digits) => {
                number(digits.as_str().parse().ok().and_then(serde_json::Number::from_f64))?.into()
            }
            DeValue::Array(_) => self.items().iter().map(Value::json).collect::<Result<_, _>>()?,
            DeValue::Table(_) => {
                let entries = self.entries()?.into_iter();
                entries.map(|(key, value)| Ok((key, value.json()?))).collect::<Result<_, _>>()?
            }
        })
    }
}

impl<'m> Table<'m> {
    pub(super) fn get(&self, key: &str) -> Option<&Value<'m>> {
        self.entries.iter().find(|(name, _)| *name == key).map(|(_, value)| value)
    }

    /// Reads the value of a key, if the table has it.
    pub(super) fn read<T>(
        &self,
        key: &str,
        read: impl FnOnce(&Value<'m>) -> Result<T, Error>,
    ) -> Result<Option<T>, Error> {
        self.get(key).map(read).transpose()
    }

    /// The value of a key that the table must have. `example` is a line that adds it.
    pub(super) fn require(&self, key: &str, example: &str) -> Result<&Value<'m>, Error> {
        self.get(key).ok_or_else(|| self.whole.error(format!("`{key}` is missing; add {example}")))
    }

    /// The items of an array, or none if the key is missing.
    pub(super) fn items(&self, key: &str) -> Vec<Value<'m>> {
        self.get(key).map(Value::items).unwrap_or_default()
    }
}
