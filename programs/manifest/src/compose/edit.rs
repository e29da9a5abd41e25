//! Reads, builds and merges trees by the lenient rules of Compose.

use std::collections::{BTreeMap, BTreeSet};

use crate::Error;
use crate::error::{excerpt, remedy};
use crate::tree::{Data, Entries, Merge, QUOTED, Tree};

impl Tree {
    pub(crate) fn error(&self, problem: impl AsRef<str>) -> Error {
        self.origin.error(problem)
    }

    pub(crate) fn text(&self) -> Result<&str, Error> {
        self.scalar().ok_or_else(|| self.error(self.mismatch("a string")))
    }

    /// The text of a key, if it has one.
    pub(super) fn text_of(&self, key: &str) -> Result<Option<&str>, Error> {
        self.get(key).map(Tree::text).transpose()
    }

    /// The value of a key, unless it is missing or an empty text, as from an unset variable.
    pub(super) fn filled(&self, key: &str) -> Option<&Tree> {
        self.get(key).filter(|value| value.scalar() != Some(""))
    }

    pub(super) fn require(&self, key: &str) -> Result<&Tree, Error> {
        self.filled(key).ok_or_else(|| self.error(format!("`{key}` is missing; add it")))
    }

    /// The value below several keys, such as `deploy.replicas`.
    pub(super) fn at(&self, keys: &str) -> Option<&Tree> {
        keys.split('.').try_fold(self, Tree::get)
    }

    pub(super) fn flag(&self, keys: &str) -> Result<Option<bool>, Error> {
        let read = |value: &Tree| match &*value.text()?.to_lowercase() {
            "true" | "yes" | "y" | "on" => Ok(true),
            "false" | "no" | "n" | "off" => Ok(false),
            _ => Err(value.error("write true or false")),
        };
        self.at(keys).map(read).transpose()
    }

    pub(super) fn count(&self) -> Result<u32, Error> {
        self.text()?.parse().map_err(|_| self.error("write a whole number"))
    }

    /// Its text, which must be one of these.
    pub(super) fn one_of(&self, all: &[&str]) -> Result<&str, Error> {
        match self.text()? {
            text if all.contains(&text) => Ok(text),
            text => Err(self.error(format!(
                "`{}` is unknown; {}",
                excerpt(text, QUOTED),
                remedy(text, all)
            ))),
        }
    }

    /// The items of a list. Any other value stands for a list of itself.
    pub(super) fn items(&self) -> &[Tree] {
        match &self.data {
            Data::List(items) => items,
            Data::Null => &[],
            _ => std::slice::from_ref(self),
        }
    }

    pub(super) fn items_of(&self, key: &str) -> &[Tree] {
        self.get(key).map_or(&[], Tree::items)
    }

    pub(super) fn entries(&self) -> Result<&[(String, Tree)], Error> {
        match &self.data {
            Data::Table(entries) => Ok(entries),
            Data::Null => Ok(&[]),
            _ => Err(self.error(self.mismatch("keys with their values"))),
        }
    }

    pub(super) fn entries_of(&self, key: &str) -> Result<&[(String, Tree)], Error> {
        self.get(key).map_or(Ok(&[]), Tree::entries)
    }

    /// Checks that it has no other keys than these, which spaces separate, and extensions.
    pub(super) fn check_keys(&self, keys: &str) -> Result<(), Error> {
        let keys = Vec::from_iter(keys.split_whitespace());
        match self
            .entries()?
            .iter()
            .find(|(key, _)| !key.starts_with("x-") && !keys.contains(&&**key))
        {
            Some((key, value)) => Err(value.error(format!("unknown key; {}", remedy(key, &keys)))),
            None => Ok(()),
        }
    }

    // These values have the place of the one from which they follow.

    pub(super) fn new_text(&self, text: impl Into<String>) -> Tree {
        self.origin.with(Data::Text(text.into()))
    }

    pub(super) fn new_flag(&self, flag: bool) -> Tree {
        self.origin.with(Data::Boolean(flag))
    }

    pub(crate) fn new_number(&self, number: impl Into<i64>) -> Tree {
        let number = number.into();
        self.origin.with(Data::Integer(number.to_string(), Some(number)))
    }

    pub(super) fn new_list(&self, items: impl IntoIterator<Item = Tree>) -> Tree {
        self.origin.with(Data::List(items.into_iter().collect()))
    }

