//! The first bytes of data in an unknown format, and their words.

use stormglass_decoders::secrets::piece_without_secrets;
use stormglass_decoders::shown::text_of;
use stormglass_machine::internal::hash_of;

use crate::words::{PASSWORD, Words};

/// The words in replay logs come from so many bytes.
const CAPACITY: usize = 200;
/// In a text with at most so many binary bytes, each escape sequence begins a word.
const MOST_ESCAPES: usize = 8;

/// The first bytes of some data, without allocation.
#[derive(Clone, Copy)]
pub(crate) struct Head {
    bytes: [u8; CAPACITY],
    length: u8,
    /// The data has more bytes.
    pub(crate) is_cut: bool,
}

impl Default for Head {
    fn default() -> Head {
        Head { bytes: [0; CAPACITY], length: 0, is_cut: false }
    }
}

impl Head {
    pub(crate) fn of(bytes: &[u8]) -> Head {
        Head::default().and(bytes)
    }

    pub(crate) fn and(mut self, bytes: &[u8]) -> Head {
        let free = &mut self.bytes[self.length.into()..];
        let count = bytes.len().min(free.len());
        free[..count].copy_from_slice(&bytes[..count]);
        self.length += count as u8;
        self.is_cut |= count < bytes.len();
        self
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes[..self.length.into()]
    }

    /// The hash of its words. It does not depend on the known secrets, since no run may depend on them.
    pub(crate) fn key(&self) -> u64 {
        hash_of(words_of(self.bytes(), self.is_cut))
    }

    pub(crate) fn words(&self) -> Option<String> {
        words_of(&piece_without_secrets(self.bytes()), self.is_cut)
    }
}

/// True if the bytes begin with the type and the version of a record of TLS.
pub(crate) fn begins_record_of_tls(bytes: &[u8]) -> bool {
    matches!(bytes, [20..=23, 3, 0..=4, ..])
}

fn words_of(bytes: &[u8], is_cut: bool) -> Option<String> {
    let is_line = !is_cut && bytes.is_ascii() && bytes.ends_with(b"\n");
    let bytes = if is_line { bytes.trim_ascii_end() } else { bytes };
    let is_binary = |byte: &&u8| !byte.is_ascii_graphic() && !byte.is_ascii_whitespace();
    let escapes = bytes.iter().filter(is_binary).count();
    // A short record of TLS may look like text by chance.
    if 2 * escapes >= bytes.len() || begins_record_of_tls(bytes) {
        return None;
    }
    let mut words = Words::default();
    match bytes.get(..5).filter(|start| start.eq_ignore_ascii_case(b"AUTH ")) {
        Some(command) => words.add(&format!("{} {PASSWORD}", text_of(command))),
        None if escapes > MOST_ESCAPES => words.add(&text_of(bytes)),
        None => words.add(&bytes.escape_ascii().to_string()),
    }
    if is_cut {
        // Stored logs have these words for long data that has too few of its own.
        words.add("and bytes more");
    }
    words.finish()
}
