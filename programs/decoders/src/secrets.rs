//! Keeps secrets out of the data that stories show of packets, files and system calls. No run depends on them.

use std::iter::successors;
use std::sync::OnceLock;

use percent_encoding::percent_decode_str;

/// A shorter text would hide unrelated data.
pub const SHORTEST: usize = 6;
/// A shorter part of a path is a name or a version.
const SHORTEST_TOKEN: usize = 12;
/// The limit for a part of a secret at the edge of a piece of data.
const SHORTEST_PART: usize = 3;

/// The secrets of this process, since the `Debug` of a packet knows no scenario. The list only grows, so a forked
/// process reads it without a lock.
static FIRST: OnceLock<Box<Secret>> = OnceLock::new();

struct Secret {
    text: Vec<u8>,
    next: OnceLock<Box<Secret>>,
}

/// Hides a value from now on. Programs send the credentials of a URL alone and decoded, so those forms are hidden, too.
pub fn add_secret(value: &str) {
    add(value.as_bytes());
    for text in credentials(value) {
        add(text.as_bytes());
        for encoded in [text, &text.replace('+', " ")] {
            add(&Vec::from_iter(percent_decode_str(encoded)));
        }
    }
}

fn add(text: &[u8]) {
    if text.len() >= SHORTEST {
        let new = || Secret { text: text.to_owned(), next: OnceLock::new() }.into();
        let mut secret = FIRST.get_or_init(new);
        while secret.text != text {
            secret = secret.next.get_or_init(new);
        }
    }
}

/// The password of a URL, or the token in place of its user, the tokens in its path, and the values of its query.
fn credentials(url: &str) -> impl Iterator<Item = &str> {
    let rest = url.split_once("://").map_or("", |it| it.1);
    // Parsers disagree on whether a password may have `@` and `/`, and a query may have `@`, too.
    let users = rest.match_indices('@').take(4).map(|(end, _)| &rest[..end]);
    let passwords = users.map(|user| user.split_once(':').map_or(user, |it| it.1));
    let query = rest.split_once('?').map_or("", |it| it.1);
    passwords
        .chain(tokens_in_path(if rest.is_empty() { "" } else { url }))
        .chain(query.split('&').filter_map(|pair| Some(pair.split_once('=')?.1)))
}

/// The parts of a path or a URL that look like tokens. A token alone counts as such a path.
pub fn tokens_in_path(url: &str) -> impl Iterator<Item = &str> {
    let rest = url.split_once("://").map_or(url, |it| it.1).split('?').next().unwrap_or_default();
    let is_word =
        |part: &str| part.bytes().all(|it| it.is_ascii_lowercase() || b"-_.".contains(&it));
    rest.split('/')
        .skip(url.contains("://").into())
        .filter(move |it| it.len() >= SHORTEST_TOKEN && !is_word(it))
}

fn secrets() -> impl Iterator<Item = &'static [u8]> {
    successors(FIRST.get(), |secret| secret.next.get()).map(|secret| &secret.text[..])
}

/// Replaces each byte of a secret by `*`, so that lengths stay valid. The text may end within a secret.
pub fn without_secrets(text: &[u8]) -> Vec<u8> {
    let mut hidden = text.to_vec();
    secrets().for_each(|secret| hide_beginnings(secret, text, SHORTEST, &mut hidden));
    hidden
}

/// Like [`without_secrets`], for text. Each `…` may cut a secret.
pub fn masked(text: &str) -> String {
    let parts = Vec::from_iter(text.split('…').map(|it| without_secrets(it.as_bytes())));
    String::from_utf8_lossy(&parts.join("…".as_bytes())).into_owned()
}

/// Like [`without_secrets`], for a piece of a stream or a file. It may also begin within a secret, or lie inside one.
pub fn piece_without_secrets(piece: &[u8]) -> Vec<u8> {
    let mut hidden = piece.to_vec();
    for secret in secrets() {
        hide_beginnings(secret, piece, SHORTEST_PART, &mut hidden);
        for rest in (0..secret.len()).map(|start| &secret[start..]) {
            if rest.starts_with(piece) || rest.len() >= SHORTEST_PART && piece.starts_with(rest) {
                hidden[..rest.len().min(piece.len())].fill(b'*');
            }
        }
    }
    hidden
}

/// Hides a secret wherever it begins, if the data has at least `shortest` of its bytes.
fn hide_beginnings(secret: &[u8], data: &[u8], shortest: usize, hidden: &mut [u8]) {
    for start in 0..data.len().saturating_sub(shortest - 1) {
        let end = data.len().min(start + secret.len());
        if secret.starts_with(&data[start..end]) {
            hidden[start..end].fill(b'*');
        }
    }
}
