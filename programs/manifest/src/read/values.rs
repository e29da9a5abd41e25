//! Tables and values of a manifest that know their keys and lines.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::Error;
use crate::error::{excerpt, remedy};
use crate::manifest::Command;
use crate::tree::{Data, Origin, QUOTED, Syntax, Tree, joined};

/// A value of a manifest.
#[derive(Clone)]
pub(super) struct Value<'m> {
    /// Its key with those of all tables around it, as a manifest has it: `nodes.db.run`.
    key: String,
    /// The place of its errors.
    at: &'m Origin,
    value: &'m Tree,
}

/// A table whose keys are all known.
pub(super) struct Table<'m> {
    pub(super) whole: Value<'m>,
    entries: Vec<(&'m str, Value<'m>)>,
}

impl<'m> Value<'m> {
    pub(super) fn root(value: &'m Tree) -> Self {
        Value { key: String::new(), at: &value.origin, value }
    }

    pub(super) fn key(&self) -> &str {
        &self.key
    }

    /// The table of the user's file in which further keys of this one belong.
    pub(super) fn place_of_keys(&self) -> String {
        format!("{}{}", self.at.key, if self.is_literal() { ".x-stormglass" } else { "" })
    }

    /// True if it follows from a key of Compose, and so has no placeholders.
    pub(super) fn is_literal(&self) -> bool {
        self.value.origin.syntax == Syntax::Compose
    }

    /// True if it contains a variable of Compose.
    pub(super) fn may_be_secret(&self) -> bool {
        self.items().iter().any(|item| item.value.origin.has_variable)
    }

    /// A command that is written here.
    pub(super) fn command(&self, words: Vec<String>) -> Command {
        let (file, line) = (self.at.file.to_path_buf(), self.at.line);
        Command {
            words,
            file,
            line,
            may_be_secret: self.may_be_secret(),
            is_verbatim: self.is_literal(),
            may_be_word: false,
        }
    }

    /// An error at this value.
    pub(super) fn error(&self, problem: impl AsRef<str>) -> Error {
        self.at.error(problem)
    }

    /// An error whose remedy ends with an example.
    pub(super) fn error_with(&self, problem: &str, example: &'static str) -> Error {
        self.error(format!("{problem} {}", self.spell(example)))
    }

    /// See [`Syntax::spell`].
    pub(super) fn spell(&self, example: &'static str) -> String {
        self.at.syntax.spell(example)
    }

    fn mismatch(&self, wanted: &str) -> Error {
        self.error(self.value.mismatch(wanted))
    }

    pub(super) fn is_table(&self) -> bool {
        self.value.is_table()
    }

    pub(super) fn is_array(&self) -> bool {
        self.value.is_list()
    }

    /// Its key in the table around it.
    pub(super) fn last_key(&self) -> &str {
        self.key.rsplit('.').next().unwrap_or_default()
    }

    /// The value of a key, if this is a table that has it.
    pub(super) fn entry(&self, key: &str) -> Option<Value<'m>> {
        Some(Value { value: self.value.get(key)?, ..self.clone() })
    }

    /// The entries of a table with any keys, in the order of the file.
    pub(super) fn entries(&self) -> Result<Vec<(&'m str, Value<'m>)>, Error> {
        let Data::Table(entries) = &self.value.data else {
            return Err(self.mismatch(&self.spell("a table: { key = … }")));
        };
        let entry = |(name, value): &'m (String, Tree)| {
            (&**name, Value { key: joined(&self.key, name), at: &value.origin, value })
        };
        Ok(entries.iter().map(entry).collect())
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
        let Data::List(items) = &self.value.data else { return vec![self.clone()] };
        items
            .iter()
            .map(|value| Value { key: self.key.clone(), at: &value.origin, value })
            .collect()
    }

    pub(super) fn string(&self) -> Result<&'m str, Error> {
        let Data::Text(text) = &self.value.data else {
            return Err(self.mismatch("a string in quotes"));
        };
        match text.contains('\0') {
            true => Err(self.error("has a zero byte; remove it")),
            false => Ok(text),
        }
    }

    /// A string, or the text of a number, a boolean or a date. `3.10` keeps its zero.
    pub(super) fn scalar(&self) -> Result<String, Error> {
        let text = self.value.scalar().filter(|text| !text.contains('\0'));
        text.map_or_else(|| self.string(), Ok).map(str::to_owned)
    }

    pub(super) fn boolean(&self) -> Result<bool, Error> {
        let flag = match &self.value.data {
            Data::Boolean(flag) => Some(*flag),
            Data::Text(text) if self.value.origin.has_variable => text.parse().ok(),
            _ => None,
        };
        flag.ok_or_else(|| self.mismatch("true or false"))
    }

    pub(super) fn number(&self, allowed: RangeInclusive<u32>) -> Result<u32, Error> {
        let wanted = format!("a number from {} to {}", allowed.start(), allowed.end());
        let number = match &self.value.data {
            Data::Integer(_, number) => number.and_then(|number| number.try_into().ok()),
            Data::Text(text) if self.value.origin.has_variable => text.parse().ok(),
            _ => return Err(self.mismatch(&wanted)),
        };
        number
            .filter(|number| allowed.contains(number))
            .ok_or_else(|| self.error(format!("is out of range; write {wanted}")))
    }

    pub(super) fn duration(&self, allowed: RangeInclusive<Duration>) -> Result<Duration, Error> {
        let [least, most] = [*allowed.start(), *allowed.end()].map(humantime::format_duration);
        let wanted = format!("a time from \"{least}\" to \"{most}\"");
        let Data::Text(text) = &self.value.data else { return Err(self.mismatch(&wanted)) };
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
        Ok(match &self.value.data {
            Data::Null => serde_json::Value::Null,
            Data::Text(text) | Data::Date(text) => (**text).into(),
            Data::Boolean(flag) => (*flag).into(),
            Data::Integer(_, parsed) => number(parsed.map(Into::into))?.into(),
            Data::Float(digits) => {
                number(digits.parse().ok().and_then(serde_json::Number::from_f64))?.into()
            }
            Data::List(_) => self.items().iter().map(Value::json).collect::<Result<_, _>>()?,
            Data::Table(_) => {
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
    pub(super) fn require(&self, key: &str, example: &'static str) -> Result<&Value<'m>, Error> {
        self.get(key)
            .ok_or_else(|| self.whole.error_with(&format!("`{key}` is missing; add"), example))
    }

    /// The items of an array, or none if the key is missing.
    pub(super) fn items(&self, key: &str) -> Vec<Value<'m>> {
        self.get(key).map(Value::items).unwrap_or_default()
    }
}
