//! The fresh values of all replays, with an index of their words.
//!
//! A study has thousands of values and of answers, so an answer is searched only for the values whose word it has.

use std::collections::{BTreeMap, BTreeSet};

use crate::words::{PLAIN_SIGNS, shows};

/// The fresh values of all replays so far.
#[derive(Debug, Default)]
pub struct FreshValues {
    all: BTreeSet<String>,
    /// Each value under one of its plain words, in small letters. A value without such a word is under the empty one.
    by_word: BTreeMap<String, Vec<String>>,
}

impl FreshValues {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &String> {
        self.all.iter()
    }

    /// The values that a text [`shows`].
    pub fn shown_in(&self, text: &str) -> BTreeSet<&str> {
        let lowercase = text.to_ascii_lowercase();
        let words = lowercase.split(|it: char| !it.is_ascii_alphanumeric());
        let words = words.filter(|it| !it.is_empty()).chain([""]);
        let known = BTreeMap::from_iter(words.filter_map(|it| self.by_word.get_key_value(it)));
        let candidates = known.into_values().flatten().map(String::as_str);
        candidates.filter(|value| shows(text, value)).collect()
    }

    fn insert(&mut self, value: String) {
        if !self.all.insert(value.clone()) {
            return;
        }
        let is_plain =
            |word: &&str| !word.is_empty() && word.bytes().all(|it| it.is_ascii_alphanumeric());
        let words = value.split(PLAIN_SIGNS).filter(is_plain).map(str::to_ascii_lowercase);
        // The replays of one recorded value share all words but the fresh ones.
        let rarest = words.min_by_key(|word| self.by_word.get(word).map_or(0, Vec::len));
        self.by_word.entry(rarest.unwrap_or_default()).or_default().push(value);
    }
}

impl Extend<String> for FreshValues {
    fn extend<I: IntoIterator<Item = String>>(&mut self, values: I) {
        values.into_iter().for_each(|value| self.insert(value));
    }
}

impl<const N: usize> From<[String; N]> for FreshValues {
    fn from(values: [String; N]) -> Self {
        let mut all = FreshValues::default();
        all.extend(values);
        all
    }
}
