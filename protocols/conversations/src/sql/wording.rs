//! The first words of a statement. Replay logs store them, so the rules here never change.

use crate::words::{Words, public_text};

const LONG_QUERY: usize = 100;

/// True if a query is long, with one space between its words.
pub(super) fn is_long(query: &[u8]) -> bool {
    let (mut length, mut previous) = (0, b' ');
    query.len() > LONG_QUERY
        && query.iter().any(|byte| {
            if !byte.is_ascii_whitespace() {
                length += 1 + usize::from(length > 0 && previous.is_ascii_whitespace());
            }
            previous = *byte;
            length > LONG_QUERY
        })
}

/// In a long query, only the first and the last column of a list count, since the others change with the schema.
pub(super) fn add(statement: &[u8], is_in_long_query: bool, words: &mut Words) {
    let text = public_text(statement, false);
    if let Some(start) = text.get(..12).filter(|it| it.eq_ignore_ascii_case("SET PASSWORD")) {
        return words.add(start);
    }
    let mut quotes = 0;
    let parts = text.split(',').map(|part| {
        let is_in_string = quotes % 2 == 1;
        quotes += part.matches('\'').count();
        (part, is_in_long_query && !is_in_string && is_column(part))
    });
    let (mut parts, mut follows_column) = (parts.peekable(), false);
    while !words.is_full()
        && let Some((part, is_column)) = parts.next()
    {
        if !(is_column && (follows_column || parts.peek().is_some_and(|next| next.1))) {
            words.add(part);
        }
        follows_column = is_column;
    }
}

/// True for the name of a column, with or without its table and an alias.
fn is_column(text: &str) -> bool {
    let is_name = |word: &str| {
        !word.starts_with(char::is_numeric)
            && word.chars().all(|letter| letter.is_alphanumeric() || "_.\"`".contains(letter))
    };
    match Vec::from_iter(text.split_whitespace().take(4))[..] {
        [name] => is_name(name),
        [name, "AS" | "as", alias] => is_name(name) && is_name(alias),
        _ => false,
    }
}
