//! The keys and the words of one command.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stormglass_machine::internal::{Numbers, hash_of, without_numbers};

use super::table::{Keys, Usage, lower_case, usage_of};
use super::values::Strings;
use crate::framing::number;
use crate::words::{PASSWORD, Words, public_text};
use crate::work::{Access, Level, Work, channel, pattern};

/// Of a longer argument, only the letters at its start and its end give words.
const LONGEST_ARGUMENT: usize = 100;

/// A command with the beginnings of its arguments.
pub(super) struct Command(pub(super) Strings);

/// The positions of the keys of a command, each with its use.
type Uses = Vec<(Level, usize)>;

impl Command {
    /// Its name in small letters, with its subcommand, and its usage if that is known.
    fn name(&self) -> (String, Option<Usage>) {
        let word = |nth| lower_case(self.0.get(nth), &mut [0; _]).to_owned();
        let mut name = word(0);
        let mut usage = usage_of(&name);
        if let Some(Usage::Subcommand) = usage {
            name = format!("{name}|{}", word(1));
            usage = usage_of(&name);
        }
        (name, usage)
    }

    /// Returns nothing if the keys are not all known.
    fn keys(&self, level: Level, keys: Keys) -> Option<Uses> {
        let count = self.0.count();
        let (positions, step) = match keys {
            Keys::None => (0..0, 1),
            Keys::Range(first, last) => (first..last + 1, 1),
            Keys::From(_) | Keys::BeforeLast | Keys::Pairs if self.0.is_cut => return None,
            Keys::From(first) => (first..count, 1),
            Keys::BeforeLast => (1..count - 1, 1),
            Keys::Pairs => (1..count, 2),
            Keys::Counted(at) => (at + 1..number(self.0.get(at), 10).ok()?.checked_add(at + 1)?, 1),
        };
        (positions.end <= count).then(|| positions.step_by(step).map(|at| (level, at)).collect())
    }

    /// The position of an option.
    fn option(&self, first: usize, name: &str) -> Option<usize> {
        (first..self.0.count()).find(|at| self.0.is(*at, name))
    }

    /// The position of the options of `XREAD` or `XREADGROUP`, after the names of the group and the consumer.
    fn stream_options(&self) -> usize {
        if self.0.is(1, "group") { 4 } else { 1 }
    }

    fn uses(&self, usage: Usage) -> Option<Uses> {
        let with = |mut uses: Uses, more: Uses| {
            uses.extend(more);
            uses
        };
        match usage {
            Usage::Nothing => Some(Vec::new()),
            Usage::Keys(level, keys) | Usage::Blocks(level, keys) => self.keys(level, keys),
            Usage::Stores(keys) => {
                Some(with(self.keys(Level::Read, keys)?, vec![(Level::Write, 1)]))
            }
            Usage::Script(Level::Read) => self.keys(Level::Read, Keys::Counted(2)),
            Usage::Script(level) => {
                let writes = self.keys(level, Keys::Counted(2)).filter(|it| !it.is_empty())?;
                Some(with(self.keys(Level::Read, Keys::Counted(2))?, writes))
            }
            Usage::Streams(level) => {
                let at =
                    self.option(self.stream_options(), "streams").filter(|_| !self.0.is_cut)?;
                self.keys(level, Keys::Range(at + 1, at + (self.0.count() - at - 1) / 2))
            }
            Usage::Publishes => self.keys(Level::Write, Keys::Range(1, 1)),
            Usage::Sorts => {
                let stored = self.option(2, "store").map(|at| (Level::Write, at + 1));
                Some(with(vec![(Level::Read, 1)], Vec::from_iter(stored)))
            }
            Usage::Subcommand => None,
        }
    }

    fn is_blocking(&self, usage: Usage) -> bool {
        let option = |name| self.option(self.stream_options(), name);
        match usage {
            Usage::Blocks(..) => true,
            Usage::Streams(_) => option("block").is_some_and(|at| Some(at) < option("streams")),
            _ => false,
        }
    }

    fn add_argument(&self, nth: usize, words: &mut Words) {
        let is_cut = self.0.get(nth).len() < self.0.length(nth);
        let letters = Vec::from_iter(public_text(self.0.get(nth), is_cut).chars());
        if letters.len() <= LONGEST_ARGUMENT {
            return words.add(&String::from_iter(letters));
        }
        words.add(&String::from_iter(&letters[..LONGEST_ARGUMENT * 2 / 3]));
        if !is_cut {
            words.add(&String::from_iter(&letters[letters.len() - LONGEST_ARGUMENT / 3..]));
        }
    }
}

impl Work for Command {
    fn access(&self) -> Cow<'_, Access> {
        let Some((usage, uses)) = self.name().1.and_then(|usage| Some((usage, self.uses(usage)?)))
        else {
            return Cow::Owned(Access::unknown());
        };
        let name = if let Usage::Publishes = usage { channel } else { pattern };
        let mut access = Access { is_blocking: self.is_blocking(usage), ..Access::default() };
        uses.into_iter().for_each(|(level, at)| access.add(level, name(self.0.get(at))));
        Cow::Owned(access)
    }

    /// Its name, its script, and the patterns of its keys or channels.
    fn key(&self) -> u64 {
        let (name, usage) = self.name();
        let uses = match name.ends_with("subscribe") {
            true => self.keys(Level::Read, Keys::From(1)),
            false => usage.and_then(|usage| self.uses(usage)),
        };
        let keys = uses.into_iter().flatten().map(|(_, at)| self.0.get(at));
        let patterns = BTreeSet::from_iter(keys.map(|key| without_numbers(key, Numbers::Words)));
        let script =
            matches!(usage, Some(Usage::Script(_))).then(|| (self.0.get(1), self.0.length(1)));
        hash_of((name, script, patterns))
    }

    fn add_words(&self, words: &mut Words) {
        let command = if self.0.is(0, "hello") { 2 } else { 0 };
        let has_password = self.0.is(command, "auth");
        for nth in 0..if has_password { command + 1 } else { self.0.count() } {
            if !words.is_full() {
                self.add_argument(nth, words);
            }
        }
        if has_password {
            words.add(PASSWORD);
        }
    }

    fn size(&self) -> usize {
        self.0.size()
    }
}
