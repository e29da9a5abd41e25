//! Reads text files of users: limits their length, decodes them, and recognises files of other
//! kinds.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::files::error::LogError;

/// Name of logs in messages.
pub const LOG: &str = "a log of a failing run";
/// Name of the output of `campaign --json` in messages.
pub const REPORT: &str = "a report of a campaign in JSON";
/// Name of a history in messages: the requests and responses of clients, in JSON or in Jepsen's
/// EDN.
pub const HISTORY: &str = "a history of clients";
/// Name of YAML files in messages.
pub const YAML: &str = "a YAML file";
/// The kind of a file with nothing but white space.
pub const EMPTY_FILE: &str = "an empty file";

/// Reads a text file of at most `most` bytes, in UTF-8 or UTF-16, with or without a byte-order
/// mark. `wanted` is the expected kind of file, such as [`HISTORY`].
///
/// # Errors
///
/// If the file cannot be read, or is empty, too long or not a text.
pub fn read_text(path: &Path, wanted: &'static str, most: u64) -> Result<String, LogError> {
    let bytes = read_bounded(path, most)
        .map_err(|source| LogError::File { path: path.to_owned(), source })?;
    if bytes.len() as u64 > most {
        return Err(LogError::TooLong { path: path.to_owned(), wanted, most });
    }
    decode(path, bytes, wanted)
}

/// Reads a file, but never more than one byte beyond the limit.
pub(crate) fn read_bounded(path: &Path, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(most + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Decodes a text and removes its byte-order mark. The path is used in errors.
pub(crate) fn decode(
    path: &Path,
    bytes: Vec<u8>,
    wanted: &'static str,
) -> Result<String, LogError> {
    let foreign = |found| LogError::Foreign { path: path.to_owned(), found, wanted };
    if let Some(found) = binary(&bytes) {
        return Err(foreign(found));
    }
    let mut text = unicode(bytes).map_err(|before| {
        let line = before.rsplit('\n').next().unwrap_or_default();
        let (line, column) = (before.matches('\n').count() + 1, line.chars().count() + 1);
        LogError::Malformed {
            path: path.to_owned(),
            place: format!("line {line}, column {column}"),
            problem: "this is neither UTF-8 nor UTF-16: save the file as UTF-8".to_owned(),
        }
    })?;
    if text.starts_with('\u{feff}') {
        text.drain(..'\u{feff}'.len_utf8());
    }
    match text.trim().is_empty() {
        true => Err(foreign(EMPTY_FILE)),
        false => Ok(text),
    }
}

/// Decodes UTF-8 or UTF-16.
///
/// # Errors
///
/// The text before the first invalid byte.
pub fn unicode(bytes: Vec<u8>) -> Result<String, String> {
    match &bytes[..] {
        [0xff, 0xfe, rest @ ..] => utf_16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf_16(rest, u16::from_be_bytes),
        // All texts that are read here begin with an ASCII character.
        [1..=255, 0, ..] => utf_16(&bytes, u16::from_le_bytes),
        [0, 1..=255, ..] => utf_16(&bytes, u16::from_be_bytes),
        _ => String::from_utf8(bytes).map_err(|error| {
            let before = error.utf8_error().valid_up_to();
            String::from_utf8_lossy(&error.as_bytes()[..before]).into_owned()
        }),
    }
}

/// Decodes UTF-16. The error is the text before the first invalid unit.
fn utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Result<String, String> {
    let (pairs, rest) = bytes.as_chunks();
    let mut text = String::with_capacity(pairs.len());
    for character in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        match character {
            Ok(character) => text.push(character),
            Err(_) => return Err(text),
        }
    }
    if rest.is_empty() { Ok(text) } else { Err(text) }
}

/// Known binary files by their first bytes.
const BINARY: [(&[u8], &str); 13] = [
    (b"PK\x03\x04", "a zip archive or an office document"),
    (b"\x1f\x8b", "a gzip archive"),
    (b"\x28\xb5\x2f\xfd", "a zstd archive"),
    (b"\xfd7zXZ", "an xz archive"),
    (b"BZh", "a bzip2 archive"),
    (b"%PDF", "a PDF document"),
    (b"{\\rtf", "an RTF document"),
    (b"\x89PNG", "a PNG picture"),
    (b"\xff\xd8\xff", "a JPEG picture"),
    (b"GIF8", "a GIF picture"),
    (b"\x7fELF", "a program"),
    (b"SQLite format 3", "an SQLite database"),
    (b"STORMGLS", "a compact log of a failing run"),
];

fn binary(bytes: &[u8]) -> Option<&'static str> {
    let known = BINARY.iter().find(|(magic, _)| bytes.starts_with(magic));
    // No text contains a zero, not even in UTF-16.
    let has_nulls = || bytes.as_chunks().0.iter().take(1_000).any(|unit| *unit == [0, 0]);
    known.map(|(_, kind)| *kind).or_else(|| has_nulls().then_some("a binary file"))
}

