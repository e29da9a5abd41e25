//! Interpolation, and the files of variables in the dialect of Compose. No error repeats a value.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use stormglass_decoders::secrets::add_secret;

use super::yaml::Budget;
use crate::Error;
use crate::error::excerpt;
use crate::read::env_file;
use crate::tree::{Data, QUOTED, Tree};

/// Most bytes of a text with its variables filled in.
const LONGEST: usize = 1 << 20;
/// Most defaults within defaults.
const DEEPEST: usize = 16;

pub(super) type Values = BTreeMap<String, String>;

/// The variables of a project. Those of the real environment override those of its files.
#[derive(Clone, Default)]
pub(super) struct Variables {
    pub(super) of_files: Values,
    pub(super) used: Rc<RefCell<Used>>,
}

/// The names of the variables that the report lists.
#[derive(Default)]
pub(super) struct Used {
    pub(super) real: BTreeSet<String>,
    pub(super) unset: BTreeSet<String>,
}

impl Variables {
    pub(super) fn get(&self, name: &str) -> Option<String> {
        let Ok(value) = std::env::var(name) else { return self.of_files.get(name).cloned() };
        add_secret(&value);
        self.used.borrow_mut().real.insert(name.to_owned());
        Some(value)
    }

    /// Fills in the variables of all values. Keys have none.
    pub(super) fn interpolate(&self, tree: &mut Tree, budget: &mut Budget) -> Result<(), Error> {
        tree.visit(&mut |Tree { data, origin, .. }| {
            if let Data::Text(text) = data
                && text.contains('$')
            {
                *text =
                    self.fill(text, &Values::new(), 0).map_err(|problem| origin.error(problem))?;
                origin.has_variable = true;
                budget.spend(text.len(), origin)?;
            }
            Ok(())
        })
    }

    /// `earlier` has the variables above this text in its file.
    fn fill(&self, mut text: &str, earlier: &Values, depth: usize) -> Result<String, String> {
        let mut filled = String::new();
        while let Some((before, after)) = text.split_once('$') {
            filled += before;
            let expression;
            (expression, text) = match after.strip_prefix('{') {
                Some(inner) => split_at_brace(inner)
                    .ok_or("`${` is not closed; add `}`, or write `$$` for a dollar sign")?,
                None => split_name(after),
            };
            if text.len() == after.len() {
                filled.push('$');
                text = text.strip_prefix('$').unwrap_or(text);
            } else if depth < DEEPEST && filled.len() <= LONGEST {
                filled += &self.substitute(expression, earlier, depth)?;
            } else {
                return Err(
                    "its variables exceed 1 MiB or 16 levels of defaults; simplify it".to_owned()
                );
            }
        }
        Ok(filled + text)
    }

