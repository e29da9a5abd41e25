//! Fresh values, which keep the form and length of the recorded ones.

use crate::words::{is_email, is_uuid};

/// The choice of the fresh values of one replay.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draw {
    pub number: u64,
    /// See [`Flow::with_digits`](crate::Flow::with_digits).
    pub needs_digit: bool,
}

/// A word must keep so many shifted letters beside a new digit, so that it stays unique.
const FEWEST_LETTERS: usize = 3;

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
    let count: u128 = places.iter().map(|(_, alphabet)| alphabet.len() as u128).product();
    // A prime spreads neighbouring numbers over all places. The shift is never 0.
    let mut shift = (u128::from(number) % (count - 1).max(1) + 1) * 2_654_435_761 % count;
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
