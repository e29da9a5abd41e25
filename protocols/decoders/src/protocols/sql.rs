//! Shows the statements of PostgreSQL and MySQL as text, and the results of PostgreSQL.

use super::postgres::{messages, startup};
use super::values::{HIDDEN, value};
use crate::shown::text_of;

/// Most rows that are shown of a result.
const MOST_ROWS: usize = 4;

/// The commands of MySQL that have a statement.
const QUERY: u8 = 3;
const PREPARE: u8 = 22;

/// True for the messages of PostgreSQL that only open or close a session.
pub(super) fn is_greeting(bytes: &[u8], is_reply: bool) -> bool {
    match (messages(bytes).next(), is_reply) {
        (Some((b'R', _)), true) => messages(bytes).all(|(kind, _)| kind != b'E'),
        (Some((b'p', _) | (b'X', [])), false) => true,
        (_, true) => bytes == b"N",
        (_, false) => startup(bytes).is_some(),
    }
}

/// The text of the first statement in a message of PostgreSQL or MySQL, if it has one.
pub fn first_statement(bytes: &[u8]) -> Option<&[u8]> {
    match bytes {
        [low, middle, high, 0, QUERY | PREPARE, text @ ..]
            if u32::from_le_bytes([*low, *middle, *high, 0]) as usize == text.len() + 1 =>
        {
            Some(text)
        }
        _ => messages(bytes).next().and_then(|message| match message {
            (b'Q', text) => Some(text),
            (b'P', content) => content.split(|byte| *byte == 0).nth(1),
            _ => None,
        }),
    }
}

/// The statements with their parameters, or the rows, errors and tags of their results.
pub(super) fn postgres(bytes: &[u8], is_reply: bool) -> Option<String> {
    let (mut parts, mut rows) = (Vec::new(), 0);
    let (first, _) = messages(bytes).next()?;
    for (kind, content) in messages(bytes) {
        let mut strings = content.split(|byte| *byte == 0);
        rows += usize::from(kind == b'D');
        parts.push(match (kind, is_reply) {
            (b'Q', false) | (b'C', true) => statement(content.strip_suffix(b"\0")?),
            (b'P', false) => statement(strings.nth(1)?),
            (b'B', false) => bind(content)?,
            (b'p', false) => HIDDEN.to_owned(),
            (b'D', true) if rows <= MOST_ROWS => format!("row ({})", values(content)?),
            (b'D', true) if rows == MOST_ROWS + 1 => "more rows".to_owned(),
            // The severity, the code and the message.
            (b'E' | b'N', true) => {
                let fields = strings.filter(|field| matches!(field, [b'S' | b'C' | b'M', ..]));
                Vec::from_iter(fields.map(|field| text_of(&field[1..]))).join(" ")
            }
            (b'I', true) => "(empty)".to_owned(),
            _ => continue,
        });
    }
    parts.extend((parts.is_empty() && first == b'1').then(|| "(prepared)".to_owned()));
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// The call of a prepared statement, in the syntax of SQL.
fn bind(content: &[u8]) -> Option<String> {
    let mut parts = content.splitn(3, |byte| *byte == 0).skip(1);
    let (name, (formats, rest)) = (parts.next()?, parts.next()?.split_first_chunk()?);
    let parameters = rest.get(2 * usize::from(u16::from_be_bytes(*formats))..)?;
    Some(format!("EXECUTE {}({})", text_of(name), values(parameters)?))
}

/// A counted list of values. Short binary ones are shown as integers, which most are.
fn values(bytes: &[u8]) -> Option<String> {
    let ((count, mut bytes), mut values) = (bytes.split_first_chunk()?, Vec::new());
    for _ in 0..u16::from_be_bytes(*count) {
        let (length, rest) = bytes.split_first_chunk()?;
        let length = usize::try_from(i32::from_be_bytes(*length)).ok();
        let (content, rest) = rest.split_at_checked(length.unwrap_or(0))?;
        values.push(match (length, content) {
            (None, _) => "NULL".to_owned(),
            (Some(1 | 2 | 4 | 8), [first @ (0..=8 | 0xff), others @ ..]) => {
                let add = |sum: i64, byte: &u8| sum << 8 | i64::from(*byte);
                others.iter().fold(first.cast_signed().into(), add).to_string()
            }
            (Some(length @ ..=16), _) if text_of(content).contains('·') => {
                format!("<{length} bytes>")
            }
            _ => value(content),
        });
        bytes = rest;
    }
    Some(values.join(", "))
}

/// The statement of a `COM_QUERY` or a `COM_STMT_PREPARE`.
pub(super) fn mysql(bytes: &[u8]) -> Option<String> {
    let (header, [0x03 | 0x16, content @ ..]) = bytes.split_first_chunk()? else { return None };
    // Newer clients announce that the query has no attributes.
    let sql = content.strip_prefix(&[0, 1]).unwrap_or(content);
    let is_whole = u32::from_le_bytes(*header) as usize == content.len() + 1;
    (is_whole && sql.trim_ascii_start().get(..3)?.iter().all(u8::is_ascii_alphabetic))
        .then(|| statement(sql))
}

/// The text of a statement. In a long one, each list of columns keeps only its first and its last one.
fn statement(sql: &[u8]) -> String {
    const LONG: usize = 100;
    let text = text_of(sql);
    if text.len() <= LONG {
        return text;
    }
    let mut quotes = 0;
    let parts = Vec::from_iter(text.split(',').map(|part| {
        let is_in_string = quotes % 2 == 1;
        quotes += part.matches('\'').count();
        (part, !is_in_string && is_column(part))
    }));
    let runs = parts.chunk_by(|one, next| one.1 && next.1);
    Vec::from_iter(runs.map(|run| if run.len() > 1 { " …" } else { run[0].0 })).join(",")
}

/// True for the name of a column, with or without its table and an alias.
fn is_column(text: &str) -> bool {
    let is_name = |word: &str| {
        !word.starts_with(char::is_numeric)
            && word.chars().all(|letter| letter.is_alphanumeric() || "_.\"`".contains(letter))
    };
    match Vec::from_iter(text.split_whitespace())[..] {
        [name] => is_name(name),
        [name, "AS" | "as", alias] => is_name(name) && is_name(alias),
        _ => false,
    }
}
