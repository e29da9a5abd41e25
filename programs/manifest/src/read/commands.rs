//! Commands, each written as a string or as a list of words.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{env, fs};

use super::placeholders::Member;
use super::values::{Table, Value};
use super::words;
use crate::Error;
use crate::manifest::Command;

/// The commands of a shell that are no files.
const BUILT_IN: [&str; 8] = ["!", "cd", "exec", "exit", "export", "for", "if", "while"];

/// The folders of programs in most systems and images.
const SYSTEM: [&str; 6] = ["usr/local/sbin", "usr/local/bin", "usr/sbin", "usr/bin", "sbin", "bin"];

const EMPTY: &str = "the command is empty; name an executable";

/// Reads the commands of a table.
#[derive(Clone, Copy)]
pub(super) struct Commands<'c, 'm> {
    pub(super) table: &'c Table<'m>,
    /// The folder of the manifest.
    pub(super) folder: &'c Path,
}

impl<'m> Commands<'_, 'm> {
    /// The commands of a key that may have several. A list such as `["mkdir", "-p", "/data"]` is a single one, since
    /// one of its items can only be an argument.
    pub(super) fn of(self, key: &str) -> Vec<Value<'m>> {
        let is_argument = |item: &Value| match item.string() {
            Ok(word) if word.contains('/') && !word.starts_with('-') => false,
            Ok(word) => {
                word.starts_with('-') || self.folder.join(word).is_file() && !self.is_program(word)
            }
            Err(_) => item.scalar().is_ok(),
        };
        match self.table.get(key) {
            Some(list) if may_be_words(list) && list.items()[1..].iter().any(is_argument) => {
                vec![list.clone()]
            }
            _ => self.table.items(key),
        }
    }

    /// Splits a command before it fills in placeholders, so that their values stay in their words.
    pub(super) fn read(self, value: &Value, place: Member<'_>) -> Result<Command, Error> {
        if value.is_literal() {
            let words: Vec<_> =
                value.items().iter().map(Value::scalar).collect::<Result<_, _>>()?;
            place
                .cluster
                .spend(words.iter().map(String::len).sum())
                .map_err(|problem| value.error(problem))?;
            return if words.is_empty() && !self.is_part(value) {
                Err(value.error(EMPTY))
            } else {
                Ok(value.command(words))
            };
        }
        let stays =
            matches!(value.last_key(), "run" | "upgrade") && !value.key().starts_with("operators.");
        let is_program = |word: &str| place.fill(word).is_ok_and(|word| self.is_program(&word));
        let words = match value.is_array() {
            true => self.listed(value)?,
            false => words::split(value.string()?, stays, &is_program)
                .map_err(|problem| value.error(problem))?,
        };
        if !self.is_part(value) {
            check_executable(value, &words)?;
        }
        let may_be_word =
            !value.is_array() && self.table.get(value.last_key()).is_some_and(may_be_words);
        let varies =
            matches!(value.last_key(), "run" | "upgrade" | "equal" | "anytime" | "finally");
        let words = words.iter().enumerate().map(|(nth, word)| {
            let fill = if varies && nth > 0 { Member::fill_varying } else { Member::fill };
            fill(place, word).map_err(|problem| value.error(problem))
        });
        let is_verbatim = self.table.get("image").is_some();
        Ok(Command { may_be_word, is_verbatim, ..value.command(words.collect::<Result<_, _>>()?) })
    }

    /// True for the entry point of an image, and for the words that follow it.
    fn is_part(self, value: &Value) -> bool {
        let is_own = self.table.get(value.last_key()).is_some_and(|own| own.key() == value.key());
        is_own
            && self.table.get("image").is_some()
            && matches!(value.last_key(), "entrypoint" | "run" | "upgrade")
    }

    fn listed(self, list: &Value) -> Result<Vec<String>, Error> {
        let words: Vec<_> = list.items().iter().map(Value::scalar).collect::<Result<_, _>>()?;
        words
            .iter()
            .try_for_each(|word| words::check_listed(word))
            .map_err(|problem| list.error(problem))?;
        match words.first().is_some_and(|first| {
            first.contains(' ') && !self.is_part(list) && !self.is_program(first)
        }) {
            true => {
                Err(list.error("this list has the words of one command; make each word an item"))
            }
            false => Ok(words),
        }
    }

    /// True if a command of the table could begin with this word.
    fn is_program(self, word: &str) -> bool {
        let root = self.table.get("root").and_then(|root| root.string().ok());
        let root = self.folder.join(root.unwrap_or("/"));
        let given = self.table.get("files").and_then(|files| files.entry(word));
        let is_executable = |path: PathBuf| {
            fs::metadata(path).is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
        };
        match (given, word.strip_prefix("/project/"), word.strip_prefix('/')) {
            (Some(given), ..) => match given.entry("text") {
                Some(text) => text.string().is_ok_and(|text| text.starts_with("#!")),
                None => given.string().is_ok_and(|real| is_executable(self.folder.join(real))),
            },
            (_, Some(path), _) => is_executable(self.folder.join(path)),
            (_, _, Some(path)) => is_executable(root.join(path)),
            _ if word.contains('/') => is_executable(self.folder.join(word)),
            _ => {
                let path = env::var_os("PATH").unwrap_or_default();
                let mut folders = env::split_paths(&path).chain(SYSTEM.map(|it| root.join(it)));
                BUILT_IN.contains(&word) || folders.any(|folder| is_executable(folder.join(word)))
            }
        }
    }
}

/// True for a list of several items that begins with a single word.
fn may_be_words(list: &Value) -> bool {
    matches!(&list.items()[..], [first, _, ..] if first.string().is_ok_and(|word| !word.contains(' ')))
}

fn check_executable(value: &Value, words: &[String]) -> Result<(), Error> {
    let Some(executable) = words.first().filter(|first| !first.is_empty()) else {
        return Err(value.error(EMPTY));
    };
    if executable.split('/').next().is_some_and(|name| name.contains('=')) {
        return Err(
            value.error_with("no shell runs the command; set variables with", "env = { … }")
        );
    }
    Ok(())
}
