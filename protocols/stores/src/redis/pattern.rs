//! The pattern of a key: its name without the parts that differ between keys of one purpose.

use stormglass_machine::internal::{Numbers, without_numbers};

/// Maximum number of characters in a pattern.
const LONGEST: usize = 200;

/// Replaces numbers, UUIDs, random tokens and binary data by `*`.
///
/// In doubt a part is replaced: that only merges two tables, while a token in a table's name would differ between
/// runs.
pub fn pattern(key: &[u8]) -> String {
    let text = key.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let text = text.split(char::is_control).next().unwrap_or_default();
    let is_binary = text.len() < key.len();
    let text = if is_binary { &text[..text.rfind(':').map_or(0, |at| at + 1)] } else { text };
    let is_base64 = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_+/=".contains(byte);
    let mut plain = zeroed(text.as_bytes(), is_base64, is_mixed_token);
    plain = zeroed(&plain, u8::is_ascii_alphanumeric, is_plain_token);
    plain.extend(is_binary.then_some(b'0'));
    without_numbers(&plain, Numbers::Words).replace('#', "*").chars().take(LONGEST).collect()
}

/// Replaces by a digit each run of bytes of an alphabet that is a token.
fn zeroed(text: &[u8], alphabet: fn(&u8) -> bool, is_token: fn(&[u8]) -> bool) -> Vec<u8> {
    let runs = text.chunk_by(|one, next| alphabet(one) == alphabet(next));
    runs.flat_map(|run| if alphabet(&run[0]) && is_token(run) { b"0" } else { run })
        .copied()
        .collect()
}

/// True for a long run of both cases in which a capital starts no word, as in Base64 and unlike `SendWelcomeMail`.
fn is_mixed_token(run: &[u8]) -> bool {
    let starts_word = |at| matches!(run[at..], [_, b'a'..=b'z', b'a'..=b'z', ..]);
    run.len() >= 16
        && run.iter().any(u8::is_ascii_lowercase)
        && (0..run.len()).any(|at| run[at].is_ascii_uppercase() && !starts_word(at))
}

/// True for a word that is random although it may have no digit.
fn is_plain_token(word: &[u8]) -> bool {
    let has_one_case =
        !word.iter().any(u8::is_ascii_uppercase) || !word.iter().any(u8::is_ascii_lowercase);
    word.len() >= 20 && has_one_case || word.len() >= 8 && word.iter().all(u8::is_ascii_hexdigit)
}
