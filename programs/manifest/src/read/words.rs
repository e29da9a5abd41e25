//! Splits the text of a command into words, and refuses one in which a shell would see a second command.
//!
//! A library would return only the words. The checks also need their quotes and their lines.

use std::iter::Peekable;
use std::str::Chars;

use crate::error::excerpt;

/// The characters of a shell's operators.
const OPERATORS: [char; 6] = [';', '&', '|', '<', '>', '`'];

const OPEN: &str = "a quote is open, or a backslash is at the end; close it";

#[derive(Default)]
struct Word {
    text: String,
    /// The indentation of its line, if it begins one that no backslash continues.
    indentation: Option<usize>,
    /// The positions of the operators that a shell would carry out.
    operators: Vec<usize>,
}

/// The words of one command. `is_program` recognises the first word of another. A command that `stays` never ends,
/// so no second one could follow it, and each line that is indented deeper continues it.
pub(super) fn split(
    text: &str,
    stays: bool,
    is_program: &dyn Fn(&str) -> bool,
) -> Result<Vec<String>, String> {
    let words = words(text).ok_or(OPEN)?;
    for (nth, word) in words.iter().enumerate() {
        if let Some(operator) = word.operator(is_program) {
            return Err(needs_shell(operator));
        }
        if nth > 0
            && word.indentation.is_some()
            && !(stays && word.indentation > words[0].indentation)
            && is_command(&words[nth..], &words[0], is_program)
        {
            return Err(format!(
                "the line that begins with `{}` looks like a second command, and would become arguments of \
                 the first; write sh -ec '…', or end the line before it with \\ to continue that",
                excerpt(&word.text, 60)
            ));
        }
    }
    Ok(words.into_iter().map(|word| word.text).collect())
}

/// Refuses an operator among words that need no splitting.
pub(super) fn check_listed(word: &str) -> Result<(), String> {
    match word == "2>&1" || !word.is_empty() && word.trim_matches(OPERATORS).is_empty() {
        true => Err(needs_shell(word)),
        false => Ok(()),
    }
}

fn needs_shell(operator: &str) -> String {
    format!(
        "no shell runs the command, so `{}` would be an argument; write sh -ec '…', or quote it within \
         the string of the command",
        excerpt(operator, 10)
    )
}

impl Word {
    /// Its first operator. A single one within a value is text, as in `http://api?a=1&b=2` and `redis>=5`.
    fn operator(&self, is_program: &dyn Fn(&str) -> bool) -> Option<&str> {
        let value = self.text.find(['=', ':']).unwrap_or(usize::MAX);
        self.operators.iter().find_map(|&at| {
            let from = &self.text[at..];
            let after = from.strip_prefix("$(").unwrap_or(from.trim_start_matches(OPERATORS));
            let operator = &from[..from.len() - after.len()];
            let next = after.split(OPERATORS).next().unwrap_or_default();
            let is_in_value = value <= at + 1 && operator.len() == 1 && !next.is_empty();
            (!is_in_value || is_program(next)).then_some(operator)
        })
    }
}

/// True if the first line of these words has a program after its variables, or begins with a name that is indented no
/// further than the `first` word of all.
fn is_command(words: &[Word], first: &Word, is_program: &dyn Fn(&str) -> bool) -> bool {
    let [start, rest @ ..] = words else { return false };
    let is_name =
        |word: &Word| word.text.starts_with(|it: char| it.is_alphabetic() || "./_$(!".contains(it));
    let mut line = [start].into_iter().chain(rest.iter().take_while(|it| it.indentation.is_none()));
    let program = line.find(|word| !(is_name(word) && word.text.contains('=')));
    is_name(start) && start.indentation <= first.indentation
        || program.is_some_and(|word| word.text == first.text || is_program(&word.text))
}

/// `None` if a quote or an escape has no end.
fn words(text: &str) -> Option<Vec<Word>> {
    let (mut words, mut word, mut indentation) = (Vec::new(), None::<Word>, Some(0));
    let mut rest = text.chars().peekable();
    while let Some(letter) = rest.next() {
        match letter {
            ' ' | '\t' | '\n' => {
                words.extend(word.take());
                indentation = if letter == '\n' { Some(0) } else { indentation.map(|it| it + 1) };
            }
            // Editors hide spaces after the backslash.
            '\\' if rest.clone().find(|it| !matches!(it, ' ' | '\t')) == Some('\n') => {
                rest.find(|it| *it == '\n');
            }
            '#' if word.is_none() => while rest.next_if(|it| *it != '\n').is_some() {},
            _ => {
                let new = || Word { indentation: indentation.take(), ..Word::default() };
                let is_script = words
                    .last()
                    .is_some_and(|it: &Word| it.text.starts_with('-') && it.text.ends_with('c'));
                extend(word.get_or_insert_with(new), letter, &mut rest, is_script)?;
            }
        }
    }
    words.extend(word);
    Some(words)
}

/// Adds a character to a word, or the quoted text that it begins. A script is the argument of an option such as `-c`.
fn extend(
    word: &mut Word,
    first: char,
    rest: &mut Peekable<Chars<'_>>,
    is_script: bool,
) -> Option<()> {
    let start = word.text.len();
    match first {
        '\\' => word.text.push(rest.next()?),
        '\'' | '"' => {
            if first == '"' && !is_script && rest.clone().take(2).eq(['$', '(']) {
                word.operators.push(start);
            }
            loop {
                match rest.next()? {
                    quote if quote == first => break,
                    '\\' if first == '"' => match rest.next()? {
                        '\n' => {}
                        escaped @ ('$' | '`' | '"' | '\\') => word.text.push(escaped),
                        other => word.text.extend(['\\', other]),
                    },
                    letter => word.text.push(letter),
                }
            }
        }
        _ => {
            if OPERATORS.contains(&first) || first == '$' && rest.peek() == Some(&'(') {
                word.operators.push(start);
            }
            word.text.push(first);
        }
    }
    Some(())
}