    /// Of two entries with one key, the later wins.
    pub(super) fn new_table(
        &self,
        entries: impl IntoIterator<Item = (impl Into<String>, Tree)>,
    ) -> Tree {
        let entries = entries.into_iter().map(|(key, value)| (key.into(), value));
        self.origin.with(Data::Table(combined(entries, |earlier, later| *earlier = later)))
    }

    pub(super) fn empty_table(&self) -> Tree {
        self.origin.with(Data::Table(Entries::new()))
    }

    /// The same value as a string.
    pub(super) fn to_text(&self) -> Result<Tree, Error> {
        Ok(self.new_text(self.text()?))
    }

    /// Lets it replace an earlier value as a whole.
    pub(super) fn replacing(self) -> Tree {
        if self.merge == Merge::Extend { Tree { merge: Merge::Replace, ..self } } else { self }
    }

    /// The entries of a table. Any other value has none.
    pub(super) fn entries_mut(&mut self) -> &mut [(String, Tree)] {
        if let Data::Table(entries) = &mut self.data { entries } else { &mut [] }
    }

    pub(crate) fn get_mut(&mut self, key: &str) -> Option<&mut Tree> {
        self.entries_mut().iter_mut().find(|(name, _)| name == key).map(|(_, value)| value)
    }

    /// Sets a key. Any other value becomes a table first.
    pub(crate) fn set(&mut self, key: &str, value: Tree) {
        if let Some(earlier) = self.get_mut(key) {
            *earlier = value;
        } else if let Data::Table(entries) = &mut self.data {
            entries.push((key.to_owned(), value));
        } else {
            self.data = Data::Table(vec![(key.to_owned(), value)]);
        }
    }

    pub(crate) fn take(&mut self, key: &str) -> Option<Tree> {
        let Data::Table(entries) = &mut self.data else { return None };
        let position = entries.iter().position(|(name, _)| name == key)?;
        Some(entries.remove(position).1).filter(|value| !value.is_null())
    }

    /// Calls a function for it, and then for each value in it.
    pub(super) fn visit(
        &mut self,
        visit: &mut impl FnMut(&mut Tree) -> Result<(), Error>,
    ) -> Result<(), Error> {
        visit(self)?;
        match &mut self.data {
            Data::List(items) => items.iter_mut().try_for_each(|item| item.visit(visit)),
            Data::Table(entries) => {
                entries.iter_mut().try_for_each(|(_, value)| value.visit(visit))
            }
            _ => Ok(()),
        }
    }

    /// Lays the value of a later file over it: tables merge, and lists get the items that they lack.
    pub(crate) fn extend(&mut self, later: Tree) {
        let extends = later.merge == Merge::Extend && self.merge != Merge::Remove;
        match (&mut self.data, later.data) {
            (_, Data::Null) if extends => {}
            (Data::List(items), Data::List(more)) if extends => {
                let known = BTreeSet::from_iter(items.iter().map(Tree::content));
                items.extend(more.into_iter().filter(|item| !known.contains(&item.content())));
            }
            (Data::Table(entries), Data::Table(more)) if extends => {
                *entries = combined(entries.drain(..).chain(more), Tree::extend);
            }
            (_, data) => *self = Tree { data, ..later },
        }
    }

    /// A text that equal values share, regardless of their places.
    fn content(&self) -> String {
        match &self.data {
            Data::List(items) => {
                format!("[{}]", String::from_iter(items.iter().map(Tree::content)))
            }
            Data::Table(entries) => {
                let entries = entries.iter().map(|(key, it)| format!("{key:?}{}", it.content()));
                format!("{{{}}}", String::from_iter(BTreeSet::from_iter(entries)))
            }
            _ => format!("{:?}", self.scalar()),
        }
    }

    /// Removes the values with the tag `!reset`.
    pub(super) fn prune(&mut self) -> Result<(), Error> {
        self.visit(&mut |value| {
            match &mut value.data {
                Data::List(items) => items.retain(|item| item.merge != Merge::Remove),
                Data::Table(entries) => entries.retain(|(_, value)| value.merge != Merge::Remove),
                _ => {}
            }
            Ok(())
        })
    }
}

/// Keeps the first entry for each key, and combines the later ones with it.
pub(super) fn combined(
    entries: impl IntoIterator<Item = (String, Tree)>,
    combine: fn(&mut Tree, Tree),
) -> Entries {
    let (mut all, mut positions) = (Entries::new(), BTreeMap::new());
    for (key, value) in entries {
        let position = *positions.entry(key.clone()).or_insert(all.len());
        match all.get_mut(position) {
            Some((_, earlier)) => combine(earlier, value),
            None => all.push((key, value)),
        }
    }
    all
}
