//! Fresh values, which keep the form and length of the recorded ones.

use std::ops::RangeInclusive;

use crate::words::{is_email, is_uuid};

/// The choice of the fresh values of one replay.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draw {
    pub number: u64,
    /// See [`Mend::NoDigits`](crate::reading::Mend::NoDigits).
    pub needs_digit: bool,
}

/// A word must keep so many shifted letters beside a new digit, so that it stays unique.
const FEWEST_LETTERS: usize = 3;

/// The letters of Greek, Cyrillic, Hebrew, Arabic, Devanagari, Thai, Hiragana, Katakana, Chinese and Korean.
const SCRIPTS: [RangeInclusive<char>; 12] = [
    'α'..='ρ',
    'Α'..='Ρ',
    'а'..='я',
    'А'..='Я',
    '\u{5d0}'..='\u{5ea}',
    '\u{627}'..='\u{63a}',
    '\u{915}'..='\u{928}',
    '\u{e01}'..='\u{e2e}',
    'あ'..='ん',
    'ア'..='ン',
    '\u{4e00}'..='\u{9fa5}',
    '\u{ac00}'..='\u{d7a3}',
];

/// True if a value has enough letters and digits to be unique in each replay.
pub(crate) fn can_vary(value: &str) -> bool {
    value.matches(|it: char| it.is_ascii_alphanumeric()).count() >= FEWEST_LETTERS
        || value.chars().filter_map(script).take(6).map(|it| it.1).product::<u128>() >= 1000
}

/// The first letter of a letter's script, and the number of its letters.
fn script(letter: char) -> Option<(u128, u128)> {
    let all = SCRIPTS.iter().find(|it| it.contains(&letter))?;
    Some((u128::from(*all.start()), u128::from(*all.end()) - u128::from(*all.start()) + 1))
}

/// The shift of a replay among so many values. A prime spreads neighbouring numbers over all places. It is never 0.
fn shift(number: u64, count: u128) -> u128 {
    (u128::from(number) % (count - 1).max(1) + 1) * 2_654_435_761 % count
}

/// Shifts the last letters of other scripts than Latin.
fn fresh_in_script(recorded: &str, number: u64) -> String {
    let mut letters = Vec::from_iter(recorded.chars());
    let places = letters.iter_mut().rev().filter_map(|it| Some((script(*it)?, it)));
    let places = Vec::from_iter(places.take(6));
    let mut shift = shift(number, places.iter().map(|((_, size), _)| size).product());
    for ((first, size), letter) in places {
        let code = first + (u128::from(*letter) - first + shift) % size;
        (*letter, shift) = (char::from_u32(code as u32).unwrap_or(*letter), shift / size);
    }
    String::from_iter(letters)
}

/// The counterpart of a typed value in a replay.
///
/// It shifts the last letters and digits, each within its class. So different values stay different, a title and its
/// slug stay a pair, and no two numbers give the same value until the shifted characters have run through all theirs.
pub(crate) fn fresh(recorded: &str, Draw { number, needs_digit }: Draw) -> String {
    let is_hex = is_uuid(recorded)
        || recorded.len() >= 16 && recorded.bytes().all(|b| b.is_ascii_hexdigit());
    let end = match recorded.rsplit_once('.') {
        _ if is_email(recorded) => recorded.find('@'),
        // The extension of a file or the end of a domain.
        Some((stem, end)) if !stem.is_empty() && (2..=4).contains(&end.len()) => Some(stem.len()),
        _ => None,
    };
    let mut bytes = recorded.as_bytes().to_vec();
    let alphabet = |byte: u8| -> Option<&'static [u8]> {
        match byte {
            b'0'..=b'9' | b'a'..=b'f' | b'A'..=b'F' if is_hex => {
                let is_upper = recorded.contains(|c: char| c.is_ascii_uppercase());
                Some(if is_upper { b"0123456789ABCDEF" } else { b"0123456789abcdef" })
            }
            b'0'..=b'9' => Some(b"0123456789"),
            b'a'..=b'z' => Some(b"abcdefghijklmnopqrstuvwxyz"),
            b'A'..=b'Z' => Some(b"ABCDEFGHIJKLMNOPQRSTUVWXYZ"),
            _ => None,
        }
    };
    let places: Vec<(usize, &[u8])> = (0..end.unwrap_or(bytes.len()))
        .rev()
        .filter_map(|at| Some((at, alphabet(bytes[at])?)))
        .take(if is_hex { 12 } else { 6 })
        .collect();
    if places.len() < FEWEST_LETTERS
        && !is_email(recorded)
        && recorded.chars().any(|it| script(it).is_some())
    {
        return fresh_in_script(recorded, number);
    }
    let mut shift =
        shift(number, places.iter().map(|(_, alphabet)| alphabet.len() as u128).product());
    for &(at, alphabet) in &places {
        let size = alphabet.len() as u128;
        let old = alphabet.iter().position(|b| b.eq_ignore_ascii_case(&bytes[at])).unwrap_or(0);
        bytes[at] = alphabet[((old as u128 + shift) % size) as usize];
        shift /= size;
    }
    if needs_digit && places.len() > FEWEST_LETTERS && !bytes.iter().any(u8::is_ascii_digit) {
        let last = &mut bytes[places[0].0];
        *last = b'0' + last.to_ascii_lowercase() % 10;
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
