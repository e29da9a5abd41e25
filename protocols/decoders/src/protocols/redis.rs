//! Names commands and replies of Redis.

use super::name::{Name, first_word};

/// The first string of an array of strings, if it is a word.
fn first_string(bytes: &[u8]) -> Option<&[u8]> {
    let mut lines = bytes.strip_prefix(b"*")?.splitn(4, |byte| *byte == b'\n').skip(1);
    let (length, word) = (lines.next()?, lines.next()?.strip_suffix(b"\r")?);
    (length.starts_with(b"$") && !word.is_empty() && first_word(word) == word).then_some(word)
}

/// `SET`.
pub(super) fn command(bytes: &[u8]) -> Option<Name> {
    Some(Name::new(b"").and_uppercase(first_string(bytes)?))
}

/// `reply for GET`, `READONLY for SET`, or `pushed SET` for a replica or a subscriber.
pub(super) fn reply(bytes: &[u8], request: Option<&str>) -> Option<Name> {
    let listens =
        matches!(request, Some("PSYNC" | "SYNC" | "REPLCONF" | "SUBSCRIBE" | "PSUBSCRIBE"));
    match (bytes.split_first()?, first_string(bytes)) {
        (_, Some(word)) if listens => Some(Name::new(b"pushed ").and_uppercase(word)),
        ((b'-', error), _) => Some(Name::new(first_word(error)).answering(request)),
        ((b'+' | b':' | b'$' | b'*' | b'_' | b'%' | b'=' | b'~' | b',' | b'#', _), _) => {
            Some(Name::new(b"reply").answering(request))
        }
        _ => None,
    }
}
