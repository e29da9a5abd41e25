//! Shows single values of a protocol as text.

use crate::shown::text_of;

/// Most characters of one value.
const LONGEST_VALUE: usize = 100;

/// Stands for a password.
pub(super) const HIDDEN: &str = "(password)";

/// An argument of a command, or a column of a row.
pub(super) fn value(bytes: &[u8]) -> String {
    if bytes.is_empty() { "''".to_owned() } else { without_middle(text_of(bytes), LONGEST_VALUE) }
}

/// Shortens a text. Its end stays, since a statement has its conditions there.
pub(super) fn without_middle(text: String, most: usize) -> String {
    let mut letters = Vec::from_iter(text.chars());
    if letters.len() > most {
        letters.splice(most * 2 / 3..letters.len() - most / 3, ['…']);
    }
    String::from_iter(letters)
}
