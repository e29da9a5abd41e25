//! Finds the values of RESP2 and RESP3 in one direction. Nested values are only counted, so their depth costs nothing.

use crate::framing::{Lines, Lost, number, take_at_most};

/// Only the beginning of a longer string is kept.
const LONGEST_STRING: usize = 256;
const MOST_STRINGS: usize = 2048;

/// The beginnings of the strings and numbers of one value.
#[derive(Clone, Default)]
pub(super) struct Strings {
    bytes: Vec<u8>,
    /// The start of each string in `bytes`, and its whole length.
    places: Vec<(usize, usize)>,
    /// Further strings were dropped.
    pub(super) is_cut: bool,
}

impl Strings {
    /// The words of an inline command. Quotes join words.
    fn of_line(line: &[u8]) -> Strings {
        let (mut strings, mut rest) = (Strings::default(), line.trim_ascii());
        while let [first, after @ ..] = rest {
            let is_quoted = matches!(first, b'"' | b'\'');
            let (end, text) = if is_quoted { (*first, after) } else { (b' ', rest) };
            let mut parts = text.splitn(2, |byte| *byte == end);
            strings.add(parts.next().unwrap_or_default());
            rest = parts.next().unwrap_or_default().trim_ascii_start();
        }
        strings.is_cut |= line.len() + 1 >= Lines::LONGEST;
        strings
    }

    fn add(&mut self, string: &[u8]) {
        self.begin(string.len());
        self.extend(string);
    }

    fn begin(&mut self, length: usize) {
        self.is_cut = self.places.len() == MOST_STRINGS;
        if !self.is_cut {
            self.places.push((self.bytes.len(), length));
        }
    }

    fn extend(&mut self, mut part: &[u8]) {
        if let Some((start, length)) = self.places.last() {
            let missing = start + LONGEST_STRING.min(*length) - self.bytes.len();
            self.bytes.extend_from_slice(take_at_most(&mut part, missing));
        }
    }

    pub(super) fn count(&self) -> usize {
        self.places.len()
    }

    /// The beginning of a string. It is empty if there are fewer strings.
    pub(super) fn get(&self, nth: usize) -> &[u8] {
        let start = |nth: usize| self.places.get(nth).map_or(self.bytes.len(), |place| place.0);
        &self.bytes[start(nth)..start(nth.saturating_add(1))]
    }

    /// The whole length of a string.
    pub(super) fn length(&self, nth: usize) -> usize {
        self.places.get(nth).map_or(0, |place| place.1)
    }

    pub(super) fn is(&self, nth: usize, word: &str) -> bool {
        self.get(nth).eq_ignore_ascii_case(word.as_bytes())
    }

    pub(super) fn size(&self) -> usize {
        self.bytes.len() + size_of_val(&self.places[..])
    }
}

pub(super) enum Event {
    /// A value begins with this type. A null of RESP2 has the type of RESP3, `_`.
    Begin(u8),
    /// The value has ended. It has no strings unless they were kept.
    End(Strings),
}

#[derive(Default)]
pub(super) struct Values {
    lines: Lines,
    is_within_value: bool,
    /// Number of nested values that have not begun.
    missing_values: usize,
    /// Number of bytes up to the end of the current string, with the end of its line.
    missing_bytes: usize,
    /// Set after the beginning of a value to keep its strings.
    pub(super) strings: Option<Strings>,
}

impl Values {
    pub(super) fn is_within_message(&self) -> bool {
        self.is_within_value || self.lines.is_within_line
    }

    /// True if the value that has just begun has further values.
    pub(super) fn has_elements(&self) -> bool {
        self.missing_values > 0
    }

    /// Returns nothing once all bytes are used. Only a client may write inline commands.
    pub(super) fn next(
        &mut self,
        bytes: &mut &[u8],
        is_client: bool,
    ) -> Result<Option<Event>, Lost> {
        loop {
            if self.missing_bytes > 0 {
                let part = take_at_most(bytes, self.missing_bytes);
                self.missing_bytes -= part.len();
                self.strings.iter_mut().for_each(|strings| strings.extend(part));
            }
            if self.is_within_value && self.missing_values == 0 && self.missing_bytes == 0 {
                self.is_within_value = false;
                return Ok(Some(Event::End(self.strings.take().unwrap_or_default())));
            }
            let Some(line) = self.lines.next(bytes) else { return Ok(None) };
            if !self.is_within_value && is_client && !line.starts_with(b"*") {
                return Ok(Some(Event::End(Strings::of_line(line))));
            }
            // The server writes empty lines while a replica waits for its copy.
            let Some((kind, content)) = line.split_first() else { continue };
            let kind = if content == b"-1" && b"$*".contains(kind) { b'_' } else { *kind };
            let (values, length) = extent(kind, content)?;
            if let Some(strings) = &mut self.strings {
                match length {
                    Some(length) => strings.begin(length),
                    None if values == 0 => strings.add(content),
                    None => {}
                }
            }
            self.missing_bytes = length.map_or(0, |length| length.saturating_add(2));
            self.missing_values = self.missing_values.saturating_sub(1).saturating_add(values);
            if !std::mem::replace(&mut self.is_within_value, true) {
                return Ok(Some(Event::Begin(kind)));
            }
        }
    }
}

/// The number of values and the length of the string that follow a line.
fn extent(kind: u8, content: &[u8]) -> Result<(usize, Option<usize>), Lost> {
    Ok(match kind {
        b'+' | b'-' | b':' | b'_' | b',' | b'#' | b'(' => (0, None),
        b'$' | b'=' | b'!' => (0, Some(number(content, 10)?)),
        b'*' | b'~' | b'>' => (number(content, 10)?, None),
        b'%' => (number(content, 10)?.saturating_mul(2), None),
        // Attributes stand before their value.
        b'|' => (number(content, 10)?.saturating_mul(2).saturating_add(1), None),
        _ => return Err(Lost),
    })
}