/// Recognises a text of another kind than `wanted`, for which it was refused.
///
/// # Errors
///
/// [`LogError::Foreign`] with both kinds.
pub fn check_kind(path: &Path, text: &str, wanted: &'static str) -> Result<(), LogError> {
    match kind(text).filter(|found| *found != wanted) {
        Some(found) => Err(LogError::Foreign { path: path.to_owned(), found, wanted }),
        None => Ok(()),
    }
}

fn kind(text: &str) -> Option<&'static str> {
    let text = text.trim_start();
    let begins =
        |with: &str| text.get(..with.len()).is_some_and(|begin| begin.eq_ignore_ascii_case(with));
    let first = text.lines().next().unwrap_or_default();
    if begins("<!doctype html") || begins("<html") {
        Some("an HTML page")
    } else if begins("<") {
        Some("an XML file")
    } else if let Some(kind) = json_kind(text) {
        Some(kind)
    } else if ["{:", "[{:", "({:", "#jepsen", "[#jepsen"].iter().any(|begin| begins(begin)) {
        Some(HISTORY)
    } else if text.lines().nth(1).is_some_and(|line| line.contains(" simulated in ")) {
        Some("a report of a campaign in text (written without --json)")
    } else if is_markdown(text) {
        Some("a Markdown file")
    } else if is_entry(first) {
        Some(YAML)
    } else {
        None
    }
}

/// Kind of a JSON object, by its keys.
fn json_kind(text: &str) -> Option<&'static str> {
    #[derive(Deserialize)]
    struct Keys {
        deviations: Option<IgnoredAny>,
        seeds_run: Option<IgnoredAny>,
        scenarios: Option<IgnoredAny>,
        version: Option<IgnoredAny>,
        events: Option<IgnoredAny>,
    }

    match serde_json::from_str(text).ok()? {
        Keys { deviations: Some(_), .. } => Some(LOG),
        Keys { seeds_run: Some(_), .. } | Keys { scenarios: Some(_), .. } => Some(REPORT),
        Keys { version: Some(_), events: Some(_), .. } => Some(HISTORY),
        _ => None,
    }
}

/// True if a text has a heading or a fenced block, and is not YAML, where headings are comments.
fn is_markdown(text: &str) -> bool {
    let is_heading = |line: &str| {
        let title = line.trim_start_matches('#');
        title.len() < line.len() && title.starts_with(' ')
    };
    let mut lines = text.lines();
    lines.clone().any(|line| line.starts_with("```"))
        || lines.next().is_some_and(is_heading) && !lines.any(is_entry)
}

/// True if a line begins with `key: value`.
fn is_entry(line: &str) -> bool {
    let key = line.split(':').next().unwrap_or_default();
    let is_word = |letter: char| letter.is_alphanumeric() || "_-".contains(letter);
    let value = line.strip_prefix(key).and_then(|rest| rest.strip_prefix(':'));
    !key.is_empty()
        && key.chars().all(is_word)
        && value.is_some_and(|value| value.is_empty() || value.starts_with(' '))
}