    /// The value of `NAME`, `NAME:-default` and the like.
    fn substitute(
        &self,
        expression: &str,
        earlier: &Values,
        depth: usize,
    ) -> Result<String, String> {
        const INVALID: &str = "this substitution is invalid; write ${NAME} or ${NAME:-default}, or `$$` for a dollar sign";
        let (name, rest) = split_name(expression);
        let value = self.get(name).or_else(|| earlier.get(name).cloned());
        let value = value.filter(|value| !value.is_empty() || !rest.starts_with(':'));
        match (rest.strip_prefix(':').unwrap_or(rest).split_at_checked(1), value) {
            _ if name.is_empty() => Err(INVALID.to_owned()),
            (_, value) if rest.is_empty() => Ok(value.unwrap_or_else(|| {
                self.used.borrow_mut().unset.insert(name.to_owned());
                String::new()
            })),
            (Some(("-" | "?", _)), Some(value)) => Ok(value),
            (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => {
                self.fill(other, earlier, depth + 1)
            }
            (Some(("+", _)), None) => Ok(String::new()),
            (Some(("?", message)), None) => {
                let (name, colon) =
                    (excerpt(name, QUOTED), if message.is_empty() { "" } else { ": " });
                Err(format!(
                    "the variable {name} is required{colon}{}; set it in .env or in your environment",
                    excerpt(message, 200)
                ))
            }
            _ => Err(INVALID.to_owned()),
        }
    }

    /// Adds the variables of a file to the earlier ones. A raw file has no quotes and no interpolation.
    pub(super) fn read(&self, file: &Path, is_raw: bool, values: &mut Values) -> Result<(), Error> {
        // The name of an unset variable may be a part of a password.
        let unset = self.used.borrow().unset.clone();
        env_file::read_with(file, &env_file::content(file)?, |text, room| {
            let (line, after) = text.split_once('\n').unwrap_or((text, ""));
            let head = line.split(['=', ':']).next().unwrap_or(line);
            let name = env_file::name_in(head);
            let is_name = !name.is_empty()
                && name.chars().all(|it| it.is_alphanumeric() || "_.-[]".contains(it));
            let (value, after) = match line.get(head.len() + 1..) {
                _ if line.starts_with('#') => return Ok(after),
                _ if !is_name => return Err("this is no variable; write NAME=value".to_owned()),
                None => (self.get(name), after),
                Some(value) if is_raw => (Some(value.to_owned()), after),
                Some(_) => {
                    let (template, after) =
                        unquoted(text[head.len() + 1..].trim_start_matches([' ', '\t']))?;
                    (Some(self.fill(&template, values, 0)?), after)
                }
            };
            if let Some(value) = value {
                env_file::keep(&value, room)?;
                values.insert(name.to_owned(), value);
            }
            Ok(after)
        })?;
        self.used.borrow_mut().unset = unset;
        Ok(())
    }
}

/// Splits a text after the name with which it begins, if any.
fn split_name(text: &str) -> (&str, &str) {
    let end = text.find(|it: char| !it.is_ascii_alphanumeric() && it != '_').unwrap_or(text.len());
    text.split_at(if text.starts_with(|it: char| it.is_ascii_digit()) { 0 } else { end })
}

/// Splits a text at the brace that closes an earlier one, or else at the last.
fn split_at_brace(text: &str) -> Option<(&str, &str)> {
    let mut open = 1;
    let end = text.find(|letter| {
        open += i32::from(letter == '{') - i32::from(letter == '}');
        open == 0
    });
    let end = end.or_else(|| text.rfind('}'))?;
    Some((&text[..end], &text[end + 1..]))
}

/// The value at the beginning of a text, with `$$` for each literal dollar sign, and the text after it.
fn unquoted(text: &str) -> Result<(String, &str), &'static str> {
    let (mut value, mut letters) = (String::new(), text.chars());
    let Some(quote @ ('"' | '\'')) = letters.next() else {
        let (line, after) = text.split_once('\n').unwrap_or((text, ""));
        return Ok((line.split(" #").next().unwrap_or(line).trim_end().to_owned(), after));
    };
    while let Some(letter) = letters.next() {
        match letter {
            '"' if letter == quote => return Ok((value, letters.as_str())),
            '\'' if letter == quote => return Ok((value.replace('$', "$$"), letters.as_str())),
            '\\' => match (letters.next(), quote) {
                (Some(same), _) if same == quote => value.push(same),
                (Some('a'), '"') => value.push('\x07'),
                (Some('b'), '"') => value.push('\x08'),
                (Some('f'), '"') => value.push('\x0c'),
                (Some('v'), '"') => value.push('\x0b'),
                (Some('0'), '"')
                    if let Some((digits, rest)) = letters.as_str().split_at_checked(3)
                        && let Ok(code @ 1..128) = u8::from_str_radix(digits, 8) =>
                {
                    value += &char::from(code).to_string().replace('$', "$$");
                    letters = rest.chars();
                }
                (Some('n'), '"') => value.push('\n'),
                (Some('r'), '"') => value.push('\r'),
                (Some('t'), '"') => value.push('\t'),
                (Some('\\'), '"') => value.push('\\'),
                (Some('$'), '"') => value += "$$",
                (other, _) => value.extend(['\\'].into_iter().chain(other)),
            },
            _ => value.push(letter),
        }
    }
    Err("a quote is not closed; close it")
}
