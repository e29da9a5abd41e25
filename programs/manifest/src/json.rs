//! Reads and writes the JSON of answers without a change of its ids.
//!
//! `serde_json` rounds long numbers, and its feature `arbitrary_precision` would change the builds of users. So a
//! number that it would round is kept as a string that begins with [`MARK`].

use std::borrow::Cow;

use serde_json::{Number, Value};

/// Unicode reserves this character for the internal use of programs.
const MARK: char = '\u{fdd0}';

/// A float keeps so many decimal digits.
const EXACT_DIGITS: usize = f64::DIGITS as usize;

/// Reads a text. Half of a surrogate pair becomes the six characters of its escape.
pub(crate) fn parse(text: &str) -> serde_json::Result<Value> {
    let (mut changed, mut copied, mut position) = (String::new(), 0, 0);
    let may_have_changes =
        text.trim_start().starts_with(|it| matches!(it, '{' | '[' | '"' | '-' | '0'..='9'));
    let mut is_in_string = false;
    while may_have_changes && let Some(&byte) = text.as_bytes().get(position) {
        let rest = text.get(position..).unwrap_or_default();
        let (length, replacement) = match (byte, is_in_string) {
            (b'"', _) => {
                is_in_string = !is_in_string;
                (1, None)
            }
            (b'\\', true) => match (unit(rest), rest.get(6..).and_then(unit)) {
                (Some(0xd800..0xdc00), Some(0xdc00..0xe000)) => (12, None),
                (Some(0xd800..0xe000), _) => (1, Some("\\\\".to_owned())),
                _ => (2, None),
            },
            (b'-' | b'0'..=b'9', false) => {
                let number = number_at(rest);
                (number.len(), is_rounded(number).then(|| format!("\"{MARK}{number}\"")))
            }
            _ => (1, None),
        };
        if let Some(replacement) = replacement {
            changed.extend([&text[copied..position], &replacement]);
            copied = position + length;
        }
        position += length;
    }
    serde_json::from_str(&if copied == 0 {
        Cow::from(text)
    } else {
        (changed + &text[copied..]).into()
    })
}

/// The code unit of the escape `\uXXXX` at the beginning of a text.
fn unit(text: &str) -> Option<u16> {
    u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok()
}

fn number_at(text: &str) -> &str {
    let is_other = |letter| !matches!(letter, '0'..='9' | '-' | '+' | '.' | 'e' | 'E');
    &text[..text.find(is_other).unwrap_or(text.len())]
}

fn is_rounded(number: &str) -> bool {
    number.len() > EXACT_DIGITS && number.parse().is_ok_and(|it: Number| it.to_string() != number)
}

/// The digits of a number that [`parse`] has kept as a string.
fn long_number(text: &str) -> Option<&str> {
    text.strip_prefix(MARK).filter(|digits| is_rounded(digits))
}

/// Writes a value as JSON.
pub(crate) fn write(value: &Value) -> String {
    let (text, opening) = (value.to_string(), format!("\"{MARK}"));
    let mut parts = text.split(&opening);
    let mut written = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once('"').filter(|(digits, _)| is_rounded(digits)) {
            Some((digits, rest)) => written.extend([digits, rest]),
            None => written.extend([&opening, part]),
        }
    }
    written
}

/// A value as text. A string has no quotes.
pub(crate) fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| write(value), |text| long_number(text).unwrap_or(text).to_owned())
}

/// Writes each whole number as an integer, since some languages print `1` as `1.0`.
///
/// `reads_strings` does the same for the numbers in strings, as Redis and the drivers of databases return them.
pub(crate) fn make_integers(value: &mut Value, reads_strings: bool) {
    /// From here on, a float may be a rounded integer.
    const EXACT: f64 = (1_u64 << f64::MANTISSA_DIGITS) as f64;
    let number = match value {
        Value::Array(items) => {
            return items.iter_mut().for_each(|it| make_integers(it, reads_strings));
        }
        Value::Object(fields) => {
            return fields.values_mut().for_each(|it| make_integers(it, false));
        }
        Value::Number(number) => Some(number.clone()),
        Value::String(text) => {
            long_number(text).or(reads_strings.then_some(text)).and_then(|it| it.parse().ok())
        }
        _ => None,
    };
    match number.as_ref().and_then(Number::as_f64) {
        Some(float) if float.fract() == 0.0 && float.abs() < EXACT => {
            *value = (float as i64).into()
        }
        _ if let Some(integer) = number.filter(|it| !it.is_f64()) => *value = integer.into(),
        _ => {}
    }
}

/// The value at a path of names and positions. `*` collects the rest of the path from all items of a list.
pub(crate) fn at<'v>(value: &'v Value, path: &str) -> Option<Cow<'v, Value>> {
    let (first, rest) = path.split_once('.').unwrap_or((path, ""));
    match (value, first) {
        (_, "") | (Value::Null, _) => Some(Cow::Borrowed(value)),
        (Value::Array(items), "*") => {
            let all = items.iter().map(|item| at(item, rest).map(Cow::into_owned));
            all.collect::<Option<_>>().map(Cow::Owned)
        }
        (Value::Array(items), _) => at(items.get(first.parse::<usize>().ok()?)?, rest),
        _ => at(value.get(first)?, rest),
    }
}
