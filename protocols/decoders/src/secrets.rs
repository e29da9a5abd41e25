//! Keeps secrets out of the data that stories show of packets, files and system calls. No run depends on them.

use std::collections::BTreeSet;
use std::iter::successors;
use std::sync::OnceLock;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use percent_encoding::{
    AsciiSet, CONTROLS, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode,
};

/// A shorter text would hide unrelated data.
pub const SHORTEST: usize = 6;
/// A shorter part of a path is a name or a version.
const SHORTEST_IN_PATH: usize = 12;
/// The limit for a part of a secret at the edge of a piece of data.
const SHORTEST_PART: usize = 3;

/// The characters that a client encodes in a parameter or a cookie, and those that it encodes in a whole target.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
const UNFIT_FOR_TARGET: &AsciiSet = &CONTROLS.add(b' ');

/// The secrets of this process, since the `Debug` of a packet knows no scenario. The list only grows, so a forked
/// process reads it without a lock.
static FIRST: OnceLock<Box<Secret>> = OnceLock::new();

struct Secret {
    text: Vec<u8>,
    next: OnceLock<Box<Secret>>,
}

/// The secrets of one test. Unlike those of the process, they may shape a text that is part of a run.
#[derive(Clone, Debug, Default)]
pub struct Mask(BTreeSet<Vec<u8>>);

impl Mask {
    /// Hides a value in all the forms that [`add_secret`] hides.
    pub fn add(&mut self, value: &str) {
        self.0.extend(forms(value));
    }

    /// Like [`without_secrets`], with its own secrets.
    pub fn bytes(&self, text: &[u8]) -> Vec<u8> {
        without(self.0.iter().map(Vec::as_slice), text)
    }

    /// Like [`masked`], with its own secrets.
    pub fn text(&self, text: &str) -> String {
        in_parts(text, |part| self.bytes(part))
    }
}

/// Hides a value from now on, also as a client encodes it for a URL, a form, a cookie, a header or JSON. Programs send
/// the credentials of a URL alone and decoded, so those forms are hidden, too.
pub fn add_secret(value: &str) {
    for text in forms(value) {
        let new = || Secret { text: text.clone(), next: OnceLock::new() }.into();
        let mut secret = FIRST.get_or_init(new);
        while secret.text != text {
            secret = secret.next.get_or_init(new);
        }
    }
}

fn forms(value: &str) -> BTreeSet<Vec<u8>> {
    // Each request names these hosts.
    if value.len() < SHORTEST || ["localhost", "127.0.0.1"].contains(&value) {
        return BTreeSet::new();
    }
    let in_header = value.replace(['\r', '\n'], " ");
    let encoded = [
        utf8_percent_encode(value, RESERVED).to_string(),
        utf8_percent_encode(&in_header, UNFIT_FOR_TARGET).to_string(),
        value.chars().map(in_json).collect(),
        in_header,
    ];
    let mut all = BTreeSet::from_iter(encoded.map(String::into_bytes));
    all.insert(value.into());
    for text in credentials(value) {
        all.insert(text.into());
        all.extend([text, &text.replace('+', " ")].map(|it| percent_decode_str(it).collect()));
    }
    all.retain(|form| form.len() >= SHORTEST);
    all
}

/// A character within a string of JSON.
fn in_json(letter: char) -> String {
    match letter {
        '"' | '\\' | '\n' | '\r' | '\t' => letter.escape_default().to_string(),
        '\u{8}' => "\\b".to_owned(),
        '\u{c}' => "\\f".to_owned(),
        ..' ' => format!("\\u{:04x}", u32::from(letter)),
        _ => letter.to_string(),
    }
}

/// The characters that a value has within a longer text in Base64, for each length of the text before it.
pub fn in_base64(value: &str) -> [String; 3] {
    [0_usize, 1, 2].map(|before| {
        let bytes = [&[0; 2][..before], value.as_bytes()].concat();
        // The characters at both ends also have bits of the neighbours.
        let (start, end) = ((before * 8).div_ceil(6), bytes.len() * 8 / 6);
        BASE64_STANDARD.encode(bytes).get(start..end).unwrap_or_default().to_owned()
    })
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
        .filter(move |it| it.len() >= SHORTEST_IN_PATH && !is_word(it))
}

fn secrets() -> impl Iterator<Item = &'static [u8]> {
    successors(FIRST.get(), |secret| secret.next.get()).map(|secret| &secret.text[..])
}

/// Replaces each byte of a secret by `*`, so that lengths stay valid. The text may end within a secret.
pub fn without_secrets(text: &[u8]) -> Vec<u8> {
    without(secrets(), text)
}

fn without<'s>(secrets: impl Iterator<Item = &'s [u8]>, text: &[u8]) -> Vec<u8> {
    let mut hidden = text.to_vec();
    secrets.for_each(|secret| hide_beginnings(secret, text, SHORTEST, &mut hidden));
    hidden
}

/// Like [`without_secrets`], for text. Each `…` may cut a secret.
pub fn masked(text: &str) -> String {
    in_parts(text, without_secrets)
}

fn in_parts(text: &str, hide: impl Fn(&[u8]) -> Vec<u8>) -> String {
    let parts = Vec::from_iter(text.split('…').map(|part| hide(part.as_bytes())));
    String::from_utf8_lossy(&parts.join("…".as_bytes())).into_owned()
}

/// Like [`without_secrets`], for a piece of a stream or a file. It may also begin within a secret, or lie inside one.
pub fn piece_without_secrets(piece: &[u8]) -> Vec<u8> {
    let mut hidden = piece.to_vec();
    for secret in secrets() {
        hide_beginnings(secret, piece, SHORTEST_PART, &mut hidden);
        let starts =
            piece.first().into_iter().flat_map(|first| memchr::memchr_iter(*first, secret));
        for rest in starts.map(|start| &secret[start..]) {
            if rest.starts_with(piece) || rest.len() >= SHORTEST_PART && piece.starts_with(rest) {
                hidden[..rest.len().min(piece.len())].fill(b'*');
            }
        }
    }
    hidden
}

/// Hides a secret wherever it begins, if the data has at least `shortest` of its bytes.
fn hide_beginnings(secret: &[u8], data: &[u8], shortest: usize, hidden: &mut [u8]) {
    let beginnings = &data[..data.len().saturating_sub(shortest - 1)];
    for start in memchr::memchr_iter(secret[0], beginnings) {
        let end = data.len().min(start + secret.len());
        if secret.starts_with(&data[start..end]) {
            hidden[start..end].fill(b'*');
        }
    }
}
