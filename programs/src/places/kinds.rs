//! Reduces paths, lines and packets to their kinds, without the numbers and random names in them.

use std::fmt::{self, Write as _};
use std::hash::{Hash, Hasher};

use stormglass_decoders::secrets::piece_without_secrets;
use stormglass_kernel::internal::{FileOperation, is_unclassified};
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::internal::is_number;

/// Number of the first words that make the kind of a line.
const WORDS: usize = 12;
/// Number of the first bytes of a packet in which its kind is sought.
const HEAD: usize = 32;

/// True for a number, a hash or a temporary name.
fn varies(word: &[u8]) -> bool {
    let changes =
        word.windows(2).filter(|it| it[0].is_ascii_uppercase() != it[1].is_ascii_uppercase());
    is_number(word) || changes.count() > (word.len() / 4).max(1)
}

fn is_separator(byte: &u8) -> bool {
    byte.is_ascii() && !byte.is_ascii_alphanumeric()
}

fn words(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split(is_separator).filter(|word| !word.is_empty() && !varies(word))
}

/// A path with `#` for each word that varies.
pub(super) struct FileKind<'a>(pub(super) &'a [u8]);

impl Hash for FileKind<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        words(self.0).for_each(|word| word.hash(hasher));
        self.0.iter().filter(|byte| is_separator(byte)).count().hash(hasher);
    }
}

impl fmt::Display for FileKind<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return out.write_str("a removed file");
        }
        let mut parts = self.0.chunk_by(|one, next| is_separator(one) == is_separator(next));
        parts.try_for_each(|part| match varies(part) {
            true => out.write_char('#'),
            false => write!(out, "{}", String::from_utf8_lossy(part).escape_debug()),
        })
    }
}

pub(super) fn verb(operation: FileOperation) -> &'static str {
    match operation {
        FileOperation::Append => "appends to",
        FileOperation::HeaderWrite => "overwrites the start of",
        FileOperation::Overwrite => "overwrites",
        FileOperation::Extension => "extends",
        FileOperation::Truncation => "truncates",
        FileOperation::Creation => "creates",
        FileOperation::Rename => "renames a file to",
        FileOperation::Removal => "removes",
        FileOperation::Sync => "syncs",
    }
}

/// So many of the first words of a text that do not vary.
pub(super) struct Words<'a>(&'a [u8], usize);

impl Words<'_> {
    pub(super) fn of_line(line: &str) -> Words<'_> {
        Words(&line.as_bytes()[..line.floor_char_boundary(WORDS * HEAD)], WORDS)
    }
}

impl Hash for Words<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        words(self.0).take(self.1).for_each(|word| word.hash(hasher));
    }
}

impl fmt::Display for Words<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = piece_without_secrets(self.0);
        let words = Vec::from_iter(words(&text).take(self.1)).join(&b' ');
        write!(out, "{:?}", String::from_utf8_lossy(&words))
    }
}

/// The kind of a packet with data. Each variant has the name that the kernel has given it.
#[derive(Hash)]
pub(super) enum MessageKind<'a> {
    /// The kernel knows its protocol.
    Named(&'static str),
    /// Its first word, or the first key and value of JSON.
    Text(&'static str, Words<'a>),
    /// Its size, rounded up to a power of two.
    Binary(&'static str, usize),
}

/// True if bytes begin a message in text. The length of an HTTP chunk does not, nor do a few letters among binary data.
pub(super) fn begins_text(head: &[u8]) -> bool {
    let mut lines = head.trim_ascii_start().split_inclusive(|it| *it == b'\n');
    let line = lines.next().unwrap_or_default();
    let is_digit = |it: &u8| matches!(it, b'0'..=b'9' | b'a'..=b'f');
    let is_length = line.strip_suffix(b"\r\n").is_some_and(|it| it.iter().all(is_digit));
    // The head may end within a character.
    let is_valid = str::from_utf8(line).err().is_none_or(|it| it.error_len().is_none());
    let is_printable = |it: &u8| !it.is_ascii_control() || it.is_ascii_whitespace();
    is_valid && !is_length && line.strip_suffix(b"\0").unwrap_or(line).iter().all(is_printable)
}

impl MessageKind<'_> {
    pub(super) fn of(packet: &Packet) -> Option<MessageKind<'_>> {
        let (Segment::Data { bytes, .. } | Segment::Datagram(bytes)) = &packet.segment else {
            return None;
        };
        let (name, head) = (packet.kind, &bytes[..bytes.len().min(HEAD)]);
        Some(match is_unclassified(name) {
            false => MessageKind::Named(name),
            true if begins_text(head) => {
                MessageKind::Text(name, Words(head, 1 + usize::from(head.starts_with(b"{"))))
            }
            true => MessageKind::Binary(name, bytes.len().next_power_of_two()),
        })
    }
}

impl fmt::Display for MessageKind<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MessageKind::Named(name) => out.write_str(name),
            MessageKind::Text(name, words) => write!(out, "{words} {name}"),
            MessageKind::Binary(name, size) => write!(out, "up to {size} bytes {name}"),
        }
    }
}
