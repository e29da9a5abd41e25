//! Defines when two texts are the same but for their numbers, such as times, counts and identifiers.

use alloc::string::String;

/// The extent of a number in a text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Numbers {
    /// A whole [word](is_number). A time, an address or a UUID is one number.
    Words,
    /// A run of digits. Stored logs name files and recognise their panics by this rule.
    Digits,
}

/// True if a word may differ between runs that do the same: it has a digit.
#[inline]
pub fn is_number(word: &[u8]) -> bool {
    word.iter().any(u8::is_ascii_digit)
}

/// Replaces each number of a text by `#`.
pub fn without_numbers(text: &[u8], numbers: Numbers) -> String {
    let joins = numbers == Numbers::Words;
    let is_inside = |byte: &u8| byte.is_ascii_digit() || joins && byte.is_ascii_alphabetic();
    let mut plain = String::new();
    for part in text.chunk_by(|one, next| is_inside(one) == is_inside(next)) {
        match plain.as_bytes() {
            [.., b'#', b'-' | b':' | b'.' | b' '] if joins && is_number(part) => _ = plain.pop(),
            // A group of a UUID may have no digit.
            [.., b'#', b'-'] if joins && part.iter().all(u8::is_ascii_hexdigit) => _ = plain.pop(),
            _ if is_number(part) => plain.push('#'),
            _ => plain += &String::from_utf8_lossy(part),
        }
    }
    plain
}
